// SPDX-License-Identifier: BSD-3-Clause
// Finds two sites by which node sees which volume. Pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace diskhb::sites {

// The uuids are empty for a volume that is not formatted.
struct site_view {
    std::uint32_t node_id = 0;
    std::string name;
    std::string send;
    std::string receive;
    std::optional<std::string> target;  // unset if the arrays copy
    std::uint64_t log_bytes = 0;        // that `send` has or gets; 0 if unknown

    bool must_format() const { return send.empty() || target == ""; }
};

// Throws setup_error(exit_volume) if formatting what is empty cannot lead to two sites.
void refuse_misfit(const std::vector<site_view>& views);

// The nodes that share this send volume. Throws like refuse_misfit(), also for an empty volume.
std::set<std::uint32_t> site_of(const std::vector<site_view>& views, const std::string& send);

// The same from the send volumes alone, for a node with these two. Empty if that cannot be told.
std::set<std::uint32_t> site_by_send_volumes(const std::map<std::uint32_t, std::string>& sends,
                                             const std::string& send, const std::string& receive);

}  // namespace diskhb::sites
