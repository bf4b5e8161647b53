// SPDX-License-Identifier: BSD-3-Clause
// diskhb quorum check: reads diskhb.toml, corosync.conf and the volumes, and reports problems.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>

#include "plugin/cli/common/configured_rings.hpp"
#include "plugin/cli/common/json_output.hpp"
#include "plugin/cli/quorum/quorum_check.hpp"
#include "plugin/cli/quorum/quorum_commands.hpp"
#include "plugin/cli/quorum/sbd_devices.hpp"
#include "plugin/cli/volume/device_facts.hpp"
#include "plugin/cli/volume/volume_access.hpp"
#include "plugin/daemon/service_account.hpp"

namespace diskhb::cli {
namespace {

struct quorum_check_command {
    std::string config = daemon::config_path_default;
    bool json = false;
};

std::vector<std::string> ring_volumes_of(const std::string& path) {
    std::vector<std::string> volumes;
    for (const auto& ring : configured_rings(path)) {
        volumes.insert(volumes.end(), ring.written.begin(), ring.written.end());
    }
    return volumes;
}

quorum_volume_facts facts_of(const std::string& path, const std::string& cluster_name) {
    quorum_volume_facts facts;
    facts.path = path;
    try {
        const auto volume = open_for_reading(path, cluster_name);
        facts.content = volume.superblock;
        facts.slots = read_quorum_table(path, volume);
        facts.owners = facts.slots.front().slots;
        facts.device = quorumd::identify_device(path);
        facts.paths = path_silences(device_number(path));
        if (const auto why = why_read_only(path); !why.empty()) {
            facts.error = fmt::format(
                "{}: read-only ({}), but every node must write to it: map it read-write on this "
                "host (blockdev --setrw, or at the array)",
                path, why);
        } else {
            facts.error = daemon::why_closed_to_service(path, daemon::volume_access::write);
        }
    } catch (const setup_error& problem) {
        facts.error = problem.what();
    }
    return facts;
}

int run_quorum_check(const quorum_check_command& command) {
    quorum_check_facts input;
    input.config = quorumd::read_quorum_config(command.config, quorumd::real_quorum_host());
    input.conf = corosync::read_corosync_conf(input.config.corosync_conf_path);
    input.ring_volumes = ring_volumes_of(command.config);
    for (const auto& path : input.config.volumes) {
        input.volumes.push_back(facts_of(path, input.config.cluster_name));
    }
    input.sbd_devices = read_sbd_devices();
    const auto diagnostics = check_quorum(input);
    if (command.json) {
        print_output(output_of(input, diagnostics));
    } else {
        fmt::print("{}", to_text(input, diagnostics));
    }
    return is_safe(diagnostics) ? exit_ok : exit_failed;
}

}  // namespace

verb add_quorum_check(CLI::App& quorum) {
    auto options = std::make_shared<quorum_check_command>();
    CLI::App* const command =
        quorum.add_subcommand("check", "Check diskhb.toml, corosync.conf and the volumes");
    command->add_option("--config", options->config, "the configuration file of diskhb-quorumd")
        ->capture_default_str();
    command->add_flag("--json", options->json, "print JSON");
    return {command, [options] { return run_quorum_check(*options); }};
}

}  // namespace diskhb::cli
