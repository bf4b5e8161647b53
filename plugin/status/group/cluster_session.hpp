// SPDX-License-Identifier: BSD-3-Clause
// Combines what `watch`, `drill` and `status --cluster` need: an event loop, a Corosync client, the
// state of the connections between the nodes and, if requested, membership in the process group
// "diskhb". Not thread-safe.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "control/control_client.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/history/event_text.hpp"
#include "plugin/status/group/corosync_client.hpp"
#include "plugin/status/group/group_agent.hpp"

namespace diskhb::cli {

class cluster_session {
  public:
    struct options {
        host_config config;
        std::string socket = control_socket_default;
        std::chrono::milliseconds poll_interval{100};
        bool in_group = false;
        bool serves = false;  // see group_agent::options
        bool may_cut = false;
    };
    // Any handler may be left unset.
    struct handlers {
        // Called for each event. state() already includes the event.
        std::function<void(const watch::interconnect_event&)> on_event;
        std::function<void()> on_tick;    // every tick_interval, or less often while is_covered
        std::function<void()> on_signal;  // SIGTERM or SIGINT; if unset, the signal stops the loop
        // Whether something else would announce a fault before knet finds it. If it has changed,
        // call set_pace().
        std::function<bool()> is_covered;
        group_agent::handlers group;
    };
    static constexpr std::chrono::milliseconds tick_interval{250};

    // Throws setup_error if a configuration file is invalid.
    cluster_session(const options& how, handlers call);
    cluster_session(const cluster_session&) = delete;
    cluster_session& operator=(const cluster_session&) = delete;

    // Runs the event loop until stop() is called. Throws setup_error if Corosync
    // refuses the connection.
    void run();
    void stop() { loop_.stop(); }
    void set_pace();

    boost::asio::io_context& loop() noexcept { return loop_; }
    const watch::interconnect_state& state() const noexcept { return machine_.state(); }
    bool has_started() const noexcept { return machine_.has_started(); }
    // The names of the nodes: from corosync.conf at first, later from the nodelist of the running
    // Corosync.
    const watch::node_names& names() const noexcept { return names_; }
    const std::vector<unsigned>& ring_links() const noexcept { return ring_links_; }
    // conf() and agent() require options::in_group.
    const corosync::corosync_conf& conf() const noexcept { return *conf_; }
    group_agent& agent() noexcept { return *agent_; }

  private:
    void take(const watch::interconnect_input& input);
    void make_agent();
    void tick();
    void tick_after(std::chrono::milliseconds wait);
    void wait_for_signal();

    options options_;
    handlers handlers_;
    std::vector<unsigned> ring_links_;
    std::optional<corosync::corosync_conf> conf_;
    boost::asio::io_context loop_;
    watch::interconnect machine_;
    watch::node_names names_;
    boost::asio::signal_set signals_;
    boost::asio::steady_timer ticks_;
    bool is_resting_ = false;
    boost::system::error_code refused_;
    std::optional<group_agent> agent_;
    std::optional<watch::corosync_client> client_;
};

}  // namespace diskhb::cli
