// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/findings/warnings.hpp"

#include <fmt/format.h>

#include <charconv>
#include <chrono>
#include <map>

#include "plugin/pacemaker/cib/xml.hpp"
#include "plugin/pacemaker/findings/cib.hpp"

namespace diskhb::pacemaker {
namespace {

finding warning_of(std::string text, std::string fix, const char* subject = "network") {
    return {finding::severity::note, std::move(text), std::move(fix), subject};
}

// Unset for the rarer forms of Pacemaker's times, such as ISO 8601.
std::optional<std::chrono::milliseconds> ping_time_in(std::string_view text) {
    const std::map<std::string_view, std::int64_t> unit_ms{
        {"", 1000},  {"s", 1000},  {"sec", 1000}, {"ms", 1},
        {"msec", 1}, {"m", 60000}, {"min", 60000}};
    std::uint32_t number = 0;
    const auto [rest, error] = std::from_chars(text.begin(), text.end(), number);
    const auto unit = unit_ms.find(std::string_view(rest, text.end()));
    if (error != std::errc() || unit == unit_ms.end()) {
        return std::nullopt;
    }
    return std::chrono::milliseconds(number * unit->second);
}

// That of the primitive outranks that of its group or clone, which the query finds first.
std::string ping_parameter(const xml_node& ping, const char* name, const char* otherwise) {
    const auto values = ping.values(
        fmt::format("ancestor-or-self::*/instance_attributes/nvpair[@name='{}']/@value", name));
    return values.empty() ? otherwise : values.back();
}

std::optional<finding> ping_warning(const xml_node& ping) {
    // Pacemaker counts the interval from the end of a run, which takes 2 s for each host.
    constexpr std::chrono::seconds run_time{5};
    std::chrono::milliseconds interval{0};
    for (const auto& text : ping.values("operations/op[@name='monitor']/@interval")) {
        interval = std::max(interval, ping_time_in(text).value_or(interval));
    }
    const auto text = ping_parameter(ping, "dampen", "5s");
    const auto dampen = ping_time_in(text);
    const auto needed = std::chrono::ceil<std::chrono::seconds>(interval) + run_time;
    if (interval.count() == 0 || !dampen || *dampen >= needed) {
        return std::nullopt;
    }
    return warning_of(
        fmt::format("a failed switch can move services needlessly, since {} has dampen={} and a "
                    "monitor every {} s",
                    ping["id"], text, (needed - run_time).count()),
        fmt::format("run crm_resource -r {} -p dampen -v {}s", ping["id"], needed.count()));
}

}  // namespace

// With two_node, each node keeps its quorum when the ring closes.
std::optional<finding> fence_race_warning(const corosync::corosync_conf& conf,
                                          const config::path_rules& rules, const std::string& cib) {
    if (rules.services == config::service_rule::stay || conf.nodes.size() != 2 ||
        conf.find("quorum.two_node") != "1" || rules.arbiter != config::quorum_arbiter::none ||
        rules.tie_winner != 0 || !property_against_stonith(cib).empty()) {
        return std::nullopt;
    }
    const auto agents = fence_agents_in(cib);
    const auto has = [&](const char* type) { return std::ranges::contains(agents, type); };
    if (has("fence_heuristics_ping")) {
        return std::nullopt;
    }
    // A quorum disk needs a longer sync phase than SBD's default watchdog allows.
    return warning_of(
        "when the ring closes, either node may fence the other, as without diskhb",
        has("fence_sbd") || has("external/sbd")
            ? "put fence_heuristics_ping before SBD, so that a node without network cannot; see "
              "/usr/share/doc/diskhb/quorum-disk.md"
            : "set up with --quorum=tie-breaker, so that the one with the better network wins");
}

std::optional<finding> pair_warning(const corosync::corosync_conf& conf) {
    const auto is_set = [&](const char* key) { return conf.find(key).value_or("0") != "0"; };
    if (conf.nodes.size() != 2 || conf.nodes[0].votes != conf.nodes[1].votes ||
        !conf.find("quorum.provider") || conf.find("quorum.device.model") ||
        is_set("quorum.two_node") || is_set("quorum.auto_tie_breaker")) {
        return std::nullopt;
    }
    return warning_of("quorum needs both nodes",
                      "if fencing works, add two_node: 1 to the quorum section on both, and reload",
                      "quorum");
}

// The ring keeps quorum, so Pacemaker acts on the first node's lost pings unless attrd waits for
// the others. A resource with a reference may have its values elsewhere.
std::vector<finding> ping_warnings(const std::string& cib) {
    const xml_node root(cib);
    const auto read = root.values("//constraints//@attribute | //constraints//@score-attribute");
    std::vector<finding> found;
    for (const auto& ping :
         root.all("//resources//primitive[@provider='pacemaker'][@type='ping'][not(.//@id-ref)]")) {
        if (const auto warning = ping_warning(ping);
            warning && std::ranges::contains(read, ping_parameter(ping, "name", "pingd"))) {
            found.push_back(*warning);
        }
    }
    return found;
}

finding faulty_network_warning() {
    return warning_of("Corosync stalls on a network that loses packets or flaps",
                      "on all nodes, set avoid_faulty_network = true under [paths] in diskhb.toml, "
                      "and reload diskhbd");
}

finding no_agents_warning(const std::string& cause) {
    return warning_of(fmt::format("Pacemaker gets no attributes from diskhb{}{}",
                                  cause.empty() ? "" : ", since ", cause),
                      "failed starts are then not cleared");
}

finding stopped_unit_warning() {
    return warning_of(
        "the node attributes of diskhb are not updated, since diskhb-attributes does not run",
        "run systemctl unmask diskhb-attributes && systemctl start diskhb-attributes");
}

finding former_rules_warning(const std::string& effect) {
    return warning_of(
        "the rules diskhb-follow-* are not needed" +
            (effect.empty() ? ""
                            : fmt::format(", but without them Pacemaker would act ({})", effect)),
        effect.empty() ? run_setup_text : "set a resource-stickiness, and run this again");
}

}  // namespace diskhb::pacemaker
