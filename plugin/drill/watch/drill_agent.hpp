// SPDX-License-Identifier: BSD-3-Clause
// Takes part in drills for this node: carries out what drill_participant decides. Runs on the
// thread of its io_context; blocks only to write the records of a drill.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "plugin/drill/watch/drill_participant.hpp"
#include "plugin/drill/watch/network_cut.hpp"
#include "plugin/drill/watch/tcp_streams.hpp"

namespace diskhb::drill {

class drill_agent {
  public:
    struct options {
        std::vector<unsigned> ring_links;
        corosync::corosync_conf conf;
        watch::node_names names;
        bool may_cut = false;                              // this node's network
        std::function<bool(std::vector<std::byte>)> send;  // sends a message to the group
        const watch::interconnect_state* state = nullptr;  // must outlive the agent
    };
    // Any handler may be left unset.
    struct handlers {
        // Called when this node's network has been cut, and when it is known to be restored.
        std::function<void(bool is_cut, watch::steady_time at)> on_cut;
        // Called with one line of text when a drill begins or ends, and when the agent cuts or
        // restores this node's network.
        std::function<void(const std::string&)> on_activity;
        // Called when this node has received, and recorded, that its drill has passed.
        std::function<void()> on_passed;
    };

    drill_agent(boost::asio::io_context& loop, options how, handlers call);
    drill_agent(const drill_agent&) = delete;
    drill_agent& operator=(const drill_agent&) = delete;

    void on_links(const corosync::link_report& report) { links_ = report; }
    void on_peers(const std::optional<control::peers_status>& peers) { peers_ = peers; }
    void on_events(std::span<const watch::interconnect_event> events);
    void on_group(const std::vector<corosync::group_member>& members) {
        run(participant_.on_group(members));
    }
    void on_message(const corosync::group_member& from, const group_message& message,
                    watch::steady_time delivered);

    void run(const drill_actions& actions);
    const drill_participant& participant() const noexcept { return participant_; }
    // Why this node could not cut its network; empty if it could.
    std::string cut_refusal() const;

  private:
    void follow_tcp(const group_message& message);
    std::vector<knet_path> paths_to_cut() const;
    void cut(const cut_network& wanted);
    void record_pass();
    void tell(const std::string& activity) const;
    void keep_ticking();

    boost::asio::io_context& loop_;
    options options_;
    handlers handlers_;
    drill_participant participant_;
    boost::asio::steady_timer ticks_;
    bool is_ticking_ = false;
    corosync::link_report links_;
    std::optional<network_cut> cut_;              // its destructor restores the network
    std::optional<control::peers_status> peers_;  // from the view request that precedes a drill
    std::optional<tcp_streams> tcp_;
    std::uint64_t tcp_drill_ = 0;
    std::string drill_on_;  // participant_.running_on(), as last told
};

}  // namespace diskhb::drill
