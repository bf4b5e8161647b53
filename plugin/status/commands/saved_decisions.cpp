// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/commands/saved_decisions.hpp"

#include <fmt/format.h>

#include <boost/algorithm/hex.hpp>
#include <filesystem>
#include <set>

#include "plugin/host/state_file.hpp"

namespace diskhb::status {

std::vector<control::report_part> saved_decisions(const std::string& folder) {
    constexpr std::size_t files_max = 64;         // more than diskhbd keeps
    std::set<std::string, std::greater<>> names;  // they begin with their time
    std::error_code error;
    for (std::filesystem::directory_iterator each(folder, error), end; !error && each != end;
         each.increment(error)) {
        if (each->path().extension() == ".decisions") {
            names.insert(each->path().filename());
        }
        if (names.size() > files_max) {
            names.erase(std::prev(names.end()));
        }
    }
    std::vector<control::report_part> parts;
    if (error && error != std::errc::no_such_file_or_directory) {
        parts.push_back({"decisions", folder, error.message(), {}});
    }
    std::size_t room = decisions_bytes_max;
    for (const auto& name : names) {
        const auto file = host::read_state_file(folder, name, room);
        if (file.error == ENOENT) {
            continue;  // diskhbd has just replaced it
        }
        control::report_part part{name, fmt::format("{}/{}", folder, name), {}, {}};
        if (file.error != 0) {
            part.problem = "it " + file.problem;
        } else if (file.is_cut) {
            part.problem =
                fmt::format("a report has room for {} MiB of decisions; copy it yourself",
                            decisions_bytes_max >> 20);
        } else {
            part.hex = boost::algorithm::hex(file.content);
            room -= file.content.size();
        }
        parts.push_back(std::move(part));
    }
    return parts;
}

}  // namespace diskhb::status
