// SPDX-License-Identifier: BSD-3-Clause
// Asks Corosync for its nodes, the states and ports of knet's links, and the votes. Its library has
// no timeouts, so a thread makes the calls, and the caller uses the latest answer. Thread-safe.
//
// In a sync phase, which a faulty network can make endless, Corosync answers only on connections
// that are younger than the phase. So a thread that waits is replaced by one that connects again.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>

#include "plugin/config/path_rules.hpp"
#include "plugin/corosync/cmap.hpp"
#include "plugin/corosync/link_states.hpp"

namespace diskhb::ringd {

class link_monitor {
  public:
    struct answer {
        corosync::link_report links;
        std::set<std::uint16_t> ports;  // all that Corosync has reported so far
        bool is_refused = false;        // for lack of permission, or of space in /dev/shm
        config::vote_count votes{};
        std::vector<corosync::listed_node> nodes{};  // may differ from ours until both are reloaded
        std::vector<std::uint32_t> members{};
        // Connections that have broken. A restart of Corosync may show in nothing else, since a
        // call to the old one can wait until the new one answers.
        unsigned losses = 0;
        std::string settings{};  // see running_settings.hpp; empty until they have been read
    };

    link_monitor();
    ~link_monitor();  // does not wait for a call that hangs
    link_monitor(const link_monitor&) = delete;
    link_monitor& operator=(const link_monitor&) = delete;

    // Requests a new answer; never blocks. The ids serve until Corosync has named its nodes.
    void ask(std::vector<std::uint32_t> other_node_ids);
    // `links` is empty if Corosync does not run. One that hangs keeps its last answer.
    answer latest() const;

  private:
    class exchange;
    std::shared_ptr<exchange> exchange_;
};

}  // namespace diskhb::ringd
