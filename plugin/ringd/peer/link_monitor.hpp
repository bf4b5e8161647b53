// SPDX-License-Identifier: BSD-3-Clause
// Asks Corosync for the states and ports of knet's links. Its library has no timeouts, so a thread
// makes the calls, and the caller uses the latest answer. Main thread only.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <set>

#include "plugin/corosync/link_states.hpp"

namespace diskhb::ringd {

class link_monitor {
  public:
    // An older answer says nothing about the links.
    static constexpr std::chrono::seconds answer_lifetime{10};

    struct answer {
        corosync::link_report links;
        std::set<std::uint16_t> ports;  // all that Corosync has reported so far
        bool is_refused = false;        // for lack of permission, or of space in /dev/shm
    };

    link_monitor();
    ~link_monitor();  // does not wait for a call that hangs
    link_monitor(const link_monitor&) = delete;
    link_monitor& operator=(const link_monitor&) = delete;

    // Requests a new answer; never blocks.
    void ask();
    // `links` is empty if Corosync has not answered lately.
    answer latest() const;

  private:
    class worker;
    std::shared_ptr<worker> worker_;
};

}  // namespace diskhb::ringd
