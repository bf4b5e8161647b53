// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/volume/state_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>

#include "base/owned_fd.hpp"

namespace diskhb::quorumd {

std::error_code store_state(const std::string& path, const std::string& text) {
    std::error_code error;
    const auto folder = std::filesystem::path(path).parent_path();
    if (!text.empty()) {
        const std::string fresh = path + ".new";
        std::filesystem::create_directory(folder, error);
        const owned_fd file(::open(
            fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_SYNC | O_NOFOLLOW | O_CLOEXEC, 0644));
        if (file.get() < 0 || ::write(file.get(), text.data(), text.size()) != std::ssize(text)) {
            return {errno, std::generic_category()};
        }
        std::filesystem::rename(fresh, path, error);
    } else if (!std::filesystem::remove(path, error)) {
        return error;
    }
    const owned_fd names(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!error && (names.get() < 0 || ::fsync(names.get()) != 0)) {
        return {errno, std::generic_category()};
    }
    return error;
}

std::error_code probe_state(const std::string& path) {
    std::error_code error;
    const auto folder = std::filesystem::path(path).parent_path();
    std::filesystem::create_directory(folder, error);
    if (!error && ::access(folder.c_str(), W_OK | X_OK) != 0) {
        return {errno, std::generic_category()};
    }
    return error;
}

std::error_code store_farewells(const std::string& path, const std::set<std::uint64_t>& stopped) {
    return store_state(path,
                       stopped.empty() ? "" : fmt::format("{:016x}\n", fmt::join(stopped, " ")));
}

std::set<std::uint64_t> take_farewells(const std::string& path) {
    std::set<std::uint64_t> stopped;
    std::ifstream file(path);
    for (std::uint64_t incarnation = 0; file >> std::hex >> incarnation;) {
        stopped.insert(incarnation);
    }
    return store_state(path, "") ? std::set<std::uint64_t>() : stopped;
}

}  // namespace diskhb::quorumd
