// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/facts/cluster_survey.hpp"

#include "plugin/command/daemon_status.hpp"
#include "plugin/config/host_list.hpp"
#include "plugin/host/corosync_answer.hpp"
#include "plugin/quorum/keys/quorum_config.hpp"
#include "plugin/status/group/cluster_status.hpp"

namespace diskhb::status {

health::local_answers ask_here(const cli::host_config& config, const corosync::corosync_conf& conf,
                               const std::string& socket) {
    health::local_answers found;
    auto& picture = found.cluster;
    picture.cluster_name = conf.totem.cluster_name;
    picture.wants_vote = conf.has_our_device();
    picture.is_unfinished = quorumd::has_plan(conf.path);
    for (const auto& node : conf.nodes) {
        picture.names[node.node_id] = node.name;
    }
    try {
        found.daemon = cli::ask_status_if_any<control::ring_daemon_status>(socket);
    } catch (const setup_error& problem) {
        found.daemon.problem = problem.what();
        picture.silence = {finding::severity::unknown, problem.what(), "", "ring"};
    }
    try {
        const auto links = cli::ask_corosync();
        picture.votes = cli::ask_votes(links);
        found.links = links;
    } catch (const setup_error& problem) {
        const bool is_denied = problem.exit_code() == exit_permission;
        picture.silence = {is_denied ? finding::severity::unknown : finding::severity::error,
                           problem.what(), "", "quorum"};
    }
    picture.wants_vote |= conf.nodes.empty() && picture.votes && picture.votes->has_device;
    if (picture.wants_vote && config.text) {
        picture.quorum = cli::ask_status_if_any<control::quorum_daemon_status>(
                             config.quorum_socket(), std::chrono::seconds(1))
                             .status;
    }
    if (found.daemon.status && found.daemon.status->paths) {
        picture.evidence = found.daemon.status->paths->evidence;
    }
    health::add_own_sight(picture, found.daemon, found.links.value_or(corosync::link_report()),
                          config.links());
    return found;
}

void ask_others(health::cluster_picture& picture, const cli::host_config& config,
                const std::string& socket, std::chrono::seconds for_checks) {
    try {
        auto told = picture.silence ? health::cluster_picture()
                                    : cli::ask_cluster(config, socket, for_checks);
        picture.views.merge(told.views);
        told.notes.erase(picture.local_node_id);
        told.notes.merge(picture.notes);
        picture.notes = std::move(told.notes);
        picture.dlm.merge(told.dlm);
        picture.records = std::move(told.records);
    } catch (const setup_error&) {  // NOLINT(bugprone-empty-catch)
        // What the others know stays unknown.
    }
}

health::cluster_picture survey_cluster(const cli::host_config& config, const std::string& socket) {
    auto picture = ask_here(config, config::read_node_file(config.corosync_conf), socket).cluster;
    ask_others(picture, config, socket);
    return picture;
}

}  // namespace diskhb::status
