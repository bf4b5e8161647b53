// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/facts/start_survey.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>

#include "base/content_of.hpp"
#include "device/same_place.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/host/address_conflict.hpp"
#include "plugin/host/units.hpp"
#include "plugin/quorum/facts/quorum_survey.hpp"
#include "plugin/quorum/keys/quorum_config.hpp"
#include "plugin/volume/volume_check.hpp"

namespace diskhb::status {
namespace {

// ocf:diskhb:copy can start that daemon instead of its unit.
bool has_copy_agent() { return !entries_of("/run/resource-agents", "diskhb-copy-").empty(); }

// Only root may read the authkey, but the watch can see its size.
void look_at_authkey(cli::setup_check_facts& input) {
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

// diskhb-copyd reads its target from the file only when it starts.
void check_copy_target(const ringd::ring_config& ring, const std::string& cluster_name,
                       const std::string& uuid, cli::setup_check_facts& input) {
    const auto& target = ring.roles.copy.target;
    const auto found = daemon::check_volume(
        target, {cluster_name, ring.engine.key, daemon::volume_access::write, true});
    if (!found || format::to_string(found->superblock.volume_uuid) != uuid) {
        input.refusals.push_back(fmt::format(
            "copy_target {} is {}, so diskhb-copyd would not copy after its next start; correct "
            "diskhb.toml, or the mapping",
            target, found ? "no copy of " + ring.volume : "missing"));
    }
}

void start_rings(const cli::host_config& config, const daemon::host_questions& host,
                 cli::setup_check_facts& input) {
    const auto settings = ringd::config_in(config.root, config.path, host);
    const auto keys_text = [&](bool has_peers, std::uint16_t port) {
        return fmt::format("peers = {}, peer_port = {}{}", has_peers, port,
                           settings.peers.relays ? ", relay = true" : "");
    };
    const bool names_port = config.has_peers() || config.root["ring"][0]["peer_port"].is_integer();
    input.shared_keys =
        keys_text(config.has_peers(), names_port ? settings.peers.port : ringd::peer_port_default);
    input.keys_with_defaults = keys_text(!settings.peers.ring.empty(), settings.peers.port);
    net::netlink kernel;
    kernel.limit_waiting(std::chrono::seconds(2), std::chrono::seconds(4));
    const auto present = ringd::host_addresses(kernel);
    input.rules = settings.paths.rules;
    input.needed_ports = cli::ports_between_nodes(settings, present);
    for (const auto& ring : settings.rings) {
        daemon::refuse_invisible(config.path, volume_paths(ring.roles));
        input.refusals.push_back(address_conflict(ring, present));
    }
    // That fault is known, and its volume may hang.
    if (input.status &&
        !health::faults_of(input.cluster).select({health::fault_kind::broken_ring}).empty()) {
        return;
    }
    auto checked = ringd::check_volumes(settings, true);
    const bool can_copy = input.cluster.notes[input.cluster.local_node_id].copy_fault.empty();
    for (const auto& ring : settings.rings) {
        const auto& uuid = checked.uuids[ring.link];
        if (ring.roles.is_shared && !uuid.empty()) {
            input.volumes.push_back({fmt::format("link {}", ring.link), ring.volume, uuid});
        } else if (!ring.roles.copy.target.empty() && !uuid.empty() && can_copy) {
            check_copy_target(ring, settings.cluster_name, uuid, input);
        }
    }
}

// Tells `wanted` the volumes, which a [quorum] without that key takes from the rings.
void start_quorum(const cli::host_config& config, bool is_watch, health::layout& wanted,
                  cli::setup_check_facts& input) {
    const auto facts = cli::survey_quorum(config, !is_watch);
    for (auto& each : cli::check_quorum(facts)) {
        each.subject = "quorum";
        input.of_host.push_back(std::move(each));
    }
    if (auto found = cli::quorum_in_one_room(config)) {
        input.of_host.push_back(std::move(*found));
    }
    if (!facts.config.new_volumes.empty()) {
        input.of_host.push_back(
            finding{finding::severity::advice, "diskhb.toml has new_volumes",
                    "finish that change as in /usr/share/doc/diskhb/quorum-disk.md", "quorum"}
                .leaving(protection::degraded));
        return;
    }
    const std::string mode = name_of(facts.config.how);
    wanted.quorum = {mode, facts.config.volumes};
    std::set<std::string> uuids;
    for (const auto& volume : facts.volumes) {
        uuids.insert(volume.error.empty() ? format::to_string(volume.content.volume_uuid) : "");
    }
    if (!uuids.contains("")) {
        input.volumes.push_back(
            {"the quorum disk",
             fmt::format("{} as {}", fmt::join(facts.config.volumes, ", "), mode),
             fmt::to_string(fmt::join(uuids, ", "))});
    }
}

std::set<std::string> units_at_boot(const std::set<std::string>& units) {
    std::set<std::string> found;
    for (const auto& unit : units) {
        if (host::is_wanted_by(unit.c_str(), "corosync.service") ||
            (unit == "diskhb-copyd" &&
             (host::is_wanted_by(unit.c_str(), "multi-user.target") || has_copy_agent()))) {
            found.insert(unit);
        }
    }
    return found;
}

}  // namespace

std::vector<std::string> refusals_of(const cli::host_config& config,
                                     const daemon::host_questions& host) {
    std::vector<std::string> refusals;
    const auto attempt = [&](bool is_configured, const auto& read) {
        try {
            if (is_configured) {
                read();
            }
        } catch (const setup_error& problem) {
            refusals.emplace_back(problem.what());
        }
    };
    attempt(!config.rings.empty(), [&] { ringd::config_in(config.root, config.path, host); });
    attempt(config.has_quorum, [&] {
        const quorumd::quorum_host whole{host, quorumd::real_quorum_host().sbd_watchdog};
        for (const auto& each : check(quorumd::config_in(config.root, config.path, whole))) {
            if (each.how_bad == finding::severity::error) {
                refusals.push_back(each.text);
            }
        }
    });
    attempt(true, [&] { daemon::refuse_invisible(config.path, config.shared_volumes()); });
    return refusals;
}

void survey_start(const cli::host_config& config, bool is_watch, cli::setup_check_facts& input) {
    auto host = daemon::real_host();
    host.was_sealed = daemon::has_seal_record;
    host.corosync_conf = [&](const std::string&) { return input.conf; };
    // One finding is enough for a [quorum] without a device.
    auto used = cli::parse_host_config(config.text.value_or(""), config.path);
    used.has_quorum &= input.conf.has_our_device();
    std::ranges::move(refusals_of(used, host), std::back_inserter(input.refusals));
    look_at_authkey(input);
    auto wanted = health::layout_in(config);
    wanted.has_device = used.has_quorum;
    wanted.units = health::units_for(wanted);
    wanted.has_device = input.conf.has_our_device();
    // While the volumes change, or cannot be read, only the mode is compared.
    if (wanted.quorum && used.has_quorum) {
        wanted.quorum->volumes.clear();
    } else {
        wanted.quorum.reset();
    }
    const auto attempt = [&](const auto& start) {
        try {
            if (!daemon::is_in_maintenance()) {
                start();
            }
        } catch (const setup_error& problem) {
            input.refusals.emplace_back(problem.what());
        }
    };
    if (!config.rings.empty()) {
        attempt([&] { start_rings(config, host, input); });
    }
    if (used.has_quorum) {
        attempt([&] { start_quorum(config, is_watch, wanted, input); });
    }
    auto has = health::state_of(config, input.conf, input.cluster,
                                health::running_in(input.status, input.links));
    has.written.units = units_at_boot(wanted.units);
    input.gaps = health::compare(wanted, has, device::is_same_place);
    std::erase(input.refusals, "");
}

}  // namespace diskhb::status
