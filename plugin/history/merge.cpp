// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/history/merge.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/printable.hpp"
#include "plugin/history/words.hpp"

namespace diskhb::history {
namespace {

using control::episode_end;
using fact_list = std::vector<fact>;

constexpr std::int64_t last_time_ms = 253'402'300'800'000;  // the year 10000
// A smaller difference may be the time that the record took to arrive. It is left alone, so that
// all nodes print the same times.
constexpr std::int64_t same_clock_ms = 1000;
constexpr std::int64_t wrong_clock_ms = 5000;
constexpr std::int64_t future_ms = 60'000;
constexpr std::int64_t same_episode_ms = 1500;  // nodes notice a change one after the other
constexpr std::int64_t same_fencing_ms = 2000;  // Pacemaker counts whole seconds
constexpr std::int64_t result_within_ms = 120'000;
constexpr std::uint32_t times_max = 1'000'000;
constexpr std::size_t others_max = 128;
constexpr std::size_t told_text_bytes_max = 300;
constexpr std::size_t problems_of_node_max = 8;

bool is_time(std::int64_t time_ms) { return time_ms > 0 && time_ms < last_time_ms; }

std::string clean_text(std::string_view text) {
    return printable(text.substr(0, told_text_bytes_max));
}

// REQUIRES: is_time(told.began_ms), and `shift_ms` is a difference of two such times.
fact clean(const control::episode& told, std::uint32_t teller, std::int64_t shift_ms,
           std::int64_t now_ms) {
    const auto shifted = [&](std::int64_t time_ms) {
        return std::clamp<std::int64_t>(time_ms, 0, last_time_ms) + shift_ms;
    };
    fact found{told, {teller}};
    found.id = clean_text(told.id);
    found.network = clean_text(told.network);
    found.detail = clean_text(told.detail);
    std::erase_if(found.others, [&](auto each) { return each == 0 || each == told.node; });
    found.others.resize(std::min(found.others.size(), others_max));
    const node_list unsorted = std::exchange(found.others, {});
    add_nodes(found.others, unsorted);
    found.began_ms = std::min(shifted(told.began_ms), now_ms);
    found.until_ms =
        told.ended_ms ? std::clamp(shifted(*told.ended_ms), found.began_ms, now_ms) : now_ms;
    found.ended_ms = told.ended_ms ? std::optional(found.until_ms) : std::nullopt;
    found.end =
        told.ended_ms ? std::optional(told.end.value_or(episode_end::unknown)) : std::nullopt;
    for (auto* const planned : {&found.ends_at_ms, &found.deadline_at_ms}) {
        if (*planned) {
            *planned = shifted(**planned);
        }
    }
    found.limit_ms = std::clamp<std::int64_t>(told.limit_ms, 0, last_time_ms);
    found.times = std::clamp<std::uint32_t>(told.times, 1, times_max);
    // It may have gone on after a time in which its node could not see it.
    const auto seen_since_ms =
        std::clamp(shifted(told.last_began_ms), found.began_ms, found.until_ms);
    found.last_began_ms = found.times == 1 ? found.began_ms : seen_since_ms;
    found.longest_ms =
        std::clamp<std::int64_t>(told.longest_ms, 0, found.until_ms - found.began_ms);
    found.at_most_ms = std::max(found.longest_ms, found.until_ms - seen_since_ms);
    return found;
}

// What each node has told, before it is joined.
class sightings {
  public:
    sightings(const std::vector<control::node_record>& records, const watch::node_names& names,
              std::int64_t now_ms)
        : names_(names), now_ms_(now_ms) {
        for (const auto& record : records) {
            for (const auto& told : record.episodes) {
                if (told.node != record.node && is_done_fencing(told)) {
                    witnessed_[told.node].insert(told.ended_ms.value_or(0));
                }
            }
        }
        for (const auto& record : records) {
            take(record);
        }
    }

    merged_records result() && { return {std::move(facts_), std::move(problems_)}; }

  private:
    static bool is_done_fencing(const control::episode& told) {
        return told.kind == kind::fencing && told.end == episode_end::over &&
               is_time(told.ended_ms.value_or(0));
    }

    // A node learns of its own fencing from Pacemaker, with the time of another node's clock.
    bool is_repeated(const control::episode& told, std::uint32_t teller) {
        if (told.node != teller || !is_done_fencing(told)) {
            return false;
        }
        const auto ended_ms = told.ended_ms.value_or(0);
        const auto next = witnessed_[teller].lower_bound(ended_ms - same_fencing_ms);
        return next != witnessed_[teller].end() && *next <= ended_ms + same_fencing_ms;
    }

    void take(const control::node_record& record) {
        for (std::size_t at = 0; at < std::min(record.problems.size(), problems_of_node_max);
             ++at) {
            complain(record.node, clean_text(record.problems[at]));
        }
        const auto shift_ms = shift_of(record);
        for (const auto& told : record.episodes) {
            if (is_repeated(told, record.node)) {
                continue;
            }
            if (told.kind == kind::unknown) {
                complain(record.node,
                         "entries that this version does not know are left out; run the command "
                         "on a node with the newest diskhb");
            } else if (!is_plausible(told, shift_ms)) {
                complain(record.node,
                         "entries without a node, or with an impossible time, are left out; its "
                         "clock may have been set back");
            } else {
                keep(clean(told, record.node, shift_ms, now_ms_));
            }
        }
    }

    void complain(std::uint32_t node_id, const std::string& text) {
        const auto line = watch::name_of_node(node_id, names_) + ": " + text;
        if (!std::ranges::contains(problems_, line)) {
            problems_.push_back(line);
        }
    }

    std::int64_t shift_of(const control::node_record& record) {
        if (!is_time(record.now_ms)) {
            complain(record.node, "its clock has no valid time, so its times are not corrected");
            return 0;
        }
        const auto shift_ms = now_ms_ - record.now_ms;
        if (std::abs(shift_ms) > wrong_clock_ms) {
            complain(
                record.node,
                fmt::format("its clock is {} {} that of this node, and its times are "
                            "corrected by that; check NTP on both",
                            length_text(std::abs(shift_ms)), shift_ms < 0 ? "ahead of" : "behind"));
        }
        return std::abs(shift_ms) < same_clock_ms ? 0 : shift_ms;
    }

    // One that is in force counts even if the clock has been set back since its begin.
    bool is_plausible(const control::episode& told, std::int64_t shift_ms) const {
        return told.node != 0 && is_time(told.began_ms) && told.began_ms + shift_ms > 0 &&
               (told.is_in_force() || told.began_ms + shift_ms <= now_ms_ + future_ms);
    }

    void keep(fact found) {
        const auto [place, is_new] =
            places_.try_emplace({found.tellers.front(), found.id}, facts_.size());
        if (is_new || found.id.empty()) {
            facts_.push_back(std::move(found));
        } else {
            facts_[place->second] = std::move(found);
        }
    }

    const watch::node_names& names_;
    const std::int64_t now_ms_;
    fact_list facts_;
    std::map<std::pair<std::uint32_t, std::string>, std::size_t> places_;  // by teller and id
    std::map<std::uint32_t, std::set<std::int64_t>> witnessed_;  // ends of fencings, uncorrected
    std::vector<std::string> problems_;
};

// A node that is reset cannot end its episodes. It renews those that still hold after its boot.
void end_with_their_teller(fact_list& told) {
    std::set<std::uint32_t> blind;
    for (const auto& each : told) {
        if (each.kind == kind::volume_lost) {
            blind.insert(each.node);
        }
    }
    std::map<std::uint32_t, std::set<std::int64_t>> resets;
    for (const auto& each : told) {
        const bool is_death = each.kind == kind::node_lost && each.reason == reason::fell_silent;
        // A node that has lost its own network and volume takes the others for dead.
        const bool is_witness =
            each.node != each.tellers.front() && !blind.contains(each.tellers.front());
        if (each.is_fenced() && each.node != each.tellers.front()) {
            resets[each.node].insert(each.until_ms);
        } else if (is_death && is_witness) {
            resets[each.node].insert(each.last_began_ms);
        }
    }
    for (auto& each : told) {
        const auto& times = resets[each.tellers.front()];
        if (const auto reset = times.upper_bound(each.last_began_ms);
            each.is_in_force() && reset != times.end()) {
            each.ended_ms = each.until_ms = *reset;
            each.end = episode_end::unknown;
            each.at_most_ms = std::max(each.longest_ms, each.until_ms - each.last_began_ms);
        }
    }
}

// Splits the list where its episodes do not touch. Two fencings that one node tells are never one.
std::vector<fact_list> runs_of(fact_list told) {
    std::ranges::stable_sort(told, {}, &fact::began_ms);
    std::vector<fact_list> runs;
    std::int64_t until_ms = 0;
    std::set<std::uint32_t> tellers;
    for (auto& each : told) {
        const bool is_further =
            each.kind == kind::fencing && tellers.contains(each.tellers.front());
        if (runs.empty() || each.began_ms > until_ms + same_episode_ms || is_further) {
            runs.emplace_back();
            tellers.clear();
            until_ms = 0;
        }
        // A node that has seen the request for its own fencing learns the result after its boot.
        const bool awaits_result = each.kind == kind::fencing &&
                                   each.has_ended(episode_end::unknown) &&
                                   has(each.tellers, each.node);
        until_ms = std::max(until_ms, each.until_ms + (awaits_result ? result_within_ms : 0));
        if (!awaits_result) {
            tellers.insert(each.tellers.front());
        }
        runs.back().push_back(std::move(each));
    }
    return runs;
}

// The nodes that are an end of every connection in the list.
node_list common_ends(const fact_list& told) {
    node_list ends = told.front().involved();
    for (const auto& each : told) {
        std::erase_if(ends, [&](auto node_id) {
            return node_id != each.node && each.others != node_list{node_id};
        });
    }
    return ends;
}

bool is_telling(reason why) {
    return why != reason::unknown && why != reason::by_other && why != reason::not_ours;
}

// The end that has closed the ring knows whom that was about.
void readdress_closings(fact_list& run) {
    const auto known =
        std::ranges::find_if(run, [](const fact& each) { return is_telling(each.reason); });
    for (auto& each : run) {
        if (known != run.end() && !is_telling(each.reason) && has(each.involved(), known->node)) {
            each.others = each.involved();
            each.node = known->node;
            std::erase(each.others, each.node);
        }
    }
}

// Another node may call the network by the name of its own interface.
void rename_networks(fact_list& run) {
    const auto ends = is_between_nodes(run.front().kind) ? common_ends(run) : node_list();
    const auto owner = ends.empty() ? run.front().node : ends.front();
    const auto is_named = [](const fact& each) { return !each.network.empty(); };
    auto best = std::ranges::find_if(
        run, [&](const fact& each) { return is_named(each) && has(each.tellers, owner); });
    best = best != run.end() ? best : std::ranges::find_if(run, is_named);
    if (best == run.end()) {
        return;
    }
    // In a mesh, each of the other nodes knows only the interface at the end of its own cable.
    const bool is_hearsay = best->kind == kind::nic_failed && !has(best->tellers, owner);
    std::set<std::string> known;
    for (const auto& each : run) {
        if ((each.tellers == best->tellers || is_hearsay) && is_named(each)) {
            known.insert(each.network);
        }
    }
    for (auto& each : run) {
        if (!known.contains(each.network)) {
            each.network = best->network;
        }
    }
}

// Of a fault or a state of its own, a node knows more than the others.
bool is_own_word(const fact& told) {
    return has(told.tellers, told.node) && !is_between_nodes(told.kind) &&
           told.kind != kind::fencing && told.kind != kind::ring_closed &&
           told.kind != kind::node_lost;
}

std::int64_t latest_begin_ms(const fact_list& run) {
    return std::ranges::max(run, {}, &fact::last_began_ms).last_began_ms;
}

// The sighting that says whether and how the episode has ended.
const fact& last_word(const fact_list& run) {
    // The repair between two nodes is not that between others, whom a node has seen apart later.
    const auto is_known = [&](const fact& each) {
        return !each.has_ended(episode_end::unknown) &&
               (!is_between_nodes(each.kind) || std::ranges::none_of(run, [&](const fact& other) {
                   return other.involved() != each.involved() &&
                          other.until_ms > each.until_ms + same_episode_ms;
               }));
    };
    const auto latest_ms = latest_begin_ms(run);
    return *std::ranges::max_element(run, {}, [&](const fact& each) {
        // What has ended before another began says nothing about that one.
        const bool counts =
            is_known(each) && (each.is_in_force() || each.until_ms > latest_ms ||
                               each.last_began_ms == latest_ms || each.kind == kind::fencing);
        const bool is_result = each.kind == kind::fencing && !each.is_in_force();
        return std::tuple(counts, counts && (is_own_word(each) || is_result), each.until_ms,
                          each.is_in_force());
    });
}

// How often it has begun, by the node that has counted the most. What goes on after a node has lost
// sight of it has not begun again.
std::uint32_t times_of(const fact_list& run) {
    const bool has_own_word =
        std::ranges::any_of(run, is_own_word) && std::ranges::none_of(run, [](const fact& each) {
            return is_own_word(each) && each.has_ended(episode_end::unknown);
        });
    std::map<std::uint32_t, std::uint64_t> returns;
    std::map<std::uint32_t, std::uint64_t> earlier;  // the returns before those that overlap
    std::map<std::uint32_t, const fact*> previous;
    std::uint64_t most = 0;
    for (const auto& each : run) {
        const auto teller = each.tellers.front();
        const fact* const before = std::exchange(previous[teller], &each);
        const bool is_return = before != nullptr && before->has_ended(episode_end::over) &&
                               before->until_ms < each.began_ms;
        if (before == nullptr || before->until_ms <= each.began_ms) {
            earlier[teller] = returns[teller] + (is_return ? 1 : 0);
        }
        returns[teller] = std::max(returns[teller], earlier[teller] + each.times - 1);
        if (!has_own_word || is_own_word(each)) {
            most = std::max(most, returns[teller]);
        }
    }
    return static_cast<std::uint32_t>(std::min<std::uint64_t>(most + 1, times_max));
}

// Sets `node` and `others` from the sightings.
void place(fact& joined, const fact_list& told) {
    joined.others.clear();
    for (const auto& each : told) {
        add_nodes(joined.others, each.involved());
    }
    if (is_between_nodes(joined.kind)) {
        const auto ends = common_ends(told);
        joined.is_around_node = !ends.empty();
        joined.node = ends.empty() ? joined.others.front() : ends.front();
    }
    std::erase(joined.others, joined.node);
}

// One node's network may work again, and not that of all.
bool is_repaired_in_part(const fact& joined, const fact_list& run, const fact& last) {
    node_list repaired;
    bool is_doubted = false;
    for (const auto& each : run) {
        is_doubted |= each.has_ended(episode_end::superseded) &&
                      each.until_ms + same_episode_ms >= last.until_ms;
        add_nodes(repaired, each.has_ended(episode_end::over) ? each.involved() : node_list());
    }
    return last.kind == kind::network_split && last.has_ended(episode_end::over) &&
           (is_doubted || repaired != joined.involved());
}

fact join(const fact_list& run, viewpoint view) {
    const fact last = last_word(run);
    // While it lasts, it is what it is now; but a lost node stays lost for its first reason.
    fact_list told = run;
    if (view == viewpoint::now && last.is_in_force() && last.kind != kind::node_lost) {
        std::erase_if(told, [](const fact& each) { return !each.is_in_force(); });
    }
    fact joined = *std::ranges::min_element(told, {}, [&](const fact& each) {
        const bool is_later =
            each.kind == kind::node_lost && each.began_ms > told.front().began_ms + same_episode_ms;
        return std::tuple(is_later, !is_telling(each.reason), !is_own_word(each), each.began_ms,
                          each.tellers);
    });
    place(joined, last.kind == kind::fencing ? fact_list{last} : told);
    // An earlier one may have been between other nodes.
    joined.began_ms = (is_between_nodes(joined.kind) ? told : run).front().began_ms;
    joined.until_ms = last.until_ms;
    joined.ended_ms = last.ended_ms;
    joined.end = is_repaired_in_part(joined, run, last) ? episode_end::superseded : last.end;
    joined.times = times_of(is_between_nodes(joined.kind) ? told : run);
    joined.last_began_ms =
        joined.times == 1 ? joined.began_ms : std::min(latest_begin_ms(run), joined.until_ms);
    if (last.has_ended(episode_end::failed)) {
        joined.detail = last.detail;
    }
    for (const auto& each : run) {
        add_nodes(joined.tellers, each.tellers);
        joined.longest_ms = std::max(joined.longest_ms, each.longest_ms);
        joined.at_most_ms = std::max(joined.at_most_ms, each.at_most_ms);
        joined.limit_ms = joined.limit_ms != 0 ? joined.limit_ms : each.limit_ms;
    }
    if (joined.kind == kind::ring_closed) {
        // It opens when both ends have opened it.
        for (const auto& each : told) {
            joined.ends_at_ms = std::max(joined.ends_at_ms, each.ends_at_ms);
        }
    }
    return joined;
}

// The last sign of a node that is switched off may be a little older than the request for that.
void put_fencings_first(fact_list& facts) {
    std::map<std::uint32_t, std::set<std::int64_t>> requests;
    for (const auto& each : facts) {
        if (each.kind == kind::fencing) {
            requests[each.node].insert(each.began_ms);
        }
    }
    for (auto& each : facts) {
        const auto next = requests[each.node].lower_bound(each.began_ms);
        if (each.kind == kind::node_lost && each.reason == reason::fell_silent &&
            next != requests[each.node].end() && *next < each.until_ms &&
            *next <= each.began_ms + same_episode_ms) {
            each.began_ms = *next + 1;
            each.last_began_ms = std::max(each.last_began_ms, each.began_ms);
        }
    }
}

// The others know less of why an interface has failed than its node does.
void take_own_reasons(fact_list& run) {
    for (auto& each : run) {
        const auto is_own = [&](const fact& own) {
            return is_own_word(own) && own.network == each.network && own.meets(each);
        };
        const auto agrees = [&](const fact& own) {
            return is_own(own) && own.reason == each.reason;
        };
        if (const auto own = std::ranges::find_if(run, is_own);
            own != run.end() && std::ranges::none_of(run, agrees)) {
            each.reason = own->reason;
            each.began_ms = std::max(each.began_ms, own->began_ms);
            each.last_began_ms = std::max(each.last_began_ms, each.began_ms);
        }
    }
}

// Only the node itself knows all that its relay lacks.
void drop_hearsay_of_relays(fact_list& run) {
    const fact_list all = run;
    std::erase_if(run, [&](const fact& each) {
        return !is_own_word(each) && std::ranges::any_of(all, [&](const fact& own) {
            return is_own_word(own) && own.others == each.others && own.meets(each);
        });
    });
}

template <class Key>
std::vector<fact_list> runs_by(fact_list told, Key key_of) {
    std::map<std::invoke_result_t<Key, const fact&>, fact_list> alike;
    for (auto& each : told) {
        const auto key = key_of(each);
        alike[key].push_back(std::move(each));
    }
    std::vector<fact_list> all;
    for (auto& [key, list] : alike) {
        std::ranges::move(runs_of(std::move(list)), std::back_inserter(all));
    }
    return all;
}

}  // namespace

node_list fact::involved() const {
    node_list all = others;
    all.insert(std::ranges::lower_bound(all, node), node);
    return all;
}

bool is_between_nodes(kind what) {
    using enum control::episode_kind;
    constexpr std::array kinds = {network_split, network_faulty, links_down,      on_ring,
                                  duplicates,    peers_on_ring,  ring_stands_back};
    return std::ranges::contains(kinds, what);
}

bool has(const node_list& nodes, std::uint32_t node_id) {
    return std::ranges::binary_search(nodes, node_id);
}

void add_nodes(node_list& nodes, const node_list& more) {
    for (const auto node_id : more) {
        const auto place = std::lower_bound(nodes.begin(), nodes.end(), node_id);
        if ((place == nodes.end() || *place != node_id) && nodes.size() <= others_max) {
            nodes.insert(place, node_id);
        }
    }
}

merged_records merge(const std::vector<control::node_record>& records,
                     const watch::node_names& names, std::int64_t now_ms, viewpoint view) {
    auto merged =
        sightings(records, names, std::clamp<std::int64_t>(now_ms, 1, last_time_ms)).result();
    end_with_their_teller(merged.facts);

    // First what may be one episode; then, once all use the same names, what is one.
    const auto subject = [](const fact& each) {
        return is_between_nodes(each.kind) ? 0 : each.node;
    };
    const auto roughly = [&](const fact& each) {
        return std::tuple(each.kind, each.kind == kind::ring_closed ? 0 : subject(each),
                          each.has_ended(episode_end::failed));
    };
    const auto exactly = [&](const fact& each) {
        const bool is_relay = each.kind == kind::relay;
        return std::tuple(subject(each), each.network, is_relay ? each.others : node_list(),
                          is_relay && each.detail.empty(),
                          names_resources(each.kind) ? each.detail : "",
                          each.kind == kind::nic_failed ? each.reason : reason::unknown);
    };
    for (auto& run : runs_by(std::exchange(merged.facts, {}), roughly)) {
        if (run.front().kind == kind::ring_closed) {
            readdress_closings(run);
        } else if (run.front().kind == kind::relay) {
            drop_hearsay_of_relays(run);
        }
        rename_networks(run);
        if (run.front().kind == kind::nic_failed) {
            take_own_reasons(run);
        }
        for (const auto& same : runs_by(std::move(run), exactly)) {
            merged.facts.push_back(join(same, view));
        }
    }
    put_fencings_first(merged.facts);
    std::ranges::stable_sort(merged.facts, {}, &fact::began_ms);
    return merged;
}

}  // namespace diskhb::history
