// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/volume/state_file.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>

#include "base/atomic_file.hpp"

namespace diskhb::quorumd {

std::error_code store_state(const std::string& path, const std::string& text) {
    std::error_code error;
    const auto folder = std::filesystem::path(path).parent_path();
    if (text.empty()) {
        return std::filesystem::remove(path, error) ? sync_folder(folder) : error;
    }
    std::filesystem::create_directory(folder, error);
    return write_atomically(path, text, {path + ".new", 0644});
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
