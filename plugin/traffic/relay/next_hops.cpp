// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/next_hops.hpp"

namespace diskhb::traffic {
namespace {

// Clients behind a router must leave room for the router.
constexpr std::size_t guesses_most = 2048;
constexpr std::size_t hops_most = guesses_most + 512;
constexpr std::size_t packets_waiting_most = 4;
constexpr std::chrono::seconds hop_retry{1};
constexpr std::chrono::seconds hop_lifetime{30};

}  // namespace

next_hops::host* next_hops::entry_of(const net::ip_address& address, std::size_t entries_most,
                                     time now) {
    if (const auto found = hosts_.find(address); found != hosts_.end()) {
        return &found->second;
    }
    return hosts_.size() < entries_most ? &(hosts_[address] = {.used_at = now}) : nullptr;
}

void next_hops::ask(const net::ip_address& address, host& whom, time now) {
    using enum speech_budget::urgency;
    if (now >= whom.ask_at &&
        budget_.say(port_.question_for(address), whom.mac ? later : at_once, now)) {
        whom.ask_at = now + hop_retry;
    }
}

std::optional<net::mac_address> next_hops::find(const net::ip_address& hop,
                                                std::span<const std::byte> packet, time now) {
    host* const found = entry_of(hop, hops_most, now);
    if (found == nullptr) {
        return std::nullopt;
    }
    ask(hop, *found, now);
    if (found->mac) {
        found->used_at = now;
    } else if (!packet.empty() && found->waiting.size() < packets_waiting_most) {
        found->waiting.emplace_back(packet.begin(), packet.end());
    }
    return found->mac;
}

void next_hops::guess(const net::station& sender, time now) {
    if (host* const found = entry_of(sender.address, guesses_most, now);
        found != nullptr && !found->mac) {
        found->mac = sender.mac;
        found->ask_at = now + hop_lifetime;
    }
}

next_hops::packet_list next_hops::hear(const net::station& speaker, time now) {
    host* const found = entry_of(speaker.address, guesses_most, now);
    if (found == nullptr) {
        return {};
    }
    found->mac = speaker.mac;
    found->ask_at = now + hop_lifetime;
    return std::exchange(found->waiting, {});
}

void next_hops::step(time now) {
    std::erase_if(hosts_, [&](const auto& each) {
        return now - each.second.used_at > (each.second.mac ? hop_lifetime : 2 * hop_retry);
    });
    for (const net::station& each : port_.gateways) {
        guess(each, now);
    }
    for (auto& [address, each] : hosts_) {
        if (each.mac) {
            each.waiting.clear();
        } else {
            ask(address, each, now);
        }
    }
}

std::optional<net::ip_address> next_hop_to(const net::ip_address& destination,
                                           const std::vector<net::prefix_route>& routes) noexcept {
    const auto rank = [](const net::prefix_route& each) {
        return std::tuple(each.destination.bits, each.table_id == 0, ~each.metric);
    };
    const net::prefix_route* best = nullptr;
    for (const net::prefix_route& each : routes) {
        if (each.destination.contains(destination) &&
            (best == nullptr || rank(each) > rank(*best))) {
            best = &each;
        }
    }
    if (best == nullptr) {
        return std::nullopt;
    }
    return best->gateway.value_or(destination);
}

}  // namespace diskhb::traffic
