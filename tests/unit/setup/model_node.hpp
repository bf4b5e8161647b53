// SPDX-License-Identifier: BSD-3-Clause
// A node in memory, on which the actions of a plan take effect: its files, LUNs, units, daemons,
// Corosync and Pacemaker. The other nodes are healthy, and agree with it.
#pragma once

#include <gtest/gtest.h>

#include "plan_fixture.hpp"
#include "plugin/host/units.hpp"
#include "plugin/quorum/keys/quorum_config.hpp"
#include "plugin/traffic/relay/setup/relay_plan.hpp"

namespace diskhb::cli {

class model_node {
  public:
    static constexpr const char* conf_path = corosync_path_default;
    static constexpr const char* config_path = daemon::config_path_default;

    explicit model_node(unsigned nodes) { files[conf_path] = plain_cluster(nodes).conf_text; }

    corosync::corosync_conf conf() const {
        return corosync::parse_corosync_conf(files.at(conf_path), conf_path);
    }
    host_config config() const {
        return files.contains(config_path) ? parse_host_config(files.at(config_path), config_path)
                                           : host_config();
    }
    std::string uuid_of(const std::string& path) const {
        return uuids.contains(path) && !dead.contains(path) ? uuids.at(path) : "";
    }
    // Whether diskhbd has opened the volume that is there now.
    bool serves(unsigned link) const {
        if (!served.contains(link)) {
            return false;
        }
        const auto& [ring, uuid] = served.at(link);
        return !uuid.empty() && uuid == uuid_of(ring.volume);
    }

    plan::plan_facts survey(const plan::setup_wish& wish, const plan::word_list& fresh = {}) const {
        auto input = plain_cluster(2);
        input.wish = wish;
        input.volumes.fresh = fresh;
        survey_files(input);
        survey_cluster(input);
        survey_daemons(input);
        survey_luns(input);
        return input;
    }

    // As the job does it. Returns false if it is killed, after this number of actions.
    bool set_up(const plan::setup_wish& wish, int actions_left = INT_MAX) {
        const auto take = [&](const std::vector<plan::setup_action>& actions) {
            return std::ranges::all_of(actions, [&](const plan::setup_action& action) {
                return actions_left-- > 0 && (perform(action, wish), true);
            });
        };
        plan::word_list fresh;
        for (bool has_next = true; has_next;) {
            auto input = survey(wish, fresh);
            const auto first = plan_or_throw(input);
            fresh = input.volumes.fresh;
            if (!take(first.format)) {
                return false;
            }
            survey_luns(input);
            if (first.needs_all) {
                input.others.site = site;
                input.others.drop_device = first.next != nullptr;
                input.others.agreed = plan_or_throw(input).new_conf;
            }
            const auto plan = plan_or_throw(input);
            if (!std::ranges::all_of(plan.steps, take, &plan::setup_step::actions)) {
                return false;
            }
            has_next = plan.next != nullptr;
        }
        return true;
    }

    void start(const std::string& unit) {
        const auto layout = health::layout_in(config());
        if (!running.insert(unit).second) {
            return;
        }
        if (unit == "diskhbd") {
            for (const auto& ring : layout.rings) {
                served[ring.link] = {ring, uuid_of(ring.volume)};
            }
            loaded = layout;
        } else if (unit == "diskhb-quorumd" && layout.quorum) {
            voting = *layout.quorum;
            voting_uuid = uuid_of(voting.volumes.front());
        }
    }
    void stop(const std::string& unit) {
        running.erase(unit);
        if (unit == "diskhbd") {
            served.clear();
        }
    }
    void reload_corosync() {
        const auto now = conf();
        links = health::state_of({}, now, {}, {}).written_links;
        if (std::exchange(counts_device, now.has_our_device()) && !counts_device) {
            stop("diskhb-quorumd");
        }
    }

    std::map<std::string, std::string> files;
    std::map<std::string, std::string> uuids;  // any other LUN is empty
    std::set<std::string> dead;
    std::set<std::string> enabled;
    std::set<std::string> running;
    health::node_set site;
    std::set<unsigned> links{0};  // of the running Corosync
    bool counts_device = false;
    std::map<unsigned, std::pair<health::ring_layout, std::string>> served;  // with the uuid
    health::layout loaded;                                                   // by diskhbd
    health::quorum_layout voting;
    std::string voting_uuid;
    bool has_pacemaker = false;
    std::set<std::string> agents;

  private:
    static plan::setup_plan plan_or_throw(const plan::plan_facts& input) {
        auto plan = setup::plan_for(input);
        if (!plan.obstacles.empty()) {
            throw setup_error(plan.obstacles.front());
        }
        return plan;
    }

    std::string beside_conf(const char* suffix) const {
        const auto found = files.find(std::string(conf_path) + suffix);
        return found == files.end() ? "" : found->second;
    }

    void survey_files(plan::plan_facts& input) const {
        set_conf(input, files.at(conf_path));
        input.config = config();
        if (input.config.text && !beside_conf(plan::before_suffix).empty() &&
            !beside_conf(plan::with_suffix).empty()) {
            input.record = {beside_conf(plan::before_suffix), beside_conf(plan::with_suffix)};
        }
        input.planned_text = beside_conf(quorumd::planned_suffix);
        input.host.has_relay_drop_in = files.contains(traffic::relay_drop_in);
        input.pacemaker.runs = has_pacemaker;
        std::string resources;
        for (const auto& type : agents) {
            resources +=
                fmt::format("<primitive id='diskhb-{0}' provider='diskhb' type='{0}'/>", type);
        }
        if (has_pacemaker) {
            input.pacemaker.cib =
                "<configuration><resources>" + resources + "</resources></configuration>";
        }
    }

    void survey_cluster(plan::plan_facts& input) const {
        auto& cluster = input.cluster = {};
        auto& votes = cluster.votes.emplace();
        votes.has_device = counts_device;
        votes.needed = static_cast<unsigned>(input.conf.nodes.size() / 2 + 1);
        for (const auto& node : input.conf.nodes) {
            cluster.names[node.node_id] = node.name;
            votes.members[node.node_id] = 1;
            cluster.notes[node.node_id];
            auto& view = cluster.views[node.node_id];
            view.corosync = watch::corosync_state::running;
            for (const auto& other : input.conf.nodes) {
                view.others.push_back({other.node_id, true, true, false});
            }
        }
        if (running.contains("diskhb-quorumd") && input.conf.has_our_device() &&
            input.config.text) {
            auto& quorum = cluster.quorum.emplace();
            quorum.mode = voting.mode;
            quorum.volumes.emplace_back().path = voting.volumes.front();
            quorum.volume_set.emplace().uuids.assign(voting_uuid.empty() ? 0 : 1, voting_uuid);
        }
    }

    void survey_daemons(plan::plan_facts& input) const {
        using enum health::ring_condition;
        input.running.links = links;
        for (const auto& [link, opened] : served) {
            auto& ring = input.running.rings[link];
            ring = {opened.first, serves(link) ? working : opened.second.empty() ? starting : lost};
            input.cluster.views[1].rings.push_back(
                {static_cast<std::uint8_t>(link), serves(link), 0, ring.ring.interface, ""});
        }
        input.running.has_relay = !served.empty() && loaded.has_relay;
        input.running.service_rule =
            served.empty() ? std::nullopt : std::optional(loaded.service_rule);
        input.host.running_units = running;
        std::ranges::set_intersection(
            running, enabled,
            std::inserter(input.host.active_units, input.host.active_units.end()));
    }

    void survey_luns(plan::plan_facts& input) const {
        auto& volumes = input.volumes;
        volumes.uuids = uuids;
        for (const auto& path : dead) {
            volumes.uuids.erase(path);
            volumes.problems.try_emplace(path, exit_volume, path + " is dead");
        }
        std::ranges::copy_if(input.wish.all_volumes(), std::back_inserter(volumes.fresh),
                             [&](const auto& path) { return !uuids.contains(path); });
    }

    void format(const plan::word_list& words, const plan::setup_wish& wish) {
        const auto& volume = words.at(2);
        EXPECT_EQ(std::ranges::count(wish.all_volumes(), volume), 1) << volume << " is not named";
        EXPECT_EQ(uuid_of(volume), "") << volume << " is overwritten";
        uuids[volume] =
            words.at(3) == "--copy-of" ? uuid_of(words.at(4)) : std::to_string(++formats_);
        // The other site does the same for this site's copy.
        if (wish.has_sites()) {
            uuids[wish.receive] = "theirs";
        }
        // diskhbd waits for its first volume.
        for (auto& [link, opened] : served) {
            opened.second = opened.second.empty() ? uuid_of(opened.first.volume) : opened.second;
        }
    }

    void systemctl(const std::string& verb, const std::string& unit, bool is_now) {
        const bool was_running = running.contains(unit);
        if (verb == "enable") {
            enabled.insert(unit);
        } else if (verb == "disable") {
            enabled.erase(unit);
        } else if (verb == "reload" && was_running) {
            const auto now = health::layout_in(config());
            loaded.service_rule = now.service_rule;
            for (auto& [link, opened] : served) {
                opened.first.sites =
                    now.ring(link) == nullptr ? std::nullopt : now.ring(link)->sites;
            }
        }
        const bool restarts = verb == "restart" || (verb == "try-restart" && was_running);
        if (restarts || verb == "stop" || (verb == "disable" && is_now)) {
            stop(unit);
        }
        if (restarts || (verb == "enable" && is_now)) {
            start(unit);
        }
    }

    void change_cib(const plan::word_list& words) {
        for (const char* const type : {"ring", "quorum"}) {
            const auto has = [&](const std::string& text) { return words.back().contains(text); };
            if (words.at(1) == "--create" && has(fmt::format("type=\"{}\"", type))) {
                agents.insert(type);
            } else if (has(fmt::format("primitive[@id='diskhb-{}']", type))) {
                agents.erase(type);
            }
        }
    }

    void change_files(const plan::word_list& words) {
        if (words.front() == "cp" && words.back() != "--attributes-only") {
            files[words.at(3)] = files.at(words.at(2));
        } else if (words.front() == "mv" || words.front() == "rm") {
            std::ranges::for_each(words, [&](const auto& path) { files.erase(path); });
        }
    }

    void perform(const plan::setup_action& action, const plan::setup_wish& wish) {
        const auto& words = action.command;
        if (!action.file.empty()) {
            files[action.file] = action.content;
        }
        if (words.empty()) {
            return;
        }
        if (words.at(1) == "format") {
            format(words, wish);
        } else if (words.front() == "corosync-cfgtool") {
            EXPECT_TRUE(counts_device || !conf().has_our_device() ||
                        running.contains("diskhb-quorumd"))
                << "Corosync expects votes that nobody casts";
            reload_corosync();
        } else if (words.front() == "cibadmin") {
            change_cib(words);
        } else if (words.front() == "systemctl") {
            for (const auto& word : std::span(words).subspan(2)) {
                if (word.ends_with(".service")) {
                    systemctl(words.at(1), word.substr(0, word.find('.')), words.at(2) == "--now");
                }
            }
        } else {
            change_files(words);
        }
    }

    unsigned formats_ = 0;
};

}  // namespace diskhb::cli
