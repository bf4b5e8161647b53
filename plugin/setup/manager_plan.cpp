// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/manager_plan.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "plugin/net/address_manager.hpp"
#include "plugin/status/facts/manager_survey.hpp"

namespace diskhb::setup {
namespace {

// ha-configs/package-hook writes the same two files for a node of 0.7.0.
constexpr const char* drop_in_head = "# Written by diskhb setup, and deleted by its removal.\n";
constexpr const char* keeping_keys = "[Network]\nIgnoreCarrierLoss=yes\n";
constexpr const char* hook_keys =
    "[Service]\nExecStartPre=-+/bin/cp -RT /etc/diskhb/networkd /run/systemd/network\n";

std::string folder_of(const std::string& file) { return std::filesystem::path(file).parent_path(); }

}  // namespace

void describe_managers(const plan::manager_facts& facts, plan::setup_plan& plan) {
    for (const plan::fleeting_interface& each : facts.fleeting) {
        if (each.loss == plan::address_loss::until_setup) {
            plan.price.push_back(fmt::format(
                "From the next boot on, systemd-networkd will keep the addresses of {} without a "
                "carrier.",
                each.name));
        } else if (each.loss != plan::address_loss::until_unit) {
            plan.notes.push_back(status::finding_of(each).line());
        } else if (facts.watchers.empty()) {
            plan.price.push_back(fmt::format(
                "While that is safe, NetworkManager will keep the addresses of {} without a "
                "carrier, by {}.",
                each.name, net::network_manager_drop_in));
        }
    }
    if (!facts.watchers.empty()) {
        plan.notes.push_back("the ring and the relay cannot bridge a lost carrier, since " +
                             facts.watchers);
    }
}

std::vector<plan::setup_action> keep_addresses(const plan::manager_facts& facts) {
    std::vector<plan::setup_action> actions;
    for (const std::string& file : facts.harmful) {
        actions.push_back({{"rm", "-rf", folder_of(plan::networkd_drop_in(file))}});
    }
    for (const std::string& file : facts.missing) {
        actions.push_back({.command = {},
                           .file = plan::networkd_drop_in(file),
                           .content = std::string(drop_in_head) + keeping_keys});
    }
    if (!facts.has_hook && !facts.missing.empty()) {
        actions.push_back({.command = {},
                           .file = plan::networkd_hook,
                           .content = std::string(drop_in_head) + hook_keys});
        actions.push_back({{"systemctl", "daemon-reload"}});
    }
    return actions;
}

// The copies in /run stay until the next boot, since a reload without them would remove virtual
// IPs.
std::vector<plan::setup_action> remove_drop_ins(const plan::manager_facts& facts) {
    if (!facts.has_hook && facts.stored.empty()) {
        return {};
    }
    return {{{"rm", "-rf", plan::networkd_folder, plan::networkd_hook}},
            {{"rmdir", folder_of(plan::networkd_hook)}, true},
            {{"systemctl", "daemon-reload"}}};
}

}  // namespace diskhb::setup
