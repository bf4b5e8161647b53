// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/planned_conf.hpp"

#include <fmt/format.h>

#include "plugin/drill/findings/drill_check.hpp"
#include "plugin/quorum/setup/setup_quorum.hpp"
#include "plugin/ring/setup/ring_place.hpp"
#include "plugin/setup/growth.hpp"
#include "plugin/status/findings/setup_check.hpp"

namespace diskhb::setup {
namespace {

// A volume that cannot be measured yet counts as fast.
constexpr corosync::ring_times unmeasured{5'000, 20'000};

std::string with_link(const plan_round& round, const std::string& text, unsigned link) {
    const auto& config = round.config;
    auto so_far = round.input;
    so_far.conf =
        corosync::parse_corosync_conf(text, so_far.conf.path, corosync::is_encryption_enforced());
    // diskhbd may carry these addresses until Corosync has let go of them.
    for (const unsigned former : round.former_rings) {
        const auto address = so_far.node.value_or(corosync::conf_node()).ring_address.at(former);
        so_far.host.networks.push_back(
            net::parse_ip_prefix(address + "/32").value_or(net::ip_prefix()));
    }
    const auto& conf = so_far.conf;
    const auto times = so_far.volumes.measured.value_or(unmeasured);
    cli::conf_change change{link,
                            ring::ring_addresses(so_far, link),
                            config.links(),
                            corosync::needed_timers(conf, times),
                            {}};
    if (why_timers_change(round).empty()) {
        change.timers = corosync::ring_timers();
        return cli::edited(text, conf, change);
    }
    const auto draft = corosync::parse_corosync_conf(cli::edited(text, conf, change), conf.path);
    // A network that keeps timers of its own may need a longer token for the switch.
    if (!cli::slow_links(draft, config.links(), config.avoids_faulty_network()).empty()) {
        change.timers = corosync::advise_timers(times, static_cast<unsigned>(conf.nodes.size()));
    }
    return cli::edited(text, conf, change);
}

std::string with_missing(const plan_round& round) {
    const auto& input = round.input;
    if (round.adds_link() && input.host.has_dlm_on_tcp) {
        throw setup_error(
            exit_config,
            "no link was added: DLM uses TCP, and some kernels do not start it over TCP if "
            "Corosync has more than one link; stop the cluster, set protocol=sctp in "
            "/etc/dlm/dlm.conf on all nodes, start the cluster, and run this again");
    }
    auto text = input.conf_text;
    if (!round.former_rings.empty()) {
        text = cli::undone(text, input.conf, round.former_rings, false, {text, text});
    }
    for (const unsigned link : round.gaps.links(health::gap_kind::link_unwritten)) {
        text = with_link(round, text, link);
    }
    if (!round.adds_link() && !round.target.rings.empty()) {
        text = with_fit_networks(input, text, round.config);
    }
    return round.adds_device() ? cli::with_device(input, text, round.config) : text;
}

// Without a record, the timers stay.
std::string without_surplus(const plan_round& round) {
    const auto& input = round.input;
    const auto& conf = input.conf;
    auto links = round.gaps.links(health::gap_kind::ring_surplus);
    links.append_range(round.former_rings);
    const bool has_device = round.removes_device();
    if (has_device && conf.find("quorum.expected_votes_tracking").value_or("0") != "0") {
        throw setup_error(
            exit_unsafe,
            fmt::format("{}: with expected_votes_tracking, Corosync would still expect the votes "
                        "of the device; remove that option while the cluster is stopped",
                        conf.path));
    }
    if (!has_device &&
        std::ranges::none_of(links, [&](unsigned link) { return ring::is_used(conf, link); })) {
        return input.conf_text;
    }
    const cli::conf_record unchanged{input.conf_text, input.conf_text};
    const auto record = input.wish.keep_timers || input.wish.drops_ring()
                            ? unchanged
                            : input.record.value_or(unchanged);
    auto text = input.wish.remove ? cli::undone(input.conf_text, conf, links, has_device, record)
                                  : cli::without_device(input.conf_text, conf, record);
    // Without the device, pcs would have set this when the third node left.
    const bool is_pair = has_device && conf.nodes.size() == 2 &&
                         input.host.programs.contains("pcs") &&
                         corosync::parse_corosync_conf(record.before, conf.path).nodes.size() > 2;
    return is_pair ? cli::with_value(text, conf.path, "quorum.two_node", "1") : text;
}

}  // namespace

std::string planned_conf(const plan_round& round) {
    return round.way == direction::out ? without_surplus(round) : with_missing(round);
}

std::string why_timers_change(const plan_round& round) {
    if (round.input.volumes.is_slow) {
        return "the volume was slow in each of three measurements";
    }
    const auto& config = round.config;
    if (!cli::limits_of(round.input.conf, config.links(), config.avoids_faulty_network())
             .has_copies) {
        return "lost packets will not be duplicated to the ring, so knet must notice a cut in time";
    }
    return {};
}

}  // namespace diskhb::setup
