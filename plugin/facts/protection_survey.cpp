// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/facts/protection_survey.hpp"

#include <future>

#include "base/printable.hpp"
#include "plugin/facts/cluster_survey.hpp"
#include "plugin/facts/node_survey.hpp"
#include "plugin/group/group_agent.hpp"

namespace diskhb::cli {
namespace {

control::cluster_check_output check_in_child(const host_config& config, const std::string& socket,
                                             bool is_watch) {
    const auto done =
        daemon::run_one({{daemon::own_program(), "check", is_watch ? "--for-watch" : "--for-status",
                          "--json", "--config", config.path, "--socket", socket}},
                        check_timeout);
    std::optional<control::cluster_check_output> told;
    if (control::read_json(control::json::parse(done.output, nullptr, false), told) && told) {
        return *told;
    }
    const std::vector<finding> found{{finding::severity::unknown,
                                      printable("this node was not checked: " + done.problem),
                                      "check its storage", "storage"}};
    return {output_of(found), "", "", {}};
}

cluster_picture look_here(const host_config& config, const std::string& socket) {
    return ask_here(config, corosync::read_corosync_conf(config.corosync_conf), socket).cluster;
}

// Unset if nothing is wrong now. The others are asked only if this node sees a fault.
std::optional<cluster_state> present_fault(cluster_picture& picture, const host_config& config,
                                           const std::string& socket) {
    if (!picture.silence && !judge_cluster(picture).has_fault()) {
        return std::nullopt;
    }
    ask_others(picture, config, socket);
    auto state = judge_cluster(picture);
    return state.level == protection::full ? std::nullopt : std::optional(std::move(state));
}

}  // namespace

cluster_check check_cluster(const host_config& config, const std::string& socket,
                            bool with_others) {
    auto input = survey_node(config, socket);
    auto& picture = input.cluster;
    if (with_others || input.users.has_dlm || input.users.dlm_uses_sctp) {
        ask_others(picture, config, socket, with_others);
        add_dlm_of_cluster(input);
    }
    picture.notes[picture.local_node_id].check = check_node(input);
    return judge_all(picture, with_others);
}

cluster_state survey_protection(const host_config& config, const std::string& socket,
                                bool is_watch) {
    auto picture = look_here(config, socket);
    if (auto state = present_fault(picture, config, socket)) {
        return std::move(*state);
    }
    auto own = std::async(std::launch::async, check_in_child, std::cref(config), socket, is_watch);
    ask_others(picture, config, socket, true);
    picture.notes[picture.local_node_id].check = own.get();
    auto checked = judge_all(picture, true).state;
    if (checked.level == protection::full) {
        return checked;
    }
    // The checks may have waited for storage that has begun to hang, so the picture can be old.
    picture = look_here(config, socket);
    return present_fault(picture, config, socket).value_or(std::move(checked));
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

}  // namespace diskhb::cli
