// SPDX-License-Identifier: BSD-3-Clause
// Writes a file so that neither a full disk nor a crash leaves half of it. Thread-safe.
#pragma once

#include <fcntl.h>

#include <cstdlib>
#include <filesystem>
#include <functional>
#include <optional>
#include <system_error>

#include "base/owned_fd.hpp"
#include "base/write_all.hpp"

namespace diskhb {

// The result of a call that sets errno if it fails.
inline std::error_code errno_unless(bool has_worked) {
    return has_worked ? std::error_code() : std::error_code(errno, std::generic_category());
}

// Makes the names in a folder outlast a power failure.
inline std::error_code sync_folder(const std::filesystem::path& folder) {
    const owned_fd names(
        ::open(folder.empty() ? "." : folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return errno_unless(names.get() >= 0 && ::fsync(names.get()) == 0);
}

struct draft_options {
    // In the folder of the target. A fixed name is for a sole writer, whose next draft replaces
    // what a crash has left. Otherwise it ends as mkstemp(3) wants it, and the mode is 0600.
    std::string path;
    std::optional<mode_t> mode_if_fixed{};
    // Gets the written draft, and can prevent the renaming.
    std::function<std::error_code(int fd)> prepare{};
};

// Writes a draft, and renames it to `target`. Without an error, both are on the disk.
inline std::error_code write_atomically(const std::filesystem::path& target,
                                        std::string_view content, draft_options draft) {
    const owned_fd file(draft.mode_if_fixed
                            ? ::open(draft.path.c_str(),
                                     O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC,
                                     *draft.mode_if_fixed)
                            : ::mkostemp(draft.path.data(), O_CLOEXEC));
    std::error_code error = errno_unless(file.get() >= 0 && write_all(file.get(), content));
    if (!error && draft.prepare) {
        error = draft.prepare(file.get());
    }
    if (!error) {
        error = errno_unless(::fsync(file.get()) == 0 &&
                             ::rename(draft.path.c_str(), target.c_str()) == 0);
    }
    if (error && (file.get() >= 0 || draft.mode_if_fixed)) {
        (void)::unlink(draft.path.c_str());
    }
    return error ? error : sync_folder(target.parent_path());
}

}  // namespace diskhb
