// SPDX-License-Identifier: BSD-3-Clause
// Which cluster manager runs on this node, and the answer to diskhb-attributes (diskhbd(8),
// "CONTROL SOCKET"). A thread looks at the files, since /etc/pve can hang. Thread-safe after
// start().
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string>

#include "plugin/config/path_rules.hpp"
#include "plugin/paths/policy/network_outlook.hpp"

namespace diskhb::paths {

class manager_watch {
  public:
    // The thread ends by itself after the watch.
    void start();
    // Whether Pacemaker or Proxmox VE runs here, or has ever run: at a boot, Corosync comes first.
    bool has_manager() const noexcept { return state_->has_manager; }
    config::proxmox_state proxmox() const noexcept { return state_->proxmox; }
    // Pacemaker may, unless diskhb-attributes has read its no-quorum-policy.
    bool may_ignore_quorum() const noexcept {
        return has_manager() && proxmox() == config::proxmox_state::none && !state_->needs_quorum;
    }
    carrier_facts carrier() const;
    // For each step of the choice.
    void publish(const network_outlook& outlook);
    // Returns the reply to a request with the verb `services`.
    std::string answer() const;

  private:
    using clock = std::chrono::steady_clock;
    // A choice that hangs must not pass for one that has found no change.
    static constexpr std::chrono::seconds outlook_lasts{2};

    struct files {
        std::atomic<config::proxmox_state> proxmox = config::proxmox_state::none;
        std::atomic<bool> has_manager = false;
        std::atomic<bool> needs_quorum = false;
        std::mutex mutex;  // guards the next one
        carrier_facts carrier;
    };

    std::shared_ptr<files> state_ = std::make_shared<files>();
    mutable std::mutex mutex_;  // guards all below
    std::optional<network_outlook> outlook_;
    clock::time_point outlook_at_;
};

}  // namespace diskhb::paths
