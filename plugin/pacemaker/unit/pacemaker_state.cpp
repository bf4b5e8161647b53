// SPDX-License-Identifier: BSD-3-Clause
// pacemaker-state: prints the state of Pacemaker on this node as one line of JSON, for the command
// `diskhb status --cluster`. Exits with 0 regardless of that state. It pings pacemakerd and reads
// the local CIB through Pacemaker's C APIs, and asks stonith_admin(8) for the fencing history.
#include <glib.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <ctime>

// The headers of Pacemaker 2.1.2 break C++ unless glib.h comes first, and logging.h only once.
#include <crm/common/ipc.h>
#include <crm/common/ipc_pacemakerd.h>
#include <crm/common/results.h>
#ifndef CRM_LOGGING__H
#include <crm/common/logging.h>
#endif

#include "plugin/control/pacemaker_status.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/pacemaker/cib/pacemaker_fencing.hpp"
#include "plugin/pacemaker/cib/pacemaker_nodes.hpp"
#include "plugin/pacemaker/unit/cib_connection.hpp"

namespace diskhb::pacemaker {

namespace {

constexpr const char* client_name = "diskhb";

std::string text_of(const char* text) { return text == nullptr ? std::string() : text; }

void take_ping(pcmk_ipc_api_t*, enum pcmk_ipc_event event, crm_exit_t status, void* data,
               void* target) {
    auto& result = *static_cast<control::pacemakerd_status*>(target);
    if (event == pcmk_ipc_event_disconnect) {
        result.error = result.state.empty() ? "pacemakerd closed the connection" : result.error;
        return;
    }
    const auto* const reply = static_cast<const pcmk_pacemakerd_api_reply_t*>(data);
    if (event != pcmk_ipc_event_reply || reply == nullptr ||
        reply->reply_type != pcmk_pacemakerd_reply_ping) {
        return;
    }
    if (status != CRM_EX_OK) {
        result.error = crm_exit_str(status);
        return;
    }
    const auto& ping = reply->data.ping;
    result.state = text_of(pcmk_pacemakerd_api_daemon_state_enum2text(ping.state));
    if (ping.last_good > 0) {
        result.last_good_ago_s = std::max<std::int64_t>(0, std::time(nullptr) - ping.last_good);
    }
}

control::pacemakerd_status ask_pacemakerd() {
    control::pacemakerd_status result;
    pcmk_ipc_api_t* api = nullptr;
    int error = pcmk_new_ipc_api(&api, pcmk_ipc_pacemakerd);
    if (error == pcmk_rc_ok) {
        pcmk_register_ipc_callback(api, take_ping, &result);
        // With pcmk_ipc_dispatch_sync, sending a request blocks until the reply arrives.
        error = pcmk_connect_ipc(api, pcmk_ipc_dispatch_sync);
    }
    if (error == pcmk_rc_ok) {
        error = pcmk_pacemakerd_api_ping(api, client_name);
    }
    if (error != pcmk_rc_ok) {
        result.error = pcmk_rc_str(error);
    } else if (result.state.empty() && result.error.empty()) {
        result.error = "pacemakerd did not reply to a ping";
    }
    // Remove the callback, so that it does not report the disconnect as an error.
    pcmk_register_ipc_callback(api, nullptr, nullptr);
    pcmk_free_ipc_api(api);
    return result;
}

// Honours the environment variable CIB_file, like Pacemaker's own tools.
control::cib_status ask_cib(cib_connection& connection) {
    if (const auto text = connection.query()) {
        return cib_status_in(xml_node(*text));
    }
    control::cib_status result;
    result.error = connection.problem();
    return result;
}

control::fencing_status ask_fencer() {
    constexpr std::chrono::seconds history_timeout{8};  // before this program's alarm
    const char* const path = secure_getenv("PATH");
    const auto words = fencing_history_command(path != nullptr ? path : "/usr/bin");
    return fencing_status_in(xml_node(daemon::run_one({words}, history_timeout).output));
}

}  // namespace
}  // namespace diskhb::pacemaker

int main() {
    using namespace diskhb::pacemaker;
    namespace control = diskhb::control;
    // Pacemaker's libraries have no timeout. If a call hangs, SIGALRM terminates this process, and
    // its caller reports that Pacemaker did not respond.
    constexpr unsigned run_time_max_s = 10;
    alarm(run_time_max_s);
    cib_connection connection(client_name, cib_use::one_query);
    const control::pacemaker_status status{ask_pacemakerd(), ask_cib(connection), ask_fencer(), {}};
    const auto line = control::json_text(control::as_json(status));
    return std::puts(line.c_str()) == EOF || std::fflush(stdout) != 0 ? 1 : 0;
}
