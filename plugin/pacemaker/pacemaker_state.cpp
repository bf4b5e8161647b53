// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/pacemaker_state.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <memory>
#include <string_view>

#include <crm/cib.h>
#include <crm/common/ipc.h>
#include <crm/common/ipc_pacemakerd.h>
#include <crm/common/logging.h>
#include <crm/common/results.h>

#include "plugin/pacemaker/xml.hpp"

namespace diskhb::pacemaker {

namespace {

constexpr const char* client_name = "diskhb";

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

void take_options(const xmlNode* configuration, control::cib_status& result) {
    constexpr std::array wanted = {"stonith-enabled",  "fencing-enabled",      "no-quorum-policy",
                                   "maintenance-mode", "node-health-strategy", "have-watchdog"};
    for_each_child(child_of(configuration, "crm_config"), "cluster_property_set",
                   [&](const xmlNode* set) {
                       for_each_child(set, "nvpair", [&](const xmlNode* pair) {
                           const auto name = attribute(pair, "name");
                           if (std::find(wanted.begin(), wanted.end(), name) != wanted.end()) {
                               result.options.emplace_back(name, attribute(pair, "value"));
                           }
                       });
                   });
}

// Pacemaker 2.1 writes "true" and "online"; later releases write the time at which the node entered
// that state, or 0.
bool is_true(const std::string& text, std::string_view word) {
    return text == word || (text != "0" && !text.empty() &&
                            text.find_first_not_of("0123456789") == std::string::npos);
}

void take_cib(const xmlNode* cib, control::cib_status& result) {
    result.version = attribute(cib, "admin_epoch") + "." + attribute(cib, "epoch") + "." +
                     attribute(cib, "num_updates");
    result.quorate = attribute(cib, "have-quorum") == "1";
    const auto dc = attribute(cib, "dc-uuid");
    const xmlNode* const configuration = child_of(cib, "configuration");
    take_options(configuration, result);
    for_each_child(child_of(configuration, "nodes"), "node", [&](const xmlNode* node) {
        control::cib_node state;
        state.name = attribute(node, "uname");
        const auto id = attribute(node, "id");
        result.dc = !dc.empty() && id == dc ? state.name : result.dc;
        for_each_child(child_of(cib, "status"), "node_state", [&](const xmlNode* seen) {
            if (attribute(seen, "id") == id) {
                state.member = is_true(attribute(seen, "in_ccm"), "true");
                state.online = state.member && is_true(attribute(seen, "crmd"), "online") &&
                               attribute(seen, "join") == "member";
            }
        });
        result.nodes.push_back(state);
    });
}

}  // namespace

void prepare() { crm_log_preinit("diskhb", 0, nullptr); }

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

control::cib_status ask_cib() {
    control::cib_status result;
    const std::unique_ptr<cib_t, void (*)(cib_t*)> cib(cib_new(), cib_delete);
    if (cib == nullptr) {
        result.error = "out of memory";
        return result;
    }
    int error = cib->cmds->signon(cib.get(), client_name, cib_query);
    if (error != pcmk_ok) {
        result.error = pcmk_strerror(error);
        return result;
    }
    xmlNode* document = nullptr;
    error = cib->cmds->query(cib.get(), nullptr, &document, cib_sync_call);
    if (error != pcmk_ok || document == nullptr) {
        result.error = error != pcmk_ok ? pcmk_strerror(error) : "the CIB is empty";
    } else {
        result.connected = true;
        take_cib(document, result);
    }
    if (document != nullptr) {
        xmlFreeDoc(document->doc);
    }
    (void)cib->cmds->signoff(cib.get());
    return result;
}

}  // namespace diskhb::pacemaker
