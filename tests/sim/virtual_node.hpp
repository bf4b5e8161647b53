// SPDX-License-Identifier: BSD-3-Clause
// One node of a simulation: the loops and the engine of diskhbd, driven step by step in virtual
// time. In a real node, node.cpp runs these loops in threads: one for the flusher and one for each
// volume that is read. The simulated node sends test payloads, and passes the payloads that it
// receives to the oracle. Not thread-safe.
#pragma once

#include <memory>

#include "clock_witness.hpp"
#include "engine/ring_engine.hpp"
#include "oracle.hpp"
#include "support/sim_intruder.hpp"
#include "support/sim_ring.hpp"
#include "write_judge.hpp"

namespace diskhb::sim {

// A node's own clock, with its own offset and rate. It may stop for a while, like that of a paused
// virtual machine, and jump forward.
class skewed_clock final : public clock {
  public:
    skewed_clock(const test::sim_clock& real, std::uint64_t offset_ns, std::int64_t rate_ppm)
        : real_(&real), offset_ns_(offset_ns), rate_ppm_(rate_ppm) {}
    std::uint64_t now_ns() const noexcept override { return at(real_->now_ns()); }
    // The real time at which this clock reaches time_ns. REQUIRES: the clock runs.
    std::uint64_t real_ns(std::uint64_t time_ns) const noexcept;

    // Stops the clock from now until real_ns, in real time.
    void stop_until(std::uint64_t real_ns) noexcept {
        const std::uint64_t now_ns = real_->now_ns();
        lost_ns_ = stood_ns(now_ns);
        stops_ns_ = now_ns;
        goes_on_ns_ = std::max(real_ns, now_ns);
    }
    std::uint64_t goes_on_ns() const noexcept { return goes_on_ns_; }
    void jump(std::uint64_t forward_ns) noexcept { offset_ns_ += forward_ns; }

  private:
    // Total time for which this clock was stopped before real_ns.
    std::uint64_t stood_ns(std::uint64_t real_ns) const noexcept {
        return lost_ns_ + std::min(real_ns, goes_on_ns_) - std::min(real_ns, stops_ns_);
    }
    std::uint64_t at(std::uint64_t real_ns) const noexcept {
        const std::uint64_t ran_ns = real_ns - stood_ns(real_ns);
        const auto drift = static_cast<std::int64_t>(ran_ns) * rate_ppm_ / 1'000'000;
        return offset_ns_ + ran_ns + static_cast<std::uint64_t>(drift);
    }
    const test::sim_clock* real_;
    std::uint64_t offset_ns_;
    std::int64_t rate_ppm_;
    std::uint64_t stops_ns_ = 0;  // in real time; start of the last stop
    std::uint64_t goes_on_ns_ = 0;
    std::uint64_t lost_ns_ = 0;  // total length of earlier stops
};

struct node_plan {
    node_options options;  // peers, times, sizes; virtual_node sets on_datagram
    log::log_start start;
    std::uint64_t clock_offset_ns = 0;
    std::int64_t clock_rate_ppm = 0;
    std::uint64_t seed = 0;
    test::sim_intruder* intruder = nullptr;  // on the send volume; there are no copies then
};

class virtual_node {
  public:
    // ring: the send volume; copies: the receive volumes, as in options.receive_from. All volumes
    // use one clock.
    virtual_node(const node_plan& plan, test::sim_ring& ring, oracle& judge,
                 const std::vector<test::sim_ring*>& copies = {});
    ~virtual_node();

    std::uint32_t id() const { return plan_.options.node_id; }
    test::sim_port& port(std::size_t area = 0) { return *areas_[area].port; }
    bool is_up() const { return process_ != nullptr; }
    bool is_stopping() const;
    bool is_running() const;  // has an incarnation and open volumes, and is not frozen
    // Whether all peers are alive (or late) and acknowledge us.
    bool is_whole() const;
    std::vector<peer_status> peers() const;  // empty while the node is down
    std::string describe() const;

    void start();
    // Simulates a power loss: a write in flight lands completely or in part. Returns whether a
    // write was in flight.
    bool crash();
    // Stops with a farewell block. is_up() returns false as soon as that block is written, or after
    // crash().
    void stop();
    void freeze_until(std::uint64_t real_ns) { frozen_until_ns_ = real_ns; }
    // Pauses the node and its clock, like a virtual machine. To resume the node, pass the current
    // time.
    void stand_still_until(std::uint64_t real_ns);
    void jump_clock(std::uint64_t forward_ns) {
        clock_.jump(forward_ns);
        judge_->clock_jumps(id(), forward_ns);
    }
    std::uint64_t frozen_until_ns() const {
        return std::max(frozen_until_ns_, clock_.goes_on_ns());
    }
    // Sets the peers that the node uses after its next start.
    void set_peers(const std::vector<std::uint32_t>& ids) { plan_.options.peers = ids; }
    const std::vector<std::uint32_t>& peer_ids() const { return plan_.options.peers; }

    // When the node must run next, in real time. It must run earlier if an I/O ends before that.
    std::uint64_t next_ns() const;
    void step();

    // These functions return false if the node does not accept the payload.
    bool send_datagram(std::uint32_t to, packet_type type, std::size_t size,
                       std::optional<std::uint64_t> content = std::nullopt);  // see letter
    bool send_message(std::uint32_t to, std::size_t size);
    void take_messages();

    std::uint64_t count(counter which) const;
    std::uint64_t strays() const { return tally_.strays; }
    // Call when another volume has taken the place of the send volume, or when the old one is back.
    void on_volume_exchanged() { judged_foreign_blocks_ = tally_.foreign_blocks; }
    // Number of blocks that this node has begun to write to a foreign volume since
    // on_volume_exchanged(). Reports a violation if there are more than doc/design/engine.md allows
    // ("Still our volume").
    std::uint64_t judge_foreign_blocks();
    // Whether this process started with a wrong send volume. It then refuses the right volume until
    // it restarts.
    bool has_wrong_volume() const;
    // Maximum number of blocks that one flush writes; 0 until the volume is found.
    std::uint64_t flush_blocks() const { return flush_blocks_; }

  private:
    struct process;

    struct reading_place {
        test::sim_ring* ring = nullptr;
        std::shared_ptr<test::sim_port> port;
        clock_witness witness;
        std::uint64_t table_reads = 0;  // number of reads that began after the last pause
    };

    bool is_frozen() const { return ring_->now_ns() < frozen_until_ns(); }
    bool may_send() const;
    template <class Driven>
    void drive(Driven& driven, bool is_busy, const char* name);
    void on_life_changed();
    void take_messages_of(std::uint64_t life);
    void on_write(std::span<const std::byte> bytes);
    void on_read(const test::finished_read& read);
    std::size_t area_of(std::uint32_t peer) const;

    node_plan plan_;
    test::sim_ring* ring_;
    oracle* judge_;
    std::vector<reading_place> areas_;  // the send volume first
    test::sim_random random_;
    skewed_clock clock_;
    log::counters counts_;
    write_judge write_judge_;
    std::uint64_t frozen_until_ns_ = 0;
    test::write_tally tally_;
    // Value of tally_.foreign_blocks at the last volume exchange.
    std::uint64_t judged_foreign_blocks_ = 0;
    std::uint64_t flush_blocks_ = 0;
    std::vector<std::byte> buffer_;
    std::unique_ptr<process> process_;
};

}  // namespace diskhb::sim
