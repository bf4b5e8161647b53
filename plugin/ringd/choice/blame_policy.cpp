// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/choice/blame_policy.hpp"

#include "plugin/ringd/choice/cluster_map.hpp"

namespace diskhb::ringd {

namespace {

using rules::node_role;

// The best that any node of a side shows.
struct side_evidence {
    network_side heard;
    unsigned votes = 0;
    port_state port = port_state::no_carrier;
    bool has_device_vote = false;
    bool has_lost_other_network = true;
    bool is_newcomer = true;
    bool gives_up = true;
};

int merit_of(port_state port) noexcept {
    constexpr std::array merits{2, 0, 1, 3};
    return merits[static_cast<std::size_t>(port)];
}

// A silent gateway may itself be down, so it counts only against one that answers.
bool has_worse_port(const side_evidence& one, const side_evidence& other) noexcept {
    if (one.has_lost_other_network != other.has_lost_other_network) {
        return one.has_lost_other_network;
    }
    return (one.port == port_state::no_carrier && other.port != port_state::no_carrier) ||
           (one.port == port_state::gateway_lost && other.port == port_state::gateway_answers);
}

class side_ranking {
  public:
    side_ranking(const path_rules& settings, const blame_input& input)
        : settings_(settings), is_drill_(input.is_drill) {
        const cluster_map map(settings.node_id, input.views, &path_entry::is_reached);
        for (const network_side& side : map.sides()) {
            side_evidence& found = sides_.emplace_back();
            found.votes = settings.votes_of(side);
            living_ += found.votes;
            for (const std::uint32_t node_id : side) {
                if (const auto view = input.views.find(node_id); view != input.views.end()) {
                    add(node_id, *view->second, found);
                }
            }
        }
    }

    const std::vector<side_evidence>& sides() const noexcept { return sides_; }
    const side_evidence& of(std::uint32_t node_id) const {
        return *std::ranges::find_if(
            sides_, [&](const auto& each) { return std::ranges::count(each.heard, node_id) != 0; });
    }
    // These return null if there is no such side.
    const side_evidence* above(const side_evidence& side) const {
        return first([&](const auto& each) { return is_better(each, side); });
    }
    const side_evidence* below(const side_evidence& side) const {
        return first([&](const auto& each) { return is_better(side, each); });
    }

  private:
    static void add(std::uint32_t node_id, const path_view& view, side_evidence& side) {
        side.heard.push_back(node_id);
        side.port = std::ranges::max(side.port, view.port, {}, merit_of);
        side.has_device_vote |= view.has_device_vote;
        side.has_lost_other_network &= view.has_lost_other_network;
        side.is_newcomer &= view.is_newcomer;
        side.gives_up &= view.gives_up;
    }

    const side_evidence* first(auto fits) const {
        const auto found = std::ranges::find_if(sides_, fits);
        return found == sides_.end() ? nullptr : &*found;
    }

    // The first port that a switch brings back must not draw all services to its node.
    bool could_be_the_cluster(const side_evidence& side) const {
        return 2 * side.votes >= living_ ||
               (side.has_device_vote &&
                std::ranges::count(sides_, true, &side_evidence::has_device_vote) == 1);
    }

    bool is_better(const side_evidence& left, const side_evidence& right) const {
        if (settings_.is_majority(right.votes) || !could_be_the_cluster(left)) {
            return false;
        }
        if (is_drill_ || has_worse_port(right, left)) {
            return has_worse_port(right, left);
        }
        // Without the ring, a newcomer would not have joined, and so would have got no service.
        return settings_.is_majority(left.votes) ||
               (!has_worse_port(left, right) && std::pair(left.votes, !left.is_newcomer) >
                                                    std::pair(right.votes, !right.is_newcomer));
    }

    const path_rules& settings_;
    const bool is_drill_;
    std::vector<side_evidence> sides_;
    unsigned living_ = 0;
};

node_role role_of(bool gives_up, bool is_worse, bool is_proven) noexcept {
    if (gives_up) {
        return is_worse && is_proven ? node_role::cut_off : node_role::recovering;
    }
    return is_worse ? node_role::apart : node_role::sound;
}

// A node can be fenced for its role, so its own word is not enough.
std::map<std::uint32_t, node_role> roles_of_others(const path_view& own, const blame_input& input,
                                                   const side_ranking& ranking) {
    std::map<std::uint32_t, node_role> roles;
    for (const auto& [node_id, view] : input.views) {
        if (const path_entry* const entry = own.find(node_id)) {
            roles[node_id] = role_of(view->gives_up, ranking.above(ranking.of(node_id)) != nullptr,
                                     !entry->is_reached);
        }
    }
    return roles;
}

}  // namespace

void blame_policy::resume(const blame& former) noexcept {
    gives_up_ = former.gives_up;
    if (former.is_cut_off) {
        term_.take_sign(steps_);
    }
}

blame blame_policy::step(const path_rules& settings, const blame_input& input) {
    ++steps_;
    const path_view& view = *input.views.at(settings.node_id);
    const side_ranking ranking(settings, input);
    const side_evidence& own = ranking.of(settings.node_id);
    const side_evidence* const better = ranking.above(own);
    const side_evidence* const worse = better == nullptr ? ranking.below(own) : nullptr;

    blame found{.is_apart = ranking.sides().size() > 1};
    unsigned lost_for = 0;
    if (better != nullptr) {
        found.node_id = settings.node_id;
        found.port = view.port;
        lost_for = input.lost_for.at(better->heard.front());
    } else if (worse != nullptr) {
        found.node_id = worse->heard.front();
        found.port = worse->port;
    }
    better_for_ = worse != nullptr ? std::min(better_for_ + 1, hold) : 0;
    found.is_better = better_for_ == hold;

    const bool is_due = has_waited(better != nullptr, lost_for, input.wait);
    if (is_due || (found.is_apart && worse == nullptr && !term_.is_over(steps_))) {
        term_.take_sign(steps_);
    } else if (found.is_better && (own.gives_up || !gives_up_)) {
        term_ = {};  // otherwise the services would have nowhere to go
    }
    found.is_cut_off = !term_.is_over(steps_);

    if (!input.is_affected) {
        affected_from_ = steps_ + 1 + input.wait / 2;
    }
    // It lasts, since the host shows no sign of clients once the services have gone.
    gives_up_ |= is_due && better != nullptr && !better->gives_up && steps_ >= affected_from_;
    gives_up_ &= found.is_cut_off && settings.moves_services();
    found.gives_up = gives_up_;
    found.roles = roles_of_others(view, input, ranking);
    found.roles[settings.node_id] = role_of(gives_up_, better != nullptr, is_due);
    return found;
}

bool blame_policy::has_waited(bool is_worse, unsigned lost_for, unsigned wait) noexcept {
    if (!is_worse) {
        return false;
    }
    if (worse_for_ == 0 || steps_ - worse_at_ > blink) {
        worse_for_ = 0;
        head_start_ = lost_for;
    }
    worse_at_ = steps_;
    ++worse_for_;
    return worse_for_ >= hold && head_start_ + worse_for_ >= wait;
}

}  // namespace diskhb::ringd
