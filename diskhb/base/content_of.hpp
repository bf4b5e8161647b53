// SPDX-License-Identifier: BSD-3-Clause
// Reads a small file whose absence is no error, such as one in /proc or /sys. Thread-safe.
#pragma once

#include <fstream>
#include <sstream>
#include <string>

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

}  // namespace diskhb
