// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/replay/reason_watch.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/describe/enum_to_string.hpp>

#include "plugin/paths/replay/path_step.hpp"

namespace diskhb::paths {
namespace {

template <class Enum>
const char* word(Enum value) {
    return boost::describe::enum_to_string(value, "?");
}

std::string links_text(notes::link_set links) {
    std::vector<unsigned> numbers;
    for (unsigned link = 0; link < notes::network_key::links_most; ++link) {
        if (((links >> link) & 1) != 0) {
            numbers.push_back(link);
        }
    }
    return numbers.empty() ? "none" : fmt::format("{}", fmt::join(numbers, "+"));
}

std::string ms_text(std::chrono::nanoseconds time) {
    return fmt::format("{} ms", std::chrono::floor<std::chrono::milliseconds>(time).count());
}

std::string networks_text(const std::optional<notes::network_report>& report) {
    if (!report) {
        return "not known";
    }
    std::vector<const char*> states;
    for (const notes::network_view& each : report->networks) {
        states.push_back(word(each.state));
    }
    return fmt::format("[{}]", fmt::join(states, " "));
}

std::string standings_text(const std::optional<notes::path_view>& view) {
    std::vector<const char*> all;
    if (view && view->report) {
        for (const notes::network_view& each : view->report->networks) {
            all.push_back(word(each.stands));
        }
    }
    return fmt::format("[{}]", fmt::join(all, " "));
}

std::string own_inputs(const config::path_rules& settings, const path_input& input) {
    const sensor::own_network& own = input.network;
    return fmt::format(
        "services={} proxmox={} corosync={} quorate={} networks={}",
        settings.services == config::service_rule::unset ? "unset" : name_of(settings.services),
        word(input.proxmox), input.has_corosync, input.votes.is_quorate, networks_text(own.report));
}

std::string peer_inputs(const peer_sight& peer) {
    std::string text =
        fmt::format("last beat {}, probes unanswered for {}, links up={} answering={} lossy={}",
                    peer.silent_for ? ms_text(*peer.silent_for) + " ago" : "never",
                    ms_text(peer.unanswered_for), links_text(peer.up), links_text(peer.answering),
                    links_text(peer.lossy));
    return peer.view ? text + ", its networks=" + networks_text(peer.view->report)
                     : text + ", no view";
}

std::string gate_words(const path_decision& decision) {
    return fmt::format("split={} standings={} arrival={}", word(decision.split),
                       standings_text(decision.view), word(decision.arrival));
}

std::string ranking_words(const path_decision& decision) {
    const blame& blamed = decision.blamed;
    std::string text =
        fmt::format("cut_off={} takeover={}", blamed.is_cut_off, word(decision.takeover));
    if (blamed.node_id != 0) {
        text += fmt::format(" worse_node={} shortfall={}", blamed.node_id, word(blamed.cause));
    }
    return text;
}

std::string peer_words(const peer_choice& choice) {
    const peer_reasons& why = choice.reasons;
    return fmt::format(
        "gate={} case={} held={} cause={} stands_back={} reach={} offer={} mute={} duplicates={}",
        word(choice.gate), word(why.is), choice.holds_back, word(choice.cause.reason),
        word(choice.stands_back), word(why.reach), word(why.offer), word(why.mute),
        word(why.duplicates));
}

}  // namespace

std::vector<std::string> reason_watch::take(const config::path_rules& rules,
                                            const path_input& input,
                                            const path_decision& decision) {
    std::vector<std::string> lines;
    const auto tell = [&](const std::string& subject, const std::string& words,
                          const auto& inputs) {
        if (std::exchange(told_[subject], words) != words) {
            lines.push_back(fmt::format("{}: {}; {}", subject, words, inputs()));
        }
    };
    for (const peer_sight& peer : input.peers) {
        tell(fmt::format("node {}", peer.node_id), peer_words(decision.peers.at(peer.node_id)),
             [&] { return peer_inputs(peer); });
    }
    const auto own = [&] { return own_inputs(rules, input); };
    tell("closing", gate_words(decision), own);
    tell("ranking", ranking_words(decision), own);
    return lines;
}

}  // namespace diskhb::paths
