// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/facts/dlm.hpp"

#include <strings.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>

#include "base/content_of.hpp"

namespace diskhb::status {
namespace {

using control::dlm_protocol;

// The last value of a key, in lines like "key=value" or "key: value".
std::string last_value(const std::string& conf, const std::string& wanted, std::string value) {
    std::istringstream lines(conf);
    for (std::string line; std::getline(lines, line);) {
        std::ranges::replace_if(line, [](char c) { return c == '=' || c == ':'; }, ' ');
        std::istringstream fields(line);
        if (std::string key; fields >> key && key == wanted) {
            fields >> value;
        }
    }
    return value;
}

}  // namespace

// The default, "detect", selects TCP unless corosync.conf has the obsolete rrp_mode
// (detect_protocol in dlm_controld/action.c).
dlm_protocol dlm_protocol_in(const std::string& conf, const std::string& corosync_conf) {
    const auto value = last_value(conf, "protocol", "detect");
    const auto is = [&](const char* name, const char* number) {
        return strcasecmp(value.c_str(), name) == 0 || value == number;
    };
    const bool is_sctp = is("detect", "2") ? last_value(corosync_conf, "rrp_mode", "none") != "none"
                                           : is("sctp", "1");
    return is_sctp ? dlm_protocol::sctp : dlm_protocol::tcp;
}

control::dlm_protocols read_dlm_protocols(const std::string& corosync_path) {
    control::dlm_protocols found;
    if (access(control::dlm_conf_path, R_OK) == 0 || errno == ENOENT) {
        found.configured =
            dlm_protocol_in(content_of(control::dlm_conf_path), content_of(corosync_path));
    }
    // 0: TCP, 1: SCTP (fs/dlm/config.c).
    if (const auto text = content_of("/sys/kernel/config/dlm/cluster/protocol"); !text.empty()) {
        found.running = text.starts_with('1') ? dlm_protocol::sctp : dlm_protocol::tcp;
    }
    return found;
}

}  // namespace diskhb::status
