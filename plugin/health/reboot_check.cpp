// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/reboot_check.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace diskhb::cli {
namespace {

void compare_volumes(const setup_check_facts& input, std::vector<finding>& found) {
    for (const auto& [use, each] : input.volumes) {
        if (each.is_in_force != answer::no) {
            continue;
        }
        found.push_back(
            {finding::severity::error,
             fmt::format("{} uses {} now, but by diskhb.toml it would use {} after a reboot", use,
                         each.in_force, each.in_file),
             "put the file back; diskhb setup --quorum=MODE changes the mode, and "
             "/usr/share/doc/diskhb/storage.md says how to change volumes",
             "storage"});
    }
}

void compare_corosync(const setup_check_facts& input, const values_in_force& running,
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
    for (unsigned link = 0; link < conf.links.size(); ++link) {
        if (const auto given = running.ports.find(link); conf.links.at(link).configured) {
            compare(fmt::format("the port of link {}", link), conf.links.at(link).port,
                    given == running.ports.end() ? corosync::default_port + link : given->second);
        }
    }
}

void check_device(const setup_check_facts& input, std::vector<finding>& found) {
    using enum finding::severity;
    const bool has_device = input.conf.has_our_device();
    if (input.has_quorum_table.value_or(has_device) != has_device && !input.cluster.is_unfinished) {
        found.push_back(
            {error,
             has_device ? "diskhb.toml has no [quorum], but corosync.conf has the quorum device"
                        : "corosync.conf has no quorum device, so [quorum] in diskhb.toml and "
                          "the agent diskhb-quorum are left over",
             run_setup_text, "quorum"});
    }
    if (has_device && input.has_pcs && !input.has_shim) {
        // With both shells, pcs may be unused.
        found.push_back(
            {input.has_crmsh ? advice : error,
             "pcs cluster start would not start Pacemaker, because corosync-qdevice.service "
             "is not the substitute of diskhb",
             "install diskhb-qdevice-shim", "quorum"});
    }
}

}  // namespace

std::vector<finding> check_reboot(const setup_check_facts& input) {
    std::vector<finding> found;
    compare_volumes(input, found);
    check_device(input, found);
    if (input.in_force) {
        compare_corosync(input, *input.in_force, found);
    }
    for (const auto& refusal : input.refusals) {
        found.push_back({finding::severity::error, refusal});
    }
    for (const auto& unit : input.disabled_units) {
        found.push_back({finding::severity::error, unit + " is not set to start with Corosync",
                         "run systemctl enable " + unit});
    }
    return found;
}

}  // namespace diskhb::cli
