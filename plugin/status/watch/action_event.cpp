// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/watch/action_event.hpp"

#include <fmt/format.h>

#include "plugin/history/words.hpp"

namespace diskhb::status {
namespace {

// `over`: what has happened if the action has ended in the usual way.
std::string end_text(const std::string& action, control::episode_end end, std::string over) {
    switch (end) {
        case control::episode_end::over:
            return over;
        case control::episode_end::failed:
            return action + " has failed";
        case control::episode_end::superseded:
            return action + " no longer applies";
        case control::episode_end::unknown:
            break;
    }
    return "this node no longer knows of " + action;
}

}  // namespace

watch::interconnect_event event_of(const history::action_news& news,
                                   const watch::node_names& names) {
    using enum watch::interconnect_event_kind;
    const auto who = watch::name_of_node(news.episode.node, names);
    watch::interconnect_event event{started, {news.episode.node}};
    event.reason = boost::describe::enum_to_string(news.episode.reason, "unknown");
    event.result = news.end ? boost::describe::enum_to_string(*news.end, "unknown") : "";
    const auto tell = [&](watch::interconnect_event_kind begin, const std::string& begins,
                          watch::interconnect_event_kind end, const char* action,
                          std::string over) {
        event.kind = news.end ? end : begin;
        event.cause = news.end
                          ? end_text(action + who, *news.end, std::move(over))
                          : begins + history::because_text(news.episode, history::tense::present);
    };
    if (news.episode.kind == control::episode_kind::ring_closed) {
        tell(ring_closed, fmt::format("the ring to {} is closed", who), ring_closed_end,
             "the closing of the ring to ", fmt::format("the ring to {} is open again", who));
    } else {
        tell(fencing, who + " is being fenced", fencing_end, "the fencing of ",
             who + " has been fenced");
    }
    return event;
}

}  // namespace diskhb::status
