// SPDX-License-Identifier: BSD-3-Clause
// Which side of a divided cluster can serve its clients better (doc/design/path-choice.md). A pure
// function of the nodes' views, so all nodes that read the same views get the same result.
#pragma once

#include "plugin/config/path_rules.hpp"
#include "plugin/paths/policy/cluster_map.hpp"

namespace diskhb::paths {

// What makes a side the worse one; `none` if only its size or its age does.
enum class shortfall { none, no_carrier, silent, filtered, gateway, lossy, quorum_device };

// The best that any node of a side shows.
struct side_evidence {
    struct network {
        notes::network_state state = notes::network_state::unknown;
        unsigned answered_percent = 100;
        auto operator<=>(const network&) const = default;
    };

    network_side heard;
    unsigned votes = 0;
    std::map<std::size_t, network> networks;  // by their number in the ranking
    bool has_device_vote = false;
    bool has_device = false;  // the vote, and no sign that it is about to end
    bool hears_qnetd = false;
    bool is_newcomer = true;
    // The summary, for a comparison with a node whose view has no report.
    notes::port_state port = notes::port_state::no_carrier;
    bool has_lost_other_network = true;
};

class side_ranking {
  public:
    // `views`: of this node, and the fresh ones; none is null. `settings` must outlive the ranking.
    side_ranking(const config::path_rules& settings,
                 const std::map<std::uint32_t, const notes::path_view*>& views, bool is_drill);

    const std::vector<side_evidence>& sides() const noexcept { return sides_; }
    const side_evidence& of(std::uint32_t node_id) const;
    // These return null if there is no such side.
    const side_evidence* above(const side_evidence& side) const;
    const side_evidence* below(const side_evidence& side) const;

    shortfall shortfall_of(const side_evidence& worse, const side_evidence& better) const;

  private:
    // What each of two sides lacks beside the other.
    struct comparison {
        shortfall left = shortfall::none;
        shortfall right = shortfall::none;

        bool is_even() const noexcept {
            return (left == shortfall::none) == (right == shortfall::none);
        }
    };

    void add(std::uint32_t node_id, const notes::path_view& view, side_evidence& side);
    shortfall lack_on(net::client_sign rank, const side_evidence& side,
                      const side_evidence& other) const;
    comparison by_networks(const side_evidence& left, const side_evidence& right) const;
    bool lacks_device(const side_evidence& side, const side_evidence& other) const;
    bool could_be_the_cluster(const side_evidence& side) const;
    bool is_better(const side_evidence& left, const side_evidence& right) const;

    const config::path_rules& settings_;
    bool is_drill_;
    bool has_reports_ = true;
    std::vector<notes::network_key> keys_;
    std::vector<net::client_sign> ranks_;  // for each key, by any node
    bool is_cluster_with_clients_ = false;
    std::vector<side_evidence> sides_;
    unsigned living_ = 0;
};

}  // namespace diskhb::paths
