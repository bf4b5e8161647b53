// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/facts/protection_survey.hpp"

#include <fmt/format.h>

#include <future>

#include "base/printable.hpp"
#include "plugin/config/host_list.hpp"
#include "plugin/host/units.hpp"
#include "plugin/net/netlink.hpp"
#include "plugin/status/facts/cluster_survey.hpp"
#include "plugin/status/facts/node_survey.hpp"
#include "plugin/status/findings/host_protection.hpp"
#include "plugin/status/group/group_agent.hpp"
#include "plugin/status/group/own_record.hpp"

namespace diskhb::status {
namespace {

// During a fault, a name server may be lost too, and the status must not wait for it.
constexpr std::chrono::seconds urgent_check_timeout{3};

control::cluster_check_output check_in_child(const cli::host_config& config,
                                             const std::string& socket, bool is_watch,
                                             std::chrono::seconds timeout) {
    const auto done =
        daemon::run_one({{daemon::own_program(), "check", is_watch ? "--for-watch" : "--for-status",
                          "--json", "--config", config.path, "--socket", socket}},
                        timeout);
    std::optional<control::cluster_check_output> told;
    if (control::read_json(control::parse_json(done.output), told) && told) {
        return *told;
    }
    const std::vector<finding> found{{finding::severity::unknown,
                                      printable("this node was not checked: " + done.problem),
                                      "check its storage", "storage"}};
    return {cli::output_of(found), "", "", {}};
}

health::cluster_picture look_here(const cli::host_config& config, const std::string& socket) {
    return ask_here(config, corosync::read_corosync_conf(config.corosync_conf), socket).cluster;
}

// Call it right after ask_others(), while the clocks of their records hold.
void add_story(health::cluster_picture& picture, const std::string& socket) {
    const auto now_ms = add_own_record(picture, socket);
    // Without Corosync, the picture has this node under the id 0.
    picture.records.back().node = picture.ring_node_id;
    auto names = picture.names;
    names.erase(0);
    std::vector<std::uint32_t> unheard;
    for (const auto& [node_id, name] : names) {
        if (node_id != picture.ring_node_id && !picture.views.contains(node_id)) {
            unheard.push_back(node_id);
        }
    }
    picture.story = history::present_of(std::exchange(picture.records, {}), names, unheard, now_ms);
}

// Unset if nothing is wrong now. The others are asked only if this node sees a fault.
std::optional<cluster_state> present_fault(health::cluster_picture& picture,
                                           const cli::host_config& config,
                                           const std::string& socket, bool with_story) {
    if (!picture.silence && !judge_cluster(picture).has_fault()) {
        return std::nullopt;
    }
    ask_others(picture, config, socket);
    if (with_story) {
        add_story(picture, socket);
    }
    auto state = judge_cluster(picture);
    return state.level == protection::full ? std::nullopt : std::optional(std::move(state));
}

// None if the kernel does not answer.
std::vector<net::ip_address> own_addresses() {
    net::netlink kernel;
    kernel.limit_waiting(std::chrono::seconds(2), std::chrono::seconds(4));
    std::vector<net::ip_address> all;
    std::ranges::transform(kernel.addresses(), std::back_inserter(all),
                           &net::interface_address::address);
    return all;
}

cluster_check check_hosts(const cli::host_config& config, const std::string& socket) {
    using enum finding::severity;
    const auto input = cli::survey_node(config, socket);
    auto state =
        judge_hosts(input.conf, ask_here(config, input.conf, socket).daemon, own_addresses());
    auto found = input.of_host;
    for (const auto* const texts : {&input.refusals, &input.closed}) {
        for (const auto& text : *texts) {
            found.push_back({error, printable(text), "", "configuration"});
        }
    }
    for (const auto& gap : input.gaps.all) {
        using enum health::gap_kind;
        if (gap.kind == ring_unloaded || gap.kind == ring_moved || gap.kind == ring_left) {
            found.push_back(
                {error,
                 fmt::format("diskhb.toml has another volume for link {} than diskhbd", gap.link),
                 "correct the file, or restart diskhbd", "configuration"});
        }
    }
    if (input.status && input.status->peers && !config.has_peers()) {
        found.push_back(
            {error, "after a restart of diskhbd, no ring would carry the traffic between the hosts",
             "set peers = true under [[ring]]", "configuration"});
    }
    if (!host::is_wanted_by("diskhbd", "multi-user.target")) {
        found.push_back({error, "diskhbd does not start at boot",
                         "run systemctl add-wants multi-user.target diskhbd", "configuration"});
    }
    state.add(found);
    std::erase_if(found, [](const finding& each) { return each.level() != protection::full; });
    found.insert(found.begin(), state.findings.begin(), state.findings.end());
    return {std::move(state), std::move(found)};
}

}  // namespace

cluster_check check_cluster(const cli::host_config& config, const std::string& socket,
                            bool with_others) {
    if (config::has_host_list(config.root)) {
        return check_hosts(config, socket);
    }
    auto input = cli::survey_node(config, socket);
    cli::add_warnings(config, input);
    auto& picture = input.cluster;
    if (with_others || input.users.has_dlm || input.users.dlm_uses_sctp) {
        ask_others(picture, config, socket,
                   with_others ? cli::check_timeout : std::chrono::seconds(0));
        cli::add_dlm_of_cluster(input);
    }
    add_story(picture, socket);
    picture.notes[picture.local_node_id].check = cli::check_node(input);
    return judge_all(picture, with_others);
}

cluster_state survey_protection(const cli::host_config& config, const std::string& socket,
                                bool is_watch) {
    if (config::has_host_list(config.root)) {
        return check_hosts(config, socket).state;
    }
    auto picture = look_here(config, socket);
    // The watch wants only the level.
    auto present = present_fault(picture, config, socket, !is_watch);
    if (present && (present->level <= protection::planned || picture.silence)) {
        return std::move(*present);
    }
    const auto timeout = present ? urgent_check_timeout : cli::check_timeout;
    auto own = std::async(std::launch::async, check_in_child, std::cref(config), socket, is_watch,
                          timeout);
    ask_others(picture, config, socket, timeout);
    if (!is_watch) {
        add_story(picture, socket);
    }
    picture.notes[picture.local_node_id].check = own.get();
    auto checked = judge_all(picture, true).state;
    if (!present && checked.level != protection::full) {
        // The checks may have waited for storage that has begun to hang, so the picture can be old.
        picture = look_here(config, socket);
        present = present_fault(picture, config, socket, !is_watch);
    }
    if (present && present->level <= checked.level) {
        present->fencing = checked.fencing;
        return std::move(*present);
    }
    return checked;
}

cluster_state protection_without_files(const setup_error& problem, const std::string& socket) {
    const auto answers = ask_here({}, {}, socket);
    auto state = judge_cluster(answers.cluster);
    if (!answers.daemon.status && problem.exit_code() == exit_config) {
        state = {};
        state.add({finding_of(problem).leaving(protection::none)});
    }
    state.add({finding_of(problem)});
    return state;
}

finding finding_of(const setup_error& problem) {
    return {
        problem.exit_code() == exit_config ? finding::severity::error : finding::severity::unknown,
        printable(problem.what()), "", "configuration"};
}

}  // namespace diskhb::status
