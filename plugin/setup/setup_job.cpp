// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/setup_job.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "plugin/control/quorum_status.hpp"
#include "plugin/host/corosync_answer.hpp"
#include "plugin/host/file.hpp"
#include "plugin/host/key_maker.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/host/service_account.hpp"
#include "plugin/setup/conf_steps.hpp"
#include "plugin/setup/setup_survey.hpp"
#include "plugin/setup/team.hpp"
#include "plugin/text/interrupt.hpp"
#include "plugin/text/waiting.hpp"

namespace diskhb::cli {
namespace {

using namespace std::chrono_literals;

constexpr auto meeting_timeout = 12h;  // the administrator may take a break between two nodes
constexpr auto command_timeout = 300s;
constexpr auto state_timeout = 90s;         // longer than `take`, for which a first vote may wait
constexpr std::size_t networks_max = 4000;  // that fit one message

void perform(const std::vector<setup_action>& actions) {
    for (const auto& action : actions) {
        if (!action.authkey.empty()) {
            make_key_file(action.file, action.authkey);
        } else if (action.is_key) {
            write_key_file(action.file, action.content);
        } else if (!action.file.empty()) {
            make_folder(std::filesystem::path(action.file).parent_path());
            replace_file(action.file, action.content);
        }
        if (action.command.empty()) {
            continue;
        }
        const auto done = daemon::run_one({action.command, "", true}, command_timeout);
        if (!done.problem.empty() && !action.may_fail) {
            throw setup_error(exit_failed,
                              fmt::format("{} failed: {}",
                                          action.command.front() == "sh"
                                              ? action.command.at(3)
                                              : daemon::command_line(action.command).substr(0, 120),
                                          done.problem));
        }
    }
}

class setup_job {
  public:
    setup_job(plan_facts input, const job_report& report)
        : input_(std::move(input)),
          plan_(plan_for(input_)),
          report_(report),
          own_id_(input_.node.value_or(corosync::conf_node()).node_id),
          leader_(own_id_),
          names_(input_.cluster.names),
          team_(names_, own_id_) {}

    void run(bool together) {
        try {
            output_.needs_all = input_.running_links && meet(together || plan_.needs_all);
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
            if (interrupted || std::chrono::steady_clock::now() - began > meeting_timeout) {
                throw setup_error(exit_failed,
                                  "the wait for the other nodes has ended; nothing was changed");
            }
            word_list missing;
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
            if (interrupted) {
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
            input_ = is_outdated ? survey_for_plan(input_.wish) : input_;
            plan_again();
            test_conf();
            own.has_pacemaker = input_.has_pacemaker;
            own.conf = input_.conf_text;
            own.drops_device = plan_.next != nullptr;
            own.volume_uuid = input_.volume_uuid;
            own.key_id = input_.key_id;
            std::ranges::transform(input_.host_networks, std::back_inserter(own.networks),
                                   [](const auto& each) { return net::to_string(each); });
            own.networks.resize(std::min(own.networks.size(), networks_max));
        });
        leader_ = std::ranges::max_element(checked, {}, [](const auto& each) {
                      return each.second.has_pacemaker;
                  })->first;
        for (const auto& [node_id, message] : checked) {
            input_.must_drop_device |= message.drops_device;
            for (const auto& text : message.networks) {
                input_.other_networks.push_back(
                    net::parse_ip_prefix(text).value_or(net::ip_prefix()));
            }
        }
        record(
            (input_.is_sealed ? "format and seal " : "format ") + input_.wish.volume,
            step([&](team_message& own) {
                refuse_differences(checked);
                own.has_acted = plan_.format && own_id_ == leader_;
                perform(own.has_acted ? std::vector{*plan_.format} : std::vector<setup_action>());
            }));
        const auto offers = step([&](team_message& own) { make_offer(own); });
        const auto& best = std::ranges::max_element(offers, {}, [](const auto& each) {
                               return each.second.rank;
                           })->second;
        // Where an earlier run has written the file, its daemons must keep running.
        may_undo_ =
            std::ranges::all_of(offers, [](const auto& each) { return each.second.has_acted; });
        step([&](team_message&) {
            if (best.volume_uuid != input_.volume_uuid) {
                throw setup_error(exit_volume, input_.wish.volume +
                                                   " is not the volume that the other nodes see; "
                                                   "map the same LUN to every node");
            }
            input_.agreed = output_.needs_all ? std::optional(best.conf) : std::nullopt;
            plan_again();
            test_conf();
        });
        output_.price = plan_.price;
        std::ranges::copy_if(plan_.notes, std::back_inserter(output_.notes), [&](const auto& each) {
            return std::ranges::count(output_.notes, each) == 0;
        });
        tell("running");
    }

    // The node that formats compares itself with all others, and so finds any difference.
    void refuse_differences(const messages& all) const {
        for (const auto& [node_id, message] : all) {
            // Version 0.2.0 sends neither file nor key.
            if (node_id == own_id_ || message.conf.empty()) {
                continue;
            }
            const auto& name = names_.at(node_id);
            refuse_other_conf(input_, plan_,
                              corosync::parse_corosync_conf(message.conf, input_.conf.path),
                              "that on " + name);
            if (plan_.format && input_.is_sealed && message.volume_uuid.empty() &&
                message.key_id != input_.key_id) {
                throw setup_error(exit_permission,
                                  fmt::format("{} has another key for the volume than this node; "
                                              "copy {} to all nodes, or delete it on all",
                                              name, input_.config.key.file));
            }
        }
    }

    void make_offer(team_message& own) {
        if (const auto& volume = input_.wish.volume; !input_.wish.remove) {
            survey_volume(input_);
            if (input_.volume_uuid.empty()) {
                throw setup_error(
                    exit_volume,
                    volume +
                        " is not the volume that was formatted; map the same LUN to every node");
            }
            if (const auto why =
                    daemon::why_closed_to_service(volume, daemon::volume_access::write);
                !why.empty()) {
                throw setup_error(exit_permission, why);
            }
            measure_for_plan(input_);
        }
        plan_again();
        own.volume_uuid = input_.volume_uuid;
        own.rank = plan_.rank;
        own.conf = plan_.new_conf;
        own.has_acted = plan_.new_conf != input_.conf_text;
    }

    void test_conf() const {
        if (const auto why =
                plan_.new_conf == input_.conf_text ? "" : refusal_of_corosync(plan_.new_conf);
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
                record(each.what, step([&](team_message& own) {
                           own.has_acted =
                               !each.actions.empty() && (!each.is_for_one || own_id_ == leader_);
                           perform(own.has_acted ? each.actions : std::vector<setup_action>());
                       }));
            } catch (const team_broken&) {
                throw;
            } catch (const setup_error& problem) {
                if (!may_undo_) {
                    throw;
                }
                for (auto action : plan_.undo) {
                    action.may_fail = true;  // the first error says more
                    perform({action});
                }
                throw setup_error(problem.exit_code(),
                                  problem.what() + std::string("; the files are as before"));
            }
        }
    }

    std::string why_not_ready() {
        survey_running(input_);
        if (const auto found =
                faults_of(input_.cluster).select({fault_kind::blind, fault_kind::unheard});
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
        using enum fault_kind;
        const auto faults = input_.cluster.silence ? fault_list() : faults_of(input_.cluster);
        output_.waiting_for.clear();
        for (const auto& [node_id, name] : names_) {
            const bool has_not_begun =
                faults.has(absent, node_id) ||
                (faults.has(unheard, own_id_, node_id) && !faults.has(blind, own_id_)) ||
                (input_.wish.mends && faults.has(no_vote, node_id) &&
                 !faults.has(no_vote, own_id_));
            if (has_not_begun && !output_.needs_all) {
                output_.waiting_for.push_back(name);
            }
        }
        const auto found = faults.select({absent, blind, no_link, no_vote});
        const auto why = found.empty() ? "" : found.front().text(names_);
        return output_.waiting_for.empty() ? why : "";
    }

    std::string why_unmet(precondition needed) {
        if (needed == precondition::ready) {
            return why_not_ready();
        }
        if (needed == precondition::protecting) {
            return why_not_protecting();
        }
        survey_running(input_);
        if (needed == precondition::voting) {
            return why_not_voting();
        }
        if (needed == precondition::released) {
            return is_released(input_) ? ""
                                       : "Corosync has not confirmed the removal; look for a "
                                         "failed reload in its log";
        }
        const auto now = input_.wish.remove ? plan_removal(input_) : plan_device_removal(input_);
        return now.obstacles.empty() ? "" : now.obstacles.front().what();
    }

    void await(precondition needed) {
        if (needed == precondition::none) {
            return;
        }
        const bool removes = input_.wish.remove || plan_.next;
        if (!removes) {
            input_.conf = corosync::parse_corosync_conf(plan_.new_conf, input_.conf.path);
            input_.config = parse_host_config(plan_.new_config, input_.config.path);
            // Time for a new diskhbd to hear the others.
            if (output_.changed && !output_.needs_all) {
                std::this_thread::sleep_for(2s);
            }
        }
        const auto timeout = needed == precondition::independent ? 0s
                             : needed == precondition::released  ? 10s
                                                                 : state_timeout;
        const auto why =
            wait_while(timeout, false, [&] { return interrupted ? "" : why_unmet(needed); });
        if (!why.empty()) {
            throw setup_error(removes ? exit_unsafe : exit_failed, why);
        }
    }

    plan_facts input_;
    setup_plan plan_;
    const job_report& report_;
    const std::uint32_t own_id_;
    std::uint32_t leader_;  // acts in the steps that one node takes for all
    const watch::node_names names_;
    team team_;
    control::setup_output output_;
    bool may_undo_ = false;
};

}  // namespace

void run_job(plan_facts input, bool together, const job_report& report) {
    setup_job(std::move(input), report).run(together);
}

}  // namespace diskhb::cli
