// SPDX-License-Identifier: BSD-3-Clause
#include "virtual_node.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "engine/flusher_loop.hpp"
#include "engine/receiver_loop.hpp"
#include "support/sim_opener.hpp"
#include "support/sim_random.hpp"

namespace diskhb::sim {
namespace {

struct flag_waker final : engine::loop_waker {
    void wake() noexcept override { woken = true; }
    void use(device::queue*) noexcept override {}
    bool woken = false;
};

}  // namespace

std::uint64_t skewed_clock::real_ns(std::uint64_t time_ns) const noexcept {
    if (time_ns <= now_ns()) {
        return real_->now_ns();
    }
    const std::uint64_t ahead_ns = time_ns - now_ns();
    // 1000 s is longer than any simulation, and keeps the arithmetic below in range.
    if (ahead_ns > 1'000'000'000'000) {
        return test::sim_never_ns;
    }
    std::uint64_t real =
        real_->now_ns() + static_cast<std::uint64_t>(static_cast<std::int64_t>(ahead_ns) *
                                                     1'000'000 / (1'000'000 + rate_ppm_));
    while (at(real) < time_ns) {
        ++real;
    }
    return real;
}

// The state that a crash destroys. It is the same as in node.cpp, where each loop has its own
// thread.
struct virtual_node::process {
    template <class Loop>
    struct driven_loop {
        std::shared_ptr<flag_waker> waker = std::make_shared<flag_waker>();
        std::unique_ptr<test::sim_opener> opener;
        std::unique_ptr<Loop> loop;
        std::uint64_t due_ns = 0;  // by the node's clock
        bool has_ended = false;
    };

    explicit process(virtual_node& node);

    template <class Loop>
    engine::loop_resources context_of(virtual_node& node, const driven_loop<Loop>& driven) {
        return {&engine, driven.opener.get(), driven.waker, &node.clock_, &node.counts_};
    }
    engine::ring_resources ring_context_of(virtual_node& node);

    engine::send_queue queue;
    engine::receive_queue datagrams{0};
    engine::echo_table echoes;
    driven_loop<engine::flusher_loop> flusher;
    engine::engine_holder engine;
    std::vector<driven_loop<engine::receiver_loop>> readers;  // one per volume that is read
    std::uint64_t life = 0;  // incarnation whose messages are received
    bool is_stopping = false;
};

engine::ring_resources virtual_node::process::ring_context_of(virtual_node& node) {
    engine::ring_resources context;
    context.options = &node.plan_.options;
    context.time = &node.clock_;
    context.queue = &queue;
    context.datagrams = &datagrams;
    context.echoes = &echoes;
    context.counts = &node.counts_;
    context.wake_receiver = [this](std::size_t area) { readers[area].waker->wake(); };
    context.flusher_waker = flusher.waker;
    context.start = node.plan_.start;
    context.draw_incarnation = [&node] { return node.random_.next() | 1; };
    return context;
}

virtual_node::process::process(virtual_node& node)
    : queue(node.plan_.options.queue_bytes, node.plan_.options.fill_bytes,
            {node.plan_.options.queue_bytes, node.plan_.options.routed_flush_bytes},
            node.plan_.options.max_iops == 0 ? nullptr : &node.plan_.options.classify),
      engine(ring_context_of(node)),
      readers(node.areas_.size()) {
    const auto slot = static_cast<format::slot_index>(node.id() - 1);
    const auto opener_of = [&](const reading_place& place) {
        return std::make_unique<test::sim_opener>(*place.ring, place.port, slot, node.tally_);
    };
    flusher.opener = opener_of(node.areas_[0]);
    flusher.loop = std::make_unique<engine::flusher_loop>(context_of(node, flusher));
    for (std::size_t area = 0; area < readers.size(); ++area) {
        auto& own = readers[area];
        own.opener = opener_of(node.areas_[area]);
        own.loop =
            std::make_unique<engine::receiver_loop>(context_of(node, own), area, [this, &node] {
                flusher.waker->wake();
                for (auto& each : readers) {
                    each.waker->wake();
                }
                node.on_life_changed();
            });
    }
}

virtual_node::virtual_node(const node_plan& plan, test::sim_ring& ring, oracle& judge,
                           const std::vector<test::sim_ring*>& copies)
    : plan_(plan),
      ring_(&ring),
      judge_(&judge),
      areas_{{&ring,
              ring.make_port(plan.seed),
              {plan.options.node_id, ring.content(), log::block_source::shared_volume}}},
      random_(plan.seed + 1),
      clock_(ring.clock(), plan.clock_offset_ns, plan.clock_rate_ppm),
      write_judge_(judge, plan.options.node_id,
                   static_cast<std::uint64_t>(plan.options.ttl.count())),
      buffer_(max_message_bytes) {
    for (test::sim_ring* const each : copies) {
        areas_.push_back({each,
                          each->make_port(plan.seed + 1 + areas_.size()),
                          {plan.options.node_id, each->content(), log::block_source::copy}});
    }
    tally_.on_write = [this](std::span<const std::byte> bytes) { on_write(bytes); };
    tally_.on_read = [this](const test::finished_read& read) { on_read(read); };
    plan_.options.on_datagram = [this](std::uint32_t from, std::span<const std::byte> payload) {
        judge_->datagram_delivered(id(), from, payload, ring_->now_ns(),
                                   areas_[area_of(from)].table_reads);
    };
}

void virtual_node::on_write(std::span<const std::byte> bytes) {
    write_judge_.on_write(bytes, clock_.now_ns());
    const format::superblock& volume = process_->engine.get()->superblock();
    const auto slot = static_cast<format::slot_index>(id() - 1);
    if (const auto block =
            format::decode_table(bytes, volume.geometry, write_judge_.sealer(), slot)) {
        for (reading_place& each : areas_) {
            each.witness.on_own_block(*block);
        }
        judge_->block_written(*block, ring_->now_ns());
    }
}

void virtual_node::on_read(const test::finished_read& read) {
    if (plan_.intruder != nullptr) {
        plan_.intruder->change(format::default_slot(id()), read.offset, read.bytes);
    }
    const auto place = std::ranges::find_if(
        areas_, [&](const reading_place& each) { return each.port.get() == read.port; });
    const format::superblock& volume = place->ring->content();
    if (read.offset + read.bytes.size() <= volume.geometry.table_offset(0) ||
        read.offset >= volume.geometry.quorum_offset()) {
        return;
    }
    place->table_reads = read.begun_ns < clock_.goes_on_ns() ? 0 : place->table_reads + 1;
    const auto seen = place->witness.on_table(read.offset, read.bytes, clock_.now_ns());
    for (const format::table_header& each : seen.blocks) {
        judge_->block_read(id(), each, ring_->now_ns());
    }
    if (seen.stood_still) {
        judge_->standstill_shown(id());
    }
}

// Index in areas_ of the volume from which the peer's blocks are read.
std::size_t virtual_node::area_of(std::uint32_t peer) const {
    const auto& copies = plan_.options.receive_from;
    const auto found = std::ranges::find_if(copies, [&](const receive_volume& each) {
        return std::ranges::contains(each.nodes, peer);
    });
    return found == copies.end() ? 0 : 1 + static_cast<std::size_t>(found - copies.begin());
}

virtual_node::~virtual_node() {
    if (process_) {
        crash();
    }
}

void virtual_node::start() {
    judge_->receiver_restarted(id());
    for (std::size_t area = 0; area < areas_.size(); ++area) {
        auto peers = peer_ids();
        std::erase_if(peers, [&](std::uint32_t peer) { return area_of(peer) != area; });
        areas_[area].witness.begin(peers);
    }
    if (plan_.intruder != nullptr) {
        plan_.intruder->ambush(format::default_slot(id()));
    }
    process_ = std::make_unique<process>(*this);
}

void virtual_node::stand_still_until(std::uint64_t real_ns) {
    clock_.stop_until(real_ns);
    judge_->stands_still(id(), ring_->now_ns(), clock_.goes_on_ns());
    for (reading_place& each : areas_) {
        each.table_reads = 0;
    }
}

bool virtual_node::crash() {
    engine::ring_engine* const engine = process_->engine.get();
    const bool was_writing = engine != nullptr && engine->flusher().busy();
    if (was_writing && random_.chance(0.5)) {
        port().tear_in_flight();
    }
    for (auto& each : areas_) {
        each.port->set_process_ends(true);
    }
    process_.reset();
    for (auto& each : areas_) {
        each.port->set_process_ends(false);
    }
    return was_writing;
}

void virtual_node::stop() {
    process_->is_stopping = true;
    process_->flusher.waker->wake();
    for (auto& each : process_->readers) {
        each.waker->wake();
    }
    if (engine::ring_engine* const engine = process_->engine.get()) {
        engine->close_delivery();
    }
}

std::uint64_t virtual_node::judge_foreign_blocks() {
    const std::uint64_t begun = tally_.foreign_blocks - judged_foreign_blocks_;
    if (begun > 2 * flush_blocks_) {
        judge_->violated(
            fmt::format("node {} began to write {} blocks to a foreign volume, at "
                        "most {} are allowed",
                        id(), begun, 2 * flush_blocks_));
    }
    return begun;
}

bool virtual_node::has_wrong_volume() const {
    return process_ && process_->engine.get() != nullptr &&
           process_->engine.get()->superblock().volume_uuid != ring_->content().volume_uuid;
}

bool virtual_node::is_stopping() const { return process_ && process_->is_stopping; }

bool virtual_node::is_running() const {
    return process_ && process_->engine.incarnation() != 0 &&
           std::all_of(process_->readers.begin(), process_->readers.end(),
                       [](const auto& each) { return each.loop->is_open(); }) &&
           process_->flusher.loop->is_open() && !is_frozen();
}

bool virtual_node::is_whole() const {
    if (!is_running()) {
        return false;
    }
    const auto all = peers();
    return std::all_of(all.begin(), all.end(), [](const peer_status& peer) {
        const bool is_heard = peer.state == peer_state::alive || peer.state == peer_state::late;
        return is_heard && peer.acknowledges_us;
    });
}

std::vector<peer_status> virtual_node::peers() const {
    if (!process_ || process_->engine.get() == nullptr) {
        return {};
    }
    return process_->engine.get()->peers(clock_.now_ns());
}

std::string virtual_node::describe() const {
    if (!process_) {
        return fmt::format("node {} is down", id());
    }
    const auto state = process_->readers[0].loop->state();
    auto text = fmt::format(
        "node {}: {}{}, incarnation {:x}, writer {}{}, peers", id(), ring_state_name(state.state),
        state.error.empty() ? "" : " (" + state.error + ")", process_->engine.incarnation(),
        process_->flusher.loop->is_open(), process_->flusher.loop->is_lost() ? ", lost" : "");
    for (const auto& peer : peers()) {
        text += fmt::format(" {}:{}{}{}:{:x}", peer.node_id, peer_state_name(peer.state),
                            peer.acknowledges_us ? "+ack" : "", peer.hears_us ? "+hears" : "",
                            peer.incarnation);
    }
    for (const auto each : {counter::dropped_expired_send, counter::dropped_expired_receive,
                            counter::lost_gap, counter::rejected_stale}) {
        text += fmt::format(", {} {}", counter_name(each), count(each));
    }
    return text + (process_->is_stopping ? ", stopping" : "");
}

std::uint64_t virtual_node::count(counter which) const { return counts_.get(which); }

std::uint64_t virtual_node::next_ns() const {
    if (!process_) {
        return test::sim_never_ns;
    }
    if (is_frozen()) {
        return frozen_until_ns();
    }
    std::uint64_t due_ns = test::sim_never_ns;
    bool is_woken = false;
    const auto add = [&](const auto& driven) {
        due_ns = driven.has_ended ? due_ns : std::min(due_ns, driven.due_ns);
        is_woken = is_woken || (driven.waker->woken && !driven.has_ended);
    };
    add(process_->flusher);
    std::for_each(process_->readers.begin(), process_->readers.end(), add);
    return is_woken ? ring_->now_ns() : clock_.real_ns(due_ns);
}

void virtual_node::step() {
    if (!process_ || is_frozen()) {
        return;
    }
    // The order is random, because any thread of a real node may run first.
    const std::size_t threads = areas_.size() + 1;
    const std::size_t first = random_.below(threads);
    for (std::size_t turn = 0; turn < threads; ++turn) {
        const std::size_t thread = (first + turn) % threads;
        engine::ring_engine* const engine = process_->engine.get();
        if (thread == areas_.size()) {
            drive(process_->flusher, engine != nullptr && engine->flusher().busy(), "the flusher");
        } else {
            engine::receiver* const its = engine == nullptr ? nullptr : engine->receiver(thread);
            drive(process_->readers[thread], its != nullptr && its->busy(), "a receiver");
        }
    }
    const bool has_ended = process_->flusher.has_ended &&
                           std::all_of(process_->readers.begin(), process_->readers.end(),
                                       [](const auto& each) { return each.has_ended; });
    if (has_ended) {
        process_.reset();  // unlike in a crash, no I/O may be in flight
    }
}

// Runs a loop until it wants to sleep, as its thread in node.cpp does. Does nothing if the loop is
// not due, was not woken and waits for no I/O.
template <class Driven>
void virtual_node::drive(Driven& driven, bool is_busy, const char* name) {
    const bool is_woken = std::exchange(driven.waker->woken, false);
    if (driven.has_ended || (!is_woken && !is_busy && driven.due_ns > clock_.now_ns())) {
        return;
    }
    for (int steps = 0; !driven.has_ended; ++steps) {
        const engine::turn next = driven.loop->step(process_->is_stopping);
        driven.due_ns = next.next_ns;
        driven.has_ended = next.has_ended;
        if (driven.due_ns > clock_.now_ns()) {
            return;
        }
        if (steps == 1000) {
            judge_->violated(fmt::format("{} of node {} does not sleep", name, id()));
            driven.due_ns = clock_.now_ns() + 250'000'000;
            return;
        }
    }
}

// Called when the node may have a new incarnation. Receives the messages that were delivered to the
// previous one and not taken yet.
void virtual_node::on_life_changed() {
    process& own = *process_;
    flush_blocks_ = own.engine.get()->flusher().flush_blocks();
    write_judge_.on_volume(own.engine.get()->superblock());
    const std::uint64_t life = own.engine.incarnation();
    if (life == own.life) {
        return;
    }
    judge_->trace(life);
    take_messages_of(std::exchange(own.life, life));
}

bool virtual_node::may_send() const {
    return process_ && !is_frozen() && !process_->is_stopping &&
           process_->engine.incarnation() != 0 && !process_->flusher.loop->is_lost();
}

bool virtual_node::send_datagram(std::uint32_t to, packet_type type, std::size_t size,
                                 std::optional<std::uint64_t> content) {
    if (!may_send()) {
        return false;
    }
    const letter to_send{id(), to, process_->engine.incarnation(), type, content};
    const auto payload = judge_->write_datagram(to_send, size, ring_->now_ns());
    const format::frame frame{.destination = to == every_node
                                                 ? format::every_slot
                                                 : static_cast<format::slot_index>(to - 1),
                              .kind = format::frame_kind::datagram,
                              .submitted_ns = clock_.now_ns(),
                              .payload = payload};
    if (process_->queue.submit(type, frame)) {
        counts_.add(counter::dropped_full);
        return false;
    }
    judge_->sent();
    return true;
}

bool virtual_node::send_message(std::uint32_t to, std::size_t size) {
    if (!may_send()) {
        return false;
    }
    const letter to_send{id(), to, process_->engine.incarnation(), packet_type::cluster};
    const auto payload = judge_->write_message(to_send, size, ring_->now_ns());
    if (process_->engine.get()->messages().send(static_cast<format::slot_index>(to - 1), payload)) {
        return false;
    }
    judge_->sent();
    return true;
}

void virtual_node::take_messages() {
    if (process_ && !is_frozen() && process_->engine.get() != nullptr) {
        take_messages_of(process_->engine.incarnation());
    }
}

void virtual_node::take_messages_of(std::uint64_t life) {
    while (const auto got = process_->engine.get()->messages().receive(buffer_, {})) {
        judge_->message_delivered(id(), life, got->from, std::span(buffer_).first(got->size_bytes));
    }
}

}  // namespace diskhb::sim
