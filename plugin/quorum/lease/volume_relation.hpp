// SPDX-License-Identifier: BSD-3-Clause
// Compares the sets of quorum volumes that two nodes use, as reported in their blocks
// (doc/design/quorum.md, "The same volumes on every node"). Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <span>

#include "format/quorum_block.hpp"
#include "plugin/quorum/lease/majority.hpp"
#include "plugin/quorum/lease/timing.hpp"

namespace diskhb::quorumd {

// Maximum valid generation. No cluster ever makes this many volume changes.
inline constexpr std::uint64_t volume_generation_max = std::uint64_t{1} << 32;

// The number that represents the mode in a block.
std::uint32_t mode_number(mode how) noexcept;

// Digest of the mode and of the uuids, whose order does not matter; never 0. Must be the same on
// every host and in every version.
std::uint64_t volume_digest(mode how, std::span<const format::uuid> uuids);

// Whether a block reports its writer's volumes, with valid values. A correct daemon never writes
// invalid values.
bool is_stated(const format::volume_set& volumes) noexcept;

// How the volumes reported by another node relate to ours.
enum class volume_relation {
    unstated,  // one of the two nodes does not report its volumes
    same,      // every majority of ours overlaps with every majority of theirs
    outdated,  // the cluster has switched from their set to ours
    changed,   // the cluster has switched from our set to another
    other,     // a different set, without a known change between the two
};
volume_relation relation_of(const format::volume_set& ours,
                            const format::volume_set& theirs) noexcept;

// Whether a node that reports `content` needs a majority of the set with this digest to vote.
bool needs(const format::volume_set& content, std::uint64_t digest) noexcept;

// Whether `later` shows that the cluster has replaced the sets in `earlier`, so that no node may
// use them any longer.
bool has_replaced(const format::volume_set& later, const format::volume_set& earlier) noexcept;

}  // namespace diskhb::quorumd
