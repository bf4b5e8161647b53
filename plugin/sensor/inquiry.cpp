// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/inquiry.hpp"

#include <tuple>

namespace diskhb::sensor {
namespace {

using notes::network_state;
using notes::witness_proof;

constexpr std::size_t inquired_most = 24;
constexpr unsigned ignored_pings_most = 3;
// After so many steps without doubt, this node knows by itself whether its pings get through.
constexpr unsigned known_after = 100;

}  // namespace

void inquiry::silence::step(bool has_answer, bool is_asked) noexcept {
    steps = has_answer ? 0 : std::min(steps + (is_asked ? 1 : 0), forget_after);
    had_answer |= has_answer;
}

void inquiry::take(const std::vector<net::ip_address>& listed,
                   const std::vector<notes::told_witness>& told, bool keeps) {
    for (witness& each : witnesses_) {
        each.is_listed = false;
        each.told = witness_proof::none;
    }
    const auto list = [&](const net::ip_address& address, witness_proof proof) {
        auto found = std::ranges::find(witnesses_, address, &witness::address);
        if (found == witnesses_.end()) {
            if (witnesses_.size() == inquired_most) {
                return;
            }
            // One that answers another node, or has just shown itself, is the most likely to
            // answer.
            const bool is_next = !witnesses_.empty() && (keeps || proof != witness_proof::none);
            found =
                witnesses_.insert(is_next ? witnesses_.begin() + 1 : witnesses_.end(), {address});
        }
        found->is_listed = true;
        found->told = std::max(found->told, proof);
    };
    for (const notes::told_witness& each : told) {
        list(each.address, each.proof);
    }
    for (const net::ip_address& each : listed) {
        list(each, witness_proof::none);
    }
    // A host that answers may have left the kernel's table.
    std::erase_if(witnesses_, [&](const witness& each) {
        return !keeps && !each.is_listed &&
               (role_ != role::hosts || each.proof == witness_proof::none);
    });
}

void inquiry::aim_at(const net::ip_address& address, const net::ip_address& hop) {
    if (!has(address)) {
        *this = inquiry(role_);
        witnesses_.push_back({.address = address, .is_listed = true});
    }
    witnesses_.front().hop = hop;
}

void inquiry::drop(const net::ip_address& address) {
    std::erase_if(witnesses_, [&](const witness& each) { return each.address == address; });
}

bool inquiry::has(const net::ip_address& address) const {
    return std::ranges::contains(witnesses_, address, &witness::address);
}

void inquiry::rest() {
    verdict_ = network_state::unknown;
    of_clients_ = of_link_ = {};
    is_arp_open_ = false;
    open_for_ = counted_ = pings_spared_for_ = 0;
    was_answered_.reset();
    was_in_doubt_ = false;
    since_arp_ = since_ping_ = steps_per_idle_question;
}

void inquiry::step(const moment& now, std::span<const answer> answers, question_list& questions) {
    if (witnesses_.empty() || !now.has_carrier) {
        rest();
        // The carrier alone must not end the loss.
        verdict_ = witnesses_.empty() ? verdict_ : network_state::silent;
        return;
    }
    if (std::exchange(was_in_doubt_, now.is_in_doubt) != now.is_in_doubt || !now.is_in_doubt ||
        now.is_new_doubt) {
        of_clients_.had_answer = of_link_.had_answer = false;
        counted_ = pings_spared_for_ = 0;
    }
    bool has_ping = false;
    const bool has_any = hear(now, answers, has_ping);
    judge(now, has_any, has_ping);
    // A router may answer only a few pings a second, and the other nodes need theirs.
    if (has_ping && now.is_in_doubt && now.spares_pings) {
        pings_spared_for_ = ping_lasts;
    } else if (pings_spared_for_ != 0) {
        --pings_spared_for_;
    }
    age(now);
    if (!witnesses_.empty()) {
        ask(now, questions);
    }
}

bool inquiry::has_proof(witness_proof least) const {
    return std::ranges::any_of(witnesses_, [&](const auto& each) { return each.proof >= least; });
}

// ARP passes a firewall, and a switch may answer it.
bool inquiry::needs_pings(const moment& now) const {
    if (pings_spared_for_ != 0) {
        return false;
    }
    return has_proof(witness_proof::ping) ||
           (answers_pings_elsewhere() && now.is_in_doubt && calm_for_ < known_after);
}

bool inquiry::hear(const moment& now, std::span<const answer> answers, bool& has_ping) {
    bool has_any = false;
    for (const answer& one : answers) {
        const bool is_ping = one.kind == question_kind::ping;
        const auto found =
            std::ranges::find(witnesses_, one.address, is_ping ? &witness::address : &witness::hop);
        if (found == witnesses_.end() || one.kind == question_kind::frame ||
            one.kind == question_kind::overheard || (is_ping && role_ == role::next_hop)) {
            continue;
        }
        const bool is_routed = is_ping && found->hop != found->address;
        if (one.interface_index != now.interface_index && !is_routed) {
            continue;
        }
        has_any = true;
        has_ping |= is_ping;
        is_arp_open_ = false;
        found->proof = std::max(found->proof, is_ping ? witness_proof::ping : witness_proof::arp);
        found->ignored_pings = is_ping ? 0 : found->ignored_pings;
        if (is_ping || !has_proof(witness_proof::ping)) {
            std::rotate(witnesses_.begin(), found, found + 1);
        }
    }
    return has_any;
}

void inquiry::judge(const moment& now, bool has_any, bool has_ping) {
    const bool is_answered = needs_pings(now) ? has_ping : has_any;
    if (has_any && of_link_.is_total()) {
        of_clients_.steps = 0;  // the pings had stopped, and get their time now
    }
    of_clients_.step(is_answered, open_for_ != 0);
    of_link_.step(has_any, open_for_ != 0);
    open_for_ = is_answered || open_for_ == 0 ? 0 : open_for_ - 1;
    if (is_answered) {
        verdict_ = network_state::answers;
        was_answered_ = true;
    } else if (of_clients_.is_total()) {
        verdict_ = of_link_.is_total() ? network_state::silent : network_state::filtered;
    } else if (of_clients_.is_overdue() && verdict_ == network_state::answers) {
        verdict_ = network_state::unknown;
    }
}

// Or a router that has got a new filter would make every later fault look shared.
void inquiry::age(const moment& now) {
    const auto needed = needs_pings(now) ? witness_proof::ping : witness_proof::arp;
    const bool answers_others =
        std::ranges::any_of(witnesses_, [&](const auto& each) { return each.told >= needed; });
    if (now.is_in_doubt) {
        return;
    }
    calm_for_ = std::min(calm_for_ + 1, known_after);
    failed_for_ = is_lost(verdict_) && !answers_others ? failed_for_ + 1 : 0;
    if (failed_for_ == forget_after) {
        std::erase_if(witnesses_, [](const witness& each) { return !each.is_listed; });
        for (witness& each : witnesses_) {
            each.proof = witness_proof::none;
        }
        since_arp_ = steps_per_idle_question;
    }
}

void inquiry::ask(const moment& now, question_list& questions) {
    ++since_arp_;
    ++since_ping_;
    const bool is_undecided = of_clients_.steps != 0 && !of_clients_.is_total();
    const bool is_urgent = now.is_in_doubt || is_undecided;
    const bool is_due = std::min(since_arp_, since_ping_) >= now.idle_steps;
    if (!is_urgent && !is_due) {
        return;
    }
    const bool by_pings = needs_pings(now);
    // For a ping into the void, the kernel would send ARP questions of its own.
    if (by_pings && !of_link_.is_total() && since_ping_ >= steps_per_ping) {
        count_question();
        // One that has stopped to answer everybody must not hide another.
        const auto rank = [is_failing = of_clients_.is_overdue()](const witness& each) {
            const bool is_told = each.told == witness_proof::ping;
            return std::tuple(is_failing && is_told, each.proof == witness_proof::ping, is_told);
        };
        ping(now, *std::ranges::max_element(witnesses_, {}, rank), questions);
        open_for_ = question_list::steps_per_arp;
    }
    if ((by_pings && of_clients_.steps < steps_per_ping) ||
        since_arp_ < question_list::steps_per_arp) {
        return;
    }
    const auto next = next_to_ask();
    if (!questions.ask_by_arp(now.interface_index, next->hop)) {
        return;
    }
    std::rotate(witnesses_.begin(), next, witnesses_.end());
    since_arp_ = 0;
    is_arp_open_ = true;
    open_for_ = question_list::steps_per_arp;
    if (!by_pings) {
        count_question();
    }
    if (role_ == role::next_hop || of_link_.is_total() || pings_spared_for_ != 0) {
        return;
    }
    // Whether a witness answers pings must be known before a fault.
    const auto untried = std::ranges::find_if(witnesses_, [&](const witness& each) {
        return each.ignored_pings < ignored_pings_most &&
               (&each == &witnesses_.front() || each.told == witness_proof::ping);
    });
    if (untried != witnesses_.end() && since_ping_ != 0) {
        untried->ignored_pings += verdict_ == network_state::answers && !is_urgent ? 1 : 0;
        ping(now, *untried, questions);
    } else if (by_pings && since_ping_ != 0) {
        ping(now, witnesses_.front(), questions);
    }
}

std::vector<inquiry::witness>::iterator inquiry::next_to_ask() {
    return witnesses_.begin() + (is_arp_open_ && witnesses_.size() > 1 ? 1 : 0);
}

void inquiry::ping(const moment& now, const witness& whom, question_list& questions) {
    questions.add(
        {question_kind::ping, now.interface_index, whom.address, whom.hop != whom.address});
    since_ping_ = 0;
}

void inquiry::count_question() {
    if (const auto last = std::exchange(was_answered_, false)) {
        answered_ <<= 1;
        answered_[0] = *last;
        counted_ += counted_ < answered_.size() ? 1 : 0;
    }
}

// A host that has never answered any node may be gone.
bool inquiry::has_witness() const noexcept {
    return std::ranges::any_of(witnesses_, [&](const witness& each) {
        return role_ != role::hosts || std::max(each.proof, each.told) != witness_proof::none;
    });
}

network_state inquiry::state() const noexcept {
    return witnesses_.empty() || (is_lost(verdict_) && !has_witness()) ? network_state::unknown
                                                                       : verdict_;
}

std::size_t inquiry::answered() const noexcept {
    return (answered_ << (answered_.size() - counted_)).count();
}

bool inquiry::answers_since_doubt() const noexcept {
    const std::size_t unanswered = counted_ - answered();
    return verdict_ == network_state::answers && of_clients_.had_answer && was_in_doubt_ &&
           (unanswered < 2 || 3 * unanswered <= counted_);
}

std::uint8_t inquiry::answered_percent() const noexcept {
    if (counted_ < answered_.size() / 2) {
        return 100;
    }
    return static_cast<std::uint8_t>(100 * answered() / counted_);
}

std::vector<net::ip_address> inquiry::addresses() const {
    auto ranked = witnesses_;
    std::ranges::stable_sort(ranked, std::greater(),
                             [](const witness& each) { return std::pair(each.told, each.proof); });
    std::vector<net::ip_address> all;
    std::ranges::transform(ranked, std::back_inserter(all), &witness::address);
    return all;
}

bool inquiry::answers_pings_elsewhere() const {
    return std::ranges::contains(witnesses_, witness_proof::ping, &witness::told);
}

std::optional<notes::told_witness> inquiry::to_tell() const {
    if (witnesses_.empty()) {
        return std::nullopt;
    }
    const witness& first = witnesses_.front();
    const bool answers = verdict_ == network_state::answers;
    return notes::told_witness{first.address, answers ? first.proof : witness_proof::none,
                               role_ == role::gateways};
}

}  // namespace diskhb::sensor
