// SPDX-License-Identifier: BSD-3-Clause
// Which cluster manager runs on this node, and the talk with diskhb-standby (diskhbd(8), "CONTROL
// SOCKET"). A thread looks at the files, since /etc/pve can hang. Thread-safe after start().
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string>

#include "plugin/paths/policy/node_role.hpp"

namespace diskhb::ringd {

class manager_watch {
  public:
    // The thread ends by itself after the watch.
    void start();
    rules::manager_state latest() const noexcept;
    // For each step of the choice.
    void publish(const rules::network_outlook& outlook);
    // Returns the reply to a request with the verb `services`.
    std::string answer(const std::string& request);

  private:
    using clock = std::chrono::steady_clock;
    // A choice that hangs must not pass for one that has found no change.
    static constexpr std::chrono::seconds outlook_lasts{2};

    struct files {
        std::atomic<rules::manager_state> proxmox = rules::manager_state::none;
        std::atomic<bool> has_pacemaker = false;  // for long enough that its unit should act
        std::atomic<bool> should_unit_run = false;
    };

    std::shared_ptr<files> state_ = std::make_shared<files>();
    mutable std::mutex mutex_;  // guards all below
    std::optional<rules::network_outlook> outlook_;
    clock::time_point outlook_at_;
    rules::manager_state word_ = rules::manager_state::none;  // the last one of diskhb-standby
    clock::time_point word_at_;
};

}  // namespace diskhb::ringd
