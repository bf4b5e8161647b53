// SPDX-License-Identifier: BSD-3-Clause
// Configuration common to all daemons: the contents of diskhb.toml, its [corosync] table, and the
// local node in the nodelist of corosync.conf. Read at startup and on reload. All errors are thrown
// as setup_error with a one-line message.
#pragma once

#include <toml++/toml.h>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "plugin/config/toml_section.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"

namespace diskhb::daemon {

inline constexpr const char* config_path_default = "/etc/diskhb/diskhb.toml";

// Lower than that of Corosync, which uses the highest priority.
inline constexpr int realtime_priority = 50;

// An error that may resolve itself while the machine is booting: a name that does not resolve yet,
// or an address that is not yet assigned to any interface. Daemons wait and retry
// (startup_wait.hpp); other programs treat it like any other setup_error.
class not_yet : public setup_error {
  public:
    explicit not_yet(const std::string& text) : setup_error(exit_config, text) {}
};

// False also if the path does not exist.
bool is_loop_device(const std::string& path);

// Functions that query the host while the configuration is read. Tests replace them.
struct host_questions {
    std::function<corosync::corosync_conf(const std::string& path)> corosync_conf;
    std::function<corosync::host_identity()> identity;
    std::function<std::optional<net::ip_address>(const std::string& name, net::ip_preference)>
        resolve;
    unsigned processors = 1;  // on which this process may run
    std::function<bool(const std::string& path)> is_loop = is_loop_device;
};
host_questions real_host();

// Ends an error message if there is no diskhb.toml.
inline constexpr const char* not_set_up_text =
    "; diskhb is not set up on this node: run diskhb setup";

// Returns the contents of a configuration file. Throws setup_error: exit_permission if access is
// denied, otherwise exit_config.
std::string read_text(const std::string& path);
// Parses TOML and rejects unknown top-level tables.
toml::table parse_toml(std::string_view text, const std::string& path);
// Returns the sub-table `key`, or an empty table if there is none.
const toml::table& sub_table(const toml::table& root, const std::string& path,
                             std::string_view key);

std::string corosync_path_in(const toml::table& root, const std::string& path);

// Reads the corosync.conf specified in [corosync]. Throws if it has no cluster name or no nodelist:
// volumes are identified by the cluster name, and slots are assigned by node id.
corosync::corosync_conf read_cluster(const toml::table& root, const std::string& path,
                                     const host_questions& host);
// Finds this host in the nodelist; the result points into `conf`. Throws not_yet if no node
// matches: the host may get its address or name later.
const corosync::conf_node& local_node(const corosync::corosync_conf& conf,
                                      const host_questions& host);

// Reads the path of a unix socket, which must be absolute and short enough for unix(7).
std::string read_socket(toml_section& section, const char* fallback);

}  // namespace diskhb::daemon
