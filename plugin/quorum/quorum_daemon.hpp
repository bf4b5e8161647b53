// SPDX-License-Identifier: BSD-3-Clause
// diskhb-quorumd: connects the lease to the volumes and to Corosync. Threads: the main loop, which
// makes decisions, serves the control socket and runs the heuristics; one per volume (disk_thread);
// and one for votequorum (vote_thread). The main loop never waits for the other threads, so it
// continues to work while a volume or Corosync hangs. If the main loop hangs, the vote thread
// withdraws the vote as soon as the vote expires.
#pragma once

#include <spdlog/fwd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.hpp"
#include "plugin/daemon/control_server.hpp"
#include "plugin/quorum/heuristics.hpp"
#include "plugin/quorum/keys/quorum_config.hpp"
#include "plugin/quorum/lease/lease.hpp"
#include "plugin/quorum/quorum_status.hpp"
#include "plugin/quorum/volume/disk_thread.hpp"
#include "plugin/quorum/volume/grant_memory.hpp"
#include "plugin/quorum/volume/mismatch_file.hpp"
#include "plugin/quorum/vote/process_watch.hpp"
#include "plugin/quorum/vote/vote_thread.hpp"

namespace diskhb::quorumd {

class quorum_daemon {
  public:
    // Creates the control socket and opens the volumes. If it throws setup_error, no vote has been
    // cast and nothing has been written. A missing, hanging or refused volume does not prevent
    // startup: the vote by count and the override must work without it.
    quorum_daemon(const quorum_config& config, spdlog::logger& log);

    // Runs until SIGTERM, SIGINT or a fatal error. Returns the exit code. If a volume or Corosync
    // hangs during the shutdown, this function terminates the process with that exit code within 13
    // s.
    int run();

  private:
    // Passes events to the lease and carries out its actions.
    void step(const lease_input& input);
    void carry_out(const lease_actions& actions, std::uint64_t now_ns);
    void handle_disk(const disk_result& result);
    void tell_score();
    void follow_network();
    void handle_heuristics(bool passed, const std::string& why);
    void handle_request(const std::string& line,
                        const daemon::control_server::answer_function& answer);
    void begin_stop(int exit_code);
    void wait_for_farewell(milliseconds timeout);
    void keep_farewells();
    void end(const char* how);

    // quorum_daemon_override.cpp.
    std::string handle_override(const quorum_request& request);
    std::string why_no_override(const std::vector<std::uint32_t>& powered_off) const;

    // Startup.
    void register_device();
    void open_volumes();
    void start_disk(std::size_t index, const std::string& path);

    // Changing from one set of volumes to another.
    std::string handle_change(const quorum_request& request);
    std::string begin_change(const std::vector<std::string>& paths);
    void drop_disks();

    // quorum_daemon_reload.cpp: reloading corosync.conf at runtime.
    void handle_options(const device_options& in_force);
    void read_nodes();
    bool count_with(milliseconds detection);
    void compare_with_file();
    bool know_all(const std::vector<std::uint32_t>& members) const;
    void update_slots();
    void count_nodes();
    std::vector<std::string> slot_warnings() const;
    void reload();

    // Events from Corosync.
    std::unique_ptr<vote_thread> make_vote_thread();
    void handle_process(const result<pid_t>& pid);
    void handle_ring(const membership_id& ring, const std::vector<std::uint32_t>& members,
                     bool is_waiting);
    void handle_quorum(const quorum_news& news);
    void count_devices();
    void handle_accepted(std::uint64_t generation);
    void handle_withdrawn(std::uint64_t generation);
    void handle_corosync_failure(const std::string& what, bool is_final);

    // Logging, and status reports to systemd.
    void log_actions(const lease_actions& actions, std::uint64_t now_ns);
    void watch();
    bool has_lost_majority() const;
    void watch_volume(std::size_t index, bool is_suspected = false);
    void watch_agreement(bool must_end);
    void watch_warnings(std::uint64_t now_ns);
    volume_snapshot look_at_volume(unsigned index) const;
    void become_ready();
    void miss_safeguard(std::string text);
    quorum_snapshot snapshot() const;

    // Time limit for writing the farewell block to the volumes. This block tells the other nodes
    // that this node has stopped. Without it, they wait for `take` before they count the node as
    // silent.
    static constexpr milliseconds farewell_timeout{3000};

    // Read at startup. After that, only the nodes, the device and the detection time are updated
    // from corosync.conf.
    quorum_config config_;
    spdlog::logger& log_;
    const std::shared_ptr<const clock> clock_;
    const std::uint64_t incarnation_;
    const std::uint64_t started_ns_;
    boost::asio::io_context loop_;
    boost::asio::signal_set signals_;
    boost::asio::steady_timer wake_timer_;
    boost::asio::steady_timer stop_timer_;
    std::unique_ptr<daemon::control_server> control_;
    grant_memory memory_;
    mismatch_file mismatch_;
    lease lease_;
    heuristics heuristics_;
    process_watch corosync_process_;
    const std::shared_ptr<volume_claims> claims_;
    std::vector<std::unique_ptr<disk_thread>> disks_;  // by volume index; nullptr if unused
    std::vector<std::uint64_t> disk_numbers_;          // by volume index: number of the disk thread
    std::uint64_t disks_started_ = 0;
    std::vector<format::slot_map> volume_slots_;  // by volume index; without slots until it is read
    std::unique_ptr<vote_thread> votes_;

    vote_order last_order_;
    bool is_registered_ = false;       // the vote thread has been started
    bool has_written_ = false;         // a block of ours was confirmed
    bool are_nodes_outdated_ = false;  // corosync.conf lacked a member
    unsigned votes_in_file_ = config_.device.votes;
    format::vote_state disk_vote_ = format::vote_state::no;
    bool is_stopping_ = false;
    bool takes_over_ = false;  // see daemon::network_record
    bool is_barred_ = false;   // see ring_has_changed
    int exit_code_ = 0;
    bool is_ready_ = false;
    corosync_snapshot corosync_;
    quorum_news last_news_;
    std::optional<unsigned> votes_in_force_;  // the device's votes, as reported by Corosync
    std::uint64_t vote_since_ns_ = 0;
    volume_objection last_objection_;
    bool is_end_logged_ = false;
    // For each warning text: when it was first seen, or 0 once it has been logged.
    std::map<std::string, std::uint64_t> warnings_;
    format::heuristics_result last_result_ = format::heuristics_result::off;
    std::string status_text_;
    std::vector<std::string> missing_safeguards_;
    struct volume_view {
        std::string state = "opening";
        std::string error;
        bool hangs = false;
        bool has_rejected = false;
    };
    std::vector<volume_view> views_;  // the state last logged for each volume
};

}  // namespace diskhb::quorumd
