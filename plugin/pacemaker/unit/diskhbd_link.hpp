// SPDX-License-Identifier: BSD-3-Clause
// The talk with diskhbd (diskhbd(8), "CONTROL SOCKET"). Main thread only.
#pragma once

#include <spdlog/fwd.h>

#include <string>

#include "control/control_client.hpp"
#include "plugin/pacemaker/unit/tool_run.hpp"
#include "plugin/paths/policy/network_outlook.hpp"

namespace diskhb::pacemaker {

class diskhbd_link {
  public:
    // An empty `socket` is the usual one.
    diskhbd_link(spdlog::logger& log, const std::string& socket);

    // Renews the outlook.
    void ask();
    const paths::network_outlook& outlook() const noexcept { return outlook_; }
    // Changes when diskhbd has restarted, or answers again.
    moment answers_since() const noexcept { return answers_since_; }
    const std::string& socket() const noexcept { return socket_; }

  private:
    enum class contact { none, answers, is_silent };

    spdlog::logger& log_;
    std::string socket_;
    std::optional<control::control_client> client_;
    contact contact_ = contact::none;
    moment answers_since_{0};
    moment told_at_{0};
    moment keepable_at_{0};
    paths::network_outlook outlook_;
};

}  // namespace diskhb::pacemaker
