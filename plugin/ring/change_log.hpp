// SPDX-License-Identifier: BSD-3-Clause
// Turns snapshots of a ring into log lines: one for each change in the state of the ring or a peer,
// one when the volume stops responding or responds again, and an occasional summary of losses.
// Performs no I/O: the caller passes the time, and logs the lines that are returned. Not
// thread-safe.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "plugin/config/ring_config.hpp"
#include "plugin/daemon/message_ids.hpp"

namespace diskhb::ringd {

enum class log_level { info, warning, error };

struct log_line {
    log_level level = log_level::info;
    std::string text;
    const char* message_id = daemon::message_id::none;  // MESSAGE_ID for the journal
};

class change_log {
  public:
    // Losses are added up, and logged at most once per interval of this length.
    static constexpr std::chrono::seconds loss_interval{10};
    // After failed I/O, losses wait this long for the state of the ring to name the cause.
    static constexpr std::chrono::milliseconds cause_delay{1000};
    // An I/O request that takes longer than this is logged.
    static constexpr std::chrono::milliseconds stall_min{1000};
    // After our own I/O has hung, peers have this long to recover before problems with them are
    // logged.
    static constexpr std::chrono::milliseconds recovery{1000};
    // A peer that missed the read deadline must meet it for this long before its recovery is
    // logged.
    static constexpr std::chrono::milliseconds in_time_min{1000};

    // `config` must outlive this object.
    explicit change_log(const ring_config& config) : config_(config) {}

    std::vector<log_line> observe(const statistics& now, std::chrono::nanoseconds clock);

  private:
    void observe_ring(const statistics& now, std::vector<log_line>& lines);
    void observe_stall(const statistics& now, std::chrono::nanoseconds clock,
                       std::vector<log_line>& lines);
    void observe_restores(const statistics& now, std::vector<log_line>& lines);
    void observe_backend(const statistics& now, std::vector<log_line>& lines);
    void observe_peers(const statistics& now, std::chrono::nanoseconds clock,
                       std::vector<log_line>& lines);
    bool is_our_delay(const statistics& now, std::chrono::nanoseconds clock);
    bool is_late_still(const peer_status& peer, std::chrono::nanoseconds clock);
    void observe_areas(const statistics& now, std::vector<log_line>& lines);
    void observe_state(const peer_status& peer, std::vector<log_line>& lines);
    void observe_hearing(const peer_status& peer, std::vector<log_line>& lines);
    void observe_losses(const statistics& now, std::chrono::nanoseconds clock,
                        std::vector<log_line>& lines);

    const ring_config& config_;
    std::optional<ring_state> state_;
    std::string error_;
    std::map<std::uint32_t, peer_state> peers_;
    // When a peer that was logged as late began to read our writes in time again.
    std::map<std::uint32_t, std::chrono::nanoseconds> in_time_since_;
    std::map<std::uint32_t, bool> hears_us_;
    // State and error of each receive volume, as last logged.
    std::map<std::string, std::pair<ring_state, std::string>> areas_;
    std::optional<std::chrono::nanoseconds> stalled_since_;
    std::uint64_t failed_before_ = 0;        // failed reads and writes at the last observation
    std::uint64_t failed_before_stall_ = 0;  // failed reads and writes before the stall
    std::uint64_t restores_ = 0;
    io_backend backend_ = io_backend::automatic;
    std::chrono::nanoseconds our_delay_until_{0};
    std::optional<std::chrono::nanoseconds> cause_due_;
    std::optional<std::chrono::nanoseconds> losses_logged_;
    std::array<std::uint64_t, counter_count> counters_{};
};

// A summary for `systemctl status`, such as "dhb0 running, 2 of 2 peers alive" or "dhb0 is getting
// no response from its volume".
std::string summary(const ring_config& config, const statistics& now);

}  // namespace diskhb::ringd
