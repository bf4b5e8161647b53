// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/tools/placement_reader.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <set>
#include <sstream>
#include <utility>

#include "base/content_of.hpp"
#include "base/printable.hpp"
#include "plugin/volume/path_silence.hpp"

namespace diskhb::volume {
namespace {

constexpr std::chrono::seconds lvs_timeout{20};
// The uuid in device-mapper is this prefix, the uuid of the group, and that of the logical volume.
constexpr std::string_view lvm_prefix = "LVM-";
constexpr std::size_t lvm_uuid_bytes = 32;

struct layers {
    std::string logical_uuid;    // of the uppermost logical volume
    std::set<std::string> luns;  // by WWID, since the fence agent may name another path
};

// A reservation covers all partitions of its LUN.
layers layers_of(const std::string& path, const placement_sources& sources) {
    layers found;
    for (const auto& [disk, is_lowest] :
         cli::block_layers(sources.number_of(path), sources.sys_root)) {
        const auto uuid = first_line(disk / "dm/uuid");
        if (found.logical_uuid.empty() && uuid.starts_with(lvm_prefix) &&
            uuid.size() >= lvm_prefix.size() + 2 * lvm_uuid_bytes) {
            found.logical_uuid = uuid.substr(lvm_prefix.size() + lvm_uuid_bytes, lvm_uuid_bytes);
        }
        if (is_lowest) {
            const auto wwid = first_line(disk / "device/wwid");
            found.luns.insert(wwid.empty() ? disk.string() : wwid);
        }
    }
    return found;
}

// When an agent unfences this node, it writes a line that begins with the path for each device.
// The CIB would not tell of those that fence_scsi finds by itself. Debian's fence_scsi writes its
// file beside the folder, as /run/cluster.dev.
std::string agent_that_reserves(const std::string& path, const placement_sources& sources) {
    for (const auto& [agent, file] :
         {std::pair("fence_scsi", "/fence_scsi.dev"), std::pair("fence_scsi", ".dev"),
          std::pair("fence_mpath", "/mpath.devices")}) {
        std::istringstream lines(content_of(sources.fence_folder + file));
        for (std::string line; std::getline(lines, line);) {
            if (share_lun(path, line.substr(0, line.find('\t')), sources)) {
                return agent;
            }
        }
    }
    return {};
}

bool has_exclusive_lock(const std::filesystem::path& disk, const std::filesystem::path& sys_root) {
    constexpr unsigned long lock_feature = 1 << 2;
    const auto name = disk.filename().string();
    if (!name.starts_with("rbd")) {
        return false;
    }
    const auto features = first_line(sys_root / "bus/rbd/devices" / name.substr(3) / "features");
    return (std::strtoul(features.c_str(), nullptr, 16) & lock_feature) != 0;
}

// Azure's disks look like those of any Hyper-V, but its machines have this asset tag.
bool is_cloud_disk(const std::filesystem::path& disk, const std::filesystem::path& sys_root) {
    const auto model = first_line(disk / "device/model");
    if (model.starts_with("Virtual Disk")) {
        return first_line(sys_root / "class/dmi/id/chassis_asset_tag") ==
               "7783-7084-3265-9085-8269-3286-77";
    }
    return std::ranges::any_of(
        std::array{"Amazon Elastic Block Store", "MSFT NVMe", "PersistentDisk", "nvme_card-pd"},
        [&](const char* each) { return model.starts_with(each); });
}

// `device`: in sysfs, a whole disk or its partition.
void find_other_paths(const std::filesystem::path& device, const std::filesystem::path& disk,
                      placement& found) {
    const auto wwid = first_line(disk / "device/wwid");
    const auto partition = first_line(device / "partition");
    std::error_code error;
    for (const auto& each : std::filesystem::directory_iterator(device.parent_path(), error)) {
        const auto uuid = first_line(each.path() / "dm/uuid");
        if (uuid.starts_with("mpath-") &&
            std::filesystem::exists(each.path() / "slaves" / disk.filename(), error)) {
            found.multipath_map = "/dev/disk/by-id/dm-uuid-" +
                                  (partition.empty() ? "" : "part" + partition + "-") + uuid;
        }
        found.has_twin |= !wwid.empty() && first_line(each.path() / "device/wwid") == wwid &&
                          std::filesystem::canonical(each.path(), error) != disk;
    }
    found.has_twin &= found.multipath_map.empty();
}

void look_at_disks(const std::string& number, const std::filesystem::path& sys_root,
                   placement& found) {
    const auto all = cli::block_layers(number, sys_root);
    for (const auto& each : all) {
        found.has_exclusive_lock |= has_exclusive_lock(each.disk, sys_root);
        found.is_in_cloud |= is_cloud_disk(each.disk, sys_root);
    }
    if (all.size() == 1) {
        find_other_paths(sys_root / "dev/block" / number, all.front().disk, found);
    }
}

// In the order that logical_volume_in() expects.
constexpr const char* lvs_fields =
    "lv_uuid,vg_name,lv_name,lv_layout,lv_role,vg_lock_type,vg_systemid,vg_tags,lv_count,"
    "vg_autoactivation,lv_autoactivation,lv_skip_activation";
constexpr std::size_t lvs_field_count = 12;

logical_volume logical_volume_in(const daemon::program_result& listed, const std::string& wanted) {
    logical_volume found;
    // lvs also fails for a fault in another group, so its output counts first.
    std::istringstream lines(listed.output);
    for (std::string line; std::getline(lines >> std::ws, line);) {
        std::istringstream rest(printable(line));
        std::array<std::string, lvs_field_count> fields;
        for (auto& field : fields) {
            std::getline(rest, field, '|');
        }
        auto& [uuid, group, name, layout, role, lock_type, system_id, tags, count,
               is_group_automatic, is_automatic, is_skipped] = fields;
        std::erase(uuid, '-');
        unsigned volumes = 0;
        std::from_chars(count.data(), count.data() + count.size(), volumes);
        if (uuid != wanted || volumes == 0 || is_skipped.empty()) {
            continue;
        }
        return {.problem = "",
                .group = group,
                .name = name,
                .layout = layout,
                .role = role,
                .lock_type = lock_type == "none" ? "" : lock_type,
                .system_id = system_id,
                .group_tags = tags,
                .neighbours = volumes - 1,
                .is_active_at_boot =
                    is_group_automatic == "1" && is_automatic == "1" && is_skipped == "0"};
    }
    found.problem = listed.problem.empty() ? "lvs does not list it" : printable(listed.problem);
    return found;
}

}  // namespace

daemon::program_result list_logical_volumes() {
    return daemon::run_one({{"lvs", "--readonly", "--foreign", "--shared", "--binary",
                             "--noheadings", "--separator", "|", "--options", lvs_fields}},
                           lvs_timeout);
}

bool share_lun(const std::string& one, const std::string& other, const placement_sources& sources) {
    const auto luns = layers_of(one, sources).luns;
    return std::ranges::find_first_of(luns, layers_of(other, sources).luns) != luns.end();
}

placement placement_of(const std::string& path, const placement_sources& sources) {
    const auto ours = layers_of(path, sources);
    placement found;
    found.fence_agent = agent_that_reserves(path, sources);
    look_at_disks(sources.number_of(path), sources.sys_root, found);
    if (!ours.logical_uuid.empty()) {
        found.logical = logical_volume_in(sources.list(), ours.logical_uuid);
    }
    return found;
}

}  // namespace diskhb::volume
