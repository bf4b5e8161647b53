// SPDX-License-Identifier: BSD-3-Clause
// A file by which one of our programs tells the others some names, which have no spaces.
// Thread-safe.
#pragma once

#include <fmt/ranges.h>

#include <fstream>
#include <iterator>
#include <optional>
#include <set>

#include "plugin/host/file.hpp"

namespace diskhb::host {

// Unset if it cannot be opened.
inline std::optional<std::set<std::string>> names_in_mark(const std::string& path) {
    std::ifstream file(path);
    if (!file) {
        return std::nullopt;
    }
    return std::set<std::string>(std::istream_iterator<std::string>(file), {});
}

// Returns the problem, if any.
inline std::string write_mark(const std::string& path, const std::set<std::string>& names) {
    return cli::write_record(path, fmt::format("{}", fmt::join(names, " ")));
}

}  // namespace diskhb::host
