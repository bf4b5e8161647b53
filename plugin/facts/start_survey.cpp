// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/facts/start_survey.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>

#include "device/same_place.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/facts/quorum_survey.hpp"
#include "plugin/host/address_conflict.hpp"
#include "plugin/host/units.hpp"
#include "plugin/host/volume_check.hpp"

namespace diskhb::cli {
namespace {

using path_list = std::vector<std::string>;

// ocf:diskhb:copy can start that daemon instead of its unit.
bool has_copy_agent() {
    std::error_code ignored;
    return std::ranges::any_of(
        std::filesystem::directory_iterator("/run/resource-agents", ignored), [](const auto& each) {
            return each.path().filename().string().starts_with("diskhb-copy-");
        });
}

// Only root may read the authkey, but the watch can see its size.
void look_at_authkey(setup_check_facts& input) {
    constexpr std::uintmax_t bytes_least = 128;  // KNET_MIN_KEY_LEN
    const auto path = input.conf.find("totem.keyfile").value_or("/etc/corosync/authkey");
    std::error_code error;
    const auto bytes = std::filesystem::file_size(path, error);
    if (input.conf.totem.encrypted() && !input.conf.find("totem.key") &&
        (error == std::errc::no_such_file_or_directory || bytes < bytes_least)) {
        input.refusals.push_back(
            path +
            " is missing or too short, so Corosync would not start; copy it from another node");
    }
}

bool are_same_places(const path_list& one, const path_list& other) {
    return std::ranges::is_permutation(one, other, [](const auto& left, const auto& right) {
        return left == right || device::is_same_place(left, right);
    });
}

std::string use_of(unsigned link) { return fmt::format("link {}", link); }

void compare_rings(const host_config& config, setup_check_facts& input) {
    std::map<unsigned, path_list> in_file;
    for (const auto& ring : config.rings) {
        auto& paths = in_file[ring.link] = ring.received;
        paths.insert(paths.begin(), ring.written.empty() ? "nothing" : ring.written.front());
        auto& use = input.volumes[use_of(ring.link)];
        use.in_file = fmt::to_string(fmt::join(paths, ", "));
        use.is_in_force = input.status ? answer::no : answer::unknown;
    }
    for (const auto& ring : input.status.value_or(control::ring_daemon_status()).rings) {
        path_list paths{ring.volume};
        std::ranges::transform(ring.receive, std::back_inserter(paths),
                               &control::receive_status::volume);
        auto& use = input.volumes[use_of(ring.link)];
        use.in_force = fmt::to_string(fmt::join(paths, ", "));
        use.is_in_force = are_same_places(paths, in_file[ring.link]) ? answer::yes : answer::no;
    }
}

void start_rings(const host_config& config, const daemon::host_questions& host,
                 setup_check_facts& input) {
    const auto settings = ringd::config_in(config.root, config.path, host);
    input.shared_keys =
        fmt::format("peers = {}, peer_port = {}{}", !settings.peers.ring.empty(),
                    settings.peers.port, settings.peers.relays ? ", relay = true" : "");
    net::netlink kernel;
    kernel.limit_waiting(std::chrono::seconds(2), std::chrono::seconds(4));
    const auto present = ringd::host_addresses(kernel);
    for (const auto& ring : settings.rings) {
        daemon::refuse_invisible(config.path, volume_paths(ring.roles));
        input.refusals.push_back(address_conflict(ring, present));
    }
    // That fault is known, and its volume may hang.
    if (input.status && !faults_of(input.cluster).select({fault_kind::broken_ring}).empty()) {
        return;
    }
    auto checked = ringd::check_volumes(settings, true);
    for (const auto& ring : config.rings) {
        input.volumes[use_of(ring.link)].identity = ring.is_shared ? checked.uuids[ring.link] : "";
    }
}

void start_quorum(const host_config& config, bool is_watch, setup_check_facts& input) {
    const auto facts = survey_quorum(config, !is_watch);
    for (auto& each : check_quorum(facts)) {
        each.subject = "quorum";
        input.of_host.push_back(std::move(each));
    }
    if (!facts.config.new_volumes.empty()) {
        input.of_host.push_back(finding{finding::severity::advice, "diskhb.toml has new_volumes",
                                        "finish that change as in /usr/share/doc/diskhb/storage.md",
                                        "quorum"}
                                    .leaving(protection::degraded));
        return;
    }
    const std::string mode = name_of(facts.config.how);
    auto& use = input.volumes["the quorum disk"];
    use.in_file = fmt::format("{} as {}", fmt::join(facts.config.volumes, ", "), mode);
    std::set<std::string> uuids;
    for (const auto& volume : facts.volumes) {
        uuids.insert(volume.error.empty() ? format::to_string(volume.content.volume_uuid) : "");
    }
    use.identity = uuids.contains("") ? "" : fmt::to_string(fmt::join(uuids, ", "));
    if (const auto& running = input.cluster.quorum) {
        path_list paths;
        std::ranges::transform(running->volumes, std::back_inserter(paths),
                               &control::quorum_volume::path);
        use.in_force = fmt::format("{} as {}", fmt::join(paths, ", "), running->mode);
        use.is_in_force = running->mode == mode && are_same_places(paths, facts.config.volumes)
                              ? answer::yes
                              : answer::no;
    }
}

}  // namespace

void survey_start(const host_config& config, bool is_watch, setup_check_facts& input) {
    auto host = daemon::real_host();
    host.corosync_conf = [&](const std::string&) { return input.conf; };
    input.has_quorum_table = config.has_quorum;
    // One finding is enough for a [quorum] without a device.
    auto used = parse_host_config(config.text.value_or(""), config.path);
    used.has_quorum &= input.conf.has_our_device();
    std::ranges::move(refusals_of(used, host), std::back_inserter(input.refusals));
    look_at_authkey(input);
    compare_rings(config, input);
    const auto attempt = [&](const char* unit, const auto& start) {
        if (!daemon::is_wanted_by(unit, "corosync.service")) {
            input.disabled_units.emplace_back(unit);
        }
        try {
            if (!daemon::is_in_maintenance()) {
                start();
            }
        } catch (const setup_error& problem) {
            input.refusals.emplace_back(problem.what());
        }
    };
    if (!config.rings.empty()) {
        attempt("diskhbd", [&] { start_rings(config, host, input); });
    }
    if (config.has_copy_target() && !daemon::is_wanted_by("diskhb-copyd", "multi-user.target") &&
        !daemon::is_wanted_by("diskhb-copyd", "corosync.service") && !has_copy_agent()) {
        input.disabled_units.emplace_back("diskhb-copyd");
    }
    if (used.has_quorum) {
        attempt("diskhb-quorumd", [&] { start_quorum(config, is_watch, input); });
    }
    std::erase(input.refusals, "");
}

}  // namespace diskhb::cli
