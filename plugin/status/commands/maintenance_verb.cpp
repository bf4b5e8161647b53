// SPDX-License-Identifier: BSD-3-Clause
// diskhb maintenance: makes the daemons of this node release their volumes for planned work on the
// storage, and use them again afterwards. plugin/daemon/maintenance.hpp explains how.
#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <future>
#include <memory>
#include <thread>

#include "base/printable.hpp"
#include "plugin/command/daemon_sockets.hpp"
#include "plugin/command/daemon_status.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/config/host_list.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/corosync/maintenance_group.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/host/corosync_answer.hpp"
#include "plugin/host/file.hpp"
#include "plugin/host/remote.hpp"
#include "plugin/status/facts/cluster_survey.hpp"
#include "plugin/status/findings/maintenance_check.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/waiting.hpp"

namespace diskhb::cli {
namespace {

using namespace std::chrono_literals;

// Time for the other nodes to see a change: this node in the group, or the ring's link up.
constexpr auto peers_delay = 2s;

struct maintenance_command {
    std::string config = daemon::config_path_default;
    daemon_sockets sockets;
    std::string copy_socket = ringd::copy_socket_path_default;
    unsigned timeout_s = 60;
    bool all = false;
    host_config settings;  // from `config`
    bool json = false;
};

template <class Status>
std::optional<Status> add_daemon(const std::string& socket, maintenance_facts& facts) {
    auto answer = ask_status_if_any<Status>(socket);
    if (answer.status) {
        facts.daemons.push_back({Status::daemon, "running", {}});
    } else if (answer.why == control::absence::maintenance) {
        facts.daemons.push_back({Status::daemon, "maintenance", {}});
    } else {
        facts.daemons.push_back({Status::daemon, "unknown", answer.problem});
    }
    return std::move(answer.status);
}

// A daemon that still runs counts, even if diskhb.toml no longer configures it.
bool is_there(const std::string& socket) {
    const auto answer = status_reply_if_any(socket, "a daemon", status_timeout);
    return answer.status || answer.why == control::absence::maintenance;
}

// Empty if corosync.conf cannot be read, which must not prevent the end of a maintenance.
watch::node_names names_in(const host_config& config) {
    watch::node_names names;
    try {
        for (const auto& node : config::read_node_file(config.corosync_conf).nodes) {
            names[node.node_id] = node.name;
        }
    } catch (const setup_error&) {
        names.clear();
    }
    return names;
}

// The daemons are in the order in which they stop. The vote goes first, while the ring still
// protects the membership; diskhb-copyd goes last, to copy the farewell block of diskhbd.
maintenance_facts gather_maintenance(const maintenance_command& command) {
    maintenance_facts facts;
    facts.is_requested = daemon::is_in_maintenance();
    facts.cluster.names = names_in(command.settings);
    const auto& rings = command.settings.rings;
    facts.ring_links = command.settings.links();
    const bool has_device = command.settings.has_quorum || is_there(command.sockets.quorum);
    if (has_device) {
        facts.quorum = add_daemon<control::quorum_daemon_status>(command.sockets.quorum, facts);
    }
    if (!rings.empty() || is_there(command.sockets.ring)) {
        facts.ring = add_daemon<control::ring_daemon_status>(command.sockets.ring, facts);
    }
    for (std::size_t index = 0; facts.ring && index < facts.ring->rings.size(); ++index) {
        facts.ring_links.push_back(facts.ring->rings[index].link);
    }
    if (std::ranges::any_of(rings, &configured_ring::has_copy_target) ||
        is_there(command.copy_socket)) {
        add_daemon<control::copy_daemon_status>(command.copy_socket, facts);
    }
    try {
        facts.links = ask_corosync();
        if (has_device) {
            facts.votes = ask_votes(facts.links);
        }
    } catch (const setup_error& problem) {
        facts.corosync_problem = problem.what();
    }
    return facts;
}

// Checks the name of the process, because its id comes from a daemon with fewer rights.
void send_hangup(int pid, const std::string& name) {
    std::string found;
    std::ifstream(fmt::format("/proc/{}/comm", pid)) >> found;
    if (found == name) {
        (void)kill(pid, SIGHUP);
    }
}

void release_volumes(const maintenance_command& command, const std::string& name) {
    const auto& socket = name == control::quorum_daemon_status::daemon ? command.sockets.quorum
                         : name == control::ring_daemon_status::daemon ? command.sockets.ring
                                                                       : command.copy_socket;
    int signalled = 0;
    const auto problem = wait_while(std::chrono::seconds(command.timeout_s), !command.json, [&] {
        const auto answer = status_reply_if_any(socket, name, status_timeout);
        if (!answer.status) {
            return answer.why == control::absence::maintenance ? std::string() : answer.problem;
        }
        const int pid = read_status<control::daemon_status>(*answer.status).pid;
        if (std::exchange(signalled, pid) != pid) {
            send_hangup(pid, name);
        }
        return name +
               " still uses its volumes; if it was not restarted after an upgrade, restart it";
    });
    if (!problem.empty()) {
        throw setup_error(exit_failed, fmt::format("maintenance is incomplete after {} s: {}; then "
                                                   "run diskhb maintenance on or off",
                                                   command.timeout_s, problem));
    }
}

void remove_request() {
    const std::filesystem::path path = daemon::maintenance_path;
    if (unlink(path.c_str()) != 0 && errno != ENOENT) {
        const int error = errno;
        throw setup_error(error == EACCES || error == EROFS ? exit_permission : exit_failed,
                          fmt::format("{}: cannot be removed: {}; remove it as root to end the "
                                      "maintenance",
                                      path.string(), std::strerror(error)));
    }
    const owned_fd folder(open(path.parent_path().c_str(), O_RDONLY | O_CLOEXEC));
    (void)fsync(folder.get());
}

// With what the other nodes know: a fault between two of them does not show here.
maintenance_facts gather_for_guard(const maintenance_command& command) {
    auto facts = gather_maintenance(command);
    if (facts.corosync_problem.empty()) {
        status::ask_others(facts.cluster, command.settings, command.sockets.ring);
    }
    return facts;
}

maintenance_facts turn_on(const maintenance_command& command) {
    auto facts = gather_for_guard(command);
    if (output_of(facts).state == "on") {
        return facts;
    }
    if (const auto why = maintenance_refusal(facts); !why.empty()) {
        throw setup_error(exit_unsafe, "maintenance refused: " + why);
    }
    const corosync::maintenance_announcement announcement;
    announcement.wait_for(peers_delay);
    if (!facts.is_requested) {
        const auto name = facts.ring ? facts.ring->name : facts.quorum ? facts.quorum->name : "";
        make_folder(std::filesystem::path(daemon::maintenance_path).parent_path());
        replace_file(daemon::maintenance_path, name + "\n");
    }
    for (const auto daemons = facts.daemons; const auto& each : daemons) {
        release_volumes(command, each.name);
        // The network or a node may have failed in the meantime.
        facts = gather_for_guard(command);
        if (const auto why = maintenance_refusal(facts); !why.empty()) {
            remove_request();
            throw setup_error(exit_unsafe, "maintenance refused: " + why);
        }
    }
    return facts;
}

maintenance_facts turn_off(const maintenance_command& command) {
    // Keeps the alerts of all nodes quiet until the daemons have resumed.
    owned_fd outage;
    std::optional<corosync::maintenance_announcement> announcement;
    if (daemon::is_in_maintenance()) {
        outage = daemon::extend_planned_outage();
        announcement.emplace();
        announcement->wait_for(peers_delay);
    }
    remove_request();
    const auto missing = wait_while(std::chrono::seconds(command.timeout_s), !command.json, [&] {
        return missing_protection(gather_maintenance(command));
    });
    if (!missing.empty()) {
        throw setup_error(
            exit_failed,
            fmt::format("maintenance is off, but this node is not protected after {} "
                        "s: {}; check the storage, diskhb status and diskhb quorum status",
                        command.timeout_s, missing));
    }
    if (announcement) {
        std::this_thread::sleep_for(peers_delay);
    }
    return gather_maintenance(command);
}

int print_state(const maintenance_command& command, const maintenance_facts& facts) {
    const auto output = output_of(facts);
    if (command.json) {
        print_output(output);
    } else {
        fmt::print("{}", to_text(output, facts.cluster.names));
    }
    return output.state == "incomplete" ? exit_failed : exit_ok;
}

// All nodes at once: a ring that reaches only some of them protects none.
maintenance_facts turn_all(const maintenance_command& command, bool is_on) {
    auto others = host::other_nodes(config::read_node_file(command.settings.corosync_conf));
    if (const auto why = is_on ? maintenance_refusal(gather_for_guard(command)) : "";
        !why.empty()) {
        throw setup_error(exit_unsafe, "maintenance refused: " + why);
    }
    const std::string word = is_on ? "on" : "off";
    auto there = std::async(std::launch::async, [&] {
        host::run_on(others,
                     {"maintenance", word, "--config", std::filesystem::absolute(command.config),
                      "--timeout", std::to_string(command.timeout_s)},
                     std::chrono::seconds(3 * command.timeout_s + 60));
    });
    (is_on ? turn_on : turn_off)(command);
    there.get();
    // Corosync shows who is in maintenance, whatever ssh has said.
    maintenance_facts facts;
    std::vector<std::string> missing;
    for (const auto& node : others) {
        if (node.is_reached()) {
            node.throw_if_failed();
        }
    }
    wait_while(peers_delay, false, [&] {
        facts = gather_maintenance(command);
        missing.clear();
        for (const auto& node : others) {
            const auto links =
                std::ranges::find(facts.links.others, node.node_id, &corosync::node_links::node_id);
            const bool is_seen = links != facts.links.others.end() && links->reachable;
            if (is_seen ? facts.links.is_in_maintenance(node.node_id) != is_on
                        : !node.is_reached()) {
                missing.push_back(printable(
                    node.name + (node.is_reached() ? "" : " (" + node.result.problem + ")")));
            }
        }
        return missing.empty() ? "" : missing.front();
    });
    if (!missing.empty()) {
        throw setup_error(
            exit_failed,
            fmt::format("maintenance is {1}, except on {0}; run diskhb maintenance {1} there",
                        fmt::join(missing, ", "), word));
    }
    return facts;
}

}  // namespace

verb add_maintenance(CLI::App& app) {
    auto options = std::make_shared<maintenance_command>();
    CLI::App* const command = app.add_subcommand(
        "maintenance", "Show, begin or end planned work on the storage of this node");
    command->require_subcommand(0, 1);
    CLI::App* const on =
        command->add_subcommand("on", "Stop using the volumes on this node, if that is safe");
    CLI::App* const off =
        command->add_subcommand("off", "Use the volumes again, and wait for ring and vote");
    for (CLI::App* const each : {command, on, off}) {
        each->add_option("--config", options->config, "diskhb.toml")->capture_default_str();
        add_socket_options(*each, options->sockets);
        each->add_option("--copy-socket", options->copy_socket,
                         "the control socket of diskhb-copyd")
            ->capture_default_str();
        each->add_flag("--json", options->json, "print JSON");
    }
    for (CLI::App* const each : {on, off}) {
        each->add_flag("--all", options->all, "on all nodes, by ssh");
        each->add_option("--timeout", options->timeout_s, "how long to wait, in seconds")
            ->check(CLI::Range(1, 86400))
            ->capture_default_str();
    }
    return {command, [=] {
                options->settings = read_host_config(options->config);
                if (options->all) {
                    return print_state(*options, turn_all(*options, on->parsed()));
                }
                const auto action = on->parsed()    ? turn_on
                                    : off->parsed() ? turn_off
                                                    : gather_maintenance;
                return print_state(*options, action(*options));
            }};
}

}  // namespace diskhb::cli
