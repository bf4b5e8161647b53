// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/choice/blame_policy.hpp"

namespace diskhb::ringd {

namespace {

// A silent gateway may itself be down, so it counts only against one that answers.
bool has_worse_port(const path_view& one, const path_view& other) noexcept {
    return (one.port == port_state::no_carrier && other.port != port_state::no_carrier) ||
           (one.port == port_state::gateway_lost && other.port == port_state::gateway_answers);
}

bool is_worse(const path_view& left, const path_view& right, bool is_drill) {
    // Without the ring, a newcomer would not have joined, and so would have got no service.
    const auto standing = [](const path_view& view) {
        return std::pair(std::ranges::count(view.entries, true, &path_entry::is_reached),
                         !view.is_newcomer);
    };
    return has_worse_port(left, right) ||
           (!is_drill && !has_worse_port(right, left) && standing(left) < standing(right));
}

}  // namespace

blame blame_policy::step(std::uint32_t own_id, const path_view& own,
                         const std::map<std::uint32_t, const path_view*>& heard, bool is_drill) {
    ++steps_;
    blame found;
    for (const auto& [node_id, view] : heard) {
        const path_entry* const entry = own.find(node_id);
        if (view == nullptr || entry == nullptr ||
            (entry->is_reached && view->port != port_state::no_carrier)) {
            continue;
        }
        found.is_apart = true;
        if (is_worse(own, *view, is_drill)) {
            found.node_id = own_id;
            found.port = own.port;
        } else if (found.node_id != own_id && is_worse(*view, own, is_drill)) {
            found.node_id = node_id;
            found.port = view->port;
        }
    }
    const bool is_ours = found.node_id == own_id;
    worse_for_ = is_ours ? std::min(worse_for_ + 1, hold) : 0;
    better_for_ = found.node_id != 0 && !is_ours ? std::min(better_for_ + 1, hold) : 0;
    found.is_better = better_for_ == hold;
    if (worse_for_ == hold || (is_ours && !term_.is_over(steps_))) {
        term_.take_sign(steps_);
    } else if (found.is_better) {
        term_ = {};  // otherwise both would be marked, and the services stay on the worse one
    }
    found.is_cut_off = !term_.is_over(steps_);
    return found;
}

}  // namespace diskhb::ringd
