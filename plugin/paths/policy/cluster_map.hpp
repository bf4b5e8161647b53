// SPDX-License-Identifier: BSD-3-Clause
// Who reaches whom, by the views that one node can read (doc/design/path-choice.md, "Sides"). No
// I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "plugin/notes/path_view.hpp"

namespace diskhb::paths {

// Nodes that the network joins, directly or not; sorted by id.
using network_side = std::vector<std::uint32_t>;
using node_pair = std::pair<std::uint32_t, std::uint32_t>;

class cluster_map {
  public:
    // `views`: of this node, and of each node that it hears on a ring; null if that node has none.
    // They must outlive the map. `joins`: what counts as a network.
    cluster_map(std::uint32_t own_id, std::map<std::uint32_t, const notes::path_view*> views,
                bool notes::path_entry::* joins = &notes::path_entry::has_network);

    // The sides of the nodes in `views`: the largest first, then by their lowest id.
    const std::vector<network_side>& sides() const noexcept { return sides_; }
    const network_side& own_side() const noexcept;
    bool has_device_vote(const network_side& side) const noexcept;

    // The nodes that the ring must not join to our side, each with a pair that it cannot connect.
    // Reads the views anew, which may differ from before in their offers of the ring.
    std::map<std::uint32_t, node_pair> excluded() const;

  private:
    const notes::path_entry* entry(std::uint32_t from, std::uint32_t to) const noexcept;
    bool has_network(std::uint32_t one, std::uint32_t other) const noexcept;
    bool has_ring(std::uint32_t one, std::uint32_t other) const noexcept;
    std::optional<node_pair> gap_between(const network_side& one, const network_side& other) const;

    std::uint32_t own_id_;
    std::map<std::uint32_t, const notes::path_view*> views_;
    bool notes::path_entry::* joins_;
    std::vector<network_side> sides_;
};

}  // namespace diskhb::paths
