// SPDX-License-Identifier: BSD-3-Clause
// The standings in the notes, and what makes nodes alike.
#include "plugin/paths/policy/likeness.hpp"

#include <gtest/gtest.h>

namespace diskhb::paths_sim::likeness_tests {
namespace {

using diskhb::notes::network_report;
using diskhb::notes::standing;
using enum diskhb::notes::standing;
using notes::path_view;

// With a network of clients for each standing.
path_view view_with(const std::vector<standing>& standings) {
    path_view view;
    network_report& report = view.report.emplace();
    report.split = {.call_sign = 4711};
    for (const standing each : standings) {
        const auto number = static_cast<std::uint8_t>(report.networks.size());
        report.networks.push_back(
            {.key = {100U + number, number},
             .clients = net::client_sign::possible,
             .stands = each,
             .own_address = net::ip_address{net::ip_family::v4, {10, number, 0, 1}}});
    }
    return view;
}

bool are_alike(const std::vector<path_view>& all) {
    paths::view_map views;
    for (const path_view& each : all) {
        views.emplace(views.size() + 1, &each);
    }
    return !paths::odd_node(views, config::proxmox_state::none);
}

path_view as_read(const path_view& view) {
    return notes::parse_path_view(encode(view).bytes()).value_or(path_view());
}

TEST(likeness, is_to_be_served_or_to_share_one_loss) {
    const std::array all{unknown, hears, relayed, no_carrier, silent, lossy};
    const auto is_served = [](standing one) { return one == hears || one == relayed; };
    for (const standing one : all) {
        for (const standing other : all) {
            const bool is_shared = one == other && (one == no_carrier || one == silent);
            const bool is_wanted = is_shared || (is_served(one) && is_served(other));
            const path_view first = view_with({hears, one});
            const path_view second = view_with({hears, other});
            EXPECT_EQ(are_alike({first, second}), is_wanted);
            EXPECT_EQ(are_alike({first, second, second}),
                      is_wanted || (one == lossy && other == lossy));
        }
    }
}

TEST(likeness, a_lost_carrier_proves_nothing_if_the_addresses_go_with_it) {
    config::path_rules settings;
    settings.node_id = 1;
    settings.votes = {{1, 1}, {2, 1}, {3, 1}};
    const auto is_proven_with = [&](standing stands, bool loses_addresses) {
        const path_view other = view_with({stands});
        path_view last = view_with({stands});
        last.report->networks.at(0).loses_addresses = loses_addresses;
        last = as_read(last);
        config::vote_count votes;
        votes.needed = 2;
        return is_proven(paths::map_of(settings, {{1, &other}, {2, &other}, {3, &last}}, votes, {},
                                       config::proxmox_state::none)
                             .verdict);
    };
    for (const standing each : {no_carrier, relayed, silent, hears}) {
        EXPECT_TRUE(is_proven_with(each, false));
        EXPECT_EQ(is_proven_with(each, true), each == silent || each == hears);
    }
}

TEST(likeness, needs_each_network_on_each_node) {
    EXPECT_FALSE(are_alike({view_with({hears, hears}), view_with({hears})}));
    EXPECT_FALSE(are_alike({view_with({hears}), path_view()}));
    EXPECT_FALSE(are_alike({path_view(), path_view()}));
}

TEST(likeness, counts_storage_like_clients) {
    path_view first = view_with({hears, no_carrier});
    path_view second = view_with({hears, unknown});
    for (path_view* const each : {&first, &second}) {
        each->report->networks[1].clients = net::client_sign::none;
    }
    EXPECT_TRUE(are_alike({first, second}));
    second.report->networks[1].has_storage = true;
    EXPECT_FALSE(are_alike({first, as_read(second)}));
}

TEST(likeness, sums_up_the_networks_for_which_a_note_has_no_room) {
    for (const standing most : {hears, no_carrier}) {
        std::vector standings(40, most);
        const path_view own = view_with(standings);
        ASSERT_LT(as_read(own).report->networks.size(), 20U);
        EXPECT_TRUE(are_alike({own, as_read(own)}));
        standings[30] = silent;
        EXPECT_FALSE(are_alike({own, as_read(view_with(standings))}));
    }
}

// Version 0.7.0 writes 1 or 3 there.
TEST(standings, ignore_the_lowest_bits_beside_the_gate) {
    path_view view = view_with({hears, silent});
    view.report->split->gate = notes::ring_gate::suspended;
    path_view without_split = view;
    without_split.report->split.reset();
    const node_note note = encode(view);
    for (const std::byte bits : {std::byte{1}, std::byte{3}}) {
        std::vector bytes(note.bytes().begin(), note.bytes().end());
        bytes.at(encode(without_split).bytes().size()) |= bits;
        EXPECT_EQ(notes::parse_path_view(bytes), view);
    }
}

TEST(standings, survive_the_note_and_are_unknown_where_it_is_cut_off) {
    path_view view = view_with({hears, lossy, relayed});
    view.report->networks[1].own_address = net::parse_ip_address("fd00::1");
    view.report->networks[2].own_address.reset();
    EXPECT_EQ(as_read(view), view);
    const node_note note = encode(view);
    for (std::size_t size = 0; size < note.bytes().size(); ++size) {
        const auto cut = notes::parse_path_view(note.bytes().first(size));
        EXPECT_TRUE(!cut || !cut->report || cut->report->networks.back().stands == unknown) << size;
    }
}

}  // namespace
}  // namespace diskhb::paths_sim::likeness_tests
