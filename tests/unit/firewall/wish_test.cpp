// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/firewall/wish.hpp"

#include <gmock/gmock.h>

#include "plugin/firewall/detour_table.hpp"

namespace diskhb::firewall::wish_tests {
namespace {

using action = net::routing_rule::action;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

constexpr auto add = kernel_step::verb::add;
constexpr auto remove = kernel_step::verb::remove;
constexpr net::ip_address own{net::ip_family::v4, {192, 0, 2, 1}};
constexpr net::ip_address other{net::ip_family::v4, {192, 0, 2, 2}};
constexpr held_address held{7, own};
constexpr net::routing_rule exemption{net::ip_family::v4, 21, action::skip};
constexpr net::routing_rule lookup{net::ip_family::v4, 22, action::look_up};

net::prefix_route route_in(std::uint32_t table_id, std::uint32_t mtu_bytes = 1500) {
    return {{other, 32}, {}, 7, own, mtu_bytes, 1, table_id};
}

kernel_wish whole() {
    return {.addresses = {held}, .rules = {exemption, lookup}, .routes = {route_in(1)}};
}

TEST(wish_test, adds_a_route_after_its_source_and_its_rules) {
    EXPECT_THAT(steps_between({}, whole()),
                ElementsAre(kernel_step{add, held}, kernel_step{add, exemption},
                            kernel_step{add, lookup}, kernel_step{add, route_in(1)}));
}

TEST(wish_test, removes_an_exemption_only_after_the_lookup_behind_it) {
    EXPECT_THAT(steps_between(whole(), {}),
                ElementsAre(kernel_step{remove, route_in(1)}, kernel_step{remove, lookup},
                            kernel_step{remove, exemption}, kernel_step{remove, held}));
}

TEST(wish_test, restores_all_of_an_unchanged_wish_and_removes_nothing) {
    EXPECT_EQ(steps_between(whole(), whole()), steps_between({}, whole()));
    EXPECT_THAT(steps_between({}, {}), IsEmpty());
}

TEST(wish_test, makes_the_new_way_before_it_removes_the_old_one) {
    EXPECT_THAT(steps_between({.routes = {route_in(0)}}, {.routes = {route_in(1)}}),
                ElementsAre(kernel_step{add, route_in(1)}, kernel_step{remove, route_in(0)}));
}

TEST(wish_test, removes_a_route_before_it_adds_the_same_with_another_mtu) {
    EXPECT_THAT(steps_between({.routes = {route_in(1)}}, {.routes = {route_in(1, 1300)}}),
                ElementsAre(kernel_step{remove, route_in(1)}, kernel_step{add, route_in(1, 1300)}));
}

TEST(detour_table_test, is_absent_without_a_detour) {
    EXPECT_EQ(detour_table(whole(), {}, {own}), nft_table());
}

TEST(detour_table_test, lets_routes_expire_that_are_no_longer_wanted) {
    const auto wanted = detour_table({.routed = {"dhb0r"}}, {"dhb0r"}, {});
    const auto left = detour_table({}, {"dhb0r"}, {});
    EXPECT_THAT(wanted.chains, HasSubstr(R"(oifname "dhb0r" oifname != @renewed)"));
    EXPECT_THAT(wanted.sets.at("renewed"), ElementsAre("dhb0r"));
    EXPECT_EQ(left.chains, wanted.chains);
    EXPECT_THAT(left.sets.at("renewed"), IsEmpty());
}

TEST(detour_table_test, exempts_the_cluster_before_it_diverts) {
    const auto chains =
        detour_table({.diverted = {{"eth0", "meta l4proto 6", 1}}}, {}, {other}).chains;
    const auto diverting = chains.find(R"(oifname "eth0")");
    ASSERT_NE(diverting, std::string::npos);
    EXPECT_THAT(chains.substr(0, diverting), HasSubstr("ip daddr 192.0.2.2 accept"));
    EXPECT_THAT(chains, Not(HasSubstr("chain taken")));
}

TEST(detour_table_test, gives_the_diversions_of_a_ring_one_way_with_the_smallest_mtu) {
    const auto ways = ways_of({{"eth0", "", 1, 7, 9000}, {"eth1", "", 1, 7, 1500}});
    ASSERT_EQ(ways.routes.size(), 2U) << "one for each version of IP";
    ASSERT_EQ(ways.rules.size(), 2U);
    EXPECT_EQ(ways.routes[0].mtu_bytes, 1500U);
    EXPECT_EQ(ways.routes[0].table_id, 217011U);
    EXPECT_EQ(ways.rules[0].table_id, 217011U);
    EXPECT_EQ(ways.rules[0].priority, 26U);
    EXPECT_EQ(ways.rules[0].mark, 0xdb000000);
}

TEST(detour_table, is_not_given_to_nft_with_a_name_that_it_would_misread) {
    for (const std::string name : {"la\"n0", "eth*", "a\\", "lan0", "$(x);{ä}"}) {
        kernel_wish diverting;
        diverting.diverted.emplace_back().port = name;
        kernel_wish taking;
        taking.taken[name].addresses = {other};
        for (const auto& table : {detour_table(diverting, {}, {}), detour_table(taking, {}, {}),
                                  detour_table({}, {name}, {})}) {
            EXPECT_EQ(why_unwritable(table).empty(), name == "lan0" || name[0] == '$') << name;
        }
    }
}

}  // namespace
}  // namespace diskhb::firewall::wish_tests
