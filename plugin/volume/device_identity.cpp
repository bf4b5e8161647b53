// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/device_identity.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <array>
#include <boost/algorithm/string/trim.hpp>
#include <filesystem>
#include <set>
#include <string_view>
#include <utility>

#include "base/content_of.hpp"

namespace diskhb::quorumd {

namespace {

namespace fs = std::filesystem;

constexpr int dm_depth_max = 8;

// 64-bit FNV-1a (Fowler, Noll, Vo). Sufficient because the names are not chosen by an attacker. The
// result is part of the on-disk format, so it must not change.
std::uint64_t hash(std::string_view text) noexcept {
    std::uint64_t value = 0xcbf29ce484222325ULL;
    for (const char each : text) {
        value = (value ^ static_cast<unsigned char>(each)) * 0x100000001b3ULL;
    }
    return value == 0 ? 1 : value;
}

// The kernel pads some attributes with blanks.
std::string first_line(const fs::path& file) {
    return boost::trim_right_copy(diskhb::first_line(file));
}

// The identifier that the device itself reports, which is the same on every host; empty if it has
// none.
std::string own_name(const fs::path& device) {
    for (const char* attribute : {"device/wwid", "wwid", "serial", "device/serial"}) {
        if (auto name = first_line(device / attribute); !name.empty()) {
            return name;
        }
    }
    return {};
}

// N, if `uuid` is "partN-mpath-...": the dm uuid that kpartx gives partition N of a multipath
// device. Otherwise empty.
std::string multipath_partition(std::string_view uuid) {
    constexpr std::string_view start = "part";
    const auto end = uuid.find_first_not_of("0123456789", start.size());
    const bool is_one = uuid.starts_with(start) && end != std::string_view::npos &&
                        uuid.substr(end).starts_with("-mpath-");
    return std::string(is_one ? uuid.substr(start.size(), end - start.size()) : "");
}

struct block_walk {
    std::set<std::string> names;  // names of the lowest-level devices
    std::string dm;               // dm uuids and partition numbers of the layers above
    std::string former_dm;        // the same, with the uuid of each multipath partition instead
    std::string refusal;
    bool is_complete = true;  // every lowest-level device has a name
};

void walk(const fs::path& device, int depth, block_walk& found) {
    std::error_code ignored;
    const auto name = device.filename().string();
    if (name.starts_with("drbd")) {
        found.refusal =
            "is a DRBD device: each node would read its own copy; use a disk that all nodes can "
            "reach";
        return;
    }
    if (fs::exists(device / "md", ignored)) {
        found.refusal =
            "is an md device: each node would keep its own mirror; use a disk that all nodes can "
            "reach";
        return;
    }
    if (fs::exists(device / "partition", ignored)) {
        const auto layer = fmt::format("partition {};", first_line(device / "partition"));
        found.dm += layer;
        found.former_dm += layer;
        walk(fs::canonical(device, ignored).parent_path(), depth, found);
        return;
    }
    const auto uuid = first_line(device / "dm" / "uuid");
    // A multipath device is the same device as its paths, but an LVM volume, for example, is a
    // different device from the disk below it.
    if (!uuid.empty() && !uuid.starts_with("mpath-")) {
        const auto partition = multipath_partition(uuid);
        found.dm += partition.empty() ? uuid + ";" : fmt::format("partition {};", partition);
        found.former_dm += uuid + ";";
    }
    bool is_bottom = true;
    if (depth < dm_depth_max) {
        for (const auto& below : fs::directory_iterator(device / "slaves", ignored)) {
            is_bottom = false;
            walk(below.path(), depth + 1, found);
        }
    }
    if (is_bottom) {
        auto own = own_name(device);
        found.is_complete = found.is_complete && !own.empty();
        found.names.insert(std::move(own));
    }
}

// Device and inode numbers can be compared only on the same host, and only until it reboots.
std::uint64_t host_domain(const std::string& proc_root) {
    return hash("host:" + first_line(proc_root + "/sys/kernel/random/boot_id"));
}

volume::local_identity identity_of(std::uint64_t domain, std::string text) {
    return {{domain, hash(text)}, {}, std::move(text)};
}

// A multipath partition has a domain of its own, and the aliases let us compare across the two.
// The last alias hashes the partition's uuid, as version 0.1.0 did: a volume keeps the block of a
// node that has died, and must not be refused for it.
volume::local_identity identity_by_names(const block_walk& found) {
    const auto names = fmt::format("{}", fmt::join(found.names, ";"));
    const std::uint64_t direct = hash("wwid");
    const std::uint64_t multipath = hash("wwid of a multipath partition");
    if (found.dm == found.former_dm) {
        auto identity = identity_of(direct, found.dm + names);
        identity.aliases = {{multipath, identity.value}};
        return identity;
    }
    auto identity = identity_of(multipath, found.dm + names);
    identity.aliases = {{direct, identity.value}, {direct, hash(found.former_dm + names)}};
    return identity;
}

bool is_numbered_by_client(const std::string& path) {
    struct statfs facts{};
    if (statfs(path.c_str(), &facts) != 0) {
        return true;
    }
    constexpr std::array<std::uint32_t, 9> remote = {
        FUSE_SUPER_MAGIC, NFS_SUPER_MAGIC,  SMB_SUPER_MAGIC, CIFS_SUPER_MAGIC, SMB2_SUPER_MAGIC,
        V9FS_MAGIC,       CEPH_SUPER_MAGIC, AFS_SUPER_MAGIC, CODA_SUPER_MAGIC};
    return std::ranges::contains(remote, static_cast<std::uint32_t>(facts.f_type));
}

volume::device_report identify_file(const std::string& path, const struct stat& facts,
                                    const std::string& proc_root) {
    if (is_numbered_by_client(path)) {
        return {};
    }
    const auto text =
        fmt::format("file {}:{} {}", major(facts.st_dev), minor(facts.st_dev), facts.st_ino);
    return {identity_of(host_domain(proc_root), text), {}};
}

volume::device_report identify_block(dev_t number, const std::string& sys_root,
                                     const std::string& proc_root) {
    std::error_code error;
    const auto text = fmt::format("{}:{}", major(number), minor(number));
    const auto device = fs::canonical(sys_root + "/dev/block/" + text, error);
    if (error) {
        return {};
    }
    if (const auto backing = first_line(device / "loop" / "backing_file"); !backing.empty()) {
        struct stat facts{};
        return stat(backing.c_str(), &facts) == 0 && S_ISREG(facts.st_mode)
                   ? identify_file(backing, facts, proc_root)
                   : volume::device_report{};
    }
    block_walk found;
    walk(device, 0, found);
    if (!found.refusal.empty()) {
        return {{}, found.refusal};
    }
    if (found.is_complete) {
        return {identity_by_names(found), {}};
    }
    return {identity_of(host_domain(proc_root), "device " + text), {}};
}

}  // namespace

volume::device_report identify_device(const std::string& path, const std::string& sys_root,
                                      const std::string& proc_root) {
    struct stat facts{};
    if (stat(path.c_str(), &facts) != 0) {
        return {};
    }
    return S_ISBLK(facts.st_mode) ? identify_block(facts.st_rdev, sys_root, proc_root)
                                  : identify_file(path, facts, proc_root);
}

}  // namespace diskhb::quorumd
