// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "base/atomic_file.hpp"
#include "base/content_of.hpp"
#include "base/owned_fd.hpp"
#include "base/write_all.hpp"
#include "diskhb/error.hpp"

namespace diskhb::cli {
namespace {

namespace fs = std::filesystem;

[[noreturn]] void fail(const std::string& path, int error) {
    const bool is_denied = error == EACCES || error == EPERM || error == EROFS;
    throw setup_error(is_denied ? exit_permission : exit_failed,
                      fmt::format("{}: cannot be written: {}", path, std::strerror(error)));
}

owned_fd checked(int fd, const std::string& path) {
    if (fd < 0) {
        fail(path, errno);
    }
    return owned_fd(fd);
}

// Whether the path is an open descriptor of a process, such as /proc/self/fd/1.
bool is_descriptor(const fs::path& path) {
    return path.native().starts_with("/proc/") && path.parent_path().filename() == "fd";
}

// The file that a chain of symbolic links leads to, whether or not it exists. Stops at an open
// descriptor, such as /dev/stdout.
fs::path target_of(fs::path path) {
    constexpr int links_max = 40;  // like the kernel
    std::error_code error;
    for (int link = 0; link < links_max && !is_descriptor(path) && fs::is_symlink(path, error);
         ++link) {
        path = path.parent_path() / fs::read_symlink(path, error);
    }
    return path;
}

// Copies ACLs, the SELinux label and all other extended attributes. Not every file system supports
// them, and only root may set some of them, so errors are ignored.
void copy_attributes(const std::string& from, int to) {
    std::string names(64 * 1024, '\0');
    const ssize_t bytes = listxattr(from.c_str(), names.data(), names.size());
    names.resize(static_cast<std::size_t>(std::max<ssize_t>(bytes, 0)));
    std::string value(64 * 1024, '\0');
    for (std::size_t at = 0; at < names.size(); at += std::strlen(names.c_str() + at) + 1) {
        const char* const name = names.c_str() + at;
        const ssize_t size = getxattr(from.c_str(), name, value.data(), value.size());
        if (size >= 0) {
            (void)fsetxattr(to, name, value.data(), static_cast<std::size_t>(size), 0);
        }
    }
}

// Writes a new file and renames it to `target`. It gets the owner, mode and attributes of `model`,
// or only `mode` if `model` does not exist. `path`: for error messages.
void write_new(const std::string& path, const fs::path& target, std::string_view content,
               const std::string& model, mode_t mode) {
    const auto facts = stat_of(model);
    // The owner is set before the mode, because chown(2) clears some bits of the mode. Only root
    // may set another owner; any other user becomes the file's owner.
    const auto take_over = [&](int file) {
        const bool has_owner = !facts || fchown(file, facts->st_uid, facts->st_gid) == 0 ||
                               (errno == EPERM && geteuid() != 0);
        if (has_owner && facts) {
            copy_attributes(model, file);
        }
        return errno_unless(has_owner && fchmod(file, facts ? facts->st_mode & 07777 : mode) == 0);
    };
    const auto draft = target.parent_path() / fmt::format(".{}.XXXXXX", target.filename().string());
    const auto error = write_atomically(target, content, {.path = draft, .prepare = take_over});
    // Some file systems cannot synchronize a folder. Then only the new name is not durable.
    if (error && !(error == std::errc::invalid_argument && content_of(target) == content)) {
        fail(path, error.value());
    }
}

}  // namespace

void refuse_storage(const std::string& path) {
    constexpr std::string_view superblock_magic = "DISKHBSB";  // doc/design/format.md
    const auto facts = stat_of(path);
    if (facts && (S_ISBLK(facts->st_mode) ||
                  (S_ISREG(facts->st_mode) && file_starts_with(path, superblock_magic)))) {
        throw setup_error(exit_usage, path +
                                          ": is a block device or a volume, which the output would "
                                          "destroy; name another file");
    }
}

void replace_file(const std::string& path, std::string_view content, mode_t mode) {
    refuse_storage(path);
    const auto present = stat_of(path);
    const fs::path target = target_of(path);
    if ((!present || S_ISREG(present->st_mode)) && !is_descriptor(target)) {
        write_new(path, target, content, target, mode);
        return;
    }
    const owned_fd file =
        checked(open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC | O_NOCTTY), path);
    if (!write_all(file.get(), content)) {
        fail(path, errno);
    }
}

void replace_entry(const std::string& path, std::string_view content, mode_t mode) {
    write_new(path, path, content, "", mode);
}

bool file_starts_with(const std::string& path, std::string_view prefix) {
    std::string start(prefix.size(), '\0');
    return std::ifstream(path, std::ios::binary).read(start.data(), std::ssize(start)) &&
           start == prefix;
}

void make_folder(const std::string& path) {
    if (path.empty() || stat_of(path)) {
        return;
    }
    make_folder(fs::path(path).parent_path());
    if ((mkdir(path.c_str(), 0755) != 0 && errno != EEXIST) || chmod(path.c_str(), 0755) != 0) {
        fail(path, errno);
    }
}

std::string write_record(const std::string& path, const std::string& line) {
    try {
        make_folder(fs::path(path).parent_path());
        replace_entry(path, line + "\n", 0644);
        return {};
    } catch (const setup_error& problem) {
        return problem.what();
    }
}

}  // namespace diskhb::cli
