// SPDX-License-Identifier: BSD-3-Clause
// The rules for the episodes that concern two nodes (doc/design/episodes.md). Pure functions.
#pragma once

#include "plugin/paths/episode/scene.hpp"

namespace diskhb::paths {

// By closing_reason. A close that only the other end knows of has `none` here.
inline constexpr std::array close_reasons{
    episode_reason::by_other, episode_reason::by_other,    episode_reason::by_other,
    episode_reason::unserved, episode_reason::no_evidence, episode_reason::uncarried_subnet,
    episode_reason::by_other};

// Takes signs of one kind and network with one node in `others`. Joins those that share a node, and
// makes that their subject, in the same way on all nodes.
void add_joined(const scene& seen, std::vector<sign> pairs, std::optional<std::size_t> network,
                sign_filter& signs);

// Call after the step of nic_signs.
void add_pair_signs(const scene& seen, sign_filter& signs);

}  // namespace diskhb::paths
