// SPDX-License-Identifier: BSD-3-Clause
// Feature bits advertised by the nodes on a volume, and which of them are currently usable
// (doc/design/format.md, "Features"). Feature bits of the volume itself are in superblock.hpp. Pure
// functions; thread-safe.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace diskhb::format {

// On-disk format: do not change or reuse the values. A node advertises the features that it
// supports in its table block and in its quorum block.
enum class node_feature : unsigned {
    set_datagrams = 0,    // the node reads frames of kind set_datagram
    daemon_messages = 1,  // the node reads frames of kind daemon_message
    notes = 2,            // the node reads the record `note`
    succession = 3,       // the node keeps and obeys the record of the last quorum
    merged_packets = 4,   // the node takes datagrams that hold many TCP segments
    test = 63,            // known only to programs built with DISKHB_TEST_FEATURE
};
constexpr std::uint64_t bit_of(node_feature feature) noexcept {
    return std::uint64_t{1} << static_cast<unsigned>(feature);
}

// Whether this program was built with DISKHB_TEST_FEATURE, which is used by upgrade tests.
bool has_test_feature() noexcept;

// The features that this program advertises in its table block and its quorum block, respectively.
std::uint64_t ring_features() noexcept;
std::uint64_t quorum_features() noexcept;

// The name of a feature, such as "set_datagrams", or "bit_17" for a bit unknown to this program.
std::string feature_name(unsigned bit);
std::vector<std::string> feature_names(std::uint64_t features);

// The features that another node advertises; input to usable_features() and nodes_without(). Only
// nodes that are alive count; a node with program_version 0 supports no features.
struct feature_voice {
    std::uint32_t node_id = 0;
    bool is_living = false;
    std::uint64_t program_version = 0;
    std::uint64_t features = 0;
};

// The bits in `own` that all live nodes support.
std::uint64_t usable_features(std::uint64_t own, std::span<const feature_voice> others) noexcept;

// The live nodes that do not support the bit, in the order of `others`.
std::vector<std::uint32_t> nodes_without(unsigned bit, std::span<const feature_voice> others);

}  // namespace diskhb::format
