// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/facts/relay_survey.hpp"

#include <fmt/core.h>
#include <fnmatch.h>

#include <boost/algorithm/string.hpp>
#include <filesystem>
#include <sstream>

#include "base/content_of.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/traffic/keys/route_config.hpp"
#include "plugin/traffic/relay/relay_scope.hpp"
#include "plugin/volume/volume_interfaces.hpp"

namespace diskhb::cli {
namespace {

using key_values = std::map<std::string, std::string>;

// The last value of each key, for each section. The managers have checked the syntax.
std::map<std::string, key_values> sections_in(const std::string& text) {
    std::map<std::string, key_values> sections;
    std::istringstream lines(text);
    std::string section;
    for (std::string line; std::getline(lines, line);) {
        boost::trim(line);
        const auto equals = line.find('=');
        if (line.starts_with('[')) {
            section = line;
        } else if (equals != std::string::npos) {
            sections[section][boost::trim_copy(line.substr(0, equals))] =
                boost::trim_copy(line.substr(equals + 1));
        }
    }
    return sections;
}

bool is_yes(const std::string& value) {
    return std::set<std::string>{"yes", "true", "on", "1"}.contains(boost::to_lower_copy(value));
}

// Other ways to name a device count as no match, which only repeats the advice.
bool names_device(const std::string& list, const std::string& interface) {
    std::vector<std::string> patterns;
    boost::split(patterns, list, boost::is_any_of(",; "));
    bool is_named = false;
    for (std::string& each : patterns) {
        const bool is_exception = each.starts_with("except:");
        boost::erase_first(each, "except:");
        boost::erase_first(each, "interface-name:");
        if (fnmatch(each.c_str(), interface.c_str(), 0) == 0) {
            if (is_exception) {
                return false;
            }
            is_named = true;
        }
    }
    return is_named;
}

std::string said_by_manager(std::vector<std::string> words) {
    words.insert(words.begin(), {"env", "LC_ALL=C"});
    return daemon::run_one({words}, std::chrono::seconds(5)).output;
}

void ask_network_manager(const net::link_info& link, relay_interface& found) {
    // It ignores the carrier of these by default, and leaves a device alone that others have set
    // up.
    if (link.kind == "bridge" || link.kind == "bond" || link.kind == "team" ||
        !std::filesystem::exists(fmt::format("/run/NetworkManager/devices/{}", link.index)) ||
        !said_by_manager({"nmcli", "--get-values", "GENERAL.STATE", "device", "show", link.name})
             .starts_with("100 (connected)") ||
        ignores_carrier(said_by_manager({"NetworkManager", "--print-config"}), link.name)) {
        return;
    }
    found.withdrawn_by = "NetworkManager";
    found.setting =
        "add ignore-carrier=* under [main] in /etc/NetworkManager/NetworkManager.conf, and run "
        "nmcli general reload";
}

void ask_networkd(const net::link_info& link, relay_interface& found) {
    auto state =
        sections_in(content_of(fmt::format("/run/systemd/netif/links/{}", link.index)))[""];
    const std::filesystem::path file = state["NETWORK_FILE"];
    if (file.empty()) {
        return;
    }
    std::map<std::string, std::string> drop_ins;  // by name, which orders them
    std::error_code error;
    for (const char* const root : {"/usr/lib", "/run", "/etc"}) {
        const auto folder = fmt::format("{}/systemd/network/{}.d", root, file.filename().string());
        for (const auto& each : std::filesystem::directory_iterator(folder, error)) {
            if (each.path().extension() == ".conf") {
                drop_ins[each.path().filename()] = content_of(each.path());
            }
        }
    }
    std::string settings = content_of(file);
    for (const auto& [name, text] : drop_ins) {
        settings += "\n" + text;
    }
    if (!ignores_carrier_loss(settings)) {
        found.withdrawn_by = "systemd-networkd";
        found.setting = fmt::format(
            "add IgnoreCarrierLoss=yes under [Network] in /etc/systemd/network/{}.d/relay.conf, "
            "and run networkctl reload",
            file.filename().string());
    }
}

}  // namespace

bool ignores_carrier(const std::string& configuration, const std::string& interface) {
    auto sections = sections_in(configuration);
    for (auto& [name, values] : sections) {
        if (name.starts_with("[device") && values.contains("ignore-carrier") &&
            (!values.contains("match-device") || names_device(values["match-device"], interface))) {
            return is_yes(values["ignore-carrier"]);
        }
    }
    return names_device(sections["[main]"]["ignore-carrier"], interface);
}

bool ignores_carrier_loss(const std::string& settings) {
    auto values = sections_in(settings)["[Network]"];
    const auto given = values.find("IgnoreCarrierLoss");
    return given == values.end() ? is_yes(values["ConfigureWithoutCarrier"])
                                 : is_yes(given->second) || given->second.starts_with("infinit");
}

std::vector<relay_interface> survey_relay(const host_config& config,
                                          const corosync::link_report& links,
                                          std::vector<std::string> volumes) {
    net::netlink kernel;
    kernel.limit_waiting(std::chrono::seconds(2), std::chrono::seconds(4));
    unsigned rings = 0;
    std::set<std::string> of_rings;
    for (const configured_ring& ring : config.rings) {
        rings |= 1U << ring.link;
        volumes.insert(volumes.end(), ring.written.begin(), ring.written.end());
        volumes.insert(volumes.end(), ring.received.begin(), ring.received.end());
        of_rings.insert({ring.interface, ringd::route_interface_of(ring.interface)});
    }
    const auto host = net::read_host_network(kernel, of_rings).value_or(net::host_network());
    const auto to_volumes = daemon::interfaces_to(volumes, kernel);
    std::vector<relay_interface> all;
    for (const auto& network : net::networks_of(host, links.local_addresses(rings), {})) {
        if (!daemon::has_subnet(network)) {
            continue;
        }
        relay_interface& found = all.emplace_back(
            relay_interface{network.link.name, daemon::why_not_covered(network, host, to_volumes)});
        if (found.why_not_covered.empty()) {
            ask_network_manager(network.link, found);
            ask_networkd(network.link, found);
        }
    }
    return all;
}

void check_relay(const host_config& config, const corosync::link_report& links,
                 std::vector<finding>& found) {
    if (!config.has_relay()) {
        return;
    }
    const auto interfaces = survey_relay(config, links, {});
    std::ranges::move(relay_warnings(interfaces), std::back_inserter(found));
    found.push_back(
        {finding::severity::note, "the relay " + relay_coverage(interfaces), "", "network"});
}

}  // namespace diskhb::cli
