// SPDX-License-Identifier: BSD-3-Clause
// Which cluster manager runs on this node. A thread looks, since /etc/pve can hang. Thread-safe.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "plugin/rules/node_role.hpp"

namespace diskhb::ringd {

class manager_watch {
  public:
    // The thread ends by itself after the watch.
    void start(const std::string& socket);
    rules::manager_state latest() const noexcept { return *state_; }

  private:
    std::shared_ptr<std::atomic<rules::manager_state>> state_ =
        std::make_shared<std::atomic<rules::manager_state>>();
};

}  // namespace diskhb::ringd
