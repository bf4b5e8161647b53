// SPDX-License-Identifier: BSD-3-Clause
// The common members of all daemons' replies to {"verb":"status"} (diskhbd(8), "CONTROL SOCKET").
// Plain values; see record.hpp for the JSON.
//
// A new version may add members, but never removes or changes one. A member that an earlier version
// does not send is a std::optional.
#pragma once

#include "control/record.hpp"

namespace diskhb::control {

// Schema version of the JSON output of all programs. Adding members does not change it.
inline constexpr unsigned schema_version = 1;

// A request to diskhbd or diskhb-copyd; see control_request.hpp for the valid values.
struct request {
    std::string verb;
    std::optional<std::string> ring;  // interface of the ring
    std::optional<std::uint32_t> node;
    std::optional<bool> wait;
    std::optional<std::int64_t> timeout_ms;
};
BOOST_DESCRIBE_STRUCT(request, (), (verb, ring, node, wait, timeout_ms))

// The members by which a client recognizes the kind of reply. Only an error reply has `error` and
// `exit_code`.
struct reply_head {
    bool ok = false;
    std::optional<std::string> error;  // one-line error message
    std::optional<int> exit_code;      // exit code for the client, 1 .. 255; see diskhb/error.hpp
    std::optional<std::string> version;
    std::optional<std::string> waiting_for;  // what the daemon is waiting for during startup
};
BOOST_DESCRIBE_STRUCT(reply_head, (), (ok, error, exit_code, version, waiting_for))

struct daemon_status {
    bool ok = true;
    std::string version;
    int pid = 0;
    std::int64_t uptime_s = 0;
    std::string cluster_name;
    std::uint32_t node = 0;
    std::string name;  // name of the node
    std::string corosync_conf;
    std::optional<unsigned> schema_version;
    // The keys of diskhb.toml with which the daemon runs. Missing before version 0.6.0.
    std::optional<named<std::string>> settings;
    // What the host has refused the process, such as locked memory. Missing before version 0.6.0.
    std::optional<std::vector<std::string>> limitations;
};
BOOST_DESCRIBE_STRUCT(daemon_status, (),
                      (ok, version, pid, uptime_s, cluster_name, node, name, corosync_conf,
                       schema_version, settings, limitations))

// An on-disk format feature that this node supports, but some live nodes do not.
struct waiting_feature {
    std::string feature;
    std::vector<std::uint32_t> nodes;  // live nodes that do not support it
};
BOOST_DESCRIBE_STRUCT(waiting_feature, (), (feature, nodes))

}  // namespace diskhb::control
