// SPDX-License-Identifier: BSD-3-Clause
#include "format/features.hpp"

#include <boost/describe/enum.hpp>
#include <boost/describe/enum_to_string.hpp>

#include "format/program_version.hpp"

namespace diskhb::format {

namespace {

std::uint64_t understood_by(const feature_voice& node) noexcept {
    return node.program_version == 0 ? 0 : node.features;
}

std::uint64_t test_features() noexcept {
    return has_test_feature() ? bit_of(node_feature::test) : 0;
}

}  // namespace

// DISKHB_TEST_FEATURE is checked only here, so that the two builds for the upgrade tests differ in
// a single object file.
bool has_test_feature() noexcept {
#ifdef DISKHB_TEST_FEATURE
    return true;
#else
    return false;
#endif
}

std::uint64_t ring_features() noexcept {
    return bit_of(node_feature::set_datagrams) | bit_of(node_feature::daemon_messages) |
           bit_of(node_feature::notes) | bit_of(node_feature::merged_packets) | test_features();
}

std::uint64_t quorum_features() noexcept {
    return bit_of(node_feature::succession) | test_features();
}

BOOST_DESCRIBE_ENUM(node_feature, set_datagrams, daemon_messages, notes, succession, merged_packets,
                    test)

std::string feature_name(unsigned bit) {
    const auto unknown = "bit_" + std::to_string(bit);
    return boost::describe::enum_to_string(static_cast<node_feature>(bit), unknown.c_str());
}

std::vector<std::string> feature_names(std::uint64_t features) {
    std::vector<std::string> names;
    for (unsigned bit = 0; bit < 64; ++bit) {
        if ((features >> bit & 1) != 0) {
            names.push_back(feature_name(bit));
        }
    }
    return names;
}

std::uint64_t usable_features(std::uint64_t own, std::span<const feature_voice> others) noexcept {
    for (const feature_voice& node : others) {
        own &= node.is_living ? understood_by(node) : own;
    }
    return own;
}

std::vector<std::uint32_t> nodes_without(unsigned bit, std::span<const feature_voice> others) {
    std::vector<std::uint32_t> nodes;
    for (const feature_voice& node : others) {
        if (node.is_living && (understood_by(node) >> bit & 1) == 0) {
            nodes.push_back(node.node_id);
        }
    }
    return nodes;
}

std::uint64_t program_version() noexcept {
    static constexpr std::uint64_t version = pack_version(DISKHB_VERSION);
    static_assert(version != 0);
    return version;
}

std::string version_text(std::uint64_t version) {
    if (version == 0) {
        return "not stated";
    }
    std::string text = std::to_string(version >> 48);
    for (const unsigned shift : {32U, 16U}) {
        text += '.' + std::to_string(version >> shift & 0xffff);
    }
    if ((version & 0xffff) != 0) {
        text += '.' + std::to_string(version & 0xffff);
    }
    return text;
}

}  // namespace diskhb::format
