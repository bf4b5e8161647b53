// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/setup_job.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "base/crc32c.hpp"
#include "plugin/control/quorum_status.hpp"
#include "plugin/host/corosync_answer.hpp"
#include "plugin/host/file.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/host/service_account.hpp"
#include "plugin/ring/setup/former_rings.hpp"
#include "plugin/setup/conf_steps.hpp"
#include "plugin/setup/former_name.hpp"
#include "plugin/setup/setup_steps.hpp"
#include "plugin/setup/setup_survey.hpp"
#include "plugin/setup/team.hpp"
#include "plugin/setup/volume_survey.hpp"
#include "plugin/setup/wanted_layout.hpp"
#include "plugin/sites/setup/sites.hpp"
#include "plugin/status/facts/cluster_survey.hpp"
#include "plugin/text/interrupt.hpp"
#include "plugin/text/waiting.hpp"
#include "plugin/volume/tools/key_maker.hpp"

namespace diskhb::setup {
namespace {

using namespace std::chrono_literals;

constexpr auto meeting_timeout = 12h;  // the administrator may take a break between two nodes
constexpr auto command_timeout = 300s;
constexpr auto state_timeout = 90s;         // longer than `take`, for which a first vote may wait
constexpr std::size_t networks_max = 4000;  // that fit one message

bool is_done_by_another(const plan::setup_action& action) {
    return !action.is_done_if.empty() &&
           daemon::run_one({action.is_done_if}, command_timeout).problem.empty();
}

void perform(const std::vector<plan::setup_action>& actions) {
    for (const auto& action : actions) {
        if (!action.authkey.empty()) {
            volume::make_key_file(action.file, action.authkey);
        } else if (action.is_key) {
            volume::write_key_file(action.file, action.content);
        } else if (!action.file.empty()) {
            cli::make_folder(std::filesystem::path(action.file).parent_path());
            cli::replace_file(action.file, action.content);
        }
        if (action.command.empty()) {
            continue;
        }
        const auto done = daemon::run_one({action.command, "", true}, command_timeout);
        if (!done.problem.empty() && !action.may_fail && !is_done_by_another(action)) {
            throw setup_error(exit_failed,
                              fmt::format("{} failed: {}",
                                          action.command.front() == "sh"
                                              ? action.command.at(3)
                                              : daemon::command_line(action.command).substr(0, 120),
                                          done.problem));
        }
    }
}

// After a failure, whose error says more.
void try_all(const std::vector<plan::setup_action>& actions) {
    for (auto action : actions) {
        action.may_fail = true;
        perform({action});
    }
}

// Two sites may have a command each, with other paths.
std::uint32_t paths_digest_of(const plan::setup_wish& wish) {
    if (!wish.is_sent_by_ssh || wish.has_sites()) {
        return 0;
    }
    const auto paths = daemon::command_line(wish.all_volumes());
    return crc32c_of(std::as_bytes(std::span(paths)));
}

class setup_job {
  public:
    setup_job(plan::plan_facts input, const job_report& report)
        : input_(std::move(input)),
          plan_(plan_for(input_)),
          report_(report),
          own_id_(input_.node.value_or(corosync::conf_node()).node_id),
          leader_(own_id_),
          names_(input_.cluster.names),
          team_(names_, own_id_) {}

    void run(bool together) {
        try {
            output_.needs_all = input_.running.links && meet(together || plan_.needs_all);
            output_.waiting_for.clear();
            tell("running");
            agree(output_.needs_all);
            take_steps();
            if (plan_.next) {
                agree(true);
                take_steps();
            }
            tell(output_.waiting_for.empty() ? "done" : "waiting");
        } catch (const setup_error& problem) {
            output_.error =
                problem.what() + std::string(output_.changed
                                                 ? "; fix the cause, and run the same command again"
                                                 : "");
            output_.exit_code = problem.exit_code();
            tell("failed");
        }
    }

  private:
    using messages = std::map<std::uint32_t, team_message>;

    void tell(const char* state) {
        output_.state = state;
        report_(output_);
    }

    // A node whose plan does not need the others still joins those who wait for it.
    bool meet(bool must) {
        const auto began = std::chrono::steady_clock::now();
        return team_.meet(plan_.request, must, [&](const team::requests& waiting) {
            if (cli::interrupted || std::chrono::steady_clock::now() - began > meeting_timeout) {
                throw setup_error(exit_failed,
                                  "the wait for the other nodes has ended; nothing was changed");
            }
            plan::word_list missing;
            for (const auto& [node_id, name] : names_) {
                if (const auto found = waiting.find(node_id); found == waiting.end()) {
                    missing.push_back(name);
                } else if (found->second != plan_.request) {
                    missing.push_back(fmt::format("{} (which waits with other options: {})", name,
                                                  found->second));
                }
            }
            if (waiting.contains(own_id_) && missing != output_.waiting_for) {
                output_.waiting_for = missing;
                tell("waiting");
            }
        });
    }

    // Does the work on this node, and waits until all nodes have done theirs. Throws the first
    // error of any of them.
    messages step(const std::function<void(team_message&)>& work) {
        team_message own;
        try {
            if (cli::interrupted) {
                throw setup_error(exit_failed, "interrupted");
            }
            work(own);
        } catch (const setup_error& problem) {
            own.error = problem.what();
            own.exit_code = problem.exit_code();
        }
        auto all = team_.exchange(own);
        for (const auto& [node_id, message] : all) {
            if (!message.error.empty()) {
                throw setup_error(
                    std::clamp(message.exit_code, exit_failed, exit_unsafe),
                    (all.size() > 1 ? names_.at(node_id) + ": " : "") + message.error);
            }
        }
        return all;
    }

    void plan_again() {
        plan_ = plan_for(input_);
        if (!plan_.obstacles.empty()) {
            throw setup_error(plan_.obstacles.front());
        }
    }

    void record(const std::string& what, const messages& all) {
        if (std::ranges::any_of(all, [](const auto& each) { return each.second.has_acted; })) {
            output_.changed = true;
            output_.steps.push_back(what);
            tell("running");
        }
    }

    // Checks on all nodes before the first change, then chooses the values for all.
    void agree(bool is_outdated) {
        const auto checked = step([&](team_message& own) {
            if (is_outdated) {
                const auto fresh = input_.volumes.fresh;
                input_ = survey_for_plan(input_.wish);
                // Those that the first round has formatted.
                if (output_.changed) {
                    input_.volumes.fresh = fresh;
                }
            }
            plan_again();
            test_conf();
            own.has_pacemaker = input_.pacemaker.runs;
            own.lacks_agents = !input_.host.programs.contains("ocf:diskhb");
            own.conf = input_.conf_text;
            own.drops_device = plan_.next != nullptr;
            tell_volumes(own);
            tell_former(own);
            own.key_id = input_.seal.key_id;
            own.drawn_key =
                input_.seal.draws_key && !plan_.format.empty() ? volume::random_key() : "";
            std::ranges::transform(input_.host.networks, std::back_inserter(own.networks),
                                   [](const auto& each) { return net::to_string(each); });
            own.networks.resize(std::min(own.networks.size(), networks_max));
        });
        leader_ = std::ranges::max_element(checked, {}, [](const auto& each) {
                      return each.second.has_pacemaker;
                  })->first;
        for (const auto& [node_id, message] : checked) {
            learn_from(message);
        }
        if (std::ranges::any_of(checked,
                                [](const auto& each) { return each.second.has_former_name; })) {
            format_anew(checked);
        } else {
            format_volumes(checked);
        }
        const auto offers = step([&](team_message& own) { make_offer(own); });
        const auto& best = std::ranges::max_element(offers, {}, [](const auto& each) {
                               return each.second.rank;
                           })->second;
        // Where an earlier run has written the file, its daemons must keep running.
        may_undo_ =
            std::ranges::all_of(offers, [](const auto& each) { return each.second.has_acted; });
        step([&](team_message&) {
            if (!input_.wish.remove) {
                compare_volumes(offers, best);
                find_site(offers);
            }
            input_.others.agreed = output_.needs_all ? std::optional(best.conf) : std::nullopt;
            plan_again();
            test_conf();
        });
        output_.price = plan_.price;
        if (!plan_.firewall_command.empty()) {
            output_.firewall_command = plan_.firewall_command;
        }
        std::ranges::copy_if(plan_.notes, std::back_inserter(output_.notes), [&](const auto& each) {
            return !std::ranges::contains(output_.notes, each);
        });
        tell("running");
    }

    void tell_former(team_message& own) const {
        own.former_rings = ring::former_rings_here(input_);
        own.has_former_name = !input_.volumes.former.empty();
    }

    void learn_from(const team_message& message) {
        input_.others.drop_device |= message.drops_device;
        input_.others.lack_agents |= message.lacks_agents;
        for (const auto& text : message.networks) {
            input_.others.networks.push_back(net::parse_ip_prefix(text).value_or(net::ip_prefix()));
        }
        for (const unsigned link : ring::former_rings_here(input_)) {
            if (!std::ranges::contains(message.former_rings, link)) {
                input_.others.kept_links.insert(link);
            }
        }
    }

    void format_anew(const messages& checked) {
        step([&](team_message&) {
            refuse_differences(checked);
            for (const auto& [node_id, message] : checked) {
                for (const auto& volume :
                     finds_sites() ? plan::word_list() : input_.volumes.former) {
                    refuse_other_volume_if(
                        !message.has_former_name || !uuid_in(message, volume).empty(), volume);
                }
            }
        });
        const auto starts = on_writers(input_, "start");
        try {
            record(stop_text, step([&](team_message& own) {
                       own.has_acted = true;
                       perform(on_writers(input_, "stop"));
                   }));
            input_ = without_writers(input_);
            format_volumes(checked);
        } catch (const setup_error&) {
            try_all(starts);
            throw;
        }
    }

    // The node that formats compares itself with all others, and so finds any difference.
    void refuse_differences(const messages& all) const {
        for (const auto& [node_id, message] : all) {
            if (node_id == own_id_ || message.conf.empty()) {
                continue;
            }
            const auto& name = names_.at(node_id);
            if (const auto digest = paths_digest_of(input_.wish);
                digest != 0 && message.paths_digest != 0 && message.paths_digest != digest) {
                throw setup_error(exit_usage,
                                  "a set-up with other volumes runs on " + name +
                                      " at the same time; run only one of the two commands again");
            }
            refuse_other_conf(input_, plan_,
                              corosync::parse_corosync_conf(message.conf, input_.conf.path),
                              "that on " + name);
            // A node that sees a formatted volume has tried its key on that.
            const bool sees_none =
                message.volume_uuid.empty() &&
                std::ranges::count(message.uuids, "") == std::ssize(message.uuids);
            if (!plan_.format.empty() && input_.seal.is_used && input_.volumes.uuids.empty() &&
                sees_none && message.key_id != input_.seal.key_id) {
                throw setup_error(exit_permission,
                                  fmt::format("{} has another key for the volume than this node; "
                                              "copy {} to all nodes, or delete it on all",
                                              name, input_.config.key.file));
            }
        }
    }

    // In the order that version 0.6.0 expects.
    plan::word_list told_volumes() const {
        auto all = input_.wish.all_volumes();
        all.insert(all.begin(), input_.wish.volumes.empty() ? 1 : 0, input_.leading_volume());
        return all;
    }

    void tell_volumes(team_message& own) const {
        for (const auto& volume : told_volumes()) {
            own.uuids.push_back(input_.volumes.uuid_of(volume));
        }
        own.volume_uuid = own.uuids.front();
        own.ring_uuids.resize(corosync::link_count_max);
        for (const auto& ring : plan_.wanted.rings) {
            own.ring_uuids.at(ring.link) = input_.volumes.uuid_of(ring.volume);
        }
        own.log_bytes = input_.volumes.log_bytes;
        own.paths_digest = paths_digest_of(input_.wish);
    }

    // Of the volume that another node writes to; empty if it has none.
    static std::string uuid_on(const team_message& message, unsigned link) {
        return link < message.ring_uuids.size() ? message.ring_uuids[link] : "";
    }

    // What another node sees in the place of one of our volumes.
    std::string uuid_in(const team_message& message, const std::string& volume) const {
        const auto all = told_volumes();
        const auto index = static_cast<std::size_t>(std::ranges::find(all, volume) - all.begin());
        return index < message.uuids.size() ? message.uuids[index] : "";
    }

    std::vector<sites::site_view> site_views(const messages& all) const {
        const auto& wish = input_.wish;
        std::vector<sites::site_view> views;
        for (const auto& [node_id, message] : all) {
            views.push_back(
                {node_id, names_.at(node_id), message.volume_uuid, uuid_in(message, wish.receive),
                 wish.has_target() ? std::optional(uuid_in(message, wish.copy_to)) : std::nullopt,
                 message.log_bytes});
        }
        return views;
    }

    // Each node has the key before the volume needs it, so an interruption leaves none without.
    void keep_drawn_key(const messages& all) const {
        const auto is_drawn = [](const auto& each) { return !each.second.drawn_key.empty(); };
        if (!input_.seal.draws_key || std::ranges::none_of(all, is_drawn)) {
            return;
        }
        if (const auto other = std::ranges::find_if_not(all, is_drawn); other != all.end()) {
            throw setup_error(exit_permission,
                              fmt::format("{} has a key or a volume that this node lacks; map the "
                                          "same LUN, and copy {} to all nodes or delete it on all",
                                          names_.at(other->first), input_.config.key.file));
        }
        volume::write_key_file(input_.config.key.file, all.begin()->second.drawn_key);
    }

    bool finds_sites() const { return input_.wish.has_sites() && output_.needs_all; }

    // Empty volumes cannot be told apart. So one site formats, and all look before the next does.
    void format_volumes(messages seen) {
        const auto what = format_text(input_, plan_);
        for (int round = 0; round < (finds_sites() ? 2 : 1); ++round) {
            const auto views = finds_sites() ? site_views(seen) : std::vector<sites::site_view>();
            const auto next = std::ranges::find_if(views, &sites::site_view::must_format);
            const auto actor = next == views.end() ? leader_ : next->node_id;
            record(views.empty()
                       ? what
                       : "format the empty volumes that " + names_.at(actor) + " writes to",
                   step([&](team_message& own) {
                       refuse_differences(seen);
                       sites::refuse_misfit(views);
                       if (!plan_.format.empty()) {
                           compare_rings(seen);
                           keep_drawn_key(seen);
                       }
                       own.has_acted = !plan_.format.empty() && own_id_ == actor;
                       perform(own.has_acted ? plan_.format : std::vector<plan::setup_action>());
                   }));
            if (finds_sites()) {
                seen = step([&](team_message& own) { look_for_copy(round == 0, views, own); });
            }
        }
    }

    void look_for_copy(bool is_first_site, const std::vector<sites::site_view>& views,
                       team_message& own) {
        const auto& wish = input_.wish;
        const auto before = input_.volumes.uuid_of(wish.receive);
        // The other site's array was replaced, and this is still the copy of the former one.
        const bool is_old =
            !before.empty() && !std::ranges::contains(views, before, &sites::site_view::send);
        cli::wait_while(wish.has_target() ? 0s : state_timeout, false, [&] {
            survey_volumes(input_);
            const auto now = input_.volumes.uuid_of(wish.receive);
            const bool has_come =
                is_old ? !now.empty() && now != before
                       : !now.empty() ||
                             (is_first_site && input_.volumes.uuids.contains(wish.volumes.front()));
            return std::string(has_come || cli::interrupted ? ""
                                                            : "the arrays have not copied yet");
        });
        plan_again();
        tell_volumes(own);
    }

    static void refuse_other_volume_if(bool differs, const std::string& volume) {
        if (differs) {
            throw setup_error(exit_volume,
                              volume +
                                  " is not the volume that the other nodes see; map "
                                  "the same LUN to every node, and name it with --volume");
        }
    }

    // A ring may be dead on some nodes, but must not have two volumes.
    void compare_rings(const messages& all) const {
        for (const auto& ring : plan_.wanted.rings) {
            const auto own = input_.volumes.uuid_of(ring.volume);
            for (const auto& [node_id, message] : all) {
                const auto theirs = uuid_on(message, ring.link);
                refuse_other_volume_if(
                    ring.received.empty() && !own.empty() && !theirs.empty() && theirs != own,
                    ring.volume);
            }
        }
    }

    void compare_volumes(const messages& offers, const team_message& best) const {
        compare_rings(offers);
        const auto& rings = plan_.wanted.rings;
        for (const auto& volume : rings.empty() ? told_volumes() : input_.wish.own_volumes()) {
            const bool is_of_site = std::ranges::any_of(rings, [&](const auto& ring) {
                return !ring.received.empty() && plan::is_among({ring.volume}, volume);
            });
            refuse_other_volume_if(
                !is_of_site && uuid_in(best, volume) != input_.volumes.uuid_of(volume), volume);
        }
    }

    void find_site(const messages& offers) {
        const auto send = input_.volumes.uuid_of(input_.leading_volume());
        site_leader_ = std::ranges::find(offers, send, [](const auto& each) {
                           return each.second.volume_uuid;
                       })->first;
        if (finds_sites()) {
            input_.others.site = sites::site_of(site_views(offers), send);
            return;
        }
        const auto& rings = plan_.wanted.rings;
        const auto ring =
            std::ranges::find_if(rings, [](const auto& each) { return each.sites.has_value(); });
        if (ring == rings.end() || !output_.needs_all) {
            return;
        }
        std::map<std::uint32_t, std::string> sends;
        for (const auto& [node_id, message] : offers) {
            sends[node_id] = uuid_on(message, ring->link);
        }
        input_.others.site =
            sites::site_by_send_volumes(sends, input_.volumes.uuid_of(ring->volume),
                                        input_.volumes.uuid_of(ring->received.front()));
        if (input_.others.site.empty() && plan_.places_nodes) {
            throw setup_error(
                exit_volume,
                fmt::format("the site of each node cannot be told, since not all write "
                            "to {} or to the original of {}; check the mapping at both sites",
                            ring->volume, ring->received.front()));
        }
    }

    void refuse_unusable(const std::string& volume) const {
        if (const auto found = input_.volumes.problems.find(volume);
            found != input_.volumes.problems.end()) {
            throw setup_error(found->second);
        }
        if (!input_.volumes.uuids.contains(volume)) {
            throw setup_error(exit_volume,
                              volume + " is not the volume that was formatted; " +
                                  (input_.wish.has_sites() ? "check the mapping at both sites"
                                                           : "map the same LUN to every node"));
        }
        const auto access = volume == input_.wish.receive ? daemon::volume_access::read
                                                          : daemon::volume_access::write;
        if (const auto why = daemon::why_closed_to_service(volume, access); !why.empty()) {
            throw setup_error(exit_permission, why);
        }
    }

    void make_offer(team_message& own) {
        if (!input_.wish.remove) {
            survey_volumes(input_);
            auto needed = input_.wish.all_volumes();
            std::ranges::copy_if(
                input_.config.shared_volumes(), std::back_inserter(needed), [&](const auto& each) {
                    return input_.wish.is_repair() && input_.volumes.uuids.contains(each);
                });
            for (const auto& volume : needed) {
                refuse_unusable(volume);
            }
            measure_for_plan(input_);
        }
        plan_again();
        tell_volumes(own);
        own.rank = plan_.rank;
        own.conf = plan_.new_conf;
        own.has_acted = plan_.new_conf != input_.conf_text;
    }

    void test_conf() const {
        if (const auto why =
                plan_.new_conf == input_.conf_text ? "" : cli::refusal_of_corosync(plan_.new_conf);
            !why.empty()) {
            throw setup_error(exit_config,
                              fmt::format("{}: not changed, because Corosync rejects the new "
                                          "content: {}; to see that content, leave out --apply",
                                          input_.conf.path, why));
        }
    }

    void take_steps() {
        for (const auto& each : plan_.steps) {
            try {
                // The wait is a step of its own, so that it has ended on all nodes before one acts.
                step([&](team_message&) { await(each.needs); });
                if (!output_.waiting_for.empty()) {
                    return;
                }
                may_undo_ = may_undo_ && !each.is_commit;
                record(
                    each.what, step([&](team_message& own) {
                        own.has_acted = !each.actions.empty() &&
                                        (!each.is_for_one ||
                                         own_id_ == (each.is_for_site ? site_leader_ : leader_));
                        perform(own.has_acted ? each.actions : std::vector<plan::setup_action>());
                    }));
            } catch (const team_broken&) {
                throw;
            } catch (const setup_error& problem) {
                if (!may_undo_) {
                    throw;
                }
                try_all(plan_.undo);
                throw setup_error(problem.exit_code(),
                                  problem.what() + std::string("; the files are as before"));
            }
        }
    }

    std::string why_not_ready() {
        survey_running(input_);
        if (const auto found =
                health::faults_of(input_.cluster)
                    .select({health::fault_kind::blind, health::fault_kind::unheard});
            !found.empty()) {
            return found.front().text(names_);
        }
        return input_.conf.has_our_device() ? why_not_voting() : "";
    }

    std::string why_not_voting() const {
        const auto& votes = input_.cluster.votes;
        for (const auto& [node_id, name] : names_) {
            if (!votes || !votes->has_vote(node_id)) {
                return "the quorum disk does not vote for all nodes; see diskhb quorum status";
            }
        }
        return {};
    }

    // Alone, this node does not wait for nodes that have not begun.
    std::string why_not_protecting() {
        survey_running(input_);
        using enum health::fault_kind;
        const auto faults =
            input_.cluster.silence ? health::fault_list() : health::faults_of(input_.cluster);
        output_.waiting_for.clear();
        for (const auto& [node_id, name] : names_) {
            const bool has_not_begun =
                faults.has(absent, node_id) ||
                (faults.has(unheard, own_id_, node_id) && !faults.has(blind, own_id_)) ||
                (faults.has(no_vote, node_id) && !faults.has(no_vote, own_id_));
            if (has_not_begun && !output_.needs_all) {
                output_.waiting_for.push_back(name);
            }
        }
        const auto found = faults.select({absent, blind, no_link, no_vote});
        auto why = found.empty() ? "" : found.front().text(names_);
        if (!found.empty() && found.front().kind == no_link) {
            why += "; run diskhb setup --apply on " + input_.cluster.name(found.front().other) +
                   ", or let the firewalls accept UDP on the ring";
        }
        return output_.waiting_for.empty() ? why : "";
    }

    std::string why_unmet(plan::precondition needed) {
        if (needed == plan::precondition::ready) {
            return why_not_ready();
        }
        if (needed == plan::precondition::protecting) {
            return why_not_protecting();
        }
        survey_running(input_);
        if (needed == plan::precondition::voting) {
            return why_not_voting();
        }
        if (needed == plan::precondition::released) {
            return is_released(input_) ? ""
                                       : "Corosync has not confirmed the removal; look for a "
                                         "failed reload in its log";
        }
        // The second round may restart diskhbd, and then needs the views of all nodes.
        if (plan_.next) {
            status::ask_others(input_.cluster, input_.config, input_.wish.socket);
        }
        const auto now = plan_for(input_);
        return now.obstacles.empty() ? "" : now.obstacles.front().what();
    }

    void await(plan::precondition needed) {
        if (needed == plan::precondition::none) {
            return;
        }
        const bool removes = input_.wish.remove || plan_.next;
        if (!removes) {
            input_.conf = corosync::parse_corosync_conf(plan_.new_conf, input_.conf.path);
            input_.config = cli::parse_host_config(plan_.new_config, input_.config.path);
            // Time for a new diskhbd to hear the others.
            if (output_.changed && !output_.needs_all) {
                std::this_thread::sleep_for(2s);
            }
        }
        const auto timeout = needed == plan::precondition::independent ? 0s
                             : needed == plan::precondition::released  ? 10s
                                                                       : state_timeout;
        const auto why = cli::wait_while(timeout, false,
                                         [&] { return cli::interrupted ? "" : why_unmet(needed); });
        if (!why.empty()) {
            throw setup_error(removes ? exit_unsafe : exit_failed, why);
        }
    }

    plan::plan_facts input_;
    plan::setup_plan plan_;
    const job_report& report_;
    const std::uint32_t own_id_;
    std::uint32_t leader_;  // acts in the steps that one node takes for all
    std::uint32_t site_leader_ = 0;
    const watch::node_names names_;
    team team_;
    control::setup_output output_;
    bool may_undo_ = false;
};

}  // namespace

void run_job(plan::plan_facts input, bool together, const job_report& report) {
    setup_job(std::move(input), report).run(together);
}

}  // namespace diskhb::setup
