// SPDX-License-Identifier: BSD-3-Clause
// Represents this node in the process group "diskhb": reports this node's view of the cluster to
// other nodes on request, and takes part in their fire drills. Runs on the thread of its
// io_context; blocks only to write the records of a drill.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "plugin/drill/watch/drill_participant.hpp"
#include "plugin/drill/watch/network_cut.hpp"
#include "plugin/drill/watch/tcp_streams.hpp"
#include "plugin/history/episode_book.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/status/findings/cluster_picture.hpp"
#include "plugin/status/findings/group_message.hpp"
#include "plugin/status/group/corosync_client.hpp"

namespace diskhb::cli {

inline constexpr std::chrono::seconds check_timeout{20};

class group_agent {
  public:
    struct options {
        std::vector<unsigned> ring_links;
        corosync::corosync_conf conf;
        std::string config;  // the path of diskhb.toml
        std::string socket;  // diskhbd's control socket
        std::string name;    // this node's name
        watch::node_names names;
        bool serves = false;   // a service that keeps running, not a short-lived command
        bool may_cut = false;  // may cut this node's network for a drill
        std::function<bool(std::vector<std::byte>)> send;  // sends a message to the group
        const watch::interconnect_state* state = nullptr;  // must outlive the agent
    };
    // Any handler may be left unset.
    struct handlers {
        std::function<void(const corosync::group_member&, const drill::group_message&,
                           watch::steady_time delivered)>
            on_message;
        // Called when this node's network has been cut, and when it is known to be restored.
        std::function<void(bool is_cut, watch::steady_time at)> on_cut;
        // Called with one line of text when a drill begins or ends, and when the agent cuts or
        // restores this node's network.
        std::function<void(const std::string&)> on_activity;
        // Called when this node has received, and recorded, that its drill has passed.
        std::function<void()> on_passed;
        // Returns this node's record, for another node that asks.
        std::function<control::node_record(const watch::record_span&)> record;
    };

    group_agent(boost::asio::io_context& loop, options how, handlers call);
    group_agent(const group_agent&) = delete;
    group_agent& operator=(const group_agent&) = delete;

    // The caller passes on all events from Corosync, in the order in which they arrive.
    void on_links(const corosync::link_report& report) { links_ = report; }
    void on_events(std::span<const watch::interconnect_event> events);
    void on_group(const std::vector<corosync::group_member>& members);
    void on_message(const corosync::group_member& from, std::span<const std::byte> bytes,
                    watch::steady_time delivered);

    // Carries out the actions of a drill.
    void run(const drill::drill_actions& actions);
    const std::vector<corosync::group_member>& members() const noexcept { return members_; }
    const drill::drill_participant& participant() const noexcept { return participant_; }

  private:
    void answer(std::uint64_t token);
    void measure_and_send(std::shared_ptr<drill::view> seen);
    drill::view make_view(std::uint64_t token, const ring_answer& own) const;
    void check();
    void tell_record(const corosync::group_member& asker, const drill::record_request& request);
    void follow_tcp(const drill::group_message& message);
    std::vector<drill::knet_path> paths_to_cut() const;
    std::string cut_refusal() const;
    void cut(const drill::cut_network& wanted);
    void record_pass();
    void tell(const std::string& activity) const;
    void keep_ticking();

    boost::asio::io_context& loop_;
    options options_;
    handlers handlers_;
    drill::drill_participant participant_;
    boost::asio::steady_timer ticks_;
    bool is_ticking_ = false;
    corosync::link_report links_;
    std::vector<corosync::group_member> members_;
    std::optional<drill::network_cut> cut_;  // its destructor restores the network
    std::optional<control::peers_status>
        peers_;  // from the last view request, which precedes a drill
    std::optional<drill::tcp_streams> tcp_;
    std::uint64_t tcp_drill_ = 0;
    std::string drill_on_;  // participant_.running_on(), as last told
    std::optional<daemon::running_program> check_;
    bool is_checking_ = false;
    std::shared_ptr<int> alive_;  // expires with the agent, so that late replies are ignored
};

}  // namespace diskhb::cli
