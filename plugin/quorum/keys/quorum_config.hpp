// SPDX-License-Identifier: BSD-3-Clause
// The configuration of diskhb-quorumd: [quorum] from diskhb.toml combined with corosync.conf. Read
// once at startup; after that, the daemon only follows changes to the nodes, the device and the
// token timeout (with_nodes_of_now). Not thread-safe. There are two kinds of errors. For a value
// that cannot be parsed, the parser throws setup_error(exit_config) with the position in the file.
// Values that are valid but unsafe are reported by check(), all at once, so that a tool can list
// them. diskhb.toml(5) describes the keys.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "plugin/config/cluster_config.hpp"
#include "plugin/config/settings.hpp"
#include "plugin/control/quorum_status.hpp"
#include "plugin/quorum/lease/partition.hpp"
#include "plugin/quorum/lease/timing.hpp"

namespace diskhb::quorumd {

inline constexpr std::uint32_t score_max = 1000000;

struct heuristic {
    std::string name;
    std::vector<std::string> words;  // program and arguments; run without a shell
    bool operator==(const heuristic&) const = default;
};

// Heuristics as in corosync-qdevice(8). A node whose commands all succeed counts as if its score
// were one higher.
struct heuristics_config {
    // When the commands run: never, on membership changes, or on membership changes and
    // periodically.
    enum class when { off, sync, on };
    when mode = when::off;
    milliseconds interval{30000};
    milliseconds timeout{5000};        // limit for a periodic run
    milliseconds sync_timeout{15000};  // limit for a run in Corosync's sync phase
    std::vector<heuristic> commands;   // all must exit with status 0
    bool operator==(const heuristics_config&) const = default;
};
const char* name_of(heuristics_config::when mode) noexcept;

// The quorum section of corosync.conf, with Corosync's defaults (exec/votequorum.c).
struct device_config {
    std::string model;
    unsigned votes = 0;  // default: the number of nodes minus one
    milliseconds timeout{10000};
    milliseconds sync_timeout{30000};
    // Which of two_node, auto_tie_breaker, last_man_standing and allow_downscale are set; none of
    // them can be combined with a quorum device.
    std::vector<std::string> conflicts;
    std::optional<unsigned> expected_votes;  // nullopt if corosync.conf does not set it
    std::string provider;
    std::vector<std::uint32_t> unequal_nodes;  // ids of nodes with quorum_votes other than 1
};

struct cluster_node {
    std::uint32_t node_id = 0;
    std::string name;  // empty if not set
    bool operator==(const cluster_node&) const = default;
};

struct quorum_config {
    std::string path;  // path of diskhb.toml
    std::string corosync_conf_path;
    std::string control_socket;
    std::string cluster_name;
    std::uint32_t node_id = 0;
    std::string node_name;
    std::vector<cluster_node> nodes;  // all nodes, including this one
    std::vector<std::string> volumes;
    std::vector<std::string> new_volumes;  // the target of a volume change; usually empty
    mode how = mode::last_man_standing;
    tie_breaker ties;
    std::uint32_t score = 0;
    timings times;  // returned by complete(), but not checked yet
    device_config device;
    heuristics_config heuristics;
    volume_key key{};
    config::settings settings{};  // for the status
};

// `sbd_watchdog` returns SBD's watchdog timeout; nullopt if there is none, or it is not known.
struct quorum_host : daemon::host_questions {
    std::function<std::optional<milliseconds>()> sbd_watchdog;
};
// A reboot puts a node's corosync.conf in force. So from before the first node's file gains or
// loses the device until the reload, all nodes have the planned file beside it, with this suffix.
inline constexpr const char* planned_suffix = ".next-diskhb";
bool has_plan(const std::string& conf_path);
// Reads the planned corosync.conf, if there is one, while the real one has no device.
quorum_host real_quorum_host();

quorum_config config_in(const toml::table& root, const std::string& path, const quorum_host& host);
quorum_config parse_quorum_config(std::string_view text, const std::string& path,
                                  const quorum_host& host);
// Reads and parses a file. Throws setup_error(exit_permission) if access is denied.
quorum_config read_quorum_config(const std::string& path, const quorum_host& host);

// Returns `config`, updated with the nodes, device settings and token timeouts that are currently
// in corosync.conf. Does not resolve host names, so a daemon can call it while voting.
quorum_config with_nodes_of_now(const quorum_config& config, const quorum_host& host);

// Reports everything that makes the configuration unsafe (errors; the daemon refuses
// to start and shows the first one) or suboptimal (advice). One line each: the
// setting, its value, and what to do.
std::vector<finding> check(const quorum_config& config);

bool has_wrong_votes(mode how, unsigned nodes, unsigned votes);

// Returns a multi-line description for the administrator: what the daemon would do,
// and how its timeouts are related.
std::string describe(const quorum_config& config);

// Such as "n1, n2". A node without a name is "node 3".
std::string node_names(const quorum_config& config, const std::vector<std::uint32_t>& node_ids);

// Why `named` are not exactly the nodes outside `members`, with the remedy; empty if they are.
std::string why_not_the_absent(const quorum_config& config,
                               const std::vector<std::uint32_t>& members,
                               const std::vector<std::uint32_t>& named);

control::quorum_timings status_of(const timings& times);

// The defaults of [quorum].
config::settings default_settings();
// As config::settings_in(), which does not know those.
config::settings settings_in(const toml::table& root);

}  // namespace diskhb::quorumd
