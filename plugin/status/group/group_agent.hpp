// SPDX-License-Identifier: BSD-3-Clause
// Represents this node in the process group "diskhb": reports this node's view of the cluster to
// other nodes on request, and passes the other messages to the drill. Runs on the thread of its
// io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "plugin/drill/watch/drill_agent.hpp"
#include "plugin/health/cluster_picture.hpp"
#include "plugin/health/group_message.hpp"
#include "plugin/history/episode_book.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/status/group/corosync_client.hpp"

namespace diskhb::cli {

inline constexpr std::chrono::seconds check_timeout{20};

class group_agent {
  public:
    struct options : drill::drill_agent::options {
        std::string config;   // the path of diskhb.toml
        std::string socket;   // diskhbd's control socket
        std::string name;     // this node's name
        bool serves = false;  // a service that keeps running, not a short-lived command
    };
    // Any handler may be left unset.
    struct handlers : drill::drill_agent::handlers {
        std::function<void(const corosync::group_member&, const drill::group_message&,
                           watch::steady_time delivered)>
            on_message;
        // Returns this node's record, for another node that asks.
        std::function<control::node_record(const history::record_span&)> record;
    };

    group_agent(boost::asio::io_context& loop, options how, handlers call);
    group_agent(const group_agent&) = delete;
    group_agent& operator=(const group_agent&) = delete;

    // The caller passes on all events from Corosync, in the order in which they arrive.
    void on_links(const corosync::link_report& report);
    void on_group(const std::vector<corosync::group_member>& members);
    void on_message(const corosync::group_member& from, std::span<const std::byte> bytes,
                    watch::steady_time delivered);

    void send(const drill::group_message& message) { options_.send(drill::encode(message)); }
    const std::vector<corosync::group_member>& members() const noexcept { return members_; }
    drill::drill_agent& drills() noexcept { return drills_; }

  private:
    void answer(std::uint64_t token);
    void measure_and_send(std::shared_ptr<drill::view> seen);
    drill::view make_view(std::uint64_t token, const health::ring_answer& own) const;
    void check();
    void tell_record(const corosync::group_member& asker, const drill::record_request& request);

    boost::asio::io_context& loop_;
    options options_;
    handlers handlers_;
    drill::drill_agent drills_;
    corosync::link_report links_;
    std::vector<corosync::group_member> members_;
    std::optional<daemon::running_program> check_;
    bool is_checking_ = false;
    std::shared_ptr<int> alive_;  // expires with the agent, so that late replies are ignored
};

}  // namespace diskhb::cli
