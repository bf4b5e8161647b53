// SPDX-License-Identifier: BSD-3-Clause
#include "two_sites.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace diskhb::sim {
namespace {

using std::chrono::nanoseconds;
constexpr std::uint64_t us = 1000;
constexpr std::uint64_t ms = 1000 * us;

format::superblock superblock_of(std::size_t site) {
    auto content = test::small_superblock("sites", 256 * 1024, two_sites::node_count);
    content.volume_uuid[0] = static_cast<std::uint8_t>(100 + site);
    return content;
}

// Maximum age of a frame that is read from a copy. Only the age bound from echoes applies there.
// Clocks that are wrong by 1 % can lengthen the TTL by 2 %, and delivery takes no time.
std::uint64_t age_ns_across(const site_plan& plan) {
    const auto ttl_ns = static_cast<std::uint64_t>(plan.options.ttl.count());
    return ttl_ns + ttl_ns / 50 + ms;
}

// Maximum age of a frame within a site. Here the age bound of a shared volume applies too, and it
// can be too low; see age_ns_most() in simulation_plan.hpp.
std::uint64_t age_ns_within(const site_plan& plan) {
    const auto ttl_ns = static_cast<std::uint64_t>(plan.options.ttl.count());
    return ttl_ns + ttl_ns / 25 + 10 * ms + plan.slow_ns;
}

}  // namespace

two_sites::two_sites(const site_plan& plan, std::uint64_t seed)
    : plan_(plan), random_(test::mix(seed)), judge_(age_ns_within(plan)) {
    for (std::size_t site = 0; site < 2; ++site) {
        send_[site] = std::make_unique<test::sim_ring>(superblock_of(site), clock_);
        receive_[site] = std::make_unique<test::sim_ring>(superblock_of(1 - site), clock_);
    }
    for (std::size_t site = 0; site < 2; ++site) {
        copiers_[site] = std::make_unique<copier>(*send_[site], *receive_[1 - site],
                                                  plan.copies[site], random_.next());
    }
    for (std::uint32_t id = 1; id <= node_count; ++id) {
        const std::size_t site = site_of(id);
        nodes_.push_back(std::make_unique<virtual_node>(
            plan_of(id), *send_[site], judge_, std::vector<test::sim_ring*>{receive_[site].get()}));
        for (const std::size_t area : {0U, 1U}) {
            nodes_.back()->port(area).set_latency(
                {20 * us, 150 * us, 30 * us, 300 * us, plan.slow_ns});
        }
        for (std::uint32_t other = 1; other <= node_count; ++other) {
            if (site_of(other) != site) {
                judge_.limit_age(other, id, age_ns_across(plan));
            }
        }
    }
}

node_plan two_sites::plan_of(std::uint32_t id) {
    node_plan made;
    made.options = plan_.options;
    made.options.node_id = id;
    diskhb::receive_volume copy{"copy", {}};
    for (std::uint32_t peer = 1; peer <= node_count; ++peer) {
        if (peer != id) {
            made.options.peers.push_back(peer);
        }
        if (site_of(peer) != site_of(id)) {
            copy.nodes.push_back(peer);
        }
    }
    made.options.receive_from = {copy};
    if (plan_.numbers_wrap) {
        const std::uint64_t laps = random_.between(1, 3);
        made.start = {0 - laps * send_[0]->content().geometry.log_bytes, 0 - random_.below(500)};
    }
    made.clock_offset_ns = random_.below(1'000'000) * 1000 * ms;
    if (plan_.clocks_differ) {
        made.clock_rate_ppm = static_cast<std::int64_t>(random_.below(20'001)) - 10'000;
    }
    made.seed = random_.next();
    return made;
}

peer_status two_sites::status(std::uint32_t observer, std::uint32_t observed) {
    for (const auto& each : node(observer).peers()) {
        if (each.node_id == observed) {
            return each;
        }
    }
    return {};
}

void two_sites::start_all() {
    for (auto& each : nodes_) {
        each->start();
    }
}

void two_sites::run_until(std::uint64_t end_ns, const std::function<std::uint64_t()>& client) {
    while (now_ns() < end_ns) {
        std::uint64_t next_ns = client ? std::min(end_ns, client()) : end_ns;
        for (std::size_t site = 0; site < 2; ++site) {
            send_[site]->volume().settle();
            receive_[site]->volume().settle();
        }
        for (auto& each : copiers_) {
            each->step();
        }
        const std::size_t first = random_.below(nodes_.size());
        for (std::size_t turn = 0; turn < nodes_.size(); ++turn) {
            nodes_[(first + turn) % nodes_.size()]->step();
        }
        for (const auto& each : nodes_) {
            next_ns = std::min(next_ns, each->next_ns());
        }
        for (std::size_t site = 0; site < 2; ++site) {
            next_ns =
                std::min({next_ns, send_[site]->volume().next_event_ns(),
                          receive_[site]->volume().next_event_ns(), copiers_[site]->next_ns()});
        }
        clock_->advance_to(next_ns);
    }
}

bool two_sites::all_whole() const {
    return std::all_of(nodes_.begin(), nodes_.end(), [](const auto& each) {
        const auto peers = each->peers();
        return each->is_whole() &&
               std::all_of(peers.begin(), peers.end(),
                           [](const peer_status& peer) { return peer.hears_us; });
    });
}

void two_sites::find_together(std::uint64_t most_ns) {
    for (const std::uint64_t end_ns = now_ns() + most_ns; !all_whole();) {
        if (now_ns() >= end_ns) {
            judge_.violated(fmt::format("not together after {} ms", most_ns / ms));
            for (const auto& each : nodes_) {
                judge_.violated(each->describe());
            }
            return;
        }
        run_until(std::min(end_ns, now_ns() + 10 * ms));
    }
}

std::string two_sites::exchange_round(const std::vector<std::uint64_t>& datagrams,
                                      const std::vector<std::uint64_t>& messages) {
    std::string missing;
    for (std::size_t pair = 0; pair < datagrams.size(); ++pair) {
        const auto from = static_cast<std::uint32_t>(pair / node_count + 1);
        const auto to = static_cast<std::uint32_t>(pair % node_count + 1);
        if (from == to) {
            continue;
        }
        const bool has_datagram = judge_.datagrams_from_to(from, to) > datagrams[pair];
        const bool has_message = judge_.messages_from_to(from, to) > messages[pair];
        if (!has_datagram) {
            node(from).send_datagram(to, packet_type::cluster, 100);
        }
        if (!has_message) {
            node(from).send_message(to, 100);
        }
        node(to).take_messages();
        if (!has_datagram || !has_message) {
            missing = fmt::format("no {} from node {} to node {}",
                                  has_datagram ? "message" : "datagram", from, to);
        }
    }
    return missing;
}

void two_sites::exchange(std::uint64_t most_ns) {
    std::vector<std::uint64_t> datagrams;
    std::vector<std::uint64_t> messages;
    for (std::uint32_t from = 1; from <= node_count; ++from) {
        for (std::uint32_t to = 1; to <= node_count; ++to) {
            datagrams.push_back(judge_.datagrams_from_to(from, to));
            messages.push_back(judge_.messages_from_to(from, to));
        }
    }
    const std::uint64_t end_ns = now_ns() + most_ns;
    for (std::string missing = exchange_round(datagrams, messages); !missing.empty();
         missing = exchange_round(datagrams, messages)) {
        if (now_ns() >= end_ns) {
            judge_.violated(fmt::format("{} within {} ms", missing, most_ns / ms));
            for (const auto& each : nodes_) {
                judge_.violated(each->describe());
            }
            return;
        }
        run_until(now_ns() + 20 * ms);
    }
}

void two_sites::check_rules() {
    for (auto& each : nodes_) {
        for (const std::size_t area : {0U, 1U}) {
            if (each->port(area).misuses() != 0) {
                judge_.violated(fmt::format("node {} broke a channel's contract", each->id()));
            }
        }
        for (std::size_t which = 0; which < counter_count; ++which) {
            judge_.trace(each->count(static_cast<counter>(which)));
        }
        if (each->is_up()) {
            each->crash();
        }
        if (each->strays() != 0) {
            judge_.violated(fmt::format("node {} wrote outside its slot", each->id()));
        }
    }
}

node_options draw_site_options(test::sim_random& random) {
    node_options made;
    const std::uint64_t beat_ns = random.between(20, 100) * ms;
    made.ttl = nanoseconds(random.between(100, 600) * ms);
    made.beat_interval = nanoseconds(beat_ns);
    made.peer_timeout = nanoseconds(std::max(beat_ns * random.between(4, 8), 300 * ms));
    made.read_deadline = nanoseconds(random.chance(0.8) ? random.between(5, 300) * ms : 0);
    made.poll_idle = nanoseconds(random.between(3, 20) * ms);
    made.poll_hot = nanoseconds(random.between(200, 800) * us);
    made.hot_time = nanoseconds(random.between(1, 3) * ms);
    made.flush_when_idle = random.chance(0.9);
    made.fill_bytes = random.between(1000, 60'000);
    made.flush_deadline = nanoseconds(random.between(1, 10) * ms);
    made.queue_bytes = 300 * 1024;
    made.batch_bytes = random.chance(0.5) ? 1 << 20 : 90 * 1024;
    made.message_window_bytes = 96 * 1024;
    return made;
}

copy_plan draw_site_copy(test::sim_random& random) {
    copy_plan made;
    constexpr std::array<std::uint64_t, 6> lags_ms = {1, 5, 20, 50, 150, 1000};
    constexpr std::array<std::uint64_t, 8> granules = {512,    512,        4096, 4096,
                                                       65'536, 256 * 1024, 0,    1 << 20};
    made.interval_ns = random.between(100, random.chance(0.2) ? 50'000 : 3'000) * us;
    made.lag_ns_max = lags_ms.at(random.below(lags_ms.size())) * ms;
    made.lag_ns_min = random.chance(0.5) ? made.lag_ns_max / 2 : 0;
    made.delay_ns = random.between(1, random.chance(0.3) ? 3000 : 200) * ms;
    made.granule_bytes = granules.at(random.below(granules.size()));
    made.keeps_order = random.chance(0.25);
    for (double& rate : made.rates) {
        rate = random.chance(0.6) ? static_cast<double>(random.between(1, 30)) / 100 : 0;
    }
    return made;
}

copy_plan faithful_copy(std::uint64_t lag_ns) {
    copy_plan made;
    made.interval_ns = 200 * us;
    made.lag_ns_min = made.lag_ns_max = lag_ns;
    made.granule_bytes = 4096;
    made.keeps_order = true;
    return made;
}

const char* site_fault_name(site_fault which) noexcept {
    constexpr std::array<const char*, site_fault_count> names = {
        "crash",      "farewell",     "restart",      "freeze",    "clock_rate",    "read_error",
        "slow_read",  "hanging_copy", "lost_copy",    "reborn",    "standstill",    "clock_jump",
        "slow_write", "link_cut",     "old_snapshot", "role_swap", "later_snapshot"};
    const auto index = static_cast<std::size_t>(which);
    return index < names.size() ? names[index] : "unknown";
}

void sites_outcome::add(const sites_outcome& other) {
    violations.append_range(other.violations);
    for (std::size_t which = 0; which < site_fault_count; ++which) {
        faults[which] += other.faults[which];
    }
    for (std::size_t which = 0; which < copy_fault_count; ++which) {
        copy_faults[which] += other.copy_faults[which];
    }
    letters_sent += other.letters_sent;
    datagrams_across += other.datagrams_across;
    datagrams_within += other.datagrams_within;
    messages_delivered += other.messages_delivered;
    excused.add(other.excused);
    dropped_expired += other.dropped_expired;
    rejected_stale += other.rejected_stale;
    rejected_torn += other.rejected_torn;
    rejected_empty += other.rejected_empty;
    deadline_breaches += other.deadline_breaches;
    oldest_across_ns = std::max(oldest_across_ns, other.oldest_across_ns);
    recovery_ns = std::max(recovery_ns, other.recovery_ns);
}

site_plan calm_sites(std::uint64_t lag_ns) {
    site_plan made;
    made.options.ttl = nanoseconds(500 * ms);
    made.options.beat_interval = nanoseconds(50 * ms);
    made.options.peer_timeout = nanoseconds(400 * ms);
    made.options.queue_bytes = 300 * 1024;
    made.options.message_window_bytes = 96 * 1024;
    made.copies = {faithful_copy(lag_ns), faithful_copy(lag_ns)};
    made.send_every_ns = 10 * ms;
    made.slow_ns = ms;
    return made;
}

}  // namespace diskhb::sim
