// SPDX-License-Identifier: BSD-3-Clause
// Send and receive volumes in diskhb.toml: valid settings, and a clear one-line error for each
// mistake.
#include "plugin/config/volume_roles.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "plugin/config/cluster_config.hpp"
#include "support/config_error.hpp"

namespace diskhb::ringd::volume_roles_tests {
namespace {

using testing::HasSubstr;

constexpr const char* two_sites = R"(send_volume = "/dev/ours"
shared_with = [1, 2]
copy = "builtin"
copy_target = "/dev/far"
[[receive]]
nodes = [3, 4]
volume = "/dev/theirs"
)";

// Parses the settings of a ring on node 1 of four; the settings are at the top level of `text` for
// brevity.
volume_roles parse(const std::string& text) {
    static const std::string file = "d.toml";
    const auto table = toml::parse(text, file);
    daemon::toml_section section(table, "[[ring]]", file);
    auto roles = read_volume_roles(section, 1, {2, 3, 4});
    section.refuse_unknown_keys();
    return roles;
}

std::string error_of(const std::string& text) {
    return test::config_error_of([&] { parse(text); });
}

// Returns the error for the configuration `two_sites` with `what` replaced with `with`.
std::string error_with(const std::string& what, const std::string& with) {
    std::string text = two_sites;
    const auto at = text.find(what);
    EXPECT_NE(at, std::string::npos) << what;
    return error_of(text.replace(at, what.size(), with));
}

TEST(volume_roles, accepts_one_shared_volume) {
    const auto roles = parse("volume = \"/dev/x\"\n");
    EXPECT_TRUE(roles.is_shared);
    EXPECT_EQ(roles.send_volume, "/dev/x");
    EXPECT_TRUE(roles.receive_from.empty());
    EXPECT_EQ(roles.copy.mode, copy_mode::none);
    EXPECT_EQ(describe(roles), "");
}

TEST(volume_roles, accepts_a_send_volume_and_receive_volumes) {
    const auto roles = parse(two_sites);
    EXPECT_FALSE(roles.is_shared);
    EXPECT_EQ(roles.send_volume, "/dev/ours");
    ASSERT_EQ(roles.receive_from.size(), 1U);
    EXPECT_EQ(roles.receive_from[0].path, "/dev/theirs");
    EXPECT_EQ(roles.receive_from[0].nodes, (std::vector<std::uint32_t>{3, 4}));
    EXPECT_EQ(roles.copy.mode, copy_mode::builtin);
    EXPECT_EQ(roles.copy.target, "/dev/far");
    EXPECT_EQ(roles.copy.rate_bytes_per_s, 0U);
    EXPECT_EQ(volume_paths(roles),
              (std::vector<std::string>{"/dev/ours", "/dev/theirs", "/dev/far"}));
    EXPECT_THAT(describe(roles), HasSubstr("nodes 3, 4 are read from /dev/theirs"));
    EXPECT_THAT(describe(roles), HasSubstr("copied to /dev/far by diskhb-copyd"));
}

TEST(volume_roles, accepts_a_copy_rate_limit) {
    const auto roles = parse("copy_rate_mib_s = 2.5\n" + std::string(two_sites));
    EXPECT_EQ(roles.copy.rate_bytes_per_s, 2'621'440U);
}

TEST(volume_roles, accepts_a_copy_command) {
    std::string text = two_sites;
    text.replace(text.find("\"builtin\""), 9, "\"command\"");
    text.replace(text.find("copy_target = \"/dev/far\""), 24,
                 "copy_command = [\"/sbin/copy\", \"now\"]\ncopy_interval_ms = 50\n"
                 "copy_timeout_ms = 700");
    const auto roles = parse(text);
    EXPECT_EQ(roles.copy.mode, copy_mode::command);
    EXPECT_EQ(roles.copy.command, (std::vector<std::string>{"/sbin/copy", "now"}));
    EXPECT_EQ(roles.copy.interval, std::chrono::milliseconds(50));
    EXPECT_EQ(roles.copy.timeout, std::chrono::milliseconds(700));
    EXPECT_THAT(describe(roles), HasSubstr("/sbin/copy now, at most every 50 ms"));
}

TEST(volume_roles, accepts_storage_based_replication) {
    const auto roles = parse(
        "send_volume = \"/a\"\nshared_with = [2]\ncopy = \"storage\"\n"
        "[[receive]]\nnodes = [3]\nvolume = \"/b\"\n"
        "[[receive]]\nnodes = [4]\nvolume = \"/c\"\n");
    EXPECT_EQ(roles.copy.mode, copy_mode::storage);
    EXPECT_EQ(roles.receive_from.size(), 2U);
}

TEST(volume_roles, refuses_the_same_path_for_send_and_receive_volume) {
    EXPECT_THAT(error_with("/dev/theirs", "/dev/ours"),
                HasSubstr("d.toml:7:10: volume = '/dev/ours': is also the send volume: the "
                          "send and receive volumes must be different"));
    EXPECT_THAT(error_with("/dev/theirs", "/dev/./ours"), HasSubstr("is also the send volume"));
    // The send volume and the receive volume are the same device under two names.
    EXPECT_THAT(error_of("send_volume = \"/dev/null\"\nshared_with = [2]\ncopy = \"storage\"\n"
                         "[[receive]]\nnodes = [3, 4]\nvolume = \"/proc/self/root/dev/null\"\n"),
                HasSubstr("is also the send volume"));
}

TEST(volume_roles, refuses_a_peer_without_receive_volume) {
    EXPECT_THAT(error_with("[3, 4]", "[3]"), HasSubstr("node 4 has no receive volume"));
    EXPECT_THAT(error_with("shared_with = [1, 2]", ""), HasSubstr("node 2 has no receive volume"));
}

TEST(volume_roles, ignores_listed_nodes_that_have_left_the_cluster) {
    const std::string start = "send_volume = '/dev/ours'\ncopy = 'storage'\n";
    const std::string receive = "[[receive]]\nvolume = '/dev/theirs'\n";
    EXPECT_THAT(parse(start + "shared_with = [2, 6]\n" + receive + "nodes = [3, 4, 5]\n")
                    .receive_from.at(0)
                    .nodes,
                testing::ElementsAre(3, 4));
    EXPECT_TRUE(parse(start + "shared_with = [2, 3, 4]\n" + receive + "nodes = [5]\n")
                    .receive_from.empty());
}

TEST(volume_roles, refuses_duplicate_or_local_nodes) {
    EXPECT_THAT(error_with("[3, 4]", "[3, 4, 2]"), HasSubstr("node 2 is listed twice"));
    EXPECT_THAT(error_with("[3, 4]", "[3, 4, 1]"), HasSubstr("node 1 is this node"));
    EXPECT_THAT(error_with("[3, 4]", "[]"), HasSubstr("needs nodes"));
    EXPECT_THAT(error_with("nodes = [3, 4]", ""), HasSubstr("needs nodes"));
    EXPECT_THAT(error_with("[3, 4]", "[0]"), HasSubstr("whole numbers from 1 to 65535"));
    EXPECT_THAT(error_with("[1, 2]", "2"), HasSubstr("must be an array"));
}

TEST(volume_roles, refuses_copy_modes_without_their_keys_and_keys_without_their_mode) {
    EXPECT_THAT(error_with("copy = \"builtin\"", "copy = \"magic\""),
                HasSubstr("\"storage\", \"command\" or \"builtin\""));
    EXPECT_THAT(error_with("copy_target = \"/dev/far\"", ""), HasSubstr("needs copy_target"));
    EXPECT_THAT(error_with("\"builtin\"", "\"command\""),
                HasSubstr("requires copy = \"builtin\", but copy is \"command\""));
    EXPECT_THAT(error_with("copy = \"builtin\"\ncopy_target = \"/dev/far\"", "copy = \"command\""),
                HasSubstr("needs copy_command"));
    EXPECT_THAT(error_with("copy = \"builtin\"\ncopy_target = \"/dev/far\"",
                           "copy = \"command\"\ncopy_command = [\"copy\"]"),
                HasSubstr("absolute path"));
    EXPECT_THAT(error_with("copy = \"builtin\"\ncopy_target = \"/dev/far\"", ""),
                HasSubstr("'copy' is missing"));
    EXPECT_THAT(error_with("\"/dev/far\"", "\"/dev/far\"\ncopy_timeout_ms = 5000"),
                HasSubstr("requires copy = \"command\""));
    EXPECT_THAT(error_with("\"/dev/far\"", "\"/dev/far\"\ncopy_rate_mib_s = 0"),
                HasSubstr("range: it must be between 0.1"));
}

TEST(volume_roles, refuses_a_copy_target_that_has_another_role) {
    EXPECT_THAT(error_with("/dev/far", "/dev/ours"), HasSubstr("is the send volume itself"));
    EXPECT_THAT(error_with("/dev/far", "/dev/theirs"),
                HasSubstr("is a receive volume of this node"));
    EXPECT_THAT(error_with("/dev/far", "far"), HasSubstr("absolute path"));
}

TEST(volume_roles, refuses_roles_combined_with_a_single_volume) {
    EXPECT_THAT(error_of("volume = \"/a\"\nsend_volume = \"/b\"\n"), HasSubstr("one or the other"));
    EXPECT_THAT(error_of("volume = \"/a\"\ncopy = \"storage\"\n"), HasSubstr("send_volume"));
    EXPECT_THAT(error_of("volume = \"/a\"\nshared_with = [2]\n"), HasSubstr("send_volume"));
    EXPECT_THAT(error_of("volume = \"/a\"\ncopy_target = \"/b\"\n"), HasSubstr("copy is not set"));
    EXPECT_THAT(error_of("volume = \"/a\"\n[[receive]]\nnodes = [3]\nvolume = \"/b\"\n"),
                HasSubstr("send_volume"));
    EXPECT_THAT(error_of("send_volume = \"/a\"\nshared_with = [2, 3, 4]\ncopy = \"storage\"\n"),
                HasSubstr("no node reads a copy"));
}

}  // namespace
}  // namespace diskhb::ringd::volume_roles_tests
