// SPDX-License-Identifier: BSD-3-Clause
// From any layout with any damage, and after any prefix of its actions, the planner leads to what
// the owner wants, and then has nothing to do. model_node checks each action that formats.
// --gtest_random_seed=N begins with another seed.
#include <gmock/gmock.h>

#include <random>
#include <regex>

#include "model_node.hpp"
#include "plugin/plan/config_edit.hpp"
#include "plugin/ring/setup/ring_place.hpp"

namespace diskhb::cli::plan_property_tests {
namespace {

// What the owner expects. The story keeps it, without asking the planner.
struct expectation {
    plan::word_list rings;
    std::string mode;  // empty without a quorum disk
    bool has_relay = false;
    bool has_agents = true;  // if there is a Pacemaker
    std::string rule{};      // of the key `services`, if the command chooses it
};

class story {
  public:
    explicit story(unsigned seed) : dice_(seed), node(one_in(2) ? 2 : 4) {
        set_up();
        choose_command();
        damage();
    }

  private:
    std::mt19937 dice_;

  public:
    model_node node;
    plan::setup_wish command;
    expectation expected;

  private:
    bool one_in(unsigned count) { return dice_() % count == 0; }
    bool has_sites() const { return first_.has_sites(); }

    void set_up() {
        first_.volumes =
            one_in(3) ? plan::word_list{"/lun/a", "/lun/b"} : plan::word_list{"/lun/a"};
        if (first_.volumes.size() == 1 && one_in(2)) {
            first_.copy_to = "/lun/remote";
            first_.receive = "/lun/copy";
            node.site = {1};
        }
        if (one_in(2)) {
            first_.with_quorum = true;
            first_.quorum_mode = one_in(2) ? "tie-breaker" : "last-man-standing";
            first_.quorum_volume = first_.all_volumes().size() > 1 ? "/lun/third" : "";
        }
        first_.relay = one_in(4);
        node.has_pacemaker = one_in(2);
        first_.without_agents = node.has_pacemaker && one_in(3);
        expected = {first_.volumes, first_.quorum_mode, first_.relay == true,
                    !first_.without_agents};
        command = first_;
        if (!one_in(8)) {
            node.set_up(first_);
            command = {};
        }
    }

    void lose_lun() {
        auto& volume = expected.rings.at(dice_() % expected.rings.size());
        const bool is_renamed =
            one_in(2) && (expected.mode.empty() || !first_.quorum_volume.empty());
        if (is_renamed) {
            node.dead.insert(std::exchange(volume, "/lun/new"));
        } else {
            node.uuids.erase(volume);
        }
        node.uuids.erase(first_.receive);
        command.volumes = expected.rings;
        command.copy_to = first_.copy_to;
        command.receive = first_.receive;
    }

    void change_rings() {
        if (expected.rings.size() == 2) {
            const auto leaving = expected.rings.begin() + (one_in(2) ? 1 : 0);
            command.remove = true;
            command.volumes = {*leaving};
            expected.rings.erase(leaving);
        } else if (!has_sites()) {
            expected.rings.emplace_back("/lun/b");
            command.volumes = expected.rings;
        }
    }

    void change_quorum() {
        if (expected.mode.empty()) {
            command.quorum_volume = "/lun/third";
        }
        command.without_quorum = !expected.mode.empty() && one_in(2);
        command.with_quorum = !command.without_quorum;
        expected.mode = command.quorum_mode = command.without_quorum           ? ""
                                              : expected.mode == "tie-breaker" ? "last-man-standing"
                                                                               : "tie-breaker";
    }

    void change_nodes() {
        auto& text = node.files.at(model_node::conf_path);
        const auto conf = node.conf();
        if (conf.nodes.size() == 4) {
            text =
                std::regex_replace(text, std::regex(R"( *node \{[^}]*name: n[34]\n[^}]*\}\n)"), "");
        }
        for (unsigned id = 7; conf.nodes.size() == 2 && id <= 8; ++id) {
            std::string entry = fmt::format("node {{\nname: n{0}\nnodeid: {0}\n", id);
            for (unsigned link = 0; ring::is_used(conf, link); ++link) {
                const auto& first = conf.nodes.front().ring_address.at(link);
                entry +=
                    fmt::format("ring{}_addr: {}{}\n", link, first.substr(0, first.size() - 1), id);
            }
            text.insert(text.find("}\nquorum"), entry + "}\n");
            node.site.insert(has_sites() && one_in(2) ? id : 1);
        }
    }

    void change_rule() {
        command.asks_to_close = true;
        expected.rule = "close";
        if (node.files.contains(model_node::config_path)) {
            auto& text = node.files.at(model_node::config_path);
            text = plan::with_key(text, "d.toml", "paths", "services", one_in(3) ? "stay" : "auto");
        }
    }

    void choose_command() {
        if (!command.is_repair()) {
            return;
        }
        switch (dice_() % 8) {
            case 0:
            case 1:
                return lose_lun();
            case 2:
                return change_rings();
            case 3:
                return change_quorum();
            case 4:
                command.relay = expected.has_relay = !expected.has_relay;
                return;
            case 5:
                command.remove = true;
                expected = {};
                return;
            default:
                if (node.has_pacemaker && one_in(2)) {
                    return change_rule();
                }
                // More nodes may need longer timeouts of the device, which the owner sets.
                return expected.mode.empty() ? change_nodes() : void();
        }
    }

    // The command that drops a ring repairs nothing else.
    void damage() {
        if (node.enabled.empty() || command.drops_ring()) {
            return;
        }
        for (const auto& unit : std::set(node.enabled)) {
            if (one_in(5)) {
                node.enabled.erase(unit);
            }
            if (one_in(5)) {
                node.stop(unit);
            }
        }
        const unsigned link = *node.links.rbegin();
        if (one_in(5)) {
            node.links.erase(link);
        }
        if (one_in(6)) {
            auto& text = node.files.at(model_node::conf_path);
            text = undone(text, node.conf(), {link}, false, {text, text});
        }
        if (one_in(6)) {
            node.files.erase(traffic::relay_drop_in);
        }
        node.has_pacemaker |= one_in(3);
        if (command.is_repair() && expected.rings.size() == 2 && one_in(2)) {
            const auto& volume = expected.rings.at(dice_() % 2);
            one_in(2) ? void(node.dead.insert(volume)) : void(node.uuids.erase(volume));
        }
    }

    plan::setup_wish first_;
};

void expect_ring(const model_node& node, const health::ring_layout& ring) {
    EXPECT_TRUE(ring::is_used(node.conf(), ring.link) && node.links.contains(ring.link));
    EXPECT_TRUE(node.serves(ring.link) || node.uuid_of(ring.volume).empty()) << ring.volume;
    if (!ring.sites) {
        return;
    }
    health::node_set there;
    for (const auto& each : node.conf().nodes) {
        if (!node.site.contains(each.node_id)) {
            there.insert(each.node_id);
        }
    }
    EXPECT_EQ(ring.sites->there, there);
    // diskhbd ignores the nodes that have left.
    auto read = node.served.at(ring.link).first.sites.value_or(health::site_lists()).there;
    std::erase_if(read, [&](auto id) { return node.conf().find_node(id) == nullptr; });
    EXPECT_EQ(read, there);
    EXPECT_EQ(node.uuid_of(ring.copy_target), node.uuid_of(ring.volume));
}

void expect_state(const model_node& node, const story& told) {
    const auto& expected = told.expected;
    const auto layout = health::layout_in(node.config());
    plan::word_list volumes;
    std::set<std::string> units;
    for (const auto& ring : layout.rings) {
        volumes.push_back(ring.volume);
        units.insert({"diskhbd", "diskhb-watch", ring.sites ? "diskhb-copyd" : "diskhbd"});
        expect_ring(node, ring);
    }
    EXPECT_EQ(volumes, expected.rings);
    EXPECT_EQ(node.links.size(), volumes.size() + 1);
    EXPECT_EQ(node.served.size(), volumes.size());
    EXPECT_EQ(node.counts_device, !expected.mode.empty());
    EXPECT_EQ(node.conf().has_our_device(), node.counts_device);
    if (node.counts_device) {
        units.insert("diskhb-quorumd");
        EXPECT_EQ(node.voting.mode, expected.mode);
        EXPECT_EQ(node.voting_uuid, node.uuid_of(node.voting.volumes.front()));
    }
    EXPECT_EQ(node.enabled, units);
    EXPECT_EQ(node.running, units);
    EXPECT_EQ(!node.served.empty() && node.loaded.has_relay, expected.has_relay);
    EXPECT_EQ(node.files.contains(traffic::relay_drop_in), expected.has_relay);
    if (!expected.rule.empty()) {
        EXPECT_EQ(layout.service_rule, expected.rule);
        EXPECT_EQ(node.loaded.service_rule, expected.rule);
    }
    // A command with --volume creates the agents unless it declines them.
    if (expected.has_agents || told.command.is_repair()) {
        EXPECT_EQ(node.agents.contains("ring"),
                  node.has_pacemaker && expected.has_agents && !volumes.empty());
    }
    EXPECT_TRUE(node.counts_device || !node.agents.contains("quorum"));
    EXPECT_FALSE(node.files.contains(std::string(model_node::conf_path) + quorumd::planned_suffix));
}

void expect_to_finish(model_node node, const story& told) {
    node.set_up(told.command);
    expect_state(node, told);
    for (const auto& wish :
         {told.command, told.expected.rings.empty() ? told.command : plan::setup_wish()}) {
        const auto again = setup::plan_for(node.survey(wish));
        EXPECT_FALSE(again.changes_anything()) << actions_of(again);
    }
}

class plan_property : public testing::Test {
  protected:
    static void for_seeds(unsigned count, const std::function<void(const story&)>& check) {
        const auto first = static_cast<unsigned>(GTEST_FLAG_GET(random_seed));
        for (unsigned seed = first; seed < first + count && !HasFailure(); ++seed) {
            SCOPED_TRACE(fmt::format("seed {}", seed));
            EXPECT_NO_THROW(check(story(seed)));
        }
    }
};

TEST_F(plan_property, leads_to_the_wanted_state_and_then_has_nothing_to_do) {
    for_seeds(120, [](const story& told) { expect_to_finish(told.node, told); });
}

TEST_F(plan_property, finishes_the_work_after_any_prefix_of_its_actions) {
    for_seeds(14, [](const story& told) {
        for (int actions = 1; !HasFailure(); ++actions) {
            SCOPED_TRACE(fmt::format("killed after {} actions", actions));
            auto node = told.node;
            if (node.set_up(told.command, actions)) {
                break;
            }
            expect_to_finish(node, told);
        }
    });
}

}  // namespace
}  // namespace diskhb::cli::plan_property_tests
