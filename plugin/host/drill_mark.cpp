// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/drill_mark.hpp"

#include <fmt/core.h>
#include <unistd.h>

#include <sstream>

#include "base/content_of.hpp"
#include "plugin/host/file.hpp"

namespace diskhb::host {
namespace {

// In the RuntimeDirectory of diskhb-watch.service, which does not outlive the steady clock.
constexpr const char* drill_mark_path = "/run/diskhb/drill";

std::int64_t steady_ms() {
    return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
}

}  // namespace

std::string mark_drilled_node(std::uint32_t node_id, std::chrono::milliseconds time) {
    return cli::write_record(drill_mark_path,
                             fmt::format("{} {}", node_id, steady_ms() + time.count()));
}

std::optional<std::uint32_t> drilled_node() {
    // diskhbd asks in each step, and this is far cheaper than a stream.
    if (access(drill_mark_path, F_OK) != 0) {
        return std::nullopt;
    }
    std::uint32_t node_id = 0;
    std::int64_t until_ms = 0;
    std::istringstream(content_of(drill_mark_path)) >> node_id >> until_ms;
    return steady_ms() < until_ms ? std::optional(node_id) : std::nullopt;
}

}  // namespace diskhb::host
