// SPDX-License-Identifier: BSD-3-Clause
// Observes a running Corosync: links, quorum, membership and optionally the messages of a process
// group. Calls into Corosync's libraries have no timeout, so they are made on a separate thread,
// which posts the results to the caller's loop. The loop itself never blocks.
//
// knet does not notify clients when links go up or down (Corosync's statistics map compares values
// only every 1.5 s, exec/main.c in 3.1.7), so the client polls the links every poll_interval.
// Corosync notifies the client of quorum, membership and messages. If the connection to Corosync is
// lost, the client reconnects automatically.
//
// Must be created, used and destroyed on the loop's thread, which also runs the handlers.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "plugin/corosync/cmap.hpp"
#include "plugin/corosync/cpg.hpp"
#include "plugin/history/interconnect.hpp"

namespace diskhb::watch {

class corosync_client {
  public:
    static constexpr std::size_t unsent_max = 4096;
    static constexpr std::chrono::milliseconds resting_interval_most{1000};

    struct options {
        std::chrono::milliseconds poll_interval{100};
        std::string group;  // the process group to join; empty: none
        std::vector<unsigned> ring_links;
    };
    // Any handler may be left unset.
    struct handlers {
        std::function<void(const interconnect_input&)> on_input;
        // Called with the current nodelist after connecting, and whenever it changes.
        std::function<void(const std::vector<corosync::listed_node>&)> on_nodes;
        std::function<void(const std::vector<corosync::group_member>&)> on_group;
        // `delivered`: when Corosync's library delivered the message.
        std::function<void(const corosync::group_member& from, std::span<const std::byte> message,
                           steady_time delivered)>
            on_message;
    };

    corosync_client(boost::asio::io_context& loop, const options& how, handlers call);
    // Waits at most one second for the thread. Leaks the thread if a call to Corosync blocks it for
    // longer.
    ~corosync_client();
    corosync_client(const corosync_client&) = delete;
    corosync_client& operator=(const corosync_client&) = delete;

    // Sends the message to all members of the group as soon as Corosync accepts it. Messages are
    // sent in the order of the calls. Returns false and sends nothing if unsent_max messages are
    // waiting. Messages are dropped while Corosync is disconnected, including those still waiting
    // when the connection is lost.
    bool send(std::vector<std::byte> message);

    // While the caller would learn of a fault in another way, the polls are ten times as far
    // apart, but at most resting_interval_most. The end of that rest polls at once.
    void set_resting(bool is_resting);

  private:
    class worker;
    std::shared_ptr<worker> worker_;
};

}  // namespace diskhb::watch
