// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/node_hearing.hpp"

namespace diskhb::sensor {
namespace {

// A frame shows only one direction.
constexpr std::size_t pings_least = 2;
constexpr std::size_t frames_least = 3;
// After a gap, the network may simply be back, and ARP takes up to a second to let IP show that.
constexpr std::size_t frames_after_gap = 15;
constexpr unsigned first_frame_most = 6;
constexpr std::size_t recent_steps = 4;

}  // namespace

void node_hearing::arrivals::step(bool has_come) noexcept {
    steps_ <<= 1;
    steps_[0] = has_come;
    counted_ = std::min(counted_ + (has_come || counted_ != 0 ? 1 : 0), steps_.size());
}

bool node_hearing::arrivals::is_recent() const noexcept {
    return (steps_ << (steps_.size() - recent_steps)).any();
}

// From a loss of a third on, TCP makes almost no progress.
bool node_hearing::arrivals::is_sound(std::size_t least) const noexcept {
    return is_recent() && steps_.count() >= least && 3 * steps_.count() >= 2 * counted_;
}

void node_hearing::node_signs::take(const moment& now, const missed_node& node,
                                    std::span<const answer> answers) {
    bool has_ping = false;
    bool has_frame = false;
    for (const answer& each : answers) {
        const bool is_here = each.interface_index == now.interface_index;
        if (each.kind == question_kind::ping && each.address == node.address) {
            has_ping |= is_here;
            replies = std::min<unsigned>(replies + 1, pings_least);
        }
        has_frame |= each.kind == question_kind::frame && each.token == node.call_sign && is_here;
    }
    pings.step(has_ping);
    frames.step(has_frame);
    missed_for = std::min(missed_for + 1, first_frame_most);
    had_gap |= !now.has_carrier || (missed_for == first_frame_most && !frames.is_recent());
}

std::set<std::uint32_t> node_hearing::step(const moment& now, std::span<const missed_node> missed,
                                           std::span<const answer> answers,
                                           question_list& questions) {
    std::erase_if(nodes_, [&](const auto& each) {
        return !std::ranges::contains(missed, each.first, &missed_node::node_id);
    });
    std::set<std::uint32_t> heard;
    std::size_t pinged = 0;
    for (const missed_node& node : missed) {
        node_signs& signs = nodes_[node.node_id];
        signs.take(now, node, answers);
        arrivals& pings = signs.pings;
        arrivals& frames = signs.frames;
        if (!now.has_carrier) {
            pings = frames = {};
            continue;
        }

        const bool has_addresses = node.address && node.address->family == now.family;
        const bool is_void = now.is_silent && !pings.is_recent() && !frames.is_recent();
        if (has_addresses && !is_void && ++pinged <= pinged_most) {
            questions.add({question_kind::ping, now.interface_index, *node.address});
        }
        // A frame passes the firewall, so the gateway must show that IP does too. If pings pass
        // and Corosync does not, a firewall drops by protocol, and perhaps the clients' packets.
        // That is remembered, since `peers` soon leads the replies into a ring that may be shut.
        const bool is_by_frame =
            frames.is_sound(now.is_split && signs.had_gap ? frames_after_gap : frames_least) &&
            signs.replies < pings_least &&
            (now.gateway_answers_pings || (!now.family && !now.is_split));
        if (has_addresses && !now.is_split ? pings.is_sound(pings_least) : is_by_frame) {
            heard.insert(node.node_id);
        }
    }
    if (!missed.empty() && now.has_carrier) {
        questions.add({question_kind::frame, now.interface_index, {}});
    }
    return heard;
}

}  // namespace diskhb::sensor
