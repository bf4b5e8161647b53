// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/manager_plan.hpp"

#include <fmt/format.h>

#include <boost/algorithm/string/erase.hpp>
#include <filesystem>

#include "plugin/status/facts/manager_survey.hpp"

namespace diskhb::setup {
namespace {

constexpr const char* drop_in_head = "# Written by diskhb setup, and deleted by its removal.\n";

// A manager that does not run reads its files when it starts.
plan::setup_action reload_of(net::manager_kind kind) {
    return {kind == net::manager_kind::networkd
                ? plan::word_list{"networkctl", "reload"}
                : plan::word_list{"nmcli", "general", "reload", "conf"},
            true};
}

}  // namespace

void describe_managers(const plan::manager_facts& facts, plan::setup_plan& plan) {
    const auto found = status::manager_findings(facts);
    for (std::size_t index = 0; index < facts.fleeting.size(); ++index) {
        if (const plan::fleeting_interface& each = facts.fleeting[index]; each.obstacle.empty()) {
            plan.price.push_back(
                fmt::format("{} will keep the addresses of {} without a carrier, by {}.",
                            each.manager(), each.name, each.drop_in()));
        } else {
            plan.notes.push_back(found[index].line());
        }
    }
}

std::vector<plan::setup_action> keep_addresses(const plan::manager_facts& facts) {
    std::map<std::string, std::string> files;
    std::set<net::manager_kind> kinds;
    for (const auto& [name, need] : facts.to_release) {
        kinds.insert(net::manager_kind::network_manager);
        auto& text =
            files.try_emplace(plan::fleeting_interface().drop_in(), facts.of_network_manager)
                .first->second;
        boost::erase_all(text, status::keeping_section(name));
    }
    for (const plan::fleeting_interface& each : facts.fleeting) {
        if (!each.obstacle.empty()) {
            continue;
        }
        kinds.insert(each.remover.kind);
        const auto path = each.drop_in();
        if (each.remover.kind == net::manager_kind::networkd) {
            // Without the second key, the reload would remove each virtual IP.
            files[path] = std::string(drop_in_head) +
                          "[Network]\nIgnoreCarrierLoss=yes\nKeepConfiguration=static\n";
            continue;
        }
        auto& text = files.try_emplace(path, facts.of_network_manager).first->second;
        const auto section = status::keeping_section(each.name);
        text += text.empty() ? drop_in_head : "";
        text += !text.contains(section) ? section : "";
    }
    std::vector<plan::setup_action> actions;
    actions.reserve(files.size() + kinds.size());
    for (const auto& [path, text] : files) {
        actions.push_back({.command = {}, .file = path, .content = text});
    }
    std::ranges::transform(kinds, std::back_inserter(actions), reload_of);
    return actions;
}

// Once its drop-in is gone, the next reload of systemd-networkd removes each virtual IP, and
// Pacemaker may start one here at any moment. So that file goes to /run, where it lasts until the
// next boot.
std::vector<plan::setup_action> remove_drop_ins(const plan::manager_facts& facts) {
    std::vector<plan::setup_action> actions;
    for (const std::filesystem::path path : facts.drop_ins) {
        if (path == plan::fleeting_interface().drop_in()) {
            actions.push_back({{"rm", "-f", path}});
            actions.push_back(reload_of(net::manager_kind::network_manager));
            continue;
        }
        const auto folder = "/run" / path.parent_path().lexically_relative("/etc");
        actions.push_back({{"install", "-D", "--mode=644", path, folder / path.filename()}});
        actions.push_back({{"rm", "-f", path}});
        actions.push_back({{"rmdir", path.parent_path()}, true});
        if (facts.may_reload_networkd) {
            actions.push_back(reload_of(net::manager_kind::networkd));
        }
    }
    return actions;
}

}  // namespace diskhb::setup
