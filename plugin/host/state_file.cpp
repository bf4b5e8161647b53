// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/state_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>

#include "base/owned_fd.hpp"

namespace diskhb::host {

state_file read_state_file(const std::string& folder, const std::string& name,
                           std::size_t bytes_max) {
    const auto failure = [](int error) {
        return state_file{{},
                          error,
                          error == ELOOP
                              ? "is a link or no regular file, so it is not read"
                              : "cannot be read: " + std::generic_category().message(error)};
    };
    // Only root can replace the state folder itself, and may have moved it behind a link.
    const int follows = folder == state_folder ? 0 : O_NOFOLLOW;
    const owned_fd parent(open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC | follows));
    if (!parent) {
        return failure(errno);
    }
    const owned_fd file(openat(parent.get(), name.c_str(),
                               O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
    struct stat facts{};
    if (!file || fstat(file.get(), &facts) != 0) {
        return failure(errno);
    }
    if (!S_ISREG(facts.st_mode) || facts.st_nlink > 1) {
        return failure(ELOOP);
    }
    state_file found;
    found.is_cut = static_cast<std::size_t>(facts.st_size) > bytes_max;
    found.content.resize(std::min(static_cast<std::size_t>(facts.st_size), bytes_max));
    for (std::size_t at = 0; at < found.content.size();) {
        const auto bytes = read(file.get(), &found.content[at], found.content.size() - at);
        if (bytes < 0 && errno != EINTR) {
            return failure(errno);
        }
        if (bytes == 0) {
            found.content.resize(at);
        }
        at += static_cast<std::size_t>(std::max<ssize_t>(bytes, 0));
    }
    return found;
}

}  // namespace diskhb::host
