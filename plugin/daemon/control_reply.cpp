// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/control_reply.hpp"

#include "diskhb/error.hpp"

namespace diskhb::daemon {

std::string error_reply(const std::string& error, int exit_code) {
    return control::json_text(
        control::as_json(control::reply_head{false, error, exit_code, {}, {}}));
}

std::string waiting_reply(const std::string& program, const std::string& waits_for) {
    return control::json_text(control::as_json(control::reply_head{
        false, program + " is waiting: " + waits_for, exit_no_daemon, DISKHB_VERSION, waits_for}));
}

std::string version_reply() {
    return control::json_text(
        control::as_json(control::reply_head{true, {}, {}, DISKHB_VERSION, {}}));
}

std::string copied_reply(bool copied, std::chrono::nanoseconds took) {
    return control::json_text(control::as_json(control::copy_reply{true, copied, to_ms(took)}));
}

}  // namespace diskhb::daemon
