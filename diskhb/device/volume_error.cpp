// SPDX-License-Identifier: BSD-3-Clause
#include "device/volume_error.hpp"

#include <fmt/core.h>
#include <sys/stat.h>

#include <cerrno>

#include "device/io_error.hpp"
#include "format/seal_key.hpp"

namespace diskhb::device {
namespace {

// The text for EACCES. For a device, it names the command that gives the group diskhb access to a
// volume. Usually, 66-diskhb.rules sets the group when udev processes an event for the device, but
// formatting the volume on another node triggers no event on this node.
std::string denied_text(const std::string& path) {
    struct stat facts{};
    const bool is_device = stat(path.c_str(), &facts) == 0 && S_ISBLK(facts.st_mode);
    return is_device ? fmt::format(
                           "Permission denied; run as root, or, if it is a volume, have udev give "
                           "it to the group diskhb on this node: udevadm trigger {}",
                           path)
                     : "Permission denied";
}

setup_error device_error(const std::string& path, const boost::system::error_code& error) {
    switch (error.value()) {
        case ENOENT:
            return {exit_volume, fmt::format("{}: no such device or file", path)};
        case EACCES:
            return {exit_permission, fmt::format("{}: {}", path, denied_text(path))};
        case EPERM:
            return {exit_permission, fmt::format("{}: {}", path, error.message())};
        case ENOTBLK:
            return {exit_volume,
                    fmt::format("{}: neither a block device nor a regular file", path)};
        case EINVAL:
            return {exit_volume,
                    fmt::format(
                        "{}: direct I/O (O_DIRECT) is not supported here; use a block device, or a "
                        "file on a file system that supports it, such as ext4, XFS or tmpfs",
                        path)};
        default:
            return {exit_volume, fmt::format("{}: {}", path, describe_io_error(error))};
    }
}

}  // namespace

setup_error volume_error(const std::string& path, const boost::system::error_code& error) {
    if (error.category() != error_category()) {
        return device_error(path, error);
    }
    if (unknown_feature_bit(error)) {
        return {exit_format, fmt::format("{}: {}", path, error.message())};
    }
    switch (static_cast<errc>(error.value())) {
        case errc::key_missing:
        case errc::key_denied:
        case errc::key_invalid:
        case errc::key_wrong:
            return {exit_permission, fmt::format("{}: {}", path, error.message())};
        case errc::no_cipher:
            return {exit_config, fmt::format("{}: {} OpenSSL says: {}", path, error.message(),
                                             format::refusal_of_openssl())};
        case errc::forged:
            return {exit_format, fmt::format("{}: its superblock was changed without the key; find "
                                             "out who can write to it, then format it again",
                                             path)};
        case errc::not_sealed:
        case errc::unknown_seal:
        case errc::format_1:
            return {exit_format, fmt::format("{}: {}", path, error.message())};
        case errc::timed_out:
            return {exit_volume, fmt::format("{}: the device did not respond within {} s", path,
                                             volume_timeout.count())};
        case errc::truncated:
            return {exit_volume,
                    fmt::format("{}: smaller than the diskhb volume formatted on it", path)};
        case errc::empty_block:
        case errc::bad_magic:
            return {exit_format, fmt::format("{}: not a diskhb volume", path)};
        case errc::other_version:
            return {exit_format,
                    fmt::format("{}: a diskhb volume with a format version that this program ({}) "
                                "does not support: upgrade diskhb, or format the volume again",
                                path, DISKHB_VERSION)};
        default:
            return {exit_format,
                    fmt::format("{}: both superblocks are unusable; error in the first: {}", path,
                                error.message())};
    }
}

}  // namespace diskhb::device
