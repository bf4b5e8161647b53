// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/setup/setup_quorum.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "plugin/text/text.hpp"

namespace diskhb::cli {
namespace {

void refuse_other_device(const plan::plan_facts& input) {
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
constexpr std::array startup_options{"quorum.auto_tie_breaker", "quorum.last_man_standing",
                                     "quorum.allow_downscale"};

void refuse_startup_options(const corosync::corosync_conf& conf) {
    for (const auto* const key : startup_options) {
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
                                            std::span<const health::sbd_device_facts> sbd_devices) {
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

// Between the removal of a device and its return, the planned file has it.
corosync::corosync_conf conf_with_device(const plan::plan_facts& input) {
    return input.conf.has_our_device() || input.planned_text.empty()
               ? input.conf
               : corosync::parse_corosync_conf(input.planned_text,
                                               input.conf.path + quorumd::planned_suffix);
}

// diskhb-quorumd never takes another volume by itself, since that has none of its promises.
bool is_only_volume_replaced(const plan::plan_facts& input) {
    const auto& running = input.cluster.quorum;
    if (!running || running->volumes.size() != 1 || input.config.quorum_volumes.size() > 1) {
        return false;
    }
    const auto& path = running->volumes.front().path;
    const auto uuid = input.volumes.uuid_of(path);
    const auto opened = running->volume_set ? running->volume_set->uuids : plan::word_list();
    return opened.size() == 1 &&
           (uuid.empty() ? plan::is_among(input.volumes.fresh, path) : uuid != opened.front());
}

}  // namespace

std::string mode_in(const host_config& config) {
    return health::layout_in(config).quorum.value_or(health::quorum_layout()).mode;
}

bool wants_device(const plan::plan_facts& input) {
    return !input.wish.without_quorum &&
           (input.wish.with_quorum || conf_with_device(input).has_our_device());
}

bool changes_mode(const plan::plan_facts& input) {
    const auto& wanted = input.wish.quorum_mode;
    return input.config.has_quorum && !wanted.empty() && wanted != mode_in(input.config);
}

bool drops_device(const plan::plan_facts& input) {
    const auto& conf = input.conf;
    if (input.others.drop_device || !wants_device(input)) {
        return input.others.drop_device || conf.has_our_device();
    }
    if (!conf.has_our_device()) {
        return !input.planned_text.empty() && input.cluster.votes &&
               input.cluster.votes->has_device;
    }
    // A mode that was only edited into the file is no wish.
    const auto& running = input.cluster.quorum;
    const auto mode = running ? running->mode : mode_in(input.config);
    const auto nodes = static_cast<unsigned>(conf.nodes.size());
    using enum quorumd::mode;
    const bool is_wrong =
        quorumd::has_wrong_votes(mode == name_of(tie_breaker) ? tie_breaker : last_man_standing,
                                 nodes, conf.number("quorum.device.votes").value_or(nodes - 1));
    const auto& wanted = input.wish.quorum_mode;
    return input.config.has_quorum && (is_wrong || is_only_volume_replaced(input) ||
                                       changes_mode(input) || (!wanted.empty() && wanted != mode));
}

bool suits_tie_breaker(const corosync::corosync_conf& conf) {
    const auto is_set = [&](const char* key) { return conf.find(key).value_or("0") != "0"; };
    return conf.nodes.size() % 2 == 0 && is_set("quorum.provider") &&
           !is_set("quorum.device.model") && !is_set("quorum.two_node") &&
           std::ranges::none_of(startup_options, is_set) &&
           std::ranges::all_of(conf.nodes, [](const auto& node) { return node.votes == 1; });
}

plan::word_list quorum_price(const corosync::corosync_conf& before,
                             const quorumd::quorum_config& quorum) {
    const auto seconds = [](std::chrono::duration<double> time) { return time.count(); };
    const auto nodes = quorum.nodes.size();
    const auto all = nodes + quorum.device.votes;
    const bool had_two_node = before.find("quorum.two_node") == "1";
    const bool has_survivor = nodes == 2 || quorum.how == quorumd::mode::last_man_standing;
    plan::word_list price{fmt::format(
        "Quorum needs {} of {} votes, and the disk has {} (before: {} of {}).", all / 2 + 1, all,
        quorum.device.votes, had_two_node ? 1 : nodes / 2 + 1, nodes)};
    if (quorumd::majority_needs_device(quorum.how, nodes)) {
        price.emplace_back(
            "While a node is down, a majority needs the volume (before: it did not).");
        price.emplace_back("After a shutdown, even a majority waits for the node that ran last.");
    } else if (had_two_node) {
        price.emplace_back(
            "This replaces two_node: a node alone needs the volume (before: it did not).");
    }
    if (before.find("quorum.wait_for_all") == "1") {
        price.emplace_back(
            "With wait_for_all, a node that boots or loses quorum for a moment waits for "
            "all nodes and the disk. To avoid that, remove the key and restart Corosync.");
    } else {
        price.push_back(fmt::format(
            "{} that ran last can boot alone, and fence the others (before: it waited).",
            has_survivor ? "A node" : "A half"));
    }
    const auto& times = quorum.times;
    price.push_back(fmt::format(
        "The disk's vote outlasts pauses: machine {:.1f} s, storage {:.0f} s{}.",
        seconds((nodes == 2 ? std::min(times.device_timeout, quorumd::unit_watchdog(times)) / 2
                            : std::min(times.device_timeout / 2, times.drop - 2 * times.interval))),
        seconds((nodes == 2 ? times.hold : times.drop) - 4 * times.interval),
        has_survivor && nodes > 2
            ? fmt::format(" (last node: {:.0f} s)", seconds(times.hold - 4 * times.interval))
            : ""));
    return price;
}

daemon::host_questions host_with(const plan::plan_facts& input,
                                 const corosync::corosync_conf& conf) {
    auto host = daemon::real_host();
    host.was_sealed = daemon::has_seal_record;
    host.corosync_conf = [conf](const std::string&) { return conf; };
    host.identity = [name = input.node.value_or(conf.nodes.front()).name] {
        return corosync::host_identity{name, {}};
    };
    return host;
}

quorum_check_facts planned_quorum(const plan::plan_facts& input,
                                  const corosync::corosync_conf& conf, const host_config& config) {
    const quorumd::quorum_host host{host_with(input, conf),
                                    quorumd::real_quorum_host().sbd_watchdog};
    return {
        quorumd::config_in(config.root, config.path, host), conf, {}, {}, input.host.sbd_devices};
}

std::string with_device(const plan::plan_facts& input, const std::string& text,
                        const host_config& config) {
    using std::chrono::milliseconds;
    refuse_other_device(input);
    refuse_startup_options(input.conf);
    const auto conf = corosync::parse_corosync_conf(text, input.conf.path);
    const auto nodes = static_cast<unsigned>(conf.nodes.size());
    conf_change change;
    // Corosync survives a pause of the machine for a token, and so should the vote.
    constexpr std::uint32_t usual_timeout_ms = 5000;
    auto& device = change.device.emplace(device_values{
        0, std::clamp<std::uint32_t>(conf.totem.token_ms, usual_timeout_ms, 60000), 15000});
    const auto former = conf_with_device(input);
    device.timeout_ms = former.number("quorum.device.timeout").value_or(device.timeout_ms);
    device.sync_timeout_ms =
        former.number("quorum.device.sync_timeout").value_or(device.sync_timeout_ms);
    const auto draft = [&] {
        return planned_quorum(input,
                              corosync::parse_corosync_conf(edited(text, conf, change), conf.path),
                              config)
            .config;
    };
    if (quorumd::device_votes(draft().how, nodes) == 0) {
        throw setup_error(
            exit_config,
            nodes < 2 ? "a quorum device needs at least 2 nodes; run this without --quorum"
                      : fmt::format("a tie-breaker needs an even number of nodes, not {}: they "
                                    "cannot split into halves, and its vote would raise the votes "
                                    "that quorum needs; run this without --quorum",
                                    nodes));
    }
    device.votes = draft().how == quorumd::mode::tie_breaker ? 1 : 0;
    // With a longer timeout, the survivors of a death would wait for `take`.
    if (const auto longest = quorumd::device_timeout_max(draft().times);
        longest >= milliseconds(2000)) {
        device.timeout_ms =
            std::min(device.timeout_ms, static_cast<std::uint32_t>(longest.count() / 100 * 100));
    }
    const auto sync_timeout = best_sync_timeout(draft(), input.host.sbd_devices);
    // Within SBD's limit: this shortens the waits that sync_timeout must cover.
    while (device.timeout_ms > 4000 && sync_timeout < quorumd::sync_timeout_min(draft().times)) {
        device.timeout_ms = std::max(device.timeout_ms - 1000, 4000U);
    }
    device.sync_timeout_ms = static_cast<std::uint32_t>(sync_timeout.count());
    return edited(text, conf, change);
}

}  // namespace diskhb::cli
