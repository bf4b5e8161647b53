// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/tools/device_facts.hpp"

#include <blkid/blkid.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "base/content_of.hpp"
#include "diskhb/error.hpp"
#include "plugin/net/mount_table.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/tools/volume_access.hpp"

namespace diskhb::cli {
namespace {

namespace fs = std::filesystem;

boost::system::error_code last_error() noexcept {
    return {errno, boost::system::system_category()};
}

bool same_object(const struct stat& a, const struct stat& b) noexcept {
    if (S_ISBLK(a.st_mode) && S_ISBLK(b.st_mode)) {
        return a.st_rdev == b.st_rdev;
    }
    return a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

std::string number_text(dev_t device) { return fmt::format("{}:{}", major(device), minor(device)); }

// "major:minor" of the device and, for a whole disk, of its partitions.
std::vector<std::string> numbers_with_partitions(dev_t device) {
    std::vector<std::string> numbers = {number_text(device)};
    for (const auto& entry : entries_of("/sys/dev/block/" + numbers.front())) {
        if (stat_of(entry / "partition")) {
            numbers.push_back(first_line(entry / "dev"));
        }
    }
    return numbers;
}

// The source identifies the device if the mount's number is virtual (btrfs).
std::string mount_point_of(const std::string& number) {
    for (const net::mount_facts& each : net::read_mounts("/proc/self/mountinfo")) {
        const auto facts = each.source.starts_with('/') ? stat_of(each.source) : std::nullopt;
        if (number_text(each.device) == number ||
            (facts && S_ISBLK(facts->st_mode) && number_text(facts->st_rdev) == number)) {
            return each.folder;
        }
    }
    return {};
}

bool is_swap(const struct stat& wanted) {
    return std::ranges::any_of(net::read_mounts("/proc/swaps"), [&](const net::mount_facts& each) {
        const auto facts = stat_of(each.source);
        return facts && same_object(*facts, wanted);
    });
}

// sbd(8) does not open its devices exclusively, so O_EXCL does not detect that sbd is using a
// device.
bool is_open_in_sbd(const std::string& number) {
    for (const auto& process : entries_of("/proc")) {
        if (first_line(process / "comm") != "sbd") {
            continue;
        }
        for (const auto& file : entries_of(process / "fd")) {
            const auto facts = stat_of(file);
            if (facts && S_ISBLK(facts->st_mode) && number_text(facts->st_rdev) == number) {
                return true;
            }
        }
    }
    return false;
}

std::string user_of_block_device(dev_t device) {
    for (const std::string& number : numbers_with_partitions(device)) {
        if (const auto point = mount_point_of(number); !point.empty()) {
            return "mounted at " + printable(point);
        }
        if (const auto holders = entries_of("/sys/dev/block/" + number + "/holders");
            !holders.empty()) {
            return "part of /dev/" + printable(holders.front().filename().native());
        }
        if (is_open_in_sbd(number)) {
            return "SBD uses it to fence the nodes of this cluster";
        }
        std::error_code ignored;
        const auto name = fs::read_symlink("/sys/dev/block/" + number, ignored).filename();
        const auto facts = stat_of("/dev/" + name.string());
        if (facts && is_swap(*facts)) {
            return "swap space";
        }
    }
    return {};
}

std::string loop_over(const struct stat& wanted) {
    for (const auto& entry : entries_of("/sys/block")) {
        const auto facts = stat_of(first_line(entry / "loop" / "backing_file"));
        if (facts && same_object(*facts, wanted)) {
            return "/dev/" + entry.filename().string();
        }
    }
    return {};
}

// What is using the device or file now; empty if no use is found.
std::string user_of(const struct stat& facts) {
    if (S_ISBLK(facts.st_mode)) {
        return user_of_block_device(facts.st_rdev);
    }
    if (is_swap(facts)) {
        return "swap space";
    }
    const auto loop = loop_over(facts);
    return loop.empty() ? std::string() : "the backing file of " + loop;
}

owned_fd open_to_look(const std::string& path) {
    return owned_fd(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
}

setup_error read_only_error(const std::string& path, const std::string& why) {
    return {exit_permission, fmt::format("{}: read-only ({})", path, why)};
}

std::string probed_value(blkid_probe probe, const char* name) {
    const char* value = nullptr;
    return blkid_probe_lookup_value(probe, name, &value, nullptr) == 0 ? printable(value)
                                                                       : std::string();
}

// Checks for the magic of an SBD header in the first sector (sbd-md.h), because libblkid does not
// recognise SBD devices. Overwriting such a device would break the fencing of a cluster, but the
// kernel does not report that it is in use.
bool is_sbd_device(int fd) {
    constexpr std::string_view magic = "SBD_SBD_";
    std::array<char, magic.size()> found{};
    return pread(fd, found.data(), found.size(), 0) == static_cast<ssize_t>(found.size()) &&
           std::string_view(found.data(), found.size()) == magic;
}

}  // namespace

claim::claim(const std::string& path) {
    const auto facts = stat_of(path);
    if (!facts) {
        throw volume_error(path, last_error());
    }
    is_block_device_ = S_ISBLK(facts->st_mode);
    if (!is_block_device_ && !S_ISREG(facts->st_mode)) {
        throw volume_error(path, {ENOTBLK, boost::system::system_category()});
    }
    if (const auto user = user_of(*facts); !user.empty()) {
        throw setup_error(exit_in_use, fmt::format("{}: in use: {}", path, user));
    }
    // Without this check, open(2) would let root write anyway, or report the reason less clearly.
    if (const auto why = why_read_only(path); !why.empty()) {
        throw read_only_error(path, why);
    }
    const int exclusive = is_block_device_ ? O_EXCL : 0;
    fd_ = owned_fd(open(path.c_str(), O_RDWR | O_DIRECT | O_CLOEXEC | O_NOCTTY | exclusive));
    if (!fd_ && errno == EBUSY) {
        throw setup_error(
            exit_in_use,
            fmt::format("{}: in use: the device is already open for exclusive use; if it is a "
                        "volume, stop diskhbd and diskhb-quorumd on all nodes first",
                        path));
    }
    if (!fd_ && errno == EROFS) {
        throw read_only_error(path, "its file system is mounted read-only");
    }
    if (!fd_) {
        throw volume_error(path, last_error());
    }
}

std::string why_read_only(const std::string& path) {
    const auto facts = stat_of(path);
    if (facts && S_ISREG(facts->st_mode) && (facts->st_mode & 0222) == 0) {
        return "the file's permissions do not allow writing";
    }
    if (!facts || !S_ISBLK(facts->st_mode)) {
        return {};
    }
    int read_only = 0;
    ioctl(open_to_look(path).get(), BLKROGET, &read_only);
    return read_only == 0 ? std::string() : "the block device is set to read-only";
}

std::string why_unseen(const std::string& path) {
    return open_to_look(path) ? "" : std::strerror(errno);
}

sector_sizes sectors_of(int fd) noexcept {
    int logical = 0;
    unsigned physical = 0;
    if (ioctl(fd, BLKSSZGET, &logical) != 0 || ioctl(fd, BLKPBSZGET, &physical) != 0) {
        return {};
    }
    return {static_cast<std::uint32_t>(logical), physical};
}

std::string known_content(const std::string& object, const std::string& path) {
    const owned_fd file(open(object.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file) {
        throw volume_error(path, last_error());
    }
    // Drop the page cache, through which libblkid reads: it may be out of date.
    posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);
    const std::unique_ptr<blkid_struct_probe, void (*)(blkid_probe)> probe(blkid_new_probe(),
                                                                           blkid_free_probe);
    std::vector<std::string> found;
    int outcome = -1;
    if (probe && blkid_probe_set_device(probe.get(), file.get(), 0, 0) == 0) {
        blkid_probe_enable_superblocks(probe.get(), 1);
        blkid_probe_set_superblocks_flags(
            probe.get(), BLKID_SUBLKS_TYPE | BLKID_SUBLKS_USAGE | BLKID_SUBLKS_MAGIC);
        blkid_probe_enable_partitions(probe.get(), 1);
        while ((outcome = blkid_do_probe(probe.get())) == 0) {
            const auto type = probed_value(probe.get(), "TYPE");
            const auto table = probed_value(probe.get(), "PTTYPE");
            const auto usage = probed_value(probe.get(), "USAGE");
            found.push_back(type.empty()            ? fmt::format("a {} partition table", table)
                            : usage == "filesystem" ? "a file system of type " + type
                                                    : type + " data");
        }
    }
    if (is_sbd_device(file.get())) {
        found.emplace_back("an SBD device, which a cluster uses to fence its nodes");
    }
    if (outcome < 0) {
        throw setup_error(exit_volume, fmt::format("{}: cannot be read", path));
    }
    return fmt::format("{}", fmt::join(found, " and "));
}

}  // namespace diskhb::cli
