// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/conf/timer_advice.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "plugin/corosync/conf/link_roles.hpp"

namespace diskhb::corosync {
namespace {

// knet's heartbeat thread wakes up every 200 ms (KNET_THREADS_TIMERES, libknet/internals.h).
constexpr std::uint32_t knet_tick_ms = 200;
// A path failover by multipathd or a controller failover normally takes no longer than this.
constexpr std::uint32_t ordinary_stall_ms = 3000;
// A ping timeout must be at least this multiple of the 99.9th percentile of the one-way time.
constexpr std::uint64_t ping_share = 50;
// The token leaves this much for the switch to the ring, beside a stall of the volume. A longer
// switch does not add to the stall, since knet waits for its timeout meanwhile.
constexpr std::uint32_t switch_ms = 1200;
constexpr std::uint32_t retransmits = 10;
constexpr std::uint32_t token_coefficient_ms = 650;  // per node beyond two (totemconfig.c)
constexpr std::uint32_t join_ms_least = 150;
constexpr std::uint32_t join_round_trips = 3;

std::uint32_t round_up(std::uint64_t value, std::uint32_t step) {
    constexpr std::uint64_t most = 3'600'000;  // one hour: a slower volume is unusable for a ring
    return static_cast<std::uint32_t>((std::min(value, most) + step - 1) / step * step);
}

std::uint64_t to_ms_up(std::uint64_t us) { return (us + 999) / 1000; }

std::uint64_t rotation_ms(const ring_times& times, std::size_t nodes) {
    return to_ms_up(times.one_way_us_p999 * nodes);
}

std::uint64_t least_ring_timeout_ms(const ring_times& times) {
    // A ping and its pong together take up to 2 x one_way_us_max. The timeout must be at least
    // twice as long.
    return std::max(to_ms_up(ping_share * times.one_way_us_p999),
                    to_ms_up(2 * 2 * times.one_way_us_max));
}

std::uint64_t least_join_ms(const ring_times& times) {
    return to_ms_up(join_round_trips * 2 * times.one_way_us_p999);
}

// Collects warnings about one corosync.conf.
class checker {
  public:
    checker(const corosync_conf& conf, std::size_t ring_link, const ring_times& times,
            const timers& advised, std::span<const unsigned> other_rings)
        : conf_(conf),
          link_(ring_link),
          times_(times),
          advised_(advised),
          networks_(network_links(conf, {other_rings.begin(), other_rings.end()})) {
        std::erase(networks_, link_);
    }

    std::vector<finding> run() {
        if (conf_.totem.transport != "knet") {
            unsafe("totem.transport", conf_.totem.transport,
                   "only knet supports multiple links, so a ring requires knet", "transport: knet");
            return std::move(found_);
        }
        if (!conf_.links.at(link_).configured) {
            advice(fmt::format("link {}", link_), "not configured",
                   "no node has an address on the ring's link, so Corosync does not use it",
                   fmt::format("ring{}_addr: ADDRESS, for each node in the nodelist", link_));
        } else {
            check_choice_of_link();
            check_ring_timers();
        }
        check_ticks();
        check_token();
        check_membership();
        check_packets();
        std::ranges::stable_sort(found_, {}, &finding::how_bad);
        return std::move(found_);
    }

  private:
    using severity = finding::severity;

    void unsafe(const std::string& key, const std::string& value, const std::string& problem,
                const std::string& fix) {
        found_.push_back({severity::error, problem, fix, key, value});
    }
    void advice(const std::string& key, const std::string& value, const std::string& problem,
                const std::string& fix) {
        found_.push_back({severity::advice, problem, fix, key, value});
    }
    std::string key_of(std::size_t link, const char* name) const {
        return fmt::format("link {} {}", link, name);
    }
    bool is_network(std::size_t link) const { return std::ranges::contains(networks_, link); }
    std::size_t node_count() const { return std::max<std::size_t>(2, conf_.nodes.size()); }

    void check_choice_of_link() {
        if (conf_.totem.link_mode != "passive") {
            unsafe("totem.link_mode", conf_.totem.link_mode,
                   "sends over the ring even while the network is up, and if sending fails on one "
                   "link, the packet is not sent on the others",
                   "link_mode: passive");
            return;
        }
        const knet_link& ring = conf_.links.at(link_);
        for (const unsigned other : networks_) {
            if (takes_precedence(conf_, static_cast<unsigned>(link_), other)) {
                unsafe(
                    key_of(link_, "knet_link_priority"), std::to_string(ring.priority),
                    fmt::format("Corosync uses the ring even while link {} (priority {}) is up",
                                other, conf_.links[other].priority),
                    fmt::format("knet_link_priority: 10 for link {}, 1 for link {}", other, link_));
            }
        }
    }

    void check_ring_timers() {
        const knet_link& ring = conf_.links.at(link_);
        const std::string value =
            fmt::format("{} ms{}", ring.ping_timeout_ms,
                        ring.timers_given ? "" : " (derived from the token timeout)");
        const std::string fix =
            fmt::format("knet_ping_interval: {}, knet_ping_timeout: {} for link {}",
                        advised_.ring_ping_interval_ms, advised_.ring_ping_timeout_ms, link_);
        const std::uint64_t least_ms = least_ring_timeout_ms(times_);
        if (ring.ping_timeout_ms < least_ms) {
            unsafe(key_of(link_, "knet_ping_timeout"), value,
                   fmt::format("too short for this volume: knet would take the ring down from time "
                               "to time; the minimum is {} ms",
                               least_ms),
                   fix);
        } else if (ring.ping_timeout_ms < advised_.ring_ping_timeout_ms) {
            advice(key_of(link_, "knet_ping_timeout"), value,
                   "the ring goes down if the volume stalls for longer than this, for example "
                   "during a path failover",
                   fix);
        }
    }

    void check_ticks() {
        for (std::size_t link = 0; link < link_count_max; ++link) {
            const knet_link& each = conf_.links[link];
            if (each.configured && each.ping_interval_ms < knet_tick_ms) {
                unsafe(key_of(link, "knet_ping_interval"),
                       fmt::format("{} ms", each.ping_interval_ms),
                       fmt::format("knet sends at most one ping every {} ms", knet_tick_ms),
                       fmt::format("knet_ping_interval: {} for link {}",
                                   is_network(link) ? advised_.network_ping_interval_ms
                                                    : advised_.ring_ping_interval_ms,
                                   link));
            }
            if (each.configured && each.ping_timeout_ms < 2 * each.ping_interval_ms) {
                unsafe(key_of(link, "knet_ping_timeout"),
                       fmt::format("{} ms", each.ping_timeout_ms),
                       "shorter than two ping intervals: one lost ping takes the link down",
                       fmt::format("knet_ping_timeout: {} for link {}", 3 * each.ping_interval_ms,
                                   link));
            }
        }
    }

    // Checks that the token timeout outlasts the failover to the ring plus an
    // ordinary volume stall.
    void check_token() {
        std::uint64_t detection_ms = 0;
        for (const unsigned link : networks_) {
            detection_ms = std::max<std::uint64_t>(detection_ms, conf_.links[link].ping_timeout_ms);
        }
        const auto& totem = conf_.totem;
        const std::uint64_t over_ms = detection_ms + knet_tick_ms + totem.token_retransmit_ms +
                                      rotation_ms(times_, node_count());
        const std::string value = fmt::format("{} ms in force", totem.token_ms);
        const std::string fix =
            advised_.is_at_watchdog
                ? "none; use a faster volume, since the token that this one needs would outlast "
                  "the watchdog of Proxmox VE"
                : fmt::format(
                      "token: {}, token_retransmits_before_loss_const: {}, and for the network "
                      "links knet_ping_interval: {}, knet_ping_timeout: {}",
                      advised_.token_ms, advised_.token_retransmits_before_loss,
                      advised_.network_ping_interval_ms, advised_.network_ping_timeout_ms);
        // The spare interval does not add to a stall of the volume: a read is then in flight.
        const std::uint64_t least_ms = over_ms + spare_poll_ms(node_count());
        const std::uint64_t beside_stall_ms =
            over_ms - detection_ms + std::min<std::uint64_t>(detection_ms, switch_ms);
        if (totem.token_ms < least_ms) {
            unsafe("totem.token", value,
                   fmt::format("the token is lost before the ring can take over from a failed "
                               "network, which takes {} ms",
                               least_ms),
                   fix);
        } else if (totem.token_ms < beside_stall_ms + ordinary_stall_ms) {
            advice("totem.token", value,
                   fmt::format(
                       "on the ring alone, a volume stall of {} ms can break up the membership",
                       totem.token_ms - beside_stall_ms),
                   fix);
        }
    }

    void check_membership() {
        const auto& totem = conf_.totem;
        if (totem.join_ms < least_join_ms(times_)) {
            // If `join` is shorter than one round trip, no reply can arrive in time.
            const bool too_short = totem.join_ms * join_round_trips < least_join_ms(times_);
            found_.push_back(
                {too_short ? severity::error : severity::advice,
                 fmt::format("shorter than {} over the volume: on the "
                             "ring alone, nodes retransmit before a reply can arrive",
                             too_short ? "one round trip"
                                       : fmt::format("{} round trips", join_round_trips)),
                 fmt::format("join: {}", advised_.join_ms), "totem.join",
                 fmt::format("{} ms", totem.join_ms)});
        }
        // Round 1.2 x token down, as Corosync does for its default, so that the default passes.
        if (totem.consensus_ms < std::uint64_t{totem.token_ms} * 12 / 10) {
            unsafe("totem.consensus", fmt::format("{} ms", totem.consensus_ms),
                   fmt::format("must be at least 1.2 times the token timeout in force ({} ms)",
                               totem.token_ms),
                   "remove the line");
        }
    }

    void check_packets() {
        if (conf_.totem.knet_mtu_bytes != 0) {
            advice("totem.knet_mtu", fmt::format("{} bytes", conf_.totem.knet_mtu_bytes),
                   "also limits the packets on the ring: with larger packets, the ring would carry "
                   "several times as much while the network is down",
                   "remove the line: knet determines the MTU of each link, and "
                   "avoid_faulty_network does not need it");
        }
        if (!conf_.totem.encrypted()) {
            advice("totem.crypto_cipher", "none",
                   "anyone who can write to the volume can impersonate any node of the cluster",
                   "crypto_cipher: aes256, crypto_hash: sha256, and a key from corosync-keygen");
        }
    }

    const corosync_conf& conf_;
    const std::size_t link_;
    const ring_times times_;
    const timers& advised_;
    std::vector<unsigned> networks_;
    std::vector<finding> found_;
};

}  // namespace

std::uint64_t one_way_us(std::uint64_t write_us, std::uint64_t read_us,
                         std::uint64_t poll_idle_us) {
    return write_us + poll_idle_us + 2 * read_us;
}

timers advise_timers(const ring_times& times, unsigned nodes) {
    timers chosen;
    // The token timeout and the ring's link tolerate the same stall: there is no benefit in a
    // link that outlasts the token.
    const std::uint32_t stall_ms =
        round_up(std::max<std::uint64_t>({ordinary_stall_ms, to_ms_up(4 * times.one_way_us_max),
                                          to_ms_up(ping_share * times.one_way_us_p999) * 3 / 4}),
                 knet_tick_ms);
    // When a stall begins, the last pong may already be one ping interval old.
    chosen.ring_ping_timeout_ms = round_up(
        std::max<std::uint64_t>(std::uint64_t{stall_ms} * 4 / 3, least_ring_timeout_ms(times)),
        4 * knet_tick_ms);
    chosen.ring_ping_interval_ms = chosen.ring_ping_timeout_ms / 4;
    chosen.network_ping_interval_ms = knet_tick_ms;
    chosen.pong_count = 2;
    chosen.token_retransmits_before_loss = retransmits;
    // The token timeout must cover the detection of a link failure, a volume stall during the
    // failover, one rotation of the token and one retransmission, which takes token / (retransmits
    // + 0.2) (totemconfig.c).
    const std::uint64_t over_ms = switch_ms + knet_tick_ms + stall_ms + rotation_ms(times, nodes);
    chosen.token_ms = round_up(over_ms * (10 * retransmits + 2) / (10 * retransmits - 8), 500);
    chosen.join_ms = round_up(std::max<std::uint64_t>(join_ms_least, least_join_ms(times)), 50);
    chosen.survived_stall_ms = stall_ms;
    const std::uint32_t in_force_ms =
        chosen.token_ms + (nodes > 2 ? nodes - 2 : 0) * token_coefficient_ms;
    // Corosync's own default: a link that is slower than its timeout never comes back.
    chosen.network_ping_timeout_ms = in_force_ms / chosen.pong_count;
    chosen.node_death_ms = in_force_ms + in_force_ms * 12 / 10;
    return chosen;
}

timers within_watchdog(timers advised, unsigned nodes, const totem_values& totem) {
    constexpr std::uint32_t step_ms = 500;
    constexpr std::uint32_t in_force_ms_max = proxmox_stop_ms_max * 10 / 22;
    const std::uint64_t added_ms = std::uint64_t{nodes - 2} * totem.token_coefficient_ms;
    if (advised.token_ms + added_ms <= in_force_ms_max) {
        return advised;
    }
    // In a cluster so large that the coefficient alone is too long, no token is right.
    const auto left_ms = static_cast<std::uint32_t>(
        in_force_ms_max - std::min<std::uint64_t>(added_ms, in_force_ms_max));
    const std::uint32_t token_ms = std::max(step_ms, left_ms / step_ms * step_ms);
    const std::uint32_t in_force_ms = round_up(token_ms + added_ms, 1);
    advised.survived_stall_ms -= std::min(advised.survived_stall_ms, advised.token_ms - token_ms);
    advised.token_ms = token_ms;
    advised.network_ping_timeout_ms = in_force_ms / advised.pong_count;
    advised.node_death_ms = in_force_ms + in_force_ms * 12 / 10;
    advised.is_at_watchdog = true;
    return advised;
}

timers needed_timers(const corosync_conf& conf, const ring_times& times) {
    const auto nodes = static_cast<unsigned>(std::max<std::size_t>(conf.nodes.size(), 2));
    timers chosen = advise_timers(times, nodes);
    std::uint64_t needed_ms = chosen.token_ms;
    if (conf.totem.token_ms < needed_ms) {
        const std::uint64_t stall_ms =
            std::max<std::uint64_t>(to_ms_up(4 * times.one_way_us_max), spare_poll_ms(nodes));
        const std::uint64_t over_ms = 5 * knet_tick_ms + stall_ms + rotation_ms(times, nodes);
        needed_ms = std::max<std::uint64_t>(
            3000, over_ms * (10 * retransmits + 2) / (10 * retransmits - 8));
    }
    const std::uint64_t added_ms = std::uint64_t{nodes - 2} * conf.totem.token_coefficient_ms;
    chosen.token_ms = conf.totem.token_ms >= needed_ms ? 0 : round_up(needed_ms - added_ms, 500);
    chosen.network_ping_timeout_ms = static_cast<std::uint32_t>(
        std::max<std::uint64_t>(conf.totem.token_ms, chosen.token_ms + added_ms) /
        chosen.pong_count);
    return chosen;
}

bool is_slow_volume(std::uint64_t median_us, const ring_times& times) {
    constexpr std::uint32_t usual_join_ms = 50;
    return to_ms_up(2 * median_us) > usual_join_ms ||
           least_ring_timeout_ms(times) > ring_timers().ring_ping_timeout_ms;
}

timers ring_timers() {
    const timers advised = advise_timers({}, 2);
    return {.ring_ping_interval_ms = advised.ring_ping_interval_ms,
            .ring_ping_timeout_ms = advised.ring_ping_timeout_ms,
            .pong_count = advised.pong_count};
}

std::vector<finding> check_timers(const corosync_conf& conf, std::size_t ring_link,
                                  const ring_times& times, const timers& advised,
                                  std::span<const unsigned> other_rings) {
    return checker(conf, ring_link, times, advised, other_rings).run();
}

}  // namespace diskhb::corosync
