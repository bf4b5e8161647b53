// SPDX-License-Identifier: BSD-3-Clause
// Reloads corosync.conf at runtime. Only changes to the nodelist, the device's votes and the token
// timeouts take effect. All other values used by the lease remain unchanged.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/logger.h>

#include <algorithm>

#include "plugin/daemon/log_level.hpp"
#include "plugin/quorum/quorum_daemon.hpp"

namespace diskhb::quorumd {

namespace {

std::vector<std::uint32_t> ids_of(const std::vector<cluster_node>& nodes) {
    std::vector<std::uint32_t> ids;
    for (const cluster_node& node : nodes) {
        ids.push_back(node.node_id);
    }
    return ids;
}

bool has_all(const std::vector<cluster_node>& nodes, const std::vector<std::uint32_t>& members) {
    return std::all_of(members.begin(), members.end(), [&](std::uint32_t node_id) {
        return std::any_of(nodes.begin(), nodes.end(),
                           [=](const cluster_node& each) { return each.node_id == node_id; });
    });
}

auto settings_of(const quorum_config& config) {
    return std::tie(config.corosync_conf_path, config.control_socket, config.cluster_name,
                    config.node_id, config.nodes, config.volumes, config.new_volumes, config.how,
                    config.ties.by, config.ties.list, config.score, config.times,
                    config.device.votes, config.heuristics, config.key.allows_unsealed);
}

}  // namespace

// Called when the quorum device has been registered, and after Corosync has reloaded corosync.conf.
void quorum_daemon::handle_options(const device_options& in_force) {
    if (is_stopping_) {
        return;
    }
    if (in_force.model.empty() && !votes_in_force_) {
        log_.warn(
            "Corosync does not count the quorum device yet; when it runs on all nodes, run "
            "corosync-cfgtool -R");
        return;
    }
    if (in_force.model.empty()) {
        log_.warn(
            "corosync.conf no longer has a quorum device: exiting; if this is intended, run "
            "'systemctl disable diskhb-quorumd'");
        begin_stop(exit_failed);
        return;
    }
    const std::string differs =
        difference(in_force, {config_.device.model, in_force.votes, config_.times.device_timeout,
                              config_.times.sync_timeout, in_force.detection});
    if (!differs.empty()) {
        log_.warn(
            "{}: the value was changed while the device was registered; exiting to restart with "
            "the new values",
            differs);
        begin_stop(exit_failed);
        return;
    }
    votes_in_force_ = in_force.votes;
    const bool has_raised = count_with(in_force.detection);
    read_nodes();
    if (has_raised) {
        compare_with_file();
    }
}

// A vote may still count until Corosync has detected that the node is dead. A longer detection time
// applies immediately, because the other nodes rely on the times published in our blocks; a shorter
// one applies only after a restart. Returns whether the times were raised.
bool quorum_daemon::count_with(milliseconds detection) {
    if (is_stopping_ || detection <= config_.times.detection) {
        return false;
    }
    timings raised = config_.times;
    raised.detection = detection;
    raised.take = std::max(raised.take, take_min(linger(raised), raised.margin));
    if (const auto error = first_error(check(raised)); !error.empty()) {
        log_.error("token + consensus = {} ms: {}; exiting", detection.count(), error);
        begin_stop(exit_failed);
        return false;
    }
    log_.info("token + consensus = {} ms, was {} ms: take is now {} ms", detection.count(),
              config_.times.detection.count(), raised.take.count());
    config_.times = raised;
    step(times_were_raised{raised});
    return true;
}

void quorum_daemon::read_nodes() {
    quorum_config fresh;
    try {
        fresh = with_nodes_of_now(config_, real_quorum_host());
    } catch (const setup_error& error) {
        log_.error("still using nodes {}: {}", fmt::join(ids_of(config_.nodes), ", "),
                   error.what());
        return;
    }
    are_nodes_outdated_ = !has_all(fresh.nodes, corosync_.members);
    if (are_nodes_outdated_) {
        log_.error(
            "still using nodes {}: {} does not list all members of the ring (nodes {}); add the "
            "missing ones",
            fmt::join(ids_of(config_.nodes), ", "), config_.corosync_conf_path,
            fmt::join(corosync_.members, ", "));
        return;
    }
    votes_in_file_ = fresh.device.votes;
    const unsigned votes = votes_in_force_.value_or(fresh.device.votes);
    if (votes != fresh.device.votes) {
        log_.warn(
            "Corosync uses quorum.device.votes = {}, but it is {} in {}: run corosync-cfgtool -R",
            votes, fresh.device.votes, config_.corosync_conf_path);
        fresh.device.votes = votes;
    }
    if (fresh.nodes == config_.nodes && votes == config_.device.votes) {
        return;
    }
    config_.nodes = std::move(fresh.nodes);
    config_.device = std::move(fresh.device);
    log_.info("{} has changed: now using nodes {}, the device has {} votes",
              config_.corosync_conf_path, fmt::join(ids_of(config_.nodes), ", "), votes);
    update_slots();
    if (count_with(fresh.times.detection)) {
        compare_with_file();
    }
    for (const auto& each : check(config_)) {
        if (each.how_bad == finding::severity::error) {
            log_.error("diskhb-quorumd keeps running, but a restart would fail: {}",
                       daemon::for_this_host(each.text));
        } else {
            log_.warn("{}", daemon::for_this_host(each.text));
        }
    }
}

// Gives the lease the slots of the nodes, after a change of the nodelist or of a volume's slots.
void quorum_daemon::update_slots() {
    const auto slots =
        combine_slots(volume_slots_, ids_of(config_.nodes), config_.node_id, claims_->slot());
    if (slots == lease_.slots()) {
        count_nodes();
        return;
    }
    step(slots_have_changed{&slots});
    count_nodes();
    if (corosync_.ring.known() && !is_stopping_) {
        step(ring_has_changed{corosync_.ring, slots_of(corosync_.members, slots), false,
                              is_barred_});
        count_devices();
    }
}

void quorum_daemon::count_nodes() {
    const electorate voters{config_.how, slots_of(ids_of(config_.nodes), lease_.slots()),
                            votes_in_file_, last_news_.expected_votes, last_news_.device_votes};
    if (voters != lease_.rules().voters()) {
        step(voters);
    }
}

// One line for each node of the nodelist that has no slot on a volume.
std::vector<std::string> quorum_daemon::slot_warnings() const {
    std::vector<std::string> lines;
    for (std::size_t index = 0; index < disks_.size(); ++index) {
        const format::slot_map& slots = volume_slots_[index];
        for (const cluster_node& node : config_.nodes) {
            if (disks_[index] != nullptr && slots.slots() != 0 &&
                slots.slot_of(node.node_id) == format::no_slot) {
                lines.push_back(disks_[index]->snapshot().path + ": " +
                                format::no_slot_text(slots, node.node_id));
            }
        }
    }
    return lines;
}

bool quorum_daemon::know_all(const std::vector<std::uint32_t>& members) const {
    return has_all(config_.nodes, members);
}

// Called on SIGHUP. Changes to anything but the nodelist and the log level require a restart of
// diskhb-quorumd, which does not cost the other nodes their votes.
void quorum_daemon::reload() {
    daemon::read_log_level(log_, config_.path);
    read_nodes();
    compare_with_file();
}

// Compares the configuration files with the configuration in use. Logs whether a restart would
// apply changes, and whether it would fail.
void quorum_daemon::compare_with_file() {
    try {
        const auto fresh = read_quorum_config(config_.path, real_quorum_host());
        if (const auto error = first_error(check(fresh)); !error.empty()) {
            log_.error("diskhb-quorumd keeps running, but a restart would fail: {}", error);
        } else if (fresh.volumes != config_.volumes) {
            log_.warn(
                "{} names other volumes than at the start: {}; only diskhb quorum volumes changes "
                "them safely",
                config_.path, fmt::join(fresh.volumes, ", "));
        } else if (settings_of(fresh) == settings_of(config_)) {
            log_.info("no other changes in {} or {}", config_.path, config_.corosync_conf_path);
        } else {
            log_.warn("{} or {} has changed; restart diskhb-quorumd to apply the change",
                      config_.path, config_.corosync_conf_path);
        }
    } catch (const setup_error& error) {
        log_.error("diskhb-quorumd keeps running, but a restart would fail: {}", error.what());
    }
}

}  // namespace diskhb::quorumd
