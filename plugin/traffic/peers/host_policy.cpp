// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peers/host_policy.hpp"

#include <algorithm>
#include <array>

#include "base/bytes.hpp"

namespace diskhb::traffic {

namespace {

constexpr std::uint16_t standing_magic = 0x3168;  // "h1"
constexpr std::size_t standing_bytes = 3;
constexpr unsigned standing_port_shift = 2;
constexpr unsigned lost_other_flag = 16;
constexpr unsigned keeps_flag = 32;
// Before that, the answer of a gateway may be older than the fault.
constexpr unsigned gateway_known_after = 30;

bool may_have_clients(const host_standing& host) noexcept {
    return host.port == notes::port_state::unknown ||
           host.port == notes::port_state::gateway_answers;
}

bool is_connected_alike(const host_standing& one, const host_standing& other) noexcept {
    return (one.port == other.port || (may_have_clients(one) && may_have_clients(other))) &&
           one.has_lost_other_network == other.has_lost_other_network;
}

// A half may have an arbiter.
bool may_have_quorum(const host_standing& host) noexcept {
    return host.share == host_share::majority ||
           (host.share == host_share::half && may_have_clients(host));
}

}  // namespace

notes::port_state gateway_trust::step(notes::port_state found, bool do_all_hosts_answer) noexcept {
    const bool is_lost = found == notes::port_state::gateway_lost;
    if (found == notes::port_state::gateway_answers || do_all_hosts_answer) {
        is_dead_ = is_lost;
    }
    return is_lost && is_dead_ ? notes::port_state::unknown : found;
}

host_share share_of(std::size_t reached, std::size_t all) noexcept {
    if (2 * reached == all) {
        return host_share::half;
    }
    return 2 * reached > all ? host_share::majority : host_share::minority;
}

node_note encode(const host_standing& standing) {
    std::array<std::byte, standing_bytes> bytes{};
    store(bytes, 0, standing_magic);
    store(bytes, 2,
          static_cast<std::uint8_t>(static_cast<unsigned>(standing.share) |
                                    static_cast<unsigned>(standing.port) << standing_port_shift |
                                    (standing.has_lost_other_network ? lost_other_flag : 0) |
                                    (standing.keeps_services ? keeps_flag : 0)));
    return node_note(bytes);
}

std::optional<host_standing> parse_host_standing(std::span<const std::byte> bytes) noexcept {
    if (bytes.size() < standing_bytes || load<std::uint16_t>(bytes, 0) != standing_magic) {
        return std::nullopt;
    }
    const unsigned flags = load<std::uint8_t>(bytes, 2);
    if ((flags & 3U) > static_cast<unsigned>(host_share::majority)) {
        return std::nullopt;
    }
    return host_standing{static_cast<host_share>(flags & 3U),
                         static_cast<notes::port_state>(flags >> standing_port_shift & 3U),
                         (flags & lost_other_flag) != 0, (flags & keeps_flag) != 0};
}

bool may_join(std::span<const host_standing> hosts, bool would_join_all,
              unsigned silent_for) noexcept {
    // Some programs need no quorum, and go on wherever clients reach them.
    const auto is_stranded_alike = [&](const host_standing& each) {
        return !may_have_quorum(each) && is_connected_alike(each, hosts.front()) &&
               (each.port != notes::port_state::gateway_answers ||
                silent_for >= gateway_known_after);
    };
    return std::ranges::all_of(hosts, &host_standing::keeps_services) ||
           (would_join_all && std::ranges::all_of(hosts, is_stranded_alike));
}

}  // namespace diskhb::traffic
