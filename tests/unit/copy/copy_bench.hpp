// SPDX-License-Identifier: BSD-3-Clause
// A test bench for replication, in virtual time: a writer on a simulated source volume, a copier
// that copies the writer's slot to a simulated target volume, and checks against every block that
// the writer has written.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "copy/slot_copier.hpp"
#include "format/batch.hpp"
#include "log/send_log.hpp"
#include "log/sequence.hpp"
#include "support/sim_ring.hpp"

namespace diskhb::test {

// Writes its slot as the engine does: batches to the log, then the table block.
class slot_writer {
  public:
    slot_writer(sim_ring& on, format::slot_index slot, std::uint64_t seed)
        : on_(on),
          slot_(slot),
          random_(seed),
          port_(on.make_port(seed)),
          queue_(on.open(port_, slot, 4)),
          log_(geometry(), batch_bytes) {
        begin_incarnation();
    }

    std::uint64_t pause_ns_max = 2'000'000;  // longest pause between two flushes
    double ring_share = 0.5;                 // share of flushes that write a batch
    bool is_stopped = false;

    void begin_incarnation() {
        incarnation_ = random_.next() | 1;
        beat_ = 0;
        sequence_ = 0;
        log_ = log::send_log(geometry(), batch_bytes);
    }

    std::uint64_t step(std::uint64_t now_ns) {
        std::array<device::completion, 4> done{};
        const std::size_t ended = queue_->reap(done);
        in_flight_ -= ended;
        if (in_flight_ > 0) {
            return UINT64_MAX;
        }
        if (has_placed_) {
            has_placed_ = false;
            log_.commit(placed_, batch_length_, sequence_, 1);
            ++sequence_;
            write_table(now_ns);
            return UINT64_MAX;
        }
        if (is_stopped) {
            return UINT64_MAX;
        }
        if (now_ns < next_ns_) {
            return next_ns_;
        }
        next_ns_ = now_ns + random_.below(pause_ns_max + 1);
        if (random_.chance(ring_share)) {
            write_batch();
        } else {
            write_table(now_ns);
        }
        return UINT64_MAX;
    }

    bool is_idle() const { return in_flight_ == 0; }
    bool has_written_table(std::span<const std::byte> block) const {
        return tables_.contains(text_of(block));
    }
    // `found`: bytes read at `offset` within the block at `position`. Returns whether they belong
    // to the version of this block that `incarnation` wrote or, unless `exactly`, to a later
    // version.
    bool is_version_from(std::uint64_t incarnation, std::uint64_t position, std::size_t offset,
                         std::span<const std::byte> found, bool exactly) const {
        const auto place = versions_.find(position & (geometry().log_bytes - 1));
        if (place == versions_.end()) {
            return true;
        }
        const auto& all = place->second;
        auto each = std::ranges::find_if(all, [&](const version& one) {
            return one.incarnation == incarnation && one.position == position;
        });
        if (each == all.end()) {
            // The writer has never written this block: it is in the rest of a lap, after a padding
            // batch.
            return true;
        }
        for (; each != all.end(); ++each) {
            if (std::ranges::equal(found, std::span(each->bytes).subspan(offset, found.size()))) {
                return true;
            }
            if (exactly) {
                return false;
            }
        }
        return false;
    }
    std::uint64_t incarnation() const { return incarnation_; }
    std::uint64_t beat() const { return beat_; }

  private:
    static constexpr std::uint32_t batch_bytes = 32 * 1024;
    struct version {
        std::uint64_t incarnation;
        std::uint64_t position;
        std::vector<std::byte> bytes;
    };

    const format::geometry& geometry() const { return on_.content().geometry; }
    static std::string text_of(std::span<const std::byte> bytes) {
        return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
    }

    void write_batch() {
        const auto bytes = static_cast<std::uint32_t>(random_.between(1, 30'000));
        const auto area = batch_.span().subspan(format::batch_header_bytes);
        std::vector<std::byte> payload(bytes);
        std::ranges::generate(payload, [this] { return static_cast<std::byte>(random_.next()); });
        std::size_t used = 0;
        format::frame one;
        one.destination = format::every_slot;
        one.payload = payload;
        EXPECT_TRUE(format::append_frame(area, used, one));
        batch_length_ = format::batch_length_bytes(geometry(), used);
        placed_ = log_.place(batch_length_);
        has_placed_ = true;
        format::batch_identity identity{on_.content().volume_uuid, slot_, incarnation_,
                                        placed_.position};
        const auto sealed =
            format::seal_batch(batch_.span(), geometry(), identity, sequence_, 1, used);
        if (placed_.padding_bytes != 0) {
            identity.position = placed_.padding_position;
            format::seal_padding(padding_.span(), geometry(), identity, sequence_);
            put(placed_.padding_position, padding_.span());
        }
        put(placed_.position, batch_.span().first(sealed.size()));
    }

    void put(std::uint64_t position, std::span<std::byte> bytes) {
        for (std::size_t at = 0; at < bytes.size(); at += 4096) {
            const auto block = bytes.subspan(at, 4096);
            versions_[(position + at) & (geometry().log_bytes - 1)].push_back(
                {incarnation_, position + at, {block.begin(), block.end()}});
        }
        submit(geometry().log_offset(slot_, position), bytes);
    }

    void write_table(std::uint64_t now_ns) {
        format::table_header header;
        header.node_id = slot_ + 1U;
        header.incarnation = incarnation_;
        header.sequence = ++beat_;
        header.clock_ns = now_ns;
        header.tail = log_.tail();
        header.tail_sequence = log_.tail_sequence();
        header.head = log_.head();
        header.head_sequence = log_.head_sequence();
        const std::vector<format::acknowledgement> acks(geometry().slots);
        format::encode_table(table_.span(), geometry(), on_.content().volume_uuid, header, acks, {},
                             0);
        tables_.insert(text_of(table_.span()));
        submit(geometry().table_offset(slot_), table_.span());
    }

    void submit(std::uint64_t offset, std::span<std::byte> bytes) {
        ++in_flight_;
        queue_->submit({device::operation::write, offset, bytes, 0});
    }

    sim_ring& on_;
    format::slot_index slot_;
    sim_random random_;
    std::shared_ptr<sim_port> port_;
    device::aligned_buffer batch_{batch_bytes};
    device::aligned_buffer padding_{4096};
    device::aligned_buffer table_{4096};
    std::unique_ptr<guarded_queue> queue_;
    log::send_log log_;
    std::uint64_t incarnation_ = 0;
    std::uint64_t beat_ = 0;
    std::uint64_t sequence_ = 0;
    std::uint64_t next_ns_ = 0;
    std::size_t in_flight_ = 0;
    bool has_placed_ = false;
    log::send_log::placement placed_;
    std::uint32_t batch_length_ = 0;
    // All versions of each block, by the block's offset in the log; the oldest version comes first.
    std::map<std::uint64_t, std::vector<version>> versions_;
    std::set<std::string> tables_;
};

class copy_bench {
  public:
    static constexpr format::slot_index slot = 1;

    explicit copy_bench(std::uint64_t seed)
        : clock_(std::make_shared<sim_clock>()),
          source(small_superblock("test", 256 * 1024), clock_),
          target(small_superblock("test", 256 * 1024), clock_),
          writer(source, slot, seed),
          source_port(source.make_port(seed + 1)),
          target_port(target.make_port(seed + 2)) {
        options.geometry = source.content().geometry;
        options.volume_uuid = source.content().volume_uuid;
        options.slot = slot;
        options.piece_bytes = 16 * 1024;
        options.writes_most = 6;
        start_copier();
    }

    void start_copier() {
        copier = std::make_unique<copy::slot_copier>(options);
        open_queues();
    }
    void open_queues() {
        from = source.open(source_port, slot, copier->source_depth());
        to = target.open(target_port, slot, copier->target_depth());
    }
    // Simulates SIGKILL: writes in flight still reach the volume, but only in part if `tears`.
    void kill_copier(bool tears) {
        if (tears) {
            target_port->tear_in_flight();
        }
        strays += from->strays + to->strays;
        set_process_ends(true);
        copier.reset();
        from.reset();
        to.reset();
        set_process_ends(false);
    }

    // Waits until all writes to the target have completed. Only then does the kernel end a killed
    // process, so that a new one can start.
    void end_writes() {
        while (target.volume().next_event_ns() != sim_never_ns) {
            run_for(1'000'000);
        }
    }

    std::uint64_t step_copier(std::uint64_t now_ns) {
        if (!copier || is_copier_paused) {
            return UINT64_MAX;
        }
        for (const auto side : {copy::copy_side::source, copy::copy_side::target}) {
            auto& queue = side == copy::copy_side::source ? *from : *to;
            std::array<device::completion, 32> done{};
            const std::size_t count = queue.reap(done);
            for (std::size_t index = 0; index < count; ++index) {
                copier->on_completion(side, done[index], now_ns);
            }
        }
        if (restarts_copier && copier->state() == copy::copier_state::failed && !copier->busy()) {
            strays += from->strays + to->strays;
            open_queues();
            copier->restart(now_ns);
        }
        actions_.clear();
        const std::uint64_t next_ns = copier->step(now_ns, actions_);
        for (const auto& action : actions_) {
            submit(action);
        }
        return next_ns;
    }

    void run_for(std::uint64_t duration_ns) {
        const std::uint64_t end_ns = clock_->now_ns() + duration_ns;
        for (std::uint64_t events = 0;; ++events) {
            std::uint64_t next_ns = step_all();
            while (next_ns <= clock_->now_ns()) {
                next_ns = step_all();
            }
            source.volume().settle();
            target.volume().settle();
            if (events % check_every == 0) {
                check_target();
            }
            const std::uint64_t at_ns = std::min(
                {next_ns, source.volume().next_event_ns(), target.volume().next_event_ns()});
            if (at_ns >= end_ns) {
                clock_->advance_to(end_ns);
                return;
            }
            clock_->advance_to(at_ns);
        }
    }

    // Checks that the target holds all log data between the tail and the head in its table block.
    void check_target() {
        const auto seen = target.table(slot);
        if (!seen) {
            return;
        }
        ++checks;
        const auto since = written_since({seen->incarnation, seen->sequence});
        for (std::uint64_t position = seen->tail; position != seen->head; position += 4096) {
            const std::uint64_t place = position & (options.geometry.log_bytes - 1);
            const auto block =
                target.volume().bytes().subspan(options.geometry.log_offset(slot, position), 4096);
            const bool was_overwritten = since.contains(place);
            const std::size_t step = was_overwritten ? sim_piece_bytes : 4096;
            for (std::size_t at = 0; at < 4096; at += step) {
                if (!writer.is_version_from(seen->incarnation, position, at,
                                            block.subspan(at, step), !was_overwritten)) {
                    ++lies;
                    return;
                }
            }
        }
    }

    bool is_in_step() { return std::ranges::equal(source.block(slot), target.block(slot)); }

  private:
    std::shared_ptr<sim_clock> clock_;

  public:
    sim_ring source;
    sim_ring target;
    slot_writer writer;
    std::shared_ptr<sim_port> source_port;
    std::shared_ptr<sim_port> target_port;
    copy::copier_options options;
    std::unique_ptr<copy::slot_copier> copier;
    std::unique_ptr<guarded_queue> from;
    std::unique_ptr<guarded_queue> to;
    bool restarts_copier = true;
    bool is_copier_paused = false;
    std::uint64_t check_every = 7;
    std::uint64_t checks = 0;
    std::uint64_t bytes_submitted = 0;  // in writes to the target
    std::uint64_t lies = 0;             // table blocks on the target without all their log data
    std::uint64_t strangers = 0;        // copied table blocks that the writer never wrote
    std::uint64_t strays = 0;           // writes outside the slot

  private:
    void set_process_ends(bool ends) {
        source_port->set_process_ends(ends);
        target_port->set_process_ends(ends);
    }

    std::uint64_t step_all() {
        const std::uint64_t now_ns = clock_->now_ns();
        return std::min(writer.step(now_ns), step_copier(now_ns));
    }

    void submit(const copy::copy_action& action) {
        const bool is_write = action.what.what == device::operation::write;
        if (is_write) {
            EXPECT_EQ(action.side, copy::copy_side::target);
            note_write(action.what);
        }
        (action.side == copy::copy_side::source ? *from : *to).submit(action.what);
    }

    void note_write(const device::request& what) {
        bytes_submitted += what.buffer.size();
        if (what.offset < options.geometry.logs_offset()) {
            strangers += writer.has_written_table(what.buffer) ? 0 : 1;
            written_.push_back({format::peek_stamp(what.buffer), {}});
            return;
        }
        for (std::size_t at = 0; at < what.buffer.size(); at += 4096) {
            written_.back().places.insert(what.offset + at - options.geometry.log_offset(slot));
        }
    }

    // The parts of the log that the copier writes between `table` and the next table block.
    struct writes_after {
        format::block_stamp table;
        std::set<std::uint64_t> places;
    };
    std::set<std::uint64_t> written_since(const format::block_stamp& table) const {
        std::set<std::uint64_t> all;
        for (auto each = written_.rbegin(); each != written_.rend(); ++each) {
            all.insert(each->places.begin(), each->places.end());
            if (each->table == table) {
                break;
            }
        }
        return all;
    }

    std::vector<writes_after> written_{1};
    std::vector<copy::copy_action> actions_;
};

}  // namespace diskhb::test
