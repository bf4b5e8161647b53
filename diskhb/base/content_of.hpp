// SPDX-License-Identifier: BSD-3-Clause
// Reads a small file or a folder whose absence is no error, as in /proc or /sys. Thread-safe.
#pragma once

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

namespace diskhb {

// Empty if the file cannot be read.
inline std::string content_of(const std::string& path) {
    std::ostringstream content;
    content << std::ifstream(path, std::ios::binary).rdbuf();
    return content.str();
}

// Without the line feed; empty if the file cannot be read.
inline std::string first_line(const std::string& path) {
    const auto content = content_of(path);
    return content.substr(0, content.find('\n'));
}

// The entries whose names begin so, in order.
inline std::vector<std::filesystem::path> entries_of(const std::filesystem::path& folder,
                                                     const std::string& beginning = "") {
    std::vector<std::filesystem::path> found;
    std::error_code error;
    for (std::filesystem::directory_iterator each(folder, error), end; !error && each != end;
         each.increment(error)) {
        if (each->path().filename().native().starts_with(beginning)) {
            found.push_back(each->path());
        }
    }
    std::sort(found.begin(), found.end());
    return found;
}

inline std::optional<struct stat> stat_of(const std::string& path) {
    struct stat facts{};
    return ::stat(path.c_str(), &facts) == 0 ? std::optional(facts) : std::nullopt;
}

}  // namespace diskhb
