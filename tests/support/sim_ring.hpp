// SPDX-License-Identifier: BSD-3-Clause
// A formatted, simulated volume in virtual time, and queues that check where the engine writes; for
// tests of the engine without threads.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>

#include "base/clock.hpp"
#include "engine/volume_identity.hpp"
#include "format/table_block.hpp"
#include "support/sim_device.hpp"
#include "support/volume_file.hpp"

namespace diskhb::test {

// A read that has succeeded.
struct finished_read {
    const sim_port* port = nullptr;
    std::uint64_t begun_ns = 0;  // in virtual time
    std::uint64_t offset = 0;
    std::span<std::byte> bytes;
};

// Counts the writes through all queues of one process.
struct write_tally {
    std::uint64_t writes = 0;
    std::uint64_t strays = 0;          // writes outside the slot's table block and log
    std::uint64_t foreign_blocks = 0;  // written blocks whose uuid is not that of the superblock
    // If set, called for each write before it begins.
    std::function<void(std::span<const std::byte>)> on_write;
    // If set, called for each successful read, before the reader gets the data.
    std::function<void(const finished_read&)> on_read;
};

// Forwards all requests, and counts the writes.
class guarded_queue final : public device::queue {
  public:
    guarded_queue(std::unique_ptr<device::queue> guarded, const format::geometry& geometry,
                  format::slot_index slot, write_tally* tally, std::shared_ptr<sim_port> port)
        : guarded_(std::move(guarded)),
          geometry_(geometry),
          slot_(slot),
          tally_(tally),
          port_(std::move(port)) {}

    void submit(const device::request& wanted) noexcept override {
        if (wanted.what == device::operation::write) {
            const auto is_within = [&](std::uint64_t begin, std::uint64_t bytes) {
                return wanted.offset >= begin &&
                       wanted.offset + wanted.buffer.size() <= begin + bytes;
            };
            ++writes;
            const bool is_ours = is_within(geometry_.table_offset(slot_), geometry_.block_bytes) ||
                                 is_within(geometry_.log_offset(slot_), geometry_.log_bytes);
            strays += is_ours ? 0 : 1;
            if (tally_ != nullptr) {
                if (tally_->on_write) {
                    tally_->on_write(wanted.buffer);
                }
                ++tally_->writes;
                tally_->strays += is_ours ? 0 : 1;
                tally_->foreign_blocks +=
                    is_foreign(wanted.buffer) ? wanted.buffer.size() / geometry_.block_bytes : 0;
            }
        } else if (tally_ != nullptr && tally_->on_read) {
            reads_[wanted.tag] = {port_.get(), port_->volume().clock().now_ns(), wanted.offset,
                                  wanted.buffer};
        }
        guarded_->submit(wanted);
    }
    std::size_t reap(std::span<device::completion> out) noexcept override {
        const std::size_t count = guarded_->reap(out);
        for (const device::completion& each : out.first(count)) {
            const auto read = reads_.find(each.tag);
            if (read != reads_.end()) {
                if (each.error == 0) {
                    tally_->on_read(read->second);
                }
                reads_.erase(read);
            }
        }
        return count;
    }
    void wait(std::chrono::nanoseconds timeout) noexcept override { guarded_->wait(timeout); }
    void wake() noexcept override { guarded_->wake(); }

    std::uint64_t writes = 0;
    std::uint64_t strays = 0;

  private:
    // Whether the uuid in the written block differs from that of the current volume.
    bool is_foreign(std::span<const std::byte> written) const {
        constexpr std::size_t uuid_offset = 16;  // offset in the envelope of every block
        return !std::ranges::equal(
            written.subspan(uuid_offset, sizeof(format::uuid)),
            port_->volume().bytes().subspan(uuid_offset, sizeof(format::uuid)));
    }

    std::unique_ptr<device::queue> guarded_;
    format::geometry geometry_;
    format::slot_index slot_;
    write_tally* tally_;
    std::shared_ptr<sim_port> port_;
    std::map<std::uint64_t, finished_read> reads_;  // reads in flight, by tag
};

class sim_ring {
  public:
    explicit sim_ring(const format::superblock& content = small_superblock("test", 256 * 1024))
        : sim_ring(content, std::make_shared<sim_clock>()) {}
    // A volume that shares its virtual time with other volumes.
    sim_ring(const format::superblock& content, std::shared_ptr<sim_clock> clock)
        : content_(content),
          clock_(std::move(clock)),
          volume_(std::make_shared<sim_volume>(*clock_, content.geometry.volume_bytes)) {
        write_superblocks();
    }
    void write_superblocks() {
        for (const std::uint64_t offset :
             {std::uint64_t{0}, content_.geometry.superblock_copy_offset()}) {
            format::encode_superblock(
                volume_->bytes().subspan(offset, content_.geometry.block_bytes), content_, offset);
        }
    }

    const format::superblock& content() const { return content_; }
    sim_clock& clock() { return *clock_; }
    std::uint64_t now_ns() const { return clock_->now_ns(); }
    sim_volume& volume() { return *volume_; }

    std::shared_ptr<sim_port> make_port(std::uint64_t seed) {
        return std::make_shared<sim_port>(volume_, seed);
    }
    std::unique_ptr<guarded_queue> open(const std::shared_ptr<sim_port>& port,
                                        format::slot_index slot, unsigned depth,
                                        write_tally* tally = nullptr) {
        auto device = sim_source(port).open();
        EXPECT_TRUE(device.has_value());
        return std::make_unique<guarded_queue>((*device)->make_queue(depth), content_.geometry,
                                               slot, tally, port);
    }

    // The identity by which the engine recognizes a volume that it has opened.
    engine::volume_identity identity() {
        volume_->settle();
        return {content_, volume_->bytes().first(content_.geometry.block_bytes), volume_->place()};
    }

    // Replaces the start of the device with other data, or with the superblock of another volume.
    // put_back() restores the former contents.
    void replace(std::span<const std::byte> content) {
        volume_->settle();
        if (!is_foreign_) {
            kept_ = volume_->snapshot();
        }
        is_foreign_ = true;
        std::ranges::copy(content, volume_->bytes().begin());
    }
    void put_back() {
        volume_->settle();
        if (std::exchange(is_foreign_, false)) {
            volume_->restore(kept_);
        }
    }
    bool is_foreign() const { return is_foreign_; }

    std::span<std::byte> block(format::slot_index slot) {
        volume_->settle();
        return volume_->bytes().subspan(content_.geometry.table_offset(slot),
                                        content_.geometry.block_bytes);
    }
    result<format::table_view> table(format::slot_index slot) {
        return format::decode_table(block(slot), content_.geometry, content_.volume_uuid, slot);
    }

    // Runs until `end_ns`. Calls step(now) whenever I/O on the volume has completed, and at the
    // time that the last call of step() returned.
    template <class Step>
    void run_until(std::uint64_t end_ns, Step&& step) {
        for (;;) {
            std::uint64_t next_ns = step(now_ns());
            while (next_ns <= now_ns()) {
                next_ns = step(now_ns());
            }
            const std::uint64_t at_ns = std::min(next_ns, volume_->next_event_ns());
            if (at_ns >= end_ns) {
                clock_->advance_to(end_ns);
                return;
            }
            clock_->advance_to(at_ns);
        }
    }

  private:
    format::superblock content_;
    std::shared_ptr<sim_clock> clock_;
    std::shared_ptr<sim_volume> volume_;
    bool is_foreign_ = false;
    std::vector<std::byte> kept_;
};

// The virtual time of a ring's volume, for the engine.
class ring_clock final : public clock {
  public:
    explicit ring_clock(const sim_ring& ring) : ring_(ring) {}
    std::uint64_t now_ns() const noexcept override { return ring_.now_ns(); }

  private:
    const sim_ring& ring_;
};

}  // namespace diskhb::test
