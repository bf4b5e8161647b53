// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/setup_quorum.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "plugin/text/text.hpp"

namespace diskhb::cli {
namespace {

void refuse_other_device(const plan_facts& input) {
    const auto model = input.conf.find("quorum.device.model");
    if (model) {
        throw setup_error(
            exit_config,
            fmt::format("{}: the cluster already has a quorum device (model {}) of another "
                        "product, and Corosync "
                        "supports only one; remove that device first, or run this without --quorum",
                        input.conf.path, printable(*model)));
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

daemon::host_questions host_with(const plan_facts& input, const corosync::corosync_conf& conf) {
    auto host = daemon::real_host();
    host.corosync_conf = [conf](const std::string&) { return conf; };
    host.identity = [name = input.node.value_or(conf.nodes.front()).name] {
        return corosync::host_identity{name, {}};
    };
    return host;
}

quorum_check_facts planned_quorum(const plan_facts& input, const corosync::corosync_conf& conf,
                                  const host_config& config) {
    const quorumd::quorum_host host{host_with(input, conf),
                                    quorumd::real_quorum_host().sbd_watchdog};
    return {quorumd::config_in(config.root, config.path, host), conf, {}, {}, input.sbd_devices};
}

std::string with_device(const plan_facts& input, const std::string& text,
                        const host_config& config) {
    using std::chrono::milliseconds;
    refuse_other_device(input);
    refuse_startup_options(input.conf);
    const auto conf = corosync::parse_corosync_conf(text, input.conf.path);
    const auto nodes = static_cast<unsigned>(conf.nodes.size());
    conf_change change;
    auto& device = change.device.emplace(device_values{nodes - 1, 5000, 15000});
    const auto draft = [&] {
        return planned_quorum(input,
                              corosync::parse_corosync_conf(edited(text, conf, change), conf.path),
                              config)
            .config;
    };
    device.votes = quorumd::device_votes(draft().how, nodes);
    // With a longer timeout, the survivors of a death would wait for `take`.
    if (const auto longest = quorumd::device_timeout_max(draft().times);
        longest >= milliseconds(2000)) {
        device.timeout_ms =
            std::min(device.timeout_ms, static_cast<std::uint32_t>(longest.count() / 100 * 100));
    }
    const auto sync_timeout = best_sync_timeout(draft(), input.sbd_devices);
    if (sync_timeout < quorumd::sync_timeout_min(draft().times)) {
        device.timeout_ms =
            std::min(device.timeout_ms, 4000U);  // shortens the waits that sync_timeout must cover
    }
    device.sync_timeout_ms = static_cast<std::uint32_t>(sync_timeout.count());
    return edited(text, conf, change);
}

}  // namespace diskhb::cli
