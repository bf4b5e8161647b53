// SPDX-License-Identifier: BSD-3-Clause
// diskhb quorum: inspects, checks and changes the quorum device.
#include <fmt/format.h>

#include <chrono>
#include <memory>
#include <thread>

#include "base/printable.hpp"
#include "control/control_client.hpp"
#include "plugin/command/daemon_sockets.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/host/service_account.hpp"
#include "plugin/quorum/commands/override_verb.hpp"
#include "plugin/quorum/commands/quorum_status_text.hpp"
#include "plugin/quorum/commands/volume_change.hpp"
#include "plugin/quorum/facts/quorum_report.hpp"
#include "plugin/quorum/facts/quorum_survey.hpp"
#include "plugin/quorum/findings/quorum_check.hpp"
#include "plugin/text/reply_text.hpp"
#include "plugin/text/table.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/tools/volume_access.hpp"
#include "plugin/volume/tools/volume_text.hpp"

namespace diskhb::cli {
namespace {

struct quorum_command {
    std::string config = daemon::config_path_default;
    std::string socket = control::quorum_socket_default;
    std::vector<std::string> paths;
    std::string key;
    double timeout_s = 60;
    bool json = false;
};

// Reads the quorum table of a volume once, and prints it unless the output is JSON.
control::dumped_quorum_table dump_quorum_table(const std::string& path, const std::string& key,
                                               bool is_json) {
    const auto volume = open_with_key(path, optional_key(key));
    control::dumped_quorum_table table{cli::output_of(volume.superblock), {}};
    auto text = fmt::format("volume {} of cluster {}\n", printable(path),
                            in_colour(colour::bold, table.cluster));
    std::size_t never_seen = 0;
    for (const auto& each : read_quorum_table(path, volume)) {
        table.nodes.push_back(cli::output_of(each));
        if (each.error == errc::empty_block) {
            ++never_seen;
        } else {
            text += to_text(each);
        }
    }
    if (!is_json) {
        fmt::print("{}{}", text, unused_slots_line(never_seen));
    }
    return table;
}

// A volume that cannot be read does not keep the others from being printed.
int run_quorum_dump(const quorum_command& command) {
    int exit_code = exit_ok;
    control::quorum_dump_output output;
    for (const auto& path : command.paths) {
        try {
            output.volumes.push_back(
                {printable(path), {}, dump_quorum_table(path, command.key, command.json)});
        } catch (const setup_error& problem) {
            output.volumes.push_back({printable(path), printable(problem.what()), {}});
            exit_code = exit_code == exit_ok ? problem.exit_code() : exit_code;
            fmt::print(stderr, "diskhb: {}\n", printable(problem.what()));
        }
    }
    if (command.json) {
        print_output(output);
    }
    return exit_code;
}

int run_quorum_check(const quorum_command& command) {
    const auto input = survey_quorum(read_host_config(command.config));
    const auto diagnostics = check_quorum(input);
    if (command.json) {
        print_output(output_of(input, diagnostics));
    } else {
        fmt::print("{}", folded(to_text(input, diagnostics), terminal_width()));
    }
    return is_safe(diagnostics) ? exit_ok : exit_failed;
}

// Sends the request, then polls the status of the daemon until waits_for(status) is empty.
control::quorum_daemon_status perform(
    const quorum_command& command, const control::volumes_request& request,
    const std::function<std::string(const control::quorum_daemon_status&)>& waits_for) {
    control::control_client client(command.socket, "diskhb-quorumd");
    auto status = read_status<control::quorum_daemon_status>(
        client.demand(control::as_json(request), status_timeout));
    const auto end = std::chrono::steady_clock::now() +
                     std::chrono::milliseconds(static_cast<std::int64_t>(command.timeout_s * 1000));
    std::string shown;
    for (auto text = waits_for(status); !text.empty(); text = waits_for(status)) {
        if (std::chrono::steady_clock::now() >= end) {
            throw setup_error(
                exit_failed,
                fmt::format(
                    "the change is not complete after {:.0f} s: {}; the daemons will continue "
                    "with it, and you can repeat this command at any time",
                    command.timeout_s, text));
        }
        if (text != shown && !command.json) {
            fmt::print(stderr, "waiting: {}\n", text);
            shown = text;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
        status = ask_status<control::quorum_daemon_status>(command.socket);
    }
    return status;
}

void print_step(const quorum_command& command, const control::quorum_daemon_status& status,
                const std::string& next) {
    if (command.json) {
        control::volumes_outcome outcome;
        outcome.volume_set = status.volume_set;
        for (const auto& node : status.nodes) {
            outcome.nodes.push_back({node.node, node.state, node.volume_set});
        }
        outcome.next = next;
        print_output(outcome);
        return;
    }
    for (const auto& node : status.nodes) {
        fmt::print("node {:<16}{:<10}{}\n", node_text(node.node, node.name), node.state,
                   node.volume_set ? node.volume_set->phase : "");
    }
    fmt::print("next: {}\n", next);
}

quorumd::quorum_volume_keys read_volumes(const std::string& path) {
    const auto config = quorumd::read_quorum_config(path, quorumd::real_quorum_host());
    return {path, config.volumes, config.new_volumes, {}};
}

int run_change(const quorum_command& command) {
    const auto file = read_volumes(command.config);
    if (file.new_volumes.empty()) {
        throw setup_error(
            exit_config,
            fmt::format(
                "{}: [quorum] has no 'new_volumes': set it to the volumes that replace 'volumes'",
                command.config));
    }
    for (const auto& volume : file.new_volumes) {
        const auto why = daemon::why_closed_to_service(volume, daemon::volume_access::write);
        if (!why.empty()) {
            fmt::print(stderr, "diskhb: {}\n", printable(why));
        }
    }
    const control::volumes_request request{"volumes", "begin", file.new_volumes};
    const auto reply = perform(
        command, request, [&](const auto& status) { return quorumd::wait_to_begin(status, file); });
    print_step(command, reply, quorumd::next_after_begin(reply, file));
    return exit_ok;
}

int run_end(const quorum_command& command, quorumd::change_end end) {
    quorumd::quorum_volume_keys file;
    try {
        file = read_volumes(command.config);
    } catch (const setup_error& error) {
        file.problem = error.what();  // a change in progress can end without the file
    }
    const auto meant = quorumd::volumes_meant(
        end, ask_status<control::quorum_daemon_status>(command.socket), file);
    const control::volumes_request request{
        "volumes", end == quorumd::change_end::finish ? "finish" : "take-back", {}};
    const auto reply = perform(command, request, [&](const auto& status) {
        return quorumd::wait_to_end(end, status, meant);
    });
    print_step(command, reply, quorumd::next_after_end(meant));
    return exit_ok;
}

// The options of the subcommands that read diskhb.toml.
void add_config_options(CLI::App& command, auto& options, bool asks_daemon) {
    command.add_option("--config", options.config, "the configuration file of diskhb-quorumd")
        ->capture_default_str();
    if (asks_daemon) {
        command.add_option("--socket", options.socket, "the control socket of diskhb-quorumd")
            ->capture_default_str();
        command.add_option("--timeout", options.timeout_s, "how long to wait, in seconds")
            ->check(CLI::Range(0.1, 86400.0))
            ->capture_default_str();
    }
    command.add_flag("--json", options.json, "print JSON");
}

verb add_override(CLI::App& parent) {
    auto options = std::make_shared<quorumd::override_command>(quorumd::override_command{
        daemon::config_path_default, control::quorum_socket_default, {}, 300});
    CLI::App* const command = parent.add_subcommand(
        "override", "Give the running nodes quorum, on your word that all others are off");
    command
        ->add_option("--powered-off", options->powered_off,
                     "all nodes that are not members, such as n1,n2")
        ->delimiter(',')
        ->required();
    command->add_flag("--apply", options->apply, "do it; without this, only print the risk");
    command->add_flag("--local", options->local, "do not use ssh; run this on each member");
    add_config_options(*command, *options, true);
    return {command, [options] { return quorumd::run_override(*options); }};
}

verb add_volumes(CLI::App& quorum, const std::shared_ptr<quorum_command>& options) {
    CLI::App* const volumes = quorum.add_subcommand(
        "volumes", "Change the volumes of the quorum device while the cluster is running");
    volumes->require_subcommand(1);
    CLI::App* const begin = volumes->add_subcommand(
        "change", "Begin: require a majority of both 'volumes' and 'new_volumes' on this node");
    CLI::App* const finish =
        volumes->add_subcommand("finish", "Finish: all nodes stop using the old volumes");
    CLI::App* const take_back = volumes->add_subcommand(
        "take-back", "Undo the change: all nodes stop using the new volumes");
    for (CLI::App* const each : {begin, finish, take_back}) {
        add_config_options(*each, *options, true);
    }
    return {volumes, [=] {
                const auto end =
                    finish->parsed() ? quorumd::change_end::finish : quorumd::change_end::take_back;
                return begin->parsed() ? run_change(*options) : run_end(*options, end);
            }};
}

}  // namespace

verb add_quorum(CLI::App& app) {
    auto options = std::make_shared<quorum_command>();
    CLI::App* const command = app.add_subcommand(
        "quorum", "Inspect the quorum device, check its configuration, change its volumes");
    command->require_subcommand(1);
    const auto status = add_status_of<control::quorum_daemon_status>(
        *command, "Show the vote, the grant, the volumes and the nodes", options->socket,
        quorum_status_text, [](const auto& answer) {
            return answer.status ? quorum_attributes(*answer.status)
                                 : quorum_attributes_without_daemon(answer.problem, answer.why);
        });
    CLI::App* const dump = command->add_subcommand(
        "dump", "Show the last quorum block of each node on the volumes; needs no daemon");
    dump->add_option("VOLUME", options->paths, "block devices or files")->required();
    add_key_option(*dump, options->key);
    dump->add_flag("--json", options->json, "print JSON");
    CLI::App* const check =
        command->add_subcommand("check", "Check diskhb.toml, corosync.conf and the volumes");
    add_config_options(*check, *options, false);
    const verb volumes = add_volumes(*command, options);
    const verb rescue = add_override(*command);
    return {command, [=] {
                return dump->parsed()              ? run_quorum_dump(*options)
                       : check->parsed()           ? run_quorum_check(*options)
                       : rescue.command->parsed()  ? rescue.run()
                       : volumes.command->parsed() ? volumes.run()
                                                   : status.run();
            }};
}

}  // namespace diskhb::cli
