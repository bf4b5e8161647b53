// SPDX-License-Identifier: BSD-3-Clause
// diskhb status: prints the state of the running diskhbd, its rings and peers.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <unistd.h>
#include <cerrno>
#include <cstdio>
#include <future>
#include <memory>
#include <string>
#include <utility>

#include "control/ring_status.hpp"
#include "diskhb/copy.hpp"
#include "diskhb/error.hpp"
#include "plugin/command/daemon_status.hpp"
#include "plugin/command/verb.hpp"
#include "plugin/config/cluster_config.hpp"
#include "plugin/pacemaker/facts/pacemaker_answer.hpp"
#include "plugin/status/facts/protection_survey.hpp"
#include "plugin/status/findings/protection.hpp"
#include "plugin/status/group/cluster_status.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/path_text.hpp"
#include "plugin/text/reply_text.hpp"
#include "plugin/text/table.hpp"
#include "plugin/text/text.hpp"
#include "plugin/text/version_text.hpp"
#include "plugin/traffic/commands/peer_text.hpp"
#include "plugin/traffic/commands/route_text.hpp"
#include "plugin/traffic/relay/commands/relay_status.hpp"

namespace diskhb::cli {
namespace {

struct status_command {
    std::string socket = control_socket_default;
    std::string config = daemon::config_path_default;
    std::string pacemaker_helper = default_pacemaker_helper();
    bool cluster = false;
    bool verbose = false;
    bool json = false;
};

// The table of peers. A peer in state "late" is alive, but reads this node's writes after
// the read deadline. If this node hears a peer that does not hear this node, one direction is cut.
std::string peer_lines(const control::ring_status& ring) {
    table rows({{"node", 0, true},
                {"address", 6, true},
                {"state", 0, true},
                {"heard ago", 1},
                {"unread", 5},
                {"lost", 3},
                {"lag", 4},
                {"lag p99", 2},
                {"hears us", 0, true}});
    std::string breaches_text;
    for (const auto& peer : ring.peers) {
        const auto& state = peer.state;
        const bool hears_us = peer.hears_us.value_or(peer.acknowledges_us);
        const bool is_known = is_writing(ring) && state != "unseen";
        rows.add({node_text(peer.node, peer.name), peer.address,
                  state_text(peer_state_text(state), state == "alive", 0),
                  age_text(peer.heard_ago_ms), std::to_string(peer.unread_by_peer),
                  std::to_string(peer.frames_lost),
                  fmt::format("{:.1f} ms", peer.lag_us_p50 / 1000),
                  fmt::format("{:.1f} ms", peer.lag_us_p99 / 1000),
                  hears_us              ? "yes"
                  : !is_known           ? "(not known)"
                  : is_deaf(ring, peer) ? in_colour(colour::bad, "no")
                                        : "no"});
        if (peer.deadline_breaches != 0) {
            breaches_text += fmt::format(
                "  {} read {} of this node's writes later than the deadline of {:.0f} "
                "ms, in {} bursts\n",
                node_text(peer.node, peer.name), peer.deadline_breaches,
                ring.read_deadline_ms.value_or(0), peer.deadline_bursts);
        }
    }
    return rows.text(terminal_width()) + breaches_text;
}

std::string receive_lines(const control::ring_status& ring) {
    std::string text;
    for (const auto& area : ring.receive) {
        const auto state = volume_state_text(area.state, area.io_pending_ms);
        text += fmt::format(
            "  receive volume {} for nodes {}: {}, {}\n", area.volume, fmt::join(area.nodes, ", "),
            state_text(state, state == "running", 0),
            area.seen_ago_ms ? "read " + age_text(area.seen_ago_ms) + " ago" : "never read");
        if (!area.error.empty()) {
            text += fmt::format("    {}\n", in_colour(colour::bad, area.error));
        }
    }
    return text;
}

std::string copy_lines(const control::replication_status& copy) {
    if (copy.mode.empty() || copy.mode == "none") {
        return {};
    }
    if (copy.mode == "storage") {
        return "  this node's writes are copied by the storage\n";
    }
    const auto state = copy.state.value_or("");
    const bool good = is_copied(state);
    auto text = fmt::format("  this node's writes are copied by {}: {}, {:.1f} ms behind",
                            copy.mode == "builtin" ? "diskhb-copyd" : "a command",
                            state_text(state, good, 0), copy.behind_ms.value_or(0));
    if (copy.mode == "builtin") {
        text += fmt::format("; lag {:.1f} ms (p99 {:.1f}, at most {:.1f})\n",
                            copy.lag_us_p50.value_or(0) / 1000, copy.lag_us_p99.value_or(0) / 1000,
                            copy.lag_us_most.value_or(0) / 1000);
    } else {
        text += fmt::format(
            "; {} runs for {} writes, {} failed, {} of them killed; the last took {:.1f} ms\n",
            copy.runs.value_or(0), copy.flushes.value_or(0), copy.failures.value_or(0),
            copy.timeouts.value_or(0), copy.last_run_ms.value_or(0));
    }
    if (const auto error = copy.error.value_or(""); !error.empty()) {
        text += fmt::format("    {}\n", in_colour(colour::bad, error));
    }
    return text;
}

std::string ring_lines(const control::ring_status& ring) {
    const auto state = ring_state_text(ring);
    auto text = fmt::format("\nring {}: {}\n", in_colour(colour::bold, ring.interface),
                            state_text(state, state == "running", 0));
    if (!ring.error.empty()) {
        text += fmt::format("  {}\n", in_colour(colour::bad, ring.error));
    }
    text += fmt::format("  link {} at {}, interface {}, mtu {}, queue discipline {}\n", ring.link,
                        ring.address, ring.interface_up ? "up" : in_colour(colour::bad, "DOWN"),
                        ring.mtu, ring.qdisc);
    if (ring.interface_error) {
        text += fmt::format("  {}\n", in_colour(colour::bad, *ring.interface_error));
    }
    text += fmt::format("  volume {}{}\n", ring.volume, ring.io ? ", io " + *ring.io : "");
    if (ring.slow_polling == true && state == "running") {
        text += "  no traffic needs this ring now, so its volume is read less often\n";
    }
    text +=
        fmt::format("  write latency {:.0f} us (p99 {:.0f}), read latency {:.0f} us (p99 {:.0f})",
                    ring.write_latency_us_p50, ring.write_latency_us_p99, ring.read_latency_us_p50,
                    ring.read_latency_us_p99);
    if (ring.io_pending_ms >= 1000) {
        text += fmt::format("; {}", in_colour(colour::bad, fmt::format("no response for {:.1f} s",
                                                                       ring.io_pending_ms / 1000)));
    }
    text += "\n";
    text += receive_lines(ring);
    text += copy_lines(ring.copy);
    text += peer_lines(ring);
    text += version_lines(ring, ring.peers, "  ");
    return text;
}

std::string status_lines(const control::ring_daemon_status& status) {
    auto text = fmt::format("node {} of cluster {}, diskhbd {}, up {}\n",
                            node_text(status.node, status.name),
                            in_colour(colour::bold, status.cluster_name), status.version,
                            duration_text(static_cast<double>(status.uptime_s)));
    const auto nodes = status.node_list.value_or(control::node_list_status());
    for (const auto& problem : {nodes.text, nodes.reload_error}) {
        if (!problem.empty()) {
            text += fmt::format("{}\n", in_colour(colour::bad, problem));
        }
    }
    for (const auto& ring : status.rings) {
        text += ring_lines(ring);
    }
    text += status.paths ? text::path_lines(*status.paths) : "";
    text += traffic::relay_lines(status);
    return text + (status.peers ? peer_path_lines(*status.peers) : "") + route_lines(status.routes);
}

using lazy_config = std::shared_future<host_config>;

status::cluster_state summary(const status_command& command, const lazy_config& config) {
    try {
        return status::survey_protection(config.get(), command.socket);
    } catch (const setup_error& problem) {
        return status::protection_without_files(problem, command.socket);
    }
}

// A quorum disk without a ring has no diskhbd; its own daemon says who this node is.
control::json daemon_reply(const status_command& command, const lazy_config& config) {
    std::string socket;
    try {
        socket = config.get().rings.empty() && config.get().has_quorum
                     ? config.get().quorum_socket()
                     : "";
    } catch (const setup_error&) {
        socket.clear();  // the summary names the problem
    }
    if (socket.empty() || status_reply_if_any(command.socket, "diskhbd", status_timeout).status) {
        return status_reply(command.socket, "diskhbd");
    }
    control::ring_daemon_status status;
    static_cast<control::daemon_status&>(status) =
        read_status<control::daemon_status>(status_reply(socket, "diskhb-quorumd"));
    return control::as_json(status);
}

// The replies from the other nodes and from Pacemaker, or the reason why a reply is missing. A
// missing reply does not make the command fail.
struct cluster_answer {
    control::cluster_output output;
    std::string text;
};

cluster_answer ask_around(const status_command& command, const lazy_config& config) {
    cluster_answer answer;
    try {
        const auto picture = ask_cluster(config.get().with_ring(), command.socket);
        answer.output = cli::output_of(picture);
        answer.text = "\n" + cluster_text(picture);
    } catch (const setup_error& problem) {
        answer.output.error = problem.what();
        answer.text = fmt::format("\ncluster: {}\n", printable(problem.what()));
    }
    answer.output.pacemaker = ask_pacemaker(command.pacemaker_helper, status_timeout);
    answer.text += pacemaker_text(answer.output.pacemaker);
    return answer;
}

// Another path that does not exist is a typing error, and a daemon may outlive its file.
bool is_before_setup(const status_command& command) {
    return command.config == daemon::config_path_default &&
           command.socket == control_socket_default && access(command.config.c_str(), F_OK) != 0 &&
           errno == ENOENT && access(command.socket.c_str(), F_OK) != 0 && errno == ENOENT;
}

int run_status(const status_command& command) {
    if (!command.json && !command.cluster && is_before_setup(command)) {
        fmt::print(
            "{}: diskhb is not set up; begin with diskhb setup --volume LUN\n"
            "If the other nodes have diskhb, run diskhb setup --apply instead.\n",
            in_colour(colour::bad, name_of(protection::none)));
        return exit_no_daemon;
    }
    const lazy_config config = std::async(std::launch::deferred, read_host_config, command.config);
    if (!command.json) {
        fmt::print("{}", folded(status::to_text(summary(command, config)), terminal_width()));
    }
    cluster_answer cluster;
    if (command.cluster) {
        cluster = ask_around(command, config);
    }
    control::json reply;
    try {
        reply = daemon_reply(command, config);
    } catch (const setup_error& problem) {
        // Print the state of the cluster even if diskhbd is not responding, because that is when it
        // matters most.
        if (command.cluster && !command.json) {
            fmt::print("{}", folded(cluster.text, terminal_width()));
        }
        // A person has read the cause in the summary.
        if (!command.json && isatty(STDOUT_FILENO) == 1) {
            return problem.exit_code();
        }
        (void)std::fflush(stdout);
        throw;
    }
    if (command.json) {
        const auto state = summary(command, config);
        reply.update(control::as_json(control::cluster_addition{
            command.cluster ? std::optional(cluster.output) : std::nullopt, name_of(state.level),
            state.reason}));
        print_json(reply);
        return exit_ok;
    }
    const auto text = status_lines(read_status<control::ring_daemon_status>(reply));
    if (command.verbose || command.cluster) {
        fmt::print("\n{}", folded(text + cluster.text, terminal_width()));
    }
    return exit_ok;
}

}  // namespace

verb add_status(CLI::App& app) {
    auto options = std::make_shared<status_command>();
    CLI::App* const command = app.add_subcommand(
        "status", "Show whether the cluster is protected, and the state of each node");
    command->add_flag("-v,--verbose", options->verbose,
                      "also show the rings, peers and paths of this node");
    add_socket_option(*command, options->socket);
    auto* const cluster =
        command->add_flag("--cluster", options->cluster,
                          "like --verbose, and also each node's own view, and Pacemaker");
    command->add_option("--config", options->config, "diskhb.toml")->capture_default_str();
    command
        ->add_option("--pacemaker-helper", options->pacemaker_helper,
                     "the program that queries Pacemaker")
        ->needs(cluster)
        ->capture_default_str();
    command->add_flag("--json", options->json, "print JSON, with all counters");
    return {command, [options] { return run_status(*options); }};
}

}  // namespace diskhb::cli
