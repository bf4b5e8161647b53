// SPDX-License-Identifier: BSD-3-Clause
// diskhb verdict: reports the state of this node's network and volume in one word, for
// administrators and the resource agent.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <thread>

#include "diskhb/copy.hpp"
#include "diskhb/error.hpp"
#include "plugin/command/daemon_status.hpp"
#include "plugin/command/verb.hpp"
#include "plugin/config/cluster_config.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/corosync/link_states.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/health/verdict.hpp"
#include "plugin/host/corosync_answer.hpp"
#include "plugin/host/drill_mark.hpp"
#include "plugin/status/facts/network_users.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {
namespace {

struct verdict_command {
    std::string socket = control_socket_default;
    std::string config = daemon::config_path_default;
    std::string ring;
    bool json = false;
    bool attributes = false;
};

// `silence` says why there is no answer from a diskhbd whose ring still works.
health::cluster_picture gather(const verdict_command& command, std::optional<host_config>& config,
                               std::string& silence) {
    const auto links = ask_corosync();
    const auto answer = ask_status_if_any<control::ring_daemon_status>(command.socket);
    if (answer.status) {
        return health::own_picture(*answer.status, links, command.ring);
    }
    config = read_host_config(command.config);
    const auto& rings = config->with_ring().rings;
    if (!command.ring.empty() && std::ranges::none_of(rings, [&](const auto& each) {
            return each.interface == command.ring;
        })) {
        throw setup_error(exit_usage,
                          fmt::format("{}: no ring {} is configured", config->path, command.ring));
    }
    // The daemon took the connection. If it is frozen, its links have gone down during the wait.
    const bool is_busy = answer.why == control::absence::busy;
    health::cluster_picture picture;
    health::add_own_sight(picture, answer, is_busy ? ask_corosync() : links, config->links());
    auto& seen = picture.own_view();
    seen.rings.front().interface = rings.front().interface;
    for (const auto& peer : seen.others) {
        if (is_busy && peer.on_ring) {
            silence = answer.problem;
            seen.rings.front().works = true;
            seen.heard.push_back(peer.node_id);
        }
    }
    return picture;
}

// Returns nullopt if that is not known. A name server or a file server may be lost with the
// network, and must not delay the verdict for long.
std::optional<std::vector<std::string>> what_needs_the_network(const verdict_command& command,
                                                               std::optional<host_config> known) {
    std::packaged_task<status::network_users()> search([known = std::move(known), command] {
        const auto config = known ? *known : read_host_config(command.config);
        return find_network_users(
            daemon::read_cluster(config.root, config.path, daemon::real_host()), config,
            ask_status_if_any<control::ring_daemon_status>(command.socket,
                                                           std::chrono::milliseconds(500))
                .status);
    });
    auto users = search.get_future();
    std::thread(std::move(search)).detach();
    if (users.wait_for(std::chrono::seconds(2)) != std::future_status::ready) {
        return std::nullopt;
    }
    try {
        std::vector<std::string> names;
        for (const auto& each : status::needs_of(users.get())) {
            if (!each.is_covered) {
                names.push_back(printable(each.name));
            }
        }
        return names;
    } catch (const setup_error&) {
        return std::nullopt;
    }
}

// Red stops all resources of a node, so only a clear "no" from Corosync may cause it.
bool may_be_quorate() {
    try {
        return ask_quorate();
    } catch (const setup_error&) {
        return true;
    }
}

int run_verdict(const verdict_command& command) {
    std::optional<host_config> config;  // read only if it is needed
    std::string silence;
    const auto picture = gather(command, config, silence);
    const verdict_options options{daemon::is_outage_planned(),
                                  !does_ring_stand_back(picture) || may_be_quorate()};
    // A drill must move no resource. People still see the truth.
    const auto drilled = command.attributes ? host::drilled_node() : std::nullopt;
    auto report = judge(drilled ? without_drill(picture, *drilled) : picture, options);
    if (!silence.empty() && report.how == verdict::ok) {
        report.how = verdict::unknown;
        report.reason = "Corosync reaches other nodes over the ring, but: " + printable(silence);
    }
    report.may_be_quorate =
        report.how == verdict::isolated && options.may_be_quorate && may_be_quorate();
    if (command.attributes) {
        fmt::print("{}{}{}", to_attributes(report), maintenance_attribute(report.maintenance),
                   drilled ? "drill=1\n" : "");
        fmt::print("absent={}\n", count_absent(picture));
        return exit_ok;
    }
    const auto needs = what_needs_the_network(command, std::move(config));
    if (command.json) {
        auto output = output_of(report, picture);
        output.needs_network = needs;
        print_output(output);
    } else {
        fmt::print("{}", to_text(report, picture));
        for (const auto& name : needs.value_or(std::vector<std::string>{"(not known)"})) {
            fmt::print("  needs the network: {}; see diskhb check\n", in_colour(colour::bad, name));
        }
    }
    return report.how == verdict::ok || (report.how == verdict::maintenance && report.network)
               ? exit_ok
               : exit_failed;
}

}  // namespace

verb add_verdict(CLI::App& app) {
    auto options = std::make_shared<verdict_command>();
    CLI::App* const command = app.add_subcommand(
        "verdict", "Report whether this node has lost its network, its storage, or both");
    add_socket_option(*command, options->socket);
    command
        ->add_option("--config", options->config,
                     "the configuration file to read the rings from if diskhbd is not responding")
        ->capture_default_str();
    command->add_option("--ring", options->ring, "only the ring with this interface; default: all");
    auto* const as_json = command->add_flag("--json", options->json, "print JSON");
    command
        ->add_flag("--attributes", options->attributes,
                   "print NAME=VALUE lines, for the resource agent; the exit code is 0")
        ->excludes(as_json);
    return {command, [options] { return run_verdict(*options); }};
}

}  // namespace diskhb::cli
