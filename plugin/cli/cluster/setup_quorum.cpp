// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/cluster/setup_quorum.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "plugin/cli/common/text.hpp"
#include "plugin/cli/quorum/sbd_devices.hpp"

namespace diskhb::cli {
namespace {

void refuse_other_device(const plan_facts& input) {
    const auto model = input.conf.find("quorum.device.model");
    if (model && *model != "disk") {
        throw setup_error(
            exit_config,
            fmt::format("{}: the cluster already has a quorum device (model {}), and Corosync "
                        "supports only one; remove that device first, or run this without --quorum",
                        input.conf.path, printable(*model)));
    }
    if (input.shell == cluster_shell::pcs && !model && input.conf.find("quorum.expected_votes")) {
        throw setup_error(
            exit_config,
            fmt::format("{}: expected_votes does not count a quorum device, and pcs does not "
                        "change it; remove it from the quorum section on all nodes, run "
                        "corosync-cfgtool -R on one node, then run this again",
                        input.conf.path));
    }
}

// Corosync reads these options only when it starts. After a reload it would expect the votes of the
// device, but would not let the device register (exec/votequorum.c, votequorum_readconfig).
void refuse_startup_options(const corosync::corosync_conf& conf) {
    for (const auto* const key :
         {"quorum.auto_tie_breaker", "quorum.last_man_standing", "quorum.allow_downscale"}) {
        if (conf.find(key).value_or("0") != "0") {
            throw setup_error(
                exit_config,
                fmt::format("{}: {} excludes a quorum device, and a reload does not turn it off; "
                            "remove it while the cluster is stopped, or run this without --quorum",
                            conf.path, key));
        }
    }
}

// What `quorum check` will see after the plan has run, except the volumes.
quorum_check_facts planned_facts(const plan_facts& input, const setup_plan& plan) {
    quorum_check_facts facts;
    facts.conf = corosync::parse_corosync_conf(plan.new_conf, input.conf.path);
    auto host = quorumd::real_quorum_host();
    host.corosync_conf = [&](const std::string&) { return facts.conf; };
    // The result is the same for all nodes, and this host need not be one of them.
    host.identity = [&] { return corosync::host_identity{facts.conf.nodes.front().name, {}}; };
    const auto step = std::ranges::find(plan.steps, input.config_path, &setup_step::file);
    facts.config = quorumd::parse_quorum_config(
        step == plan.steps.end() ? daemon::read_text(input.config_path) : step->content,
        input.config_path, host);
    return facts;
}

// As long as the survivors of a fault need, unless SBD forbids that; never less than the draft's.
std::chrono::milliseconds best_sync_timeout(const quorumd::quorum_config& draft,
                                            std::span<const sbd_device_facts> sbd_devices) {
    auto best = quorumd::majority_needs_device(draft.how, draft.nodes.size())
                    ? quorumd::sync_timeout_ample(draft.times)
                    : quorumd::sync_timeout_min(draft.times);
    best = std::min(best, draft.times.watchdog.value_or(best));
    for (const auto& device : sbd_devices) {
        if (device.watchdog && device.watchdog->count() != 0) {
            best = std::min(best, *device.watchdog);
        }
    }
    return std::max(best, draft.times.sync_timeout);
}

}  // namespace

setup_plan plan_with_quorum(plan_facts input) {
    refuse_other_device(input);
    if (has_disk_device(input.conf)) {
        return plan_setup(input);
    }
    refuse_startup_options(input.conf);
    const auto nodes = static_cast<unsigned>(input.conf.nodes.size());
    input.device = {nodes - 1, 5000, 15000};
    const auto draft = planned_facts(input, plan_setup(input)).config;
    input.device.votes = quorumd::device_votes(draft.how, nodes);
    const auto sbd_devices = read_sbd_devices();
    const auto sync_timeout = best_sync_timeout(draft, sbd_devices);
    input.device.sync_timeout_ms = static_cast<std::uint32_t>(sync_timeout.count());
    if (sync_timeout < quorumd::sync_timeout_min(draft.times)) {
        input.device.timeout_ms = 4000;  // shortens the waits that sync_timeout must cover
    }
    auto plan = plan_setup(input);
    auto facts = planned_facts(input, plan);
    facts.sbd_devices = sbd_devices;
    if (const auto found = check_quorum(facts); !is_safe(found)) {
        throw setup_error(
            exit_config,
            fmt::format("nothing was changed, because diskhb quorum check would report: {}",
                        found.front().text));
    }
    return plan;
}

}  // namespace diskhb::cli
