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

#include "diskhb/volume_key.hpp"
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

// diskhbd leaves this file when the ring on that link has had a sealed volume.
std::string seal_record_path(unsigned link);
bool has_seal_record(unsigned link);
using link_question = std::function<bool(unsigned link)>;

// Functions that query the host while the configuration is read. Tests replace them.
struct host_questions {
    std::function<corosync::corosync_conf(const std::string& path)> corosync_conf;
    std::function<corosync::host_identity()> identity;
    std::function<std::optional<net::ip_address>(const std::string& name, net::ip_preference)>
        resolve;
    unsigned processors = 1;  // on which this process may run
    std::function<bool(const std::string& path)> is_loop = is_loop_device;
    link_question was_sealed = [](unsigned) { return false; };

    // Resolves a ringX_addr; nullopt also if it is empty.
    std::optional<net::ip_address> address_of(const corosync::corosync_conf& conf,
                                              const std::string& text) const {
        return text.empty() ? std::nullopt : resolve(text, conf.totem.ip_version);
    }
};
// Its was_sealed keeps the first answers of this process, so that no reload finds a change there.
host_questions real_host();

// Ends an error message if there is no diskhb.toml.
inline constexpr const char* not_set_up_text =
    "; diskhb is not set up on this node: run diskhb setup";

// See corosync::read_config_file().
std::string read_text(const std::string& path);
// Rejects a key of more than 32 parts: the TOML library would overflow the stack.
void refuse_deep_keys(std::string_view text, const std::string& path);
// Parses TOML and rejects unknown top-level tables.
toml::table parse_toml(std::string_view text, const std::string& path);

std::string corosync_path_in(const toml::table& root, const std::string& path);

// The key file is beside diskhb.toml, which is at `path`.
std::string key_file_of(const std::string& path);
// `was_sealed`: the volume has been sealed before, so it must be, unless [seal] says otherwise.
volume_key key_in(const toml::table& root, const std::string& path, bool was_sealed = false);
// Whether the file has rings, and each of them has been sealed.
bool were_rings_sealed(const toml::table& root, const link_question& was_sealed = has_seal_record);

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

// Rejects a volume that is missing and has a character in its path that nobody sees. Only for
// checks: a daemon goes on with its other volumes.
void refuse_invisible(const std::string& path, const std::vector<std::string>& volumes);

// The message about a value in corosync.conf, with the file that must be edited here.
std::string for_this_host(const std::string& message);

}  // namespace diskhb::daemon
