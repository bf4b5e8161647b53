// SPDX-License-Identifier: BSD-3-Clause
// Unusual files that Corosync accepts. The tests of the plans have the usual ones.
#include "plugin/plan/conf_edit.hpp"

#include <gmock/gmock.h>

#include "support/config_error.hpp"

namespace diskhb::cli::conf_edit_tests {
namespace {

using namespace std::string_literals;

corosync::corosync_conf conf_of(const std::string& text) {
    return corosync::parse_corosync_conf(text, "f");
}

corosync::corosync_conf with_device(const std::string& text) {
    conf_change change;
    change.device = {1, 5000, 15000};
    return conf_of(edited(text, conf_of(text), change));
}

std::string without_link_1(const std::string& text) {
    return undone(text, conf_of(text), {1}, false, {text, text});
}

TEST(conf_edit, removes_each_line_of_a_repeated_key) {
    const auto conf = with_device("quorum {\nprovider: p\ntwo_node: 1\ntwo_node: 1\n}\n");
    EXPECT_TRUE(conf.has_our_device());
    EXPECT_EQ(conf.find("quorum.two_node"), std::nullopt);
}

TEST(conf_edit, does_not_lower_a_number_with_a_sign) {
    const std::string text = "totem {\njoin: +900\n}\n";
    conf_change change;
    change.ring_link = 1;
    change.timers.join_ms = 150;
    EXPECT_EQ(conf_of(edited(text, conf_of(text), change)).totem.join_ms, 900U);
}

TEST(conf_edit, counts_no_brace_in_a_line_that_corosync_skips) {
    for (const auto& line : {"\0 a {\n"s, "\xa0# a {\n"s, "\0}\n"s}) {
        EXPECT_EQ(without_link_1("totem {\ninterface {\nlinknumber: 1\n" + line + "}\nx: 1\n}\n"),
                  "totem {\nx: 1\n}\n");
    }
}

TEST(conf_edit, removes_ring_addresses_only_from_the_nodelist) {
    const std::string text = "notes {\nring1_addr: a\n}\n";
    EXPECT_EQ(without_link_1(text), text);
}

TEST(conf_edit, refuses_to_take_a_key_with_a_dot_for_its_section) {
    const auto refusal = testing::ContainsRegex("^f:[12]: the key of .* has a dot; write it in");
    for (const auto* const text :
         {"totem.interface.1.mcastport: 7\n", "totem {\ninterface.1.mcastport: 7\n}\n"}) {
        EXPECT_THAT(test::config_error_of([&] { without_link_1(text); }), refusal);
    }
    EXPECT_THAT(test::config_error_of([] { with_device("quorum.provider: p\n"); }), refusal);
    EXPECT_TRUE(with_device("a.b: 1\nquorum {\nprovider: p.q\n}\n").has_our_device());
}

}  // namespace
}  // namespace diskhb::cli::conf_edit_tests
