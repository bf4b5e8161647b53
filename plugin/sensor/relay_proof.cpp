// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/relay_proof.hpp"

namespace diskhb::sensor {
namespace {

constexpr std::uint32_t steps_per_proof = 2;
// Routers limit the pings that they answer.
constexpr std::uint32_t proofs_per_step = 2;
// Each new witness costs the neighbour an ARP question.
constexpr unsigned proofs_per_witness = 5;
// A download fills the ring too, but TCP then loses only a few packets in a hundred.
constexpr std::size_t samples_lost_most = 12;

}  // namespace

relay_state relay_proof::step(const moment& now, std::span<const answer> answers,
                              question_list& questions) {
    ++steps_;
    follow_addresses(now.addresses);
    hear(now, answers);
    ask(now, questions);
    is_answered_ = !addresses_.empty() && std::ranges::all_of(addresses_, [&](const auto& each) {
        return is_fresh(each.second);
    });
    if (is_answered_) {
        return lost_.count() > samples_lost_most ? relay_state::overloaded : relay_state::complete;
    }
    const bool lacks_witness = std::ranges::any_of(now.addresses, [&](const auto& each) {
        return !std::ranges::contains(now.witnesses, each.family, &net::ip_address::family);
    });
    return lacks_witness ? relay_state::no_witness : relay_state::unanswered;
}

// A service that starts here must not end the proof before its address was asked.
void relay_proof::follow_addresses(const std::vector<net::ip_address>& present) {
    std::erase_if(addresses_,
                  [&](const auto& each) { return !std::ranges::contains(present, each.first); });
    for (const net::ip_address& each : present) {
        addresses_.try_emplace(each,
                               own_address{is_answered_ ? std::optional(steps_) : std::nullopt});
    }
}

void relay_proof::hear(const moment& now, std::span<const answer> answers) {
    for (const answer& one : answers) {
        const auto asked = std::ranges::find(open_, one.token, &probe::token);
        if (asked == open_.end() || asked->witness != one.address ||
            one.interface_index != now.interface_index || !addresses_.contains(asked->sender)) {
            continue;
        }
        asked->is_answered = true;
        own_address& sender = addresses_[asked->sender];
        sender = {steps_, sender.asked_at, one.address};
    }
    for (; !open_.empty() && steps_ - open_.front().sent_at >= patience; open_.pop_front()) {
        if (open_.front().is_sample) {
            lost_ <<= 1;
            lost_[0] = !open_.front().is_answered;
        }
    }
}

void relay_proof::ask(const moment& now, question_list& questions) {
    for (std::uint32_t count = 0; count < proofs_per_step && !addresses_.empty(); ++count) {
        auto& [sender, state] = *std::ranges::min_element(
            addresses_, {}, [](const auto& each) { return each.second.asked_at; });
        if (steps_ - state.asked_at < interval()) {
            return;
        }
        state.asked_at = steps_;
        const auto witness = witness_for(sender, now);
        if (!witness) {
            continue;
        }
        const bool is_sample = state.witness == witness && steps_ - sampled_at_ >= steps_per_proof;
        sampled_at_ = is_sample ? steps_ : sampled_at_;
        open_.push_back({++tokens_, steps_, sender, *witness, is_sample});
        questions.add(
            {question_kind::relayed_ping, now.interface_index, *witness, false, sender, tokens_});
    }
}

// Others are tried now and then, while the first choice does not answer.
std::optional<net::ip_address> relay_proof::witness_for(const net::ip_address& sender,
                                                        const moment& now) {
    auto fitting = now.witnesses;
    std::erase_if(fitting, [&](const auto& each) { return each.family != sender.family; });
    if (fitting.empty()) {
        return std::nullopt;
    }
    own_address& state = addresses_[sender];
    if (++state.turn % proofs_per_witness == 0) {
        return fitting[state.turn / proofs_per_witness % fitting.size()];
    }
    const bool is_known = state.witness && std::ranges::contains(fitting, *state.witness);
    return is_known ? *state.witness : fitting.front();
}

std::uint32_t relay_proof::interval() const noexcept {
    const auto count = static_cast<std::uint32_t>(addresses_.size());
    return std::max(steps_per_proof, (count + proofs_per_step - 1) / proofs_per_step);
}

// Two probes in a row may be lost.
bool relay_proof::is_fresh(const own_address& one) const noexcept {
    return one.answered_at && steps_ - *one.answered_at <= 3 * interval();
}

}  // namespace diskhb::sensor
