// SPDX-License-Identifier: BSD-3-Clause
// diskhb setup: adds ring, quorum device and agents to a running cluster, or removes them.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <filesystem>

#include "device/same_place.hpp"
#include "diskhb/copy.hpp"
#include "plugin/command/daemon_status.hpp"
#include "plugin/command/verb.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/host/remote.hpp"
#include "plugin/setup/conf_steps.hpp"
#include "plugin/setup/former_name.hpp"
#include "plugin/setup/growth.hpp"
#include "plugin/setup/setup_job.hpp"
#include "plugin/setup/setup_steps.hpp"
#include "plugin/setup/setup_survey.hpp"
#include "plugin/setup/volume_survey.hpp"
#include "plugin/status/facts/cluster_survey.hpp"
#include "plugin/status/facts/protection_survey.hpp"
#include "plugin/status/findings/protection.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/path_text.hpp"
#include "plugin/text/table.hpp"
#include "plugin/text/text.hpp"
#include "plugin/text/waiting.hpp"

namespace diskhb::cli {
namespace {

struct setup_command : plan::setup_wish {
    bool pcs = false;
    bool crm = false;
    bool check = false;
    bool apply = false;
    bool all = false;
    bool local = false;
    bool together = false;
    bool standby = false;
    bool json = false;
};

plan::word_list joined(plan::word_list words, const plan::word_list& more) {
    words.append_range(more);
    return words;
}

void refuse_bad_layout(const setup_command& command) {
    if (command.copy_to.empty() == command.has_sites()) {
        throw setup_error(exit_usage, "two sites need both --copy-to and --receive");
    }
    const auto volumes = command.all_volumes();
    for (auto each = volumes.begin(); each != volumes.end(); ++each) {
        if (!each->starts_with('/')) {
            throw setup_error(
                exit_usage,
                (each == volumes.begin() && !command.volumes.empty() ? "--volume"
                                                                     : "'" + *each + "'") +
                    ": name the shared block device by its absolute path, preferably "
                    "under /dev/disk/by-id");
        }
        if (std::any_of(volumes.begin(), each, [&](const auto& other) {
                return other == *each || device::is_same_place(other, *each);
            })) {
            throw setup_error(exit_usage,
                              *each + " is named twice; each option needs a volume of its own");
        }
    }
    if ((volumes.size() > 1 || command.volumes.empty() || command.remove) &&
        !command.shell.empty()) {
        throw setup_error(
            exit_usage,
            "all nodes make this change together; use --local instead of --" + command.shell);
    }
    if (command.volumes.size() > 1 && (command.remove || command.has_sites() || command.link ||
                                       !command.network.empty() || command.names_interface())) {
        throw setup_error(
            exit_usage,
            "--remove, --receive, --link, --network and --interface take only one --volume");
    }

    if (!command.quorum_volume.empty() && !command.with_quorum) {
        throw setup_error(exit_usage,
                          "--quorum-volume needs a quorum disk; add --quorum=tie-breaker");
    }
}

void refuse_bad_options(const setup_command& command) {
    if (command.pcs + command.crm + command.check > 1) {
        throw setup_error(exit_usage, "choose at most one of --pcs, --crm and --check");
    }
    if (command.standby) {
        throw setup_error(exit_usage,
                          "--standby: diskhb has no standby, and closes the ring instead; leave "
                          "the option out");
    }
    if (command.check && command.asks_to_close) {
        throw setup_error(exit_usage, "--check changes nothing; leave it out to use --no-standby");
    }
    for (const auto& word : plan::arguments_of(command)) {
        if (printable(word) != word) {
            throw setup_error(exit_usage, fmt::format("'{}' has a control character, an invisible "
                                                      "one, or is not UTF-8; type it again",
                                                      printable(word)));
        }
    }
    if (const auto problem = ringd::interface_problem(command.interface); !problem.empty()) {
        throw setup_error(exit_usage,
                          fmt::format("--interface '{}' {}", command.interface, problem));
    }
    if (!command.check && !command.own_volumes().empty()) {
        refuse_bad_layout(command);
    }
}

// What `diskhb check` finds without the help of the other nodes.
int run_node_check(const setup_command& command) {
    auto config = read_host_config_if_any(command.config);
    config.corosync_conf = command.conf.empty() ? config.corosync_conf : command.conf;
    const auto check = status::check_cluster(config, command.socket, false);
    if (command.json) {
        print_output<control::check_output>(status::output_of(check));
    } else {
        fmt::print("{}", folded(to_text(check, true), terminal_width()));
    }
    return check.is_fine() ? exit_ok : exit_failed;
}

void print_lines(const plan::word_list& lines, const char* prefix, std::size_t from = 0) {
    constexpr std::size_t columns = 80;
    for (const auto& line : std::span(lines).subspan(std::min(from, lines.size()))) {
        std::istringstream parts(folded(printable(line), columns - std::strlen(prefix)));
        for (std::string part; std::getline(parts, part);) {
            fmt::print("{}{}\n", prefix, part);
        }
    }
    (void)std::fflush(stdout);
}

void print_diff(const std::string& path, const std::optional<std::string>& content) {
    if (content) {
        const auto diff = daemon::run_one(
            {{"diff", "-NU1", "--label", path, "--label", path, "--", path, "-"}, *content},
            std::chrono::seconds(10));
        std::istringstream lines(diff.exit_code == 1 ? diff.output : *content);
        for (std::string line; std::getline(lines, line);) {
            std::ranges::replace(line, '\t', ' ');
            fmt::print("# {}\n", printable(line.substr(0, line.find('\r'))));
        }
    }
}

control::setup_output output_of(const plan::plan_facts& input, const plan::setup_plan& plan) {
    control::setup_output output;
    output.state = "planned";
    output.changed = plan.changes_anything();
    output.needs_all = plan.needs_all;
    output.price = plan.price;
    output.notes = plan.notes;
    if (!plan.firewall_command.empty()) {
        output.firewall_command = plan.firewall_command;
    }
    if (!plan.stop.empty()) {
        output.steps.emplace_back(setup::stop_text);
    }
    if (!plan.format.empty()) {
        output.steps.push_back(setup::format_text(input, plan) +
                               (input.volumes.former.empty()
                                    ? ", which must be empty, and measure it"
                                    : " anew, unless another host writes there"));
    }
    for (const auto* part = &plan; part != nullptr; part = part->next.get()) {
        for (const auto& step : part->steps) {
            if (!step.actions.empty()) {
                output.steps.push_back(step.what);
            }
        }
    }
    if (!plan.obstacles.empty()) {
        output.error = plan.obstacles.front().what();
        output.exit_code = plan.obstacles.front().exit_code();
    }
    const auto& last = plan.next ? *plan.next : plan;
    if (last.new_conf != input.conf_text) {
        output.corosync_conf = last.new_conf;
    }
    if ((!input.wish.remove || input.wish.drops_ring()) && !input.is_in_config(last.new_config)) {
        output.config = last.new_config;
    }
    output.present_conf = input.conf_text;
    return output;
}

// The command is not folded, so that it can be pasted.
void print_notes(const control::setup_output& output, const char* prefix) {
    print_lines(output.notes, prefix);
    if (output.firewall_command) {
        fmt::print("{0}the firewall closes the ring; to open it, run on each node:\n{0}{1}\n",
                   prefix, printable(*output.firewall_command));
    }
}

control::setup_output answer_of(const host::remote_node& node) {
    control::setup_output output;
    control::read_json(control::parse_json(node.result.output), output);
    if (output.state.empty()) {
        node.throw_if_failed();
        throw setup_error(exit_failed,
                          node.name + ": the answer over ssh is not that of diskhb setup");
    }
    output.error = output.error.empty() ? "" : node.name + ": " + output.error;
    return output;
}

// In the order of corosync.conf. A node that ssh has not reached counts only if all must change.
plan::word_list changed_nodes(const plan::plan_facts& input, const plan::setup_plan& plan,
                              const control::setup_output& output,
                              const std::vector<host::remote_node>& others) {
    const bool changes_all = output.needs_all || (output.corosync_conf && !input.wish.remove);
    plan::word_list names;
    for (const auto& node : input.conf.nodes) {
        const auto other = std::ranges::find(others, node.node_id, &host::remote_node::node_id);
        const bool changes = input.node && node.node_id == input.node->node_id
                                 ? plan.changes_anything()
                                 : other != others.end() && answer_of(*other).changed;
        if (output.changed && (changes || changes_all)) {
            names.push_back(watch::name_of_node(node.node_id, {{node.node_id, node.name}}));
        }
    }
    return names;
}

// All is a comment but the last line, so that a shell can read the plan.
void print_plan(const setup_command& command, const plan::plan_facts& input,
                const control::setup_output& output, const plan::word_list& nodes,
                const plan::word_list& ssh_notes) {
    print_lines(output.error.empty()
                    ? plan::word_list()
                    : plan::word_list{"Do not run these steps now: " + output.error},
                "# ");
    if (!nodes.empty()) {
        print_lines({fmt::format("This plan changes {}. Without --apply, nothing is changed.",
                                 fmt::join(nodes, ", "))},
                    "# ");
    }
    const auto absent =
        input.cluster.votes && !command.remove ? health::missing_members(input.cluster) : "";
    print_lines(output.changed ? output.price
                : absent.empty()
                    ? plan::word_list{"There is nothing to change."}
                    : plan::word_list{"The members need no change, but " + absent + "."},
                "# ");
    print_notes(output, "# ! ");
    print_lines(
        command.is_repair() && !output.changed ? setup::how_to_add_node(input) : plan::word_list(),
        "# ");
    for (std::size_t index = 0; index < output.steps.size(); ++index) {
        print_lines({fmt::format("{}. {}", index + 1, output.steps[index])}, "# ");
    }
    print_diff(input.conf.path, output.corosync_conf);
    print_diff(input.config.path, output.config);
    if (!output.waiting_for.empty()) {
        print_lines(ssh_notes, "# ");
        print_lines({fmt::format("Run it also on {}, in any order; the last node finishes the job.",
                                 fmt::join(output.waiting_for, ", "))},
                    "# ");
    }
    if (output.changed) {
        fmt::print("diskhb {}{} --apply\n", daemon::command_line(plan::arguments_of(command)),
                   command.all     ? " --all"
                   : command.local ? " --local"
                                   : "");
    }
}

// Has each node that ssh reaches make its plan, and adds it to `own`. Returns these nodes.
std::vector<host::remote_node> plan_on_others(const setup_command& command,
                                              const plan::plan_facts& input,
                                              const plan::setup_plan& plan,
                                              control::setup_output& own,
                                              plan::word_list& ssh_notes) {
    auto nodes = host::other_nodes(input.conf);
    if (command.remove ? command.all : !command.local && command.shell.empty()) {
        // A node that is no member is probably off, and its repair should not wait for that.
        for (auto& node : nodes) {
            if (input.cluster.votes && command.is_repair() &&
                !input.cluster.votes->members.contains(node.node_id)) {
                node.patience = std::chrono::seconds(2);
            }
        }
        auto unmeasured = command;
        unmeasured.seconds = 0;
        host::run_on(nodes, joined(plan::arguments_of(unmeasured), {"--local", "--json"}),
                     std::chrono::seconds(60));
        for (const auto& node : nodes) {
            if (!node.is_reached()) {
                ssh_notes.push_back(fmt::format("ssh to {}: {}", node.name, node.result.problem));
            }
        }
    }
    for (const auto& node : nodes) {
        if (!node.is_reached()) {
            own.waiting_for.push_back(node.name);
            continue;
        }
        const auto theirs = answer_of(node);
        if (theirs.present_conf) {
            setup::refuse_other_conf(
                input, plan, corosync::parse_corosync_conf(*theirs.present_conf, input.conf.path),
                "that on " + node.name);
        }
        for (const auto& step : theirs.steps) {
            if (!std::ranges::contains(own.steps, step)) {
                own.steps.push_back(node.name + ": " + step);
            }
        }
        own.changed |= theirs.changed;
        own.needs_all |= theirs.needs_all;
        if (own.error.empty()) {
            std::tie(own.error, own.exit_code) = std::tie(theirs.error, theirs.exit_code);
        }
    }
    std::erase_if(nodes, [](const auto& node) { return !node.is_reached(); });
    return nodes;
}

void print_removed(const setup_command& command, const control::setup_output& output) {
    const bool is_alone = !output.needs_all && !command.all;
    fmt::print("{}: {}\n", in_colour(colour::good, "done"),
               !output.changed ? "there is nothing to remove on this node"
               : is_alone ? "diskhb is removed here; run the same on each node that has diskhb.toml"
                          : "diskhb is removed from all nodes; the volume is unchanged");
    print_lines(output.changed ? plan::word_list{"The volume keeps its last packets. When no node "
                                                 "uses it, blkdiscard -z wipes it."}
                               : plan::word_list(),
                "");
}

void print_protection(const setup_command& command, const plan::plan_facts& input,
                      const control::setup_output& output) {
    const auto config = read_host_config(command.config);
    status::cluster_state state;
    // The watches and agents have only just started.
    wait_while(std::chrono::seconds(output.changed && input.running.links ? 15 : 0), false, [&] {
        state = status::survey_protection(config, command.socket);
        return state.level == protection::full ? "" : state.reason;
    });
    const auto table =
        output.changed ? text::forecast_table(ring_status_if_any(command.socket)) : "";
    fmt::print("{}{}", folded(status::headline(state) + table, terminal_width()),
               !output.changed ? "Nothing was changed.\n"
               : state.level == protection::full && !config.rings.empty()
                   ? "Next, prove it: diskhb drill\n"
                   : "");
}

// Empty unless the job waits for a node that is no member.
std::string why_unfinished(const plan::plan_facts& input, const control::setup_output& output) {
    return output.state == "waiting" && input.cluster.votes ? health::missing_members(input.cluster)
                                                            : "";
}

void print_end(const setup_command& command, const plan::plan_facts& input, unsigned link,
               const control::setup_output& output) {
    print_notes(output, "! ");
    const auto name = input.node.value_or(corosync::conf_node()).name;
    if (const auto absent = why_unfinished(input, output); !absent.empty()) {
        print_lines({"not finished: " + absent + ", and then run this again."}, "");
    } else if (output.state == "waiting") {
        auto next = command;
        // Scripts for pcs and crmsh may take the link from here.
        next.link = command.shell.empty() || command.remove ? command.link : link;
        const auto nodes = input.conf.nodes.size();
        print_lines({fmt::format("{} is ready ({} of {}). Next, on {}, in any order:", name,
                                 nodes - output.waiting_for.size(), nodes,
                                 fmt::join(output.waiting_for, ", "))},
                    "");
        fmt::print("diskhb {}{} --apply\n", daemon::command_line(plan::arguments_of(next)),
                   command.local ? " --local" : "");
    } else if (command.remove && !(command.drops_ring() && output.changed)) {
        print_removed(command, output);
    } else {
        print_protection(command, input, output);
    }
}

control::setup_output apply(const setup_command& command, const plan::plan_facts& input,
                            std::vector<host::remote_node> others, bool together) {
    const auto arguments = plan::arguments_of(command);
    // Each of them returns when it waits for this node.
    host::run_on(
        others,
        joined(arguments, together ? plan::word_list{"--local", "--json", "--apply", "--together"}
                                   : plan::word_list{"--local", "--json", "--apply"}),
        std::chrono::seconds(600));
    plan::word_list changed;
    for (const auto& node : others) {
        const auto theirs = answer_of(node);
        if (theirs.state == "failed") {
            throw setup_error(theirs.exit_code, theirs.error);
        }
        for (const auto& step : theirs.steps) {
            const auto line = theirs.needs_all ? step : node.name + ": " + step;
            changed.insert(changed.end(), !std::ranges::contains(changed, line) ? 1 : 0, line);
        }
    }
    control::setup_output shown;
    const auto show = [&](const control::setup_output& now) {
        // The price is known only after the first step, but comes first.
        if (!command.json &&
            (!now.price.empty() || now.steps.size() > 1 || now.state != "running")) {
            print_lines(now.price, "", shown.price.size());
            print_lines(now.steps, "- ", shown.steps.size());
            shown = now;
        }
    };
    print_lines(command.json ? plan::word_list() : changed, "- ");
    auto output = setup::follow_job(
        daemon::command_line(arguments) + (together ? " --together" : ""),
        [&](const setup::job_report& report) { setup::run_job(input, together, report); }, show);
    output.steps = joined(changed, output.steps);
    return output;
}

int report(const setup_command& command, const plan::plan_facts& input, unsigned link,
           const control::setup_output& output) {
    if (command.json) {
        print_output(output);
    }
    if (output.state == "failed") {
        throw setup_error(output.exit_code, printable(output.error));
    }
    if (!command.json) {
        print_end(command, input, link, output);
    }
    return why_unfinished(input, output).empty() ? exit_ok : exit_failed;
}

void refuse_failed_plan(const setup_command& command, const control::setup_output& output) {
    if (!output.error.empty() && (command.apply || command.remove)) {
        throw setup_error(output.exit_code, printable((command.remove ? "removal refused: "
                                                                      : "nothing was changed: ") +
                                                      output.error));
    }
}

// Over ssh, a relative path would begin at root's home.
void make_paths_absolute(setup_command& command) {
    for (std::string* const path : {&command.config, &command.conf, &command.socket}) {
        *path = path->empty() ? "" : std::filesystem::absolute(*path).lexically_normal().string();
    }
}

const char* shell_of(const setup_command& command) {
    return command.pcs ? "pcs" : command.crm ? "crm" : "";
}

int run_setup(setup_command command) {
    command.shell = shell_of(command);
    refuse_bad_options(command);
    make_paths_absolute(command);
    if (command.check) {
        return run_node_check(command);
    }
    // The same command on another node may finish the job between this one's plan and its wait.
    constexpr int attempts_max = 3;
    plan::word_list done;
    for (int attempt = 1;; ++attempt) {
        auto input = setup::survey_for_plan(command);
        static_cast<plan::setup_wish&>(command) = input.wish;
        if (!command.apply && !command.remove) {
            setup::measure_for_plan(input);
        }
        const auto plan = setup::plan_for(input);
        auto output = output_of(input, plan);
        plan::word_list ssh_notes;
        const auto others = plan_on_others(command, input, plan, output, ssh_notes);
        if (!command.apply) {
            output.waiting_for = output.changed ? output.waiting_for : plan::word_list();
            command.json ? print_output(output)
                         : print_plan(command, input, output,
                                      changed_nodes(input, plan, output, others), ssh_notes);
        }
        refuse_failed_plan(command, output);
        if (!command.apply) {
            return exit_ok;
        }
        input.wish.is_sent_by_ssh = command.together || !others.empty();
        const bool reaches_all = output.waiting_for.empty();
        output = apply(command, input, others, command.together || output.needs_all);
        output.steps = done = joined(done, output.steps);
        output.changed |= !done.empty();
        if (output.state != "waiting" || !reaches_all || attempt == attempts_max) {
            output.notes =
                joined(output.notes, output.state == "waiting" ? ssh_notes : plan::word_list());
            return report(command, input, plan.link, output);
        }
    }
}

// A flag also takes such values as true and false.
void read_quorum_flag(const std::string& value, plan::setup_wish& wish) {
    const bool is_mode = value == "tie-breaker" || value == "last-man-standing";
    wish.quorum_mode = is_mode ? value : "";
    wish.without_quorum = value == "none";
    wish.with_quorum = !wish.without_quorum;
    if (!is_mode && !wish.without_quorum && !CLI::detail::lexical_cast(value, wish.with_quorum)) {
        throw CLI::ValidationError(fmt::format(
            "'{}' is no mode; use tie-breaker, last-man-standing or none", printable(value)));
    }
}

void add_traffic_options(CLI::App& command, plan::setup_wish& wish) {
    command.add_flag("--no-peers", wish.without_peers,
                     "let the ring carry only Corosync's traffic");
    command
        .add_flag_callback(
            "--no-relay", [&wish] { wish.relay = false; }, "turn the relay off again")
        ->disable_flag_override();
    command
        .add_flag_callback(
            "--relay", [&wish] { wish.relay = true; },
            "keep a node whose NIC has failed on the network, through a neighbour")
        ->disable_flag_override()
        ->excludes("--no-relay", "--no-peers");
}

void add_service_options(CLI::App& command, setup_command& options) {
    command.add_flag("--no-agents", options.without_agents,
                     "do not set up resource agents, also in later repairs");
    command
        .add_flag("--no-standby", options.asks_to_close,
                  "set services = \"close\", the default, in place of another value")
        ->disable_flag_override();
    command.add_flag("--standby", options.standby, "")->group("");
}

void add_volume_options(CLI::App& command, setup_command& options) {
    auto* const volume = command
                             .add_option("--volume", options.volumes,
                                         "the shared block device, twice for two LUNs; without it, "
                                         "repair what the cluster has")
                             ->allow_extra_args(false);
    command
        .add_option("--copy-to", options.copy_to,
                    "two sites: the other site's copy of --volume, or 'storage' if the arrays copy")
        ->needs(volume);
    command
        .add_option("--receive", options.receive,
                    "two sites: this site's copy of the other site's volume")
        ->needs(volume);
    command.add_option("--quorum-volume", options.quorum_volume,
                       "a volume of its own for the quorum disk");
}

// The few options that most set-ups need stay in the first group of --help.
void group_options(CLI::App& command) {
    const std::pair<const char*, plan::word_list> groups[] = {
        {"For a quorum disk, and for two sites",
         {"--copy-to", "--receive", "--quorum-volume", "--quorum"}},
        {"For what a lost network does",
         {"--no-agents", "--no-standby", "--no-peers", "--no-relay"}},
        {"Rarely needed",
         {"--keep-timers", "--local", "--json", "--interface", "--link", "--network", "--seconds",
          "--corosync", "--config", "--socket", "--pcs", "--crm", "--check"}}};
    for (const auto& [title, names] : groups) {
        for (const auto& name : names) {
            command.get_option(name)->group(title);
        }
    }
}

}  // namespace

verb add_setup(CLI::App& app) {
    auto options = std::make_shared<setup_command>();
    options->socket = control_socket_default;
    CLI::App* const command =
        app.add_subcommand("setup", "Add, repair or remove a ring, and optionally a quorum disk");
    add_volume_options(*command, *options);
    command->add_flag("--quorum")
        ->description(
            "add a quorum disk, or change its mode: =tie-breaker, =last-man-standing or =none")
        ->each(
            [wish = options.get()](const std::string& value) { read_quorum_flag(value, *wish); });
    command->add_flag("--apply", options->apply, "take the steps; without it, only print the plan");
    add_service_options(*command, *options);
    add_traffic_options(*command, *options);
    auto* const remove = command->add_flag("--remove", options->remove,
                                           "take agents, quorum device and all rings out of the "
                                           "cluster; with --volume, only that ring");
    auto* const all =
        command->add_flag("--all", options->all, "with --remove: on all nodes, by ssh");
    command
        ->add_flag("--keep-timers", options->keep_timers,
                   "with --remove: do not restore the former values in corosync.conf")
        ->needs(remove);
    command->add_flag("--local", options->local, "do not use ssh; run this on each node")
        ->excludes(all);
    command->add_flag("--json", options->json, "print JSON");
    command->add_option("--interface", options->interface, "name of the ring's network interface")
        ->capture_default_str();
    command->add_option("--link", options->link, "the ring's Corosync link; default: found out")
        ->check(CLI::Range(0U, static_cast<unsigned>(corosync::link_count_max - 1)));
    command->add_option("--network", options->network,
                        "IPv4 network of the ring; default: a free private one");
    command->add_option("--seconds", options->seconds, "how long to measure the volume, in seconds")
        ->check(CLI::Range(0, 3600))
        ->capture_default_str();
    command->add_option("--corosync", options->conf,
                        "corosync.conf; default: the file that the daemons read");
    command->add_option("--config", options->config, "diskhb.toml")->capture_default_str();
    add_socket_option(*command, options->socket);
    command->add_flag("--pcs", options->pcs, "like --local, and let pcs copy corosync.conf");
    command->add_flag("--crm", options->crm, "like --local, and let crmsh copy corosync.conf");
    command->add_flag("--check", options->check, "like diskhb check --local");
    command->add_flag("--together", options->together, "")->group("");
    remove->excludes("--check", "--copy-to", "--receive", "--quorum-volume", "--interface",
                     "--link", "--network", "--quorum", "--no-agents", "--no-peers", "--relay",
                     "--no-relay", "--no-standby");
    group_options(*command);
    command->footer(
        "Example:\n"
        "    diskhb setup --volume /dev/disk/by-id/LUN           # prints the plan\n"
        "    diskhb setup --volume /dev/disk/by-id/LUN --apply   # formats the LUN\n"
        "    diskhb setup --remove --all --apply                 # takes diskhb out again");
    return {command, [options] { return run_setup(*options); }};
}

}  // namespace diskhb::cli
