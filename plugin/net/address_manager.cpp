// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/address_manager.hpp"

#include <fnmatch.h>

#include <boost/algorithm/string.hpp>
#include <filesystem>
#include <map>
#include <set>
#include <sstream>

#include "base/content_of.hpp"

namespace diskhb::net {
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

// Other ways to name a device count as no match, which errs on the safe side.
bool names_device(const std::string& list, const std::string& interface) {
    std::vector<std::string> patterns;
    boost::split(patterns, list, [](char each) { return std::string_view(",; ").contains(each); });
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

std::string public_content(const std::filesystem::path& file) {
    using std::filesystem::perms;
    std::error_code error;
    const auto mode = std::filesystem::status(file, error).permissions();
    return (mode & perms::others_read) == perms::none ? "" : content_of(file) + "\n";
}

// By their names, which order them. A file hides those of its name in earlier folders.
void add_drop_ins(const std::string& folder, std::map<std::string, std::string>& found) {
    std::error_code error;
    for (const auto& each : std::filesystem::directory_iterator(folder, error)) {
        if (each.path().extension() == ".conf") {
            found[each.path().filename()] = public_content(each.path());
        }
    }
}

// A section for devices outranks [main], and a later file an earlier one.
std::optional<address_remover> remover_by_network_manager(const std::string& interface,
                                                          const std::string& root) {
    std::vector<std::string> files;
    for (const char* const place : {"/usr/lib", "/run", "/etc"}) {
        const auto folder = root + place + "/NetworkManager";
        std::map<std::string, std::string> drop_ins;
        add_drop_ins(folder + "/conf.d", drop_ins);
        std::erase_if(drop_ins, [&](const auto& each) {
            return folder + "/conf.d/" + each.first == root + network_manager_drop_in;
        });
        files.push_back(public_content(folder + "/NetworkManager.conf"));
        for (const auto& [name, text] : drop_ins) {
            files.push_back(text);
        }
    }
    std::optional<bool> by_device;
    bool by_main = false;
    for (const std::string& text : files) {
        for (auto& [name, values] : sections_in(text)) {
            if (!values.contains("ignore-carrier")) {
                continue;
            }
            if (name == "[main]") {
                by_main = names_device(values["ignore-carrier"], interface);
            } else if (name.starts_with("[device") &&
                       (!values.contains("match-device") ||
                        names_device(values["match-device"], interface))) {
                by_device = is_yes(values["ignore-carrier"]);
            }
        }
    }
    if (by_device.value_or(by_main)) {
        return std::nullopt;
    }
    return address_remover{manager_kind::network_manager, by_device.has_value()};
}

bool ignores_carrier_loss(const std::filesystem::path& file, const std::string& root) {
    std::map<std::string, std::string> drop_ins;
    for (const char* const place : {"/usr/lib", "/run", "/etc"}) {
        add_drop_ins(root + place + "/systemd/network/" + file.filename().string() + ".d",
                     drop_ins);
    }
    std::string settings = public_content(root + file.string());
    for (const auto& [name, text] : drop_ins) {
        settings += text;
    }
    auto values = sections_in(settings)["[Network]"];
    const auto given = values.find("IgnoreCarrierLoss");
    return given == values.end() ? is_yes(values["ConfigureWithoutCarrier"])
                                 : is_yes(given->second) || given->second.starts_with("infinit");
}

}  // namespace

std::optional<address_remover> address_remover_of(const link_info& link, const std::string& root) {
    const auto state_in = [&](const char* folder, const char* section) {
        return sections_in(content_of(root + folder + std::to_string(link.index)))[section];
    };
    // It ignores the carrier of these by default.
    const bool has_ports = link.kind == "bridge" || link.kind == "bond" || link.kind == "team";
    if (!has_ports && is_yes(state_in("/run/NetworkManager/devices/", "[device]")["managed"])) {
        if (const auto remover = remover_by_network_manager(link.name, root)) {
            return remover;
        }
    }
    const std::filesystem::path file = state_in("/run/systemd/netif/links/", "")["NETWORK_FILE"];
    if (!file.empty() && !ignores_carrier_loss(file, root)) {
        const auto promotes = [&](const std::string& name) {
            return is_yes(
                first_line(root + "/proc/sys/net/ipv4/conf/" + name + "/promote_secondaries"));
        };
        return address_remover{.kind = manager_kind::networkd,
                               .spares_virtual_ips = promotes(link.name) || promotes("all")};
    }
    return std::nullopt;
}

}  // namespace diskhb::net
