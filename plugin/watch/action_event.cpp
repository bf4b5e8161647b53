// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/watch/action_event.hpp"

#include <fmt/format.h>

namespace diskhb::watch {
namespace {

const char* why_text(control::episode_reason reason) noexcept {
    using enum control::episode_reason;
    switch (reason) {
        case unserved:
            return ", because its clients cannot reach it";
        case no_evidence:
            return ", because nothing shows which node the clients reach";
        case uncarried_subnet:
            return ", because the ring does not carry a subnet that has failed";
        case time_limit:
            return ", because the outage has lasted longer than its limit";
        case by_other:
            return " by the other end";
        case deadline:
            return ", because its resources have not stopped in time";
        case not_ours:
            return " at the request of Pacemaker or an administrator";
        default:
            return "";
    }
}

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

interconnect_event event_of(const action_news& news, const node_names& names) {
    using enum interconnect_event_kind;
    const auto who = name_of_node(news.episode.node, names);
    interconnect_event event{started, {news.episode.node}};
    event.reason = boost::describe::enum_to_string(news.episode.reason, "unknown");
    event.result = news.end ? boost::describe::enum_to_string(*news.end, "unknown") : "";
    const auto tell = [&](interconnect_event_kind begin, const std::string& begins,
                          interconnect_event_kind end, const char* action, std::string over) {
        event.kind = news.end ? end : begin;
        event.cause = news.end ? end_text(action + who, *news.end, std::move(over))
                               : begins + why_text(news.episode.reason);
    };
    if (news.episode.kind == control::episode_kind::ring_closed) {
        tell(ring_closed, fmt::format("the ring to {} is closed", who), ring_closed_end,
             "the closing of the ring to ", fmt::format("the ring to {} is open again", who));
    } else if (news.episode.kind == control::episode_kind::standby) {
        tell(standby, who + " is put into standby", standby_end, "the standby of ",
             who + " has left the standby");
    } else {
        tell(fencing, who + " is being fenced", fencing_end, "the fencing of ",
             who + " has been fenced");
    }
    return event;
}

}  // namespace diskhb::watch
