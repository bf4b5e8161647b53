// SPDX-License-Identifier: BSD-3-Clause
// One simulated node: its clock, the quorum part of its Corosync, and a daemon around the lease.
// The daemon has two threads, one for the lease and its I/O and one for votequorum; each can hang.
// All decisions are made by the real classes: lease, poll_plan, withdrawal, volume_guard,
// table_reader.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node_clock.hpp"
#include "plugin/quorum/lease/lease.hpp"
#include "plugin/quorum/lease/poll_plan.hpp"
#include "plugin/quorum/lease/withdrawal.hpp"
#include "plugin/quorum/volume/volume_guard.hpp"
#include "support/sealed_volume.hpp"
#include "support/sim_device.hpp"
#include "support/sim_intruder.hpp"
#include "votequorum_stand_in.hpp"

namespace diskhb::quorum_sim {

using quorumd::milliseconds;

inline constexpr const char* cluster_name = "simulated";
// The default of chrony's maxslewrate.
inline constexpr std::int64_t slew_ppm_max = 83'333;

// Configuration of one node's daemon and Corosync.
struct settings {
    std::uint16_t slots = 0;
    quorumd::timings times;          // as configured for the lease
    milliseconds device_timeout{0};  // as configured for votequorum
    quorumd::mode how = quorumd::mode::last_man_standing;
    quorumd::tie_breaker ties;
    std::uint64_t poll_slow_ns = 0;     // longest call to votequorum while nothing hangs
    std::uint64_t token_loss_ns = 0;    // longest loss of the token without a new membership
    std::uint64_t rotation_max_ns = 0;  // longest rotation of the token while it is not lost
    bool compares_volumes = false;      // the daemon compares its volumes with those of other nodes
    std::int64_t slew_ppm = 0;          // by how much NTP makes Corosync's timers run fast
    format::shared_key key;             // null: the volumes are unsealed
    test::sim_intruder* intruder = nullptr;  // on the first volume
};

// The volumes in a daemon's configuration file, as bit masks: bit i is volume i of the world.
struct volume_file {
    quorumd::volume_mask in_force = 0;
    quorumd::volume_mask to_come = 0;  // value of the key new_volumes
    bool operator==(const volume_file&) const = default;
};

class machine {
  public:
    using tracer = std::function<void(unsigned node, const char* what, std::uint64_t detail)>;

    machine(unsigned index, const settings& own, const node_clock& clock,
            std::vector<std::shared_ptr<test::sim_port>> ports, std::uint64_t seed, tracer trace);

    // All times are true times, not those of the node's clock.
    std::uint64_t next_event_ns() const noexcept;
    void run(std::uint64_t now_ns);

    // State and events of the simulated Corosync.
    void change_ring(const quorumd::membership_id& ring, const quorumd::slot_set& members,
                     std::uint64_t now_ns);
    const quorumd::membership_id& ring() const noexcept { return corosync_.ring(); }
    const quorumd::slot_set& members() const noexcept { return members_; }
    void set_token(bool has_token, std::uint64_t now_ns);
    bool has_token() const noexcept { return corosync_.has_token(); }
    // Whether the node is neither down, frozen nor paused.
    bool is_running() const noexcept { return is_up_ && !is_frozen_ && !clock_.is_stopped(); }
    // Whether its Corosync takes part in memberships.
    bool has_corosync() const noexcept { return is_running() && !corosync_hangs_; }
    bool has_vote() const noexcept { return has_corosync() && corosync_.counts_vote(); }
    // Whether the node's ring is quorate by its nodes alone.
    bool is_in_full_ring() const noexcept { return 2 * members_.count() > expected_votes(); }
    bool has_enough_votes() const noexcept {
        return has_corosync() &&
               2 * (members_.count() + (has_vote() ? device_votes() : 0)) > expected_votes();
    }
    // Sets what Corosync reports to its clients. Returns whether that has changed.
    bool see_quorum(bool is_quorate, std::uint64_t now_ns);
    // Whether Corosync's sync phase waits for this node's device.
    bool is_waiting() const noexcept { return corosync_.is_waiting(); }
    // Whether a grant allows a vote in the current ring now.
    bool may_vote(std::uint64_t now_ns) const noexcept;
    // Number of withdrawn votes that still counted for a while because the token was lost.
    std::uint64_t late_withdrawals() const noexcept { return late_withdrawals_; }

    // Number of daemons that continued the grant of this node's previous daemon.
    std::uint64_t grants_continued() const noexcept { return grants_continued_; }

    // Whether this node has been paused and may not have read the grant of `other` after the pause.
    // The node may vote until it has read an intact block of the holder of this grant from a
    // majority of the volumes, with reads that were issued after the pause.
    bool is_blind_to(const machine& other) const noexcept;
    // Whether a vote from before a pause or a freeze may remain, in votequorum or in a poll under
    // way. Such a vote remains until the node has read the volumes and its withdrawal is in force,
    // but not longer than the vote of a daemon that hangs. Only fencing protects against such a
    // vote (doc/design/quorum.md, "Limits").
    bool may_have_old_vote(std::uint64_t now_ns) const noexcept;
    // Describes a violation: the node still votes although it has read a grant for another ring
    // with a higher epoch than its vote's. Empty if there was no violation.
    const std::string& breach() const noexcept { return breach_; }

    // The node's state as text.
    std::string describe() const;

    // Faults that the world injects, and the states to which they lead.
    bool is_up() const noexcept { return is_up_; }
    bool is_frozen() const noexcept { return is_frozen_; }
    bool is_paused() const noexcept { return clock_.is_stopped(); }
    bool has_daemon() const noexcept { return daemon_ != nullptr; }
    // When a daemon of this node last accepted a volume; its vote may outlive it. A daemon refuses
    // any volume that later takes the place of an accepted one.
    std::uint64_t took_volume_ns() const noexcept { return took_volume_ns_; }
    void crash(std::uint64_t now_ns);
    // REQUIRES: the node is down.
    void configure(const settings& own) { own_ = own; }
    void boot(std::uint64_t now_ns, bool with_daemon = true);
    void freeze() noexcept { is_frozen_ = true; }
    void thaw(std::uint64_t now_ns);
    void pause(std::uint64_t now_ns);
    void resume(std::uint64_t now_ns);
    void jump_clock(std::uint64_t now_ns, std::uint64_t forward_ns);
    void kill_daemon(std::uint64_t now_ns);
    void start_daemon(std::uint64_t now_ns);
    void stop_daemon(std::uint64_t now_ns);
    // The next daemon knows nothing of succession, like version 0.2.0.
    void install_older(bool is_older) noexcept { is_older_ = is_older; }
    // `diskhb quorum override` on a node that has its volumes. Returns whether it was accepted.
    bool give_word(std::uint64_t now_ns);
    void hang_main(bool hangs) noexcept;
    void hang_votes(bool hangs) noexcept;
    // Stops or continues Corosync alone, like SIGSTOP and SIGCONT.
    void hang_corosync(bool hangs, std::uint64_t now_ns);
    const quorumd::lease* lease() const noexcept { return daemon_ ? &daemon_->logic : nullptr; }

    // The node's configuration file (machine_volumes.cpp). The daemon reads it only at its start.
    void write_file(const volume_file& file) noexcept { file_ = file; }
    const volume_file& file() const noexcept { return file_; }
    // The volumes that the node's daemon uses now; empty without a daemon.
    volume_file volumes() const;
    // Whether the node's daemon is changing its volumes, so that its votes need majorities of both
    // the old and the new set.
    bool is_changing() const;
    // Whether the node's daemon has had a block confirmed.
    bool takes_part() const noexcept { return daemon_ && daemon_->has_written; }
    // The commands of `diskhb quorum volumes`.
    void begin_change(quorumd::volume_mask to_come, std::uint64_t now_ns);
    void finish_change(std::uint64_t now_ns);
    void take_back_change(std::uint64_t now_ns);
    // Whether the node's last daemon ended because its volumes differ from those of the other
    // nodes.
    bool had_to_end() const noexcept { return had_to_end_; }
    // The volumes that the other nodes have changed to, according to the last daemon when it had to
    // end; empty if it ended for another reason.
    const format::volume_set& changed_to() const noexcept { return changed_to_; }
    void forget_changed_to() noexcept { changed_to_ = {}; }
    bool has_live_device() const noexcept { return corosync_.is_device_alive(); }
    // Sets the members of the node's ring whose quorum device is alive, as Corosync now reports
    // them, and the words of their daemons.
    using words = std::map<std::uint32_t, quorumd::volume_word>;
    void see_devices(const quorumd::slot_set& with_device, const words& told, std::uint64_t now_ns);
    // Adds what the node's daemon tells the other members.
    void add_word(words& told) const;

  private:
    struct volume_io {
        volume_io(unsigned which, const quorumd::disk_options& options,
                  const std::shared_ptr<quorumd::volume_claims>& claims)
            : place(which), guard(options, claims) {}
        unsigned place;  // index in the world's volumes
        quorumd::volume_guard guard;
        std::optional<device::aligned_buffer> block;
        std::optional<device::aligned_buffer> table;
        std::unique_ptr<device::block_device> device;
        std::unique_ptr<device::queue> queue;  // destroyed before the buffers
        std::optional<quorumd::table_reader> reader;
        std::span<const quorumd::sighting> shown;
        quorumd::volume_step step = quorumd::volume_step::done;
        format::quorum_block content;       // the block to write
        bool is_busy = false;               // with a request of the lease
        bool is_write = false;              // the request is a write
        std::uint64_t issued_ns = 0;        // start of the request, by the node's clock
        std::uint64_t step_ns = 0;          // start of the current step, by the node's clock
        std::uint64_t ended_ns = never_ns;  // when to report the request's end, by the node's clock
        bool has_failed = false;
        bool is_taken = false;  // the guard has accepted the volume
        bool is_clean = false;  // the device returned no false data in this step
    };
    struct daemon {
        explicit daemon(const quorumd::lease_options& options,
                        const quorumd::poll_plan_options& polls,
                        const quorumd::withdrawal_options& withdrawals)
            : logic(options), volumes(quorumd::volumes_max), plan(polls), proof(withdrawals) {}
        quorumd::lease logic;
        std::vector<std::unique_ptr<volume_io>> volumes;  // by the lease's index
        std::shared_ptr<quorumd::volume_claims> claims =
            std::make_shared<quorumd::volume_claims>(quorumd::volumes_max);
        bool is_registered = false;
        bool has_written = false;
        bool is_voting = false;     // the last accepted poll included the vote
        std::uint64_t wake_ns = 0;  // by the node's clock
        bool main_hangs = false;
        bool votes_hang = false;
        bool stops = false;
        // State of the votequorum thread: the vote order that it has received, and its current call
        // to votequorum.
        quorumd::poll_plan plan;
        quorumd::vote_order order;
        std::uint64_t next_poll_ns = 0;          // by the node's clock
        quorumd::withdrawal proof;               // tracks whether the last withdrawal is in force
        std::uint64_t proof_wake_ns = never_ns;  // by the node's clock
        bool polls_again = false;                // `proof` has asked for another poll
        std::uint64_t token_seen_ns = 0;         // when it last noticed a delivery
        std::optional<quorumd::poll_request> call;
        std::uint64_t call_issued_ns = 0;  // by the node's clock
        std::uint64_t call_ends_ns = 0;    // by the node's clock
        std::optional<quorumd::ring_has_changed> news;
        std::uint64_t news_ns = 0;               // when `news` arrives, by the node's clock
        std::uint64_t devices_ns = never_ns;     // when to report live devices, by the node's clock
        std::deque<quorumd::lease_input> inbox;  // inputs for the main thread
    };

    // Defined in machine.cpp:
    void run_main(std::uint64_t local_ns);
    void run_votes(std::uint64_t local_ns);
    void drive(const quorumd::poll_input& input, std::uint64_t local_ns);
    void begin_call(const quorumd::poll_request& request, std::uint64_t local_ns);
    void follow_withdrawal(const quorumd::withdrawal_input& input, std::uint64_t local_ns);
    void end_call(std::uint64_t local_ns);
    void end_daemon();
    unsigned device_votes() const noexcept {
        return own_.how == quorumd::mode::tie_breaker ? 1 : own_.slots - 1U;
    }
    unsigned expected_votes() const noexcept { return own_.slots + device_votes(); }
    bool is_undone() const noexcept { return daemon_->is_voting && !corosync_.is_vote_set(); }
    votequorum_stand_in fresh_corosync() const;
    void step(const quorumd::lease_input& input, std::uint64_t local_ns);
    std::uint64_t rotation_ns() { return random_.between(100'000, own_.rotation_max_ns); }
    void trace(const char* what, std::uint64_t detail) { trace_(index_, what, detail); }

    // Defined in machine_volumes.cpp:
    bool takes_commands() const noexcept;
    void add_volume(unsigned index, unsigned place);
    void drop_volumes();
    bool has_dropped(unsigned index) const;
    quorumd::volume_mask places_of(quorumd::volume_mask indices) const;
    void tell_devices(std::uint64_t local_ns);

    // Defined in machine_io.cpp:
    test::sim_port& port_of(unsigned index) const {
        return *ports_[daemon_->volumes[index]->place];
    }
    void submit(unsigned index, bool is_write, std::uint64_t local_ns);
    void perform(unsigned index, quorumd::volume_step next, std::uint64_t local_ns);
    void submit_step(unsigned index, const device::request& wanted, std::uint64_t local_ns);
    result<format::superblock> read_copy(unsigned index);
    quorumd::volume_step complete(unsigned index, int error, std::uint64_t local_ns);
    void reap(std::uint64_t local_ns);
    void report(unsigned index, std::uint64_t local_ns);
    void note_read(unsigned index, bool tells_news, std::uint64_t local_ns);

    unsigned index_;
    settings own_;
    node_clock clock_;
    std::vector<std::shared_ptr<test::sim_port>> ports_;
    test::sim_random random_;
    tracer trace_;
    bool is_up_ = false;
    bool is_frozen_ = false;
    bool corosync_hangs_ = false;
    votequorum_stand_in corosync_;
    quorumd::slot_set members_;
    std::unique_ptr<daemon> daemon_;
    // Survives the end of the daemon, but not a crash of the node.
    std::optional<quorumd::kept_grant> kept_;
    quorumd::volume_mismatch mismatch_;  // survives a crash as well
    std::set<std::uint64_t> farewells_;  // likewise
    bool is_older_ = false;
    bool is_quorate_ = false;
    std::uint64_t grants_continued_ = 0;
    bool stop_is_pending_ = false;
    std::uint64_t late_withdrawals_ = 0;
    std::uint64_t took_volume_ns_ = 0;
    std::uint64_t resumed_ns_ = 0;  // end of the last pause or freeze, by the node's clock
    bool has_old_vote_ = false;
    volume_file file_;
    bool had_to_end_ = false;
    format::volume_set changed_to_;
    quorumd::slot_set with_device_;
    words told_;
    // By volume: the nodes whose blocks have been read from it since the last pause; empty if this
    // daemon was never paused.
    std::vector<quorumd::slot_set> seen_since_;
    std::string breach_;
};

void exchange_devices(std::span<const std::unique_ptr<machine>> machines, std::vector<bool>& live,
                      std::uint64_t now_ns);

// superblock_of() returns a superblock with this uuid for the simulated volumes. copy_place()
// returns the offset of the superblock's copy on the simulated devices, which have no logs.
format::superblock superblock_of(std::uint16_t slots, std::uint8_t uuid);
std::uint64_t copy_place(const format::geometry& geometry) noexcept;
void write_superblocks(test::sim_volume& volume, const settings& common, std::uint8_t uuid,
                       const char* name);

}  // namespace diskhb::quorum_sim
