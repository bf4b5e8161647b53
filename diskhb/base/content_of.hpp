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

}  // namespace diskhb
