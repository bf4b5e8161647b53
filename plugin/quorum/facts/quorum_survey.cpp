// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/facts/quorum_survey.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "device/same_place.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/quorum/facts/quorum_report.hpp"
#include "plugin/quorum/keys/sbd_settings.hpp"
#include "plugin/volume/device_identity.hpp"
#include "plugin/volume/path_silence.hpp"
#include "plugin/volume/tools/device_facts.hpp"
#include "plugin/volume/tools/volume_access.hpp"
#include "plugin/volume/volume_check.hpp"

namespace diskhb::cli {
namespace {

health::sbd_device_facts read_sbd_device(const std::string& path) {
    constexpr std::size_t sector_bytes = 4096;
    try {
        const auto device = open_device(path, device::path_source::access::read_only);
        volume_io reader(path, *device, sector_bytes);
        const auto timeout = quorumd::watchdog_in_header(reader.read(0, sector_bytes));
        return {path, timeout, timeout ? "" : path + ": has no SBD header"};
    } catch (const setup_error& problem) {
        return {path, std::nullopt, problem.what()};
    }
}

quorum_volume_facts read_quorum_volume(const std::string& path,
                                       const quorumd::quorum_config& config) {
    quorum_volume_facts facts;
    facts.path = path;
    try {
        const auto volume = daemon::check_volume(
            path, {.cluster_name = config.cluster_name, .key = config.key, .only_looks = true});
        if (!volume) {
            throw volume_error(path, {ENOENT, boost::system::system_category()});
        }
        facts.content = volume->superblock;
        facts.slots = read_quorum_table(path, *volume);
        facts.owners = facts.slots.front().slots;
        facts.device = quorumd::identify_device(path);
        facts.paths = path_silences(device_number(path));
        if (const auto why = why_read_only(path); !why.empty()) {
            facts.error = fmt::format(
                "{}: read-only ({}), but every node must write to it: map it read-write on this "
                "host (blockdev --setrw, or at the array)",
                path, why);
        }
    } catch (const setup_error& problem) {
        facts.error = problem.what();
    }
    return facts;
}

}  // namespace

std::vector<health::sbd_device_facts> read_sbd_devices() {
    std::vector<health::sbd_device_facts> devices;
    for (const auto& path : quorumd::sbd_devices(quorumd::sbd_settings())) {
        devices.push_back(read_sbd_device(path));
    }
    return devices;
}

quorum_check_facts survey_quorum(const host_config& config, bool with_sbd) {
    quorum_check_facts input;
    input.config = quorumd::config_in(config.root, config.path, quorumd::real_quorum_host());
    input.conf = corosync::read_corosync_conf(input.config.corosync_conf_path);
    for (const auto& ring : config.rings) {
        std::ranges::copy(ring.written, std::back_inserter(input.ring_volumes));
    }
    for (const auto& path : input.config.volumes) {
        input.volumes.push_back(read_quorum_volume(path, input.config));
    }
    if (with_sbd) {
        input.sbd_devices = read_sbd_devices();
    }
    return input;
}

std::optional<finding> quorum_in_one_room(const host_config& config) {
    if (config.quorum_volumes.size() != 1 ||
        std::ranges::count(config.rings, true, &configured_ring::is_shared) < 2) {
        return std::nullopt;
    }
    const auto& volume = config.quorum_volumes.front();
    if (std::ranges::none_of(config.rings, [&](const configured_ring& ring) {
            return ring.is_shared && (ring.written.front() == volume ||
                                      device::is_same_place(ring.written.front(), volume));
        })) {
        return std::nullopt;
    }
    return finding{
        finding::severity::advice,
        fmt::format("the quorum disk lies only on {}, one of the LUNs of the rings: if its room "
                    "fails with the nodes in it, the other room can lose quorum",
                    volume),
        "to move it to a third site, run diskhb setup --quorum=none --apply, and then " +
            third_site_command(config) + " --apply",
        "quorum"};
}

std::string third_site_command(const host_config& config) {
    std::vector<std::string> words{"diskhb", "setup"};
    for (const auto& ring : config.rings) {
        if (ring.is_shared) {
            words.insert(words.end(), {"--volume", ring.written.front()});
        }
    }
    const auto mode = config.root["quorum"]["mode"].value_or(std::string("last-man-standing"));
    words.insert(words.end(), {"--quorum=" + mode, "--quorum-volume", "/dev/disk/by-id/THIRD-LUN"});
    return daemon::command_line(words);
}

}  // namespace diskhb::cli
