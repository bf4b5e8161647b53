// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/findings/reboot_check.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace diskhb::status {
namespace {

// Unset for a gap that leaves the cluster protected, or that a fault or a refusal tells.
std::optional<finding> finding_for(const health::gap& gap, const cli::setup_check_facts& input) {
    using enum health::gap_kind;
    constexpr auto error = finding::severity::error;
    const auto other_volumes = [&](const std::string& use, const char* fix) {
        return finding{
            error,
            fmt::format("{} uses {} now, but by diskhb.toml it would use {} after a reboot", use,
                        gap.in_force, gap.wanted),
            fix, "storage"};
    };
    const auto of_quorum = [&](const char* text) {
        return input.cluster.is_unfinished
                   ? std::nullopt
                   : std::optional(finding{error, text, run_setup_text, "quorum"});
    };
    switch (gap.kind) {
        case ring_unloaded:
        case ring_moved:
        case ring_left:
            return other_volumes(fmt::format("link {}", gap.link),
                                 "put the file back, or run diskhb setup --apply");
        case vote_differs:
            return other_volumes(
                "the quorum disk",
                "put the file back; diskhb setup --quorum=MODE changes the mode, "
                "and /usr/share/doc/diskhb/quorum-disk.md says how to change volumes");
        case link_unwritten:
            return finding{
                error,
                fmt::format("{}: there is no link {} for the ring", input.conf.path, gap.link),
                run_setup_text};
        case link_unloaded:
            return finding{error,
                           fmt::format("the running Corosync lacks link {}, a ring", gap.link),
                           run_setup_text, "ring"};
        case sites_unloaded:
            return finding{error, "diskhb.toml has other nodes at the sites than diskhbd",
                           run_setup_text, "ring"};
        case table_unwritten:
            return of_quorum(
                "diskhb.toml has no [quorum], but corosync.conf has the quorum device");
        case table_surplus:
            return of_quorum(
                "corosync.conf has no quorum device, so [quorum] in diskhb.toml and the agent "
                "diskhb-quorum are left over");
        case unit_off:
            return finding{error, gap.unit + " is not set to start with Corosync",
                           "run systemctl enable " + gap.unit};
        case ring_surplus:
        case device_surplus:
        case ring_unwritten:
        case node_unplaced:
        case sites_unwritten:
        case device_unwritten:
        case device_unloaded:
        case ring_stale:
        case rule_unloaded:  // compare_with_daemon() tells these two
        case relay_differs:
            break;
    }
    return std::nullopt;
}

void compare_corosync(const cli::setup_check_facts& input, const control::values_in_force& running,
                      std::vector<finding>& found) {
    const auto& conf = input.conf;
    const auto compare = [&](const std::string& key, const auto& in_file, const auto& in_force) {
        if (in_file != in_force) {
            found.push_back({finding::severity::error,
                             fmt::format("{}: {} is {}, but Corosync runs with {}, so a node that "
                                         "reboots would not fit the others",
                                         conf.path, key, in_file, in_force),
                             "put the value back, or put it in force on all nodes"});
        }
    };
    compare("crypto_cipher", input.totem_in_file.crypto_cipher, conf.totem.crypto_cipher);
    compare("crypto_hash", input.totem_in_file.crypto_hash, conf.totem.crypto_hash);
    // Only a node with a lower version exits.
    const std::uint64_t version =
        std::strtoull(conf.find("totem.config_version").value_or("0").c_str(), nullptr, 10);
    if (version != 0) {
        compare("config_version", std::min(version, running.config_version),
                running.config_version);
    }
    // Without the key, the default of this Corosync may be another than ours.
    if (conf.find("totem.token") && running.token_ms != 0 &&
        running.token_ms != conf.totem.token_ms) {
        found.push_back({finding::severity::advice,
                         fmt::format("{} gives a token of {} ms, but Corosync runs with {} ms",
                                     conf.path, conf.totem.token_ms, running.token_ms),
                         "put the value back, or run corosync-cfgtool -R"});
    }
    for (unsigned link = 0; link < conf.links.size(); ++link) {
        if (const auto given = running.ports.find(link); conf.links.at(link).configured) {
            compare(fmt::format("the port of link {}", link), conf.links.at(link).port,
                    given == running.ports.end() ? corosync::default_port + link : given->second);
        }
    }
}

void check_shim(const cli::setup_check_facts& input, std::vector<finding>& found) {
    using enum finding::severity;
    if (input.conf.has_our_device() && input.has_pcs && !input.has_shim) {
        // With both shells, pcs may be unused.
        found.push_back(
            {input.has_crmsh ? advice : error,
             "pcs cluster start would not start Pacemaker, because corosync-qdevice.service "
             "is not the substitute of diskhb",
             "install diskhb-qdevice-shim", "quorum"});
    }
}

}  // namespace

std::vector<finding> check_reboot(const cli::setup_check_facts& input) {
    std::vector<finding> found;
    const auto add_gaps = [&](bool of_units) {
        for (const auto& gap : input.gaps.all) {
            if (auto each = finding_for(gap, input); each && gap.unit.empty() != of_units) {
                found.push_back(std::move(*each));
            }
        }
    };
    add_gaps(false);
    check_shim(input, found);
    if (input.in_force) {
        compare_corosync(input, *input.in_force, found);
    }
    for (const auto& refusal : input.refusals) {
        found.push_back({finding::severity::error, refusal});
    }
    add_gaps(true);  // a daemon that would refuse to start is the worse news
    return found;
}

}  // namespace diskhb::status
