// SPDX-License-Identifier: BSD-3-Clause
#include "statements.hpp"

#include <boost/algorithm/string/predicate.hpp>

#include "plugin/history/grouping.hpp"
#include "recorder.hpp"

namespace diskhb::situations {
namespace {

using boost::algorithm::contains;
using control::episode_end;
using history::kind;
using history::reason;

// By which a time may be wrong.
constexpr time slack = 2s;
// The nodes of one sentence begin within this time.
constexpr time together = 5s;
// The product asks the host at once, knet's links return with its pings, and the witnesses are
// asked every 15 s.
constexpr time host_lag = 3s;
constexpr time link_lag = 10s;
constexpr time witness_lag = 18s;

node_set set_of(const history::node_list& nodes) {
    node_set found = 0;
    for (const std::uint32_t node_id : nodes) {
        found |= only(node_id - 1);
    }
    return found;
}

// The other side of a drop-out.
node_set left_by(const history::topic& lost) {
    return (set_of(lost.tellers) | set_of(lost.others)) & ~only(lost.node - 1);
}

bool any_of(node_set nodes, const auto& passes) {
    for (; nodes != 0; nodes &= nodes - 1) {
        if (passes(lowest(nodes))) {
            return true;
        }
    }
    return false;
}

condition unless(condition holds) {
    return [holds = std::move(holds)](const moment& then) { return !holds(then); };
}

bool is_either(const by_node<node_set>& relation, unsigned one, node_set others) {
    return (relation[one] & others) != 0 ||
           any_of(others, [&](unsigned other) { return has(relation[other], one); });
}

}  // namespace

// An interface has the number of its network, but for a cable of a mesh. No name blames none.
condition statement_judge::on_network(const std::string& interface,
                                      std::function<bool(const network_truth&)> holds) const {
    std::size_t first = 0;
    std::size_t count = the_.networks.size();
    if (!interface.empty() && interface != "trunk") {
        first = interface.starts_with("to")
                    ? static_cast<std::size_t>(std::ranges::find(the_.networks, "cluster") -
                                               the_.networks.begin())
                    : static_cast<std::size_t>(interface.back() - '0');
        count = 1;
    }
    return [first, count, holds = std::move(holds)](const moment& then) {
        return std::ranges::any_of(std::span(then.networks).subspan(first, count),
                                   std::cref(holds));
    };
}

statement_judge::claim statement_judge::of_interface(const history::topic& told,
                                                     unsigned node) const {
    const auto with = [&](auto holds) { return on_network(told.network, holds); };
    const auto in = [&](node_set network_truth::* set) {
        return with([=](const network_truth& net) { return has(net.*set, node); });
    };
    // The sensor of a node that is not heard cannot tell of the repair.
    const auto running = [&](const condition& holds, time lag) {
        return claim{holds, lag,
                     [=](const moment& then) { return holds(then) && has(then.running, node); }};
    };
    if (told.reason == reason::no_carrier && told.network.starts_with("to")) {
        const node_set ends = only(node) | only(static_cast<unsigned>(told.network.back() - '1'));
        const auto is_dark = with([=](const network_truth& net) { return (net.dark & ends) != 0; });
        return {[=](const moment& then) {
                    return is_dark(then) || (ends & ~(then.running | then.paused)) != 0;
                },
                host_lag};
    }
    // Such a router really leaves pings unanswered.
    if (told.reason == reason::gateway_lost && the_.gateway == gateway_kind::limited) {
        return {[](const moment&) { return true; }, never};
    }
    switch (told.reason) {
        case reason::no_carrier:
            return {in(&network_truth::dark), host_lag};
        case reason::address_lost:
            return {in(&network_truth::without_address), host_lag};
        case reason::loss:
            return running(with([=](const network_truth& net) { return net.impaired[node] != 0; }),
                           witness_lag);
        case reason::gateway_lost:
            return running(in(&network_truth::without_pings), witness_lag);
        default:
            return running(with([=](const network_truth& net) {
                               return has(net.without_pings | net.without_client, node);
                           }),
                           witness_lag);
    }
}

// A node that is off or paused reaches nobody, but that begins no fault of the network.
statement_judge::claim statement_judge::of_pairs(const history::topic& told, node_set others,
                                                 unsigned node) const {
    const node_set ends = told.is_around_node ? only(node) : others | only(node);
    const auto is_impaired = [=, this, name = told.network](node_set among) {
        return on_network(name, [=](const network_truth& net) {
            return any_of(ends & among,
                          [&](unsigned end) { return (net.impaired[end] & others & among) != 0; });
        });
    };
    return {is_impaired(~0U), link_lag,
            [=](const moment& then) { return is_impaired(then.running)(then); }};
}  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): std::function frees its target

statement_judge::claim statement_judge::of_loss(const history::topic& told, unsigned node) const {
    const node_set tellers = set_of(told.tellers) & ~only(node);
    const node_set all = only(the_.nodes) - 1;
    const auto is_missed = [=](const moment& then) {
        return any_of(all, [&](unsigned other) {
            return !has(then.members[node], other) || !has(then.members[other], node);
        });
    };
    const auto is_cut = on_network(
        "", [=](const network_truth& net) { return (net.impaired[node] & tellers) != 0; });
    // Without diskhbd it answers no probe, and knet shows only later when its network has failed.
    const auto is_silent = [=](const moment& then) { return !has(then.writing, node); };
    const auto is_lost = [=](const moment& then) {
        return is_missed(then) || is_cut(then) || (then.unlinked[node] & tellers) != 0;
    };
    switch (told.reason) {
        case reason::fell_silent:
            return {is_lost, link_lag, is_silent};
        case reason::corosync_ended:
            return {is_lost, link_lag, [=](const moment& then) {
                        return has(then.running & ~then.with_corosync, node);
                    }};
        case reason::kept_out:
            return {is_lost, link_lag,
                    [=](const moment& then) { return has(then.running, node) && is_missed(then); }};
        default:
            return {is_lost, link_lag};
    }
}

statement_judge::claim statement_judge::claim_of(const history::topic& told, unsigned node) const {
    const node_set others = set_of(told.others) & ~only(node);
    switch (told.kind) {
        case kind::nic_failed:
            return of_interface(told, node);
        case kind::network_split:
            return of_pairs(told, others, node);
        case kind::volume_lost:
            return {[=](const moment& then) { return !has(then.with_volume, node); }, host_lag};
        case kind::daemon_silent:
            if (told.reason == reason::fell_silent) {
                return {of_loss(told, node).begins, host_lag};
            }
            return {[=](const moment& then) { return !has(then.writing, node); }, host_lag};
        case kind::node_lost:
            return of_loss(told, node);
        case kind::quorum_lost:
            return {[=](const moment& then) { return !has(then.quorate, node); }, host_lag};
        case kind::node_left:
            return {[=](const moment& then) { return !has(then.with_corosync, node); }, never};
        case kind::relay: {
            const auto is_relayed = [=](const moment& then) {
                return !any_of(others, [&](unsigned other) {
                    return !has(then.relayed[other], node) || !has(then.running, other);
                });
            };
            const bool serves = told.detail.empty() &&
                                told.network.ends_with(static_cast<char>('0' + the_.serves_on));
            return {[=](const moment& then) {
                        return is_relayed(then) && !(serves && has(then.unserved, node));
                    },
                    host_lag, is_relayed};
        }
        case kind::ring_closed:
        case kind::ring_stands_back:
            // A node that is off keeps the ring as it was.
            return {[=, this](const moment& then) {
                        return is_either(then.shut_out, node,
                                         ~only(node) & (only(the_.nodes) - 1)) ||
                               !has(then.writing, node);
                    },
                    link_lag};
        default:
            break;
    }
    // The rest follows from a network that fails or has lately failed, and lasts as diskhbd
    // decides.
    history::topic anywhere = told;
    anywhere.network = told.kind == kind::network_faulty ? told.network : "";
    const condition is_impaired = of_pairs(anywhere, others, node).holds;
    const time began = time_of(told.began_ms);
    const bool has_cause = truth_.ever(is_impaired, began - 60s, began + slack);
    return {[=](const moment&) { return has_cause; }, never};
}

std::string statement_judge::of_times(const history::topic& told, const claim& said) const {
    const time began = time_of(told.began_ms);
    const time last_began = time_of(told.last_began_ms);
    const time until = time_of(told.until_ms);
    const time later = told.nodes.size() > 1 ? together : 0s;
    if (!truth_.ever(said.begins, began - slack, began + slack + later)) {
        return "it did not begin then";
    }
    if (said.lag == never) {
        return {};
    }
    // A sentence about several nodes lasts until the last of them. Nobody can see the repair of a
    // node that does not write.
    std::vector<condition> all;
    for (const std::uint32_t node_id : told.nodes) {
        all.push_back(claim_of(told, node_id - 1).holds);
    }
    const node_set observed = told.kind == kind::nic_failed ? set_of(told.nodes) : 0;
    const auto is_over = [&](const moment& then) {
        return (observed & ~then.writing) == 0 &&
               std::ranges::none_of(all, [&](const condition& each) { return each(then); });
    };
    if (told.times == 1 && truth_.longest(is_over, began, until) > said.lag) {
        return "it did not last";
    }
    if (told.times > 1 &&
        !truth_.ever(said.holds, last_began - slack - later, last_began + slack)) {
        return "its last time did not begin then";
    }
    // Each return is a change of what the words say, or of the nodes' power.
    if (told.times > truth_.beginnings(said.begins, began - slack, until + slack) &&
        (told.kind == kind::nic_failed || told.kind == kind::volume_lost) &&
        told.reason != reason::loss) {
        return "it did not happen so often";
    }
    if (told.has_ended(episode_end::over) && told.kind == kind::node_lost) {
        const auto has_rejoined = [&](const moment& then) {
            return any_of(set_of(told.nodes), [&](unsigned node) {
                return is_either(then.members, node,
                                 (set_of(told.tellers) | set_of(told.others)) & ~only(node));
            });
        };
        return truth_.ever(has_rejoined, until - slack, until + slack) ? ""
                                                                       : "it did not rejoin then";
    }
    if (told.has_ended(episode_end::over) && told.nodes.size() == 1 && told.kind != kind::relay &&
        history::role_of(told.kind) != history::role::action && told.reason != reason::loss &&
        !truth_.ever(unless(said.holds), until - said.lag - later, until + slack)) {
        return "it did not end then";
    }
    return {};
}

// Both halves of a split miss each other, but the one that goes on has not dropped out.
std::string statement_judge::of_drop_out(const history::topic& told, unsigned node) const {
    const time began = time_of(told.began_ms);
    const time until = time_of(told.until_ms);
    const auto is_lacking = [&](unsigned whom) {
        return truth_.ever(
            [=](const moment& then) { return !has(then.quorate & then.running, whom); },
            began - slack, until + slack);
    };
    const bool has_lost_all = !any_of(left_by(told), [&](unsigned teller) {
        return std::ranges::none_of(truth_.fencings(), [&](const fencing& each) {
            return each.victim == teller && each.done_at >= began && each.done_at <= until + slack;
        });
    });
    return has_lost_all && !is_lacking(node)
               ? "the node that dropped out went on, and fenced the others"
               : "";
}

std::string statement_judge::of_fencing(const history::topic& told) const {
    const auto count = std::ranges::count_if(truth_.fencings(), [&](const fencing& each) {
        const time when = told.is_fenced() ? each.done_at : each.asked_at;
        const time first = told.is_fenced() ? time_of(told.began_ms) - slack : long_ago;
        return each.victim + 1 == told.node && when >= first &&
               when <= time_of(told.until_ms) + slack &&
               (told.others.empty() || history::has(told.others, each.asker + 1));
    });
    return std::cmp_less(count, told.is_fenced() ? told.times : 1) ? "that did not happen" : "";
}

std::string statement_judge::of_stops(const history::topic& told) const {
    for (std::size_t index = 0; index < the_.services.size(); ++index) {
        const auto is_stopped = [&](const moment& then) {
            return !has(then.services[told.node - 1], static_cast<unsigned>(index));
        };
        const time from = time_of(told.began_ms) - slack;
        const time until = time_of(told.until_ms);
        if (contains(", " + told.detail + ",", ", " + the_.services[index].name + ",") &&
            !(truth_.ever(is_stopped, from, until) &&
              truth_.ever(unless(is_stopped), long_ago, until))) {
            return the_.services[index].name + " did not stop then";
        }
    }
    return {};
}

// Each node that a sentence names must have had a part in it, and several nodes at the same time.
std::string statement_judge::of_others(const history::topic& told) const {
    const time from = time_of(told.began_ms) - slack;
    const time until = time_of(told.until_ms) + slack;
    if (told.kind == kind::network_split && told.is_around_node) {
        for (const std::uint32_t other : told.others) {
            if (!truth_.ever(of_pairs(told, only(other - 1), told.node - 1).holds, from, until)) {
                return fmt::format("n{} was reached", other);
            }
        }
    }
    if (told.kind != kind::nic_failed || told.nodes.size() == 1) {
        return {};
    }
    std::vector<condition> all;
    for (const std::uint32_t node_id : told.nodes) {
        all.push_back(claim_of(told, node_id - 1).holds);
    }
    const auto is_shared = [&](const moment& then) {
        return std::ranges::all_of(all, [&](const condition& each) { return each(then); });
    };
    return truth_.ever(is_shared, from, until) ? "" : "they did not have it together";
}

std::string statement_judge::of_topic(const history::topic& told) const {
    if (told.kind == kind::fencing) {
        return of_fencing(told);
    }
    if (told.kind == kind::resources_stopped) {
        return of_stops(told);
    }
    for (const std::uint32_t node_id : told.nodes) {
        auto why = of_times(told, claim_of(told, node_id - 1));
        if (!why.empty()) {
            return why;
        }
    }
    return of_others(told);
}

std::string statement_judge::of_words(const control::outage_output& told,
                                      std::span<const history::topic> topics, time now) const {
    const time began = time_of(told.began_ms);
    const time until = told.ended_ms ? time_of(*told.ended_ms) : now;
    const node_set all = only(the_.nodes) - 1;
    const auto by_any = [=](const auto& holds) {
        return [=](const moment& then) {
            return any_of(all, [&](unsigned node) { return holds(then, node); });
        };
    };
    const auto lacks_member =
        by_any([=](const moment& then, unsigned node) { return then.members[node] != all; });
    if (contains(told.summary, "no node left the cluster") &&
        truth_.beginnings(lacks_member, began, until - slack) >
            (truth_.ever(lacks_member, began, began) ? 1U : 0U)) {
        return "a node did leave";
    }
    const auto lacks_link =
        by_any([](const moment& then, unsigned node) { return then.unlinked[node] != 0; });
    const auto is_cut = on_network("", [](const network_truth& net) {
        return std::ranges::any_of(net.impaired, std::identity());
    });
    if (told.would_have_split &&
        truth_.longest([&](const moment& then) { return lacks_link(then) || is_cut(then); },
                       began - slack, until) < the_.token + the_.consensus() - slack) {
        return "it would not have split";
    }
    for (const history::topic& each : topics) {
        const auto states_drop_out = [&](const control::outage_step& step) {
            const bool knows_better = !any_of(left_by(each), [&](unsigned teller) {
                return std::ranges::none_of(topics, [&](const history::topic& fencing) {
                    return fencing.is_fenced() && fencing.node == teller + 1 &&
                           fencing.until_ms >= each.began_ms;
                });
            });
            return step.time_ms == each.began_ms && step.text.starts_with(name_of(each.node - 1)) &&
                   contains(step.text, "dropped out") &&
                   (knows_better || !contains(step.text, "as seen from"));
        };
        if (each.kind == kind::node_lost && std::ranges::any_of(told.steps, states_drop_out)) {
            if (auto why = of_drop_out(each, each.node - 1); !why.empty()) {
                return why;
            }
        }
        const auto is_its_end = [&](const control::outage_step& step) {
            return step.time_ms == each.until_ms &&
                   step.text.starts_with(each.network + " worked again on");
        };
        const auto works = on_network(each.network, [&](const network_truth& net) {
            return (set_of(each.nodes) & net.without_pings) != set_of(each.nodes) ||
                   any_of(set_of(each.nodes),
                          [&](unsigned node) { return (net.impaired[node] | only(node)) != all; });
        });
        const time ended = time_of(each.until_ms);
        if (each.kind == kind::nic_failed && std::ranges::any_of(told.steps, is_its_end) &&
            !truth_.ever(works, ended - host_lag, ended + slack)) {
            return each.network + " did not work again then";
        }
    }
    return {};
}

std::string statement_judge::of_first_line(const std::string& told, time now) const {
    const auto needs_repair = [&](const moment& then) {
        return on_network("", [&](const network_truth& net) {
            return any_of(then.running, [&](unsigned node) {
                return has(net.dark | net.without_pings, node) ||
                       (net.impaired[node] & then.running) != 0;
            });
        })(then);
    };
    return contains(told, "repair the network") && !truth_.ever(needs_repair, long_ago, now)
               ? "the network has been sound"
               : "";
}

}  // namespace diskhb::situations
