// SPDX-License-Identifier: BSD-3-Clause
// The talk with diskhbd (diskhbd(8), "CONTROL SOCKET"). Main thread only.
#pragma once

#include <spdlog/fwd.h>

#include <string>

#include "control/control_client.hpp"
#include "plugin/pacemaker/unit/tool_run.hpp"
#include "plugin/paths/policy/node_role.hpp"

namespace diskhb::pacemaker {

class diskhbd_link {
  public:
    // An empty `socket` is the usual one.
    diskhbd_link(spdlog::logger& log, const std::string& socket, std::uint32_t own_id);

    // Tells `word`, and renews the outlook.
    void ask(std::optional<rules::manager_state> word = {});
    const rules::network_outlook& outlook() const noexcept { return outlook_; }
    bool answers() const noexcept { return contact_ == contact::answers; }
    // Changes when diskhbd has restarted, or answers again.
    moment answers_since() const noexcept { return answers_since_; }
    const std::string& socket() const noexcept { return socket_; }
    // diskhbd 0.4.0 has a process of its own for the standby.
    bool has_own_keeper() const;

  private:
    enum class contact { none, answers, is_older, is_silent };

    spdlog::logger& log_;
    std::string socket_;
    std::optional<control::control_client> client_;
    contact contact_ = contact::none;
    moment answers_since_{0};
    rules::network_outlook told_;
    moment told_at_ = this_moment();
    rules::network_outlook outlook_;
};

// The agent of version 0.4.0 has started processes that live as long as Pacemaker. After an upgrade
// they get no roles from diskhbd, and would end each standby. This ends them, and deletes their
// files. `socket` is that of diskhbd.
void end_former_keeper(spdlog::logger& log, const std::string& socket);

}  // namespace diskhb::pacemaker
