// SPDX-License-Identifier: BSD-3-Clause
#include "hearing.hpp"

#include <boost/range/adaptor/reversed.hpp>

#include "../world.hpp"
#include "plugin/history/history_text.hpp"
#include "plugin/history/outage_story.hpp"
#include "plugin/history/outages.hpp"
#include "plugin/history/present.hpp"
#include "recorder.hpp"
#include "statements.hpp"

namespace diskhb::situations {
namespace {

// They fall into step with no timer of a line.
constexpr time status_interval = 3700ms;
constexpr time history_interval = 11300ms;
constexpr history::record_span all_time{1'000'000'000};

std::string text_of(const history::topic& told) {
    using boost::describe::enum_to_string;
    return fmt::format(
        "{} {} of n{} with [{}] on '{}' ({}) from {} to {} ms, {} times, the last from {}, {}, "
        "told by [{}]",
        enum_to_string(told.kind, ""), enum_to_string(told.reason, ""), fmt::join(told.nodes, " n"),
        fmt::join(told.others, " "), told.network, told.detail, time_of(told.began_ms).count(),
        time_of(told.until_ms).count(), told.times, time_of(told.last_began_ms).count(),
        told.end ? enum_to_string(*told.end, "") : "in force", fmt::join(told.tellers, " "));
}

class examiner {
  public:
    explicit examiner(const line& the) : the_(the) {
        for (unsigned node = 0; node < the.nodes; ++node) {
            recorders_.emplace_back(node);
            names_[node + 1] = name_of(node);
        }
    }

    void step(const daemon_surroundings& around) {
        now_ = around.at.now;
        by_node<node_set> relayed{};
        for (unsigned node = 0; node < the_.nodes; ++node) {
            recorders_[node].step(around, recorders_);
            relayed[node] = recorders_[node].relayed();
        }
        truth_.take(around, relayed);
        const bool wants_status = now_ % status_interval == 0s;
        const bool wants_history = now_ % history_interval == 0s;
        if (now_ <= 0s || !(wants_status || wants_history)) {
            return;
        }
        // The nodes take turns. Each hears those to which Corosync delivers.
        const unsigned asker = (wants_status ? statuses_++ : histories_++) % the_.nodes;
        const moment& then = truth_.latest();
        const node_set heard =
            only(asker) | (around.rings.delivers(asker) ? then.members[asker] & then.running : 0);
        if (has(then.running, asker)) {
            wants_status ? ask_status(heard) : ask_history(heard);
        }
        if (wants_history) {
            compare_ended();
        }
    }

    hearing_result finish(std::vector<std::string> trace) {
        const node_set all = only(the_.nodes) - 1;
        ask_history(all);
        compare_ended();
        const auto told = history::history_of(records(all, all_time), names_, unix_ms_of(now_));
        look_for_pauses(told);
        if (the_.has_trace) {
            result_.trace = std::move(trace);
            for (const auto& record : records(all, all_time)) {
                for (const auto& each : boost::adaptors::reverse(record.episodes)) {
                    result_.trace.push_back(
                        text_of({{each, {record.node}, each.ended_ms.value_or(record.now_ms)},
                                 {each.node}}));
                }
            }
            result_.trace.push_back(history::history_text(told));
        }
        return std::move(result_);
    }

  private:
    std::vector<control::node_record> records(node_set nodes,
                                              const history::record_span& span) const {
        std::vector<control::node_record> all;
        for (; nodes != 0; nodes &= nodes - 1) {
            all.push_back(recorders_[lowest(nodes)].record(span, now_));
        }
        return all;
    }

    std::vector<history::outage> outages(const std::vector<control::node_record>& told,
                                         history::viewpoint view) const {
        return history::outages_of(history::merge(told, names_, unix_ms_of(now_), view).facts);
    }

    void note(const std::string& rule, const std::string& why,
              const std::function<std::string()>& said) {
        ++result_.statements;
        if (!why.empty() && rules_.insert(rule + why).second) {
            result_.falsehoods.push_back(
                fmt::format("{}, but {}: at {} ms, {}", rule, why, now_.count(), said()));
        }
    }

    void judge(const char* source, std::span<const history::topic> topics) {
        for (const history::topic& each : topics) {
            note(fmt::format("{} {}", boost::describe::enum_to_string(each.kind, ""),
                             boost::describe::enum_to_string(each.reason, "")),
                 judge_.of_topic(each),
                 [&] { return fmt::format("the {} has {}", source, text_of(each)); });
        }
    }

    void ask_status(node_set heard) {
        const auto told = records(heard, {});
        std::vector<history::fact> in_force;
        for (const auto& each : outages(told, history::viewpoint::now)) {
            std::ranges::copy_if(each.facts, std::back_inserter(in_force),
                                 &history::fact::is_in_force);
        }
        if (in_force.empty()) {
            return;
        }
        std::ranges::stable_sort(in_force, {}, &history::fact::began_ms);
        judge("status", history::topics_of(in_force));
        history::node_list unheard;
        for (unsigned node = 0; node < the_.nodes; ++node) {
            if (!has(heard, node)) {
                unheard.push_back(node + 1);
            }
        }
        const auto first = history::present_of(told, names_, unheard, unix_ms_of(now_)).line;
        note("the first line", judge_.of_first_line(first, now_), [&] { return first; });
    }

    void ask_history(node_set heard) {
        for (const auto& each : outages(records(heard, all_time), history::viewpoint::all_along)) {
            const auto topics = history::topics_of(each.facts);
            const auto story = history::story_of(each, names_);
            judge("history", topics);
            note("the words", judge_.of_words(story, topics, now_), [&] { return story.summary; });
        }
    }

    // With the records of all nodes, since one that returns may add to what the others know.
    void compare_ended() {
        std::set<std::string> present;
        std::set<std::string> ended;
        for (const auto& each :
             outages(records(only(the_.nodes) - 1, all_time), history::viewpoint::all_along)) {
            if (!each.is_in_force && each.is_end_known) {
                const auto text =
                    history::history_text({{}, {history::story_of(each, names_)}, {}, {}});
                (unix_ms_of(now_) - each.until_ms > control::relapse_ms + late_sign_ms ? ended
                                                                                       : present)
                    .insert(text);
            }
        }
        for (const std::string& each : ended_) {
            note("an outage had ended",
                 ended.contains(each) || present.contains(each) ? "" : "it has changed",
                 [&] { return each; });
        }
        ended_ = std::move(ended);
    }

    // A pause beside nothing else, which has outlasted knet's patience, must be on record.
    void look_for_pauses(const control::history_output& told) {
        for (const fault& pause : the_.faults) {
            const auto is_near = [&](const fault& other) {
                return &other != &pause && other.begin < pause.end + 15s &&
                       pause.begin < wiring::repair_of(other, the_) + 30s;
            };
            const auto is_whole = [&](const moment& then) {
                return then.members[pause.node] == only(the_.nodes) - 1;
            };
            if (pause.kind != fault_kind::pause || pause.end - pause.begin < the_.token / 2 + 2s ||
                std::ranges::any_of(the_.faults, is_near) ||
                !truth_.ever(is_whole, pause.begin - tick, pause.begin - tick)) {
                continue;
            }
            const bool is_told = std::ranges::any_of(told.outages, [&](const auto& each) {
                return time_of(each.began_ms) <= pause.end &&
                       each.ended_ms.value_or(INT64_MAX) >= unix_ms_of(pause.begin);
            });
            note("no outage is on record", is_told ? "" : "a node stood still",
                 [&] { return fmt::format("since {} ms", pause.begin.count()); });
        }
    }

    // A fault that returns in time is found a little later.
    static constexpr std::int64_t late_sign_ms = 5000;

    const line& the_;
    std::vector<recorder> recorders_;
    watch::node_names names_;
    chronicle truth_;
    statement_judge judge_{the_, truth_};
    time now_{0};
    unsigned statuses_ = 0;
    unsigned histories_ = 0;
    std::set<std::string> ended_;
    std::set<std::string> rules_;  // that were broken
    hearing_result result_;
};

}  // namespace

hearing_result hear(const line& the) {
    examiner asker(the);
    return asker.finish(play(the, true, {}, std::bind_front(&examiner::step, &asker)).trace);
}

}  // namespace diskhb::situations
