// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/tap/packet_tap.hpp"

#include <fmt/core.h>
#include <poll.h>
#include <pthread.h>

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <mutex>
#include <system_error>

#include "base/clock.hpp"
#include "base/realtime_thread.hpp"
#include "plugin/firewall/detour_table.hpp"
#include "plugin/notes/receipt.hpp"

namespace diskhb::paths {

namespace {

using namespace std::chrono_literals;

// The time between two turns: while copies flow, while a receipt is late, and in a flood.
constexpr auto prompt_pause = 1ms;
constexpr auto calm_pause = 5ms;
constexpr auto flood_pause = tapped_flow::receipt_interval;
constexpr auto prompt_time = 1s;
constexpr auto idle_wait = 100ms;
// A turn that is this late shows a stall of the thread, or of the whole host.
constexpr auto tap_stall = 20ms;
constexpr auto open_retry = 5s;
constexpr unsigned batches_in_a_turn = 256;

std::chrono::nanoseconds tap_time() noexcept {
    return std::chrono::nanoseconds(system_clock().now_ns());
}

// The nftables table inet diskhb_tap, whose rules show knet's packets to a packet_log. They give no
// verdict on those packets, and do nothing without a reader. `own`: this node's address and knet's
// port on each network link. Receipts go to `receipt_port`.
// A packet is seen before any firewall can drop it, and acknowledged after all have accepted it.
firewall::nft_table tap_table(const std::set<std::pair<net::ip_address, std::uint16_t>>& own,
                              std::uint16_t receipt_port, std::uint16_t group) {
    if (own.empty()) {
        return {};
    }
    std::string output = "chain output { type filter hook output priority -350; policy accept;\n";
    std::string input =
        "chain input { type filter hook input priority 2000000000; policy accept;\n";
    for (const auto& [address, port] : own) {
        constexpr const char* rule = "udp dport {} {} log group {}\n";
        output += fmt::format(rule, port, firewall::address_match("saddr", address), group);
        input += fmt::format(rule, port, firewall::address_match("daddr", address), group);
    }
    // Read from the log, a receipt never comes before the packets that it names.
    input += fmt::format("udp dport {} @th,64,32 {:#x} log group {} queue-threshold 1 drop\n",
                         receipt_port, boost::endian::endian_reverse(notes::receipt::magic), group);
    return {.chains = output + "}\n" + input + "}\n", .rule_count = 2 * own.size() + 1};
}

std::string log_error_text(int error) {
    return fmt::format(
        "the kernel does not show them: {}; {}", std::system_category().message(error),
        error == EPERM ? fmt::format("free netfilter's log group {}", packet_log::first_group)
                       : "run modprobe nfnetlink_log");
}

}  // namespace

packet_tap::packet_tap(std::vector<ringd::running_ring*> rings)
    : rings_(std::move(rings)), thread_([this](const std::stop_token& stop) { run(stop); }) {}

packet_tap::report packet_tap::exchange(std::vector<flow_order> orders) {
    std::set<std::pair<net::ip_address, std::uint16_t>> own;
    std::uint16_t receipt_port = 0;
    for (const flow_order& each : orders) {
        own.emplace(each.ends.own, each.ends.port);
        receipt_port = each.ends.receipt_port;
    }
    report found;
    std::unique_lock lock(mutex_);
    orders_ = std::move(orders);
    has_orders_ = true;
    found.flows = std::exchange(reports_, {});
    const auto group = group_;
    const int error = log_error_;
    lock.unlock();

    if (group) {
        table_.keep(tap_table(own, receipt_port, *group));
        const auto table = table_.latest();
        found.is_working = table.was_made;
        if (!table.problem.empty() && !own.empty()) {
            found.error = fmt::format(
                "the table inet diskhb_tap cannot be made: {}; install the package nftables, and "
                "run modprobe nft_log",
                table.problem);
        }
    } else if (error != 0 && !own.empty()) {
        found.error = log_error_text(error);
    }
    return found;
}

void packet_tap::run(const std::stop_token& stop) {
    (void)pthread_setname_np(pthread_self(), "dhb-tap");
    realtime_thread scheduling(rings_.front()->config().engine.realtime_priority);
    while (!stop.stop_requested()) {
        open_log(tap_time());
        take_orders();
        const bool is_empty = read_log();
        const time now = tap_time();
        if (!is_empty || now - due_at_ > tap_stall) {
            std::ranges::for_each(flows_, [now](tapped_flow& each) { each.excuse(now); });
        }
        step(now);
        scheduling.keep_budget();
        if (is_empty) {
            wait(now);
        }
    }
}

void packet_tap::open_log(time now) {
    if (log_.group() || now < open_at_) {
        return;
    }
    open_at_ = now + open_retry;
    const int error = log_.open();
    const std::lock_guard lock(mutex_);
    group_ = log_.group();
    log_error_ = error;
}

void packet_tap::take_orders() {
    if (!has_orders_) {
        return;
    }
    const std::lock_guard lock(mutex_);
    has_orders_ = false;
    const auto ends_of = [](const tapped_flow& flow) { return flow.order().ends; };
    std::erase_if(flows_, [&](const tapped_flow& flow) {
        return !std::ranges::contains(orders_, ends_of(flow), &flow_order::ends);
    });
    for (const flow_order& order : orders_) {
        if (const auto flow = std::ranges::find(flows_, order.ends, ends_of);
            flow != flows_.end()) {
            flow->set_order(order);
            flow->add_to(reports_[order.ends.other]);
        } else {
            flows_.emplace_back(order);
        }
    }
}

// Returns whether the log is empty now.
bool packet_tap::read_log() {
    for (unsigned count = 0; count < batches_in_a_turn; ++count) {
        const time now = tap_time();
        // The kernel reports an overflow at once, but the packets are missing behind those that
        // wait.
        if (const unsigned attempts = table_.attempts();
            std::exchange(table_attempts_, attempts) != attempts || has_overflowed_) {
            std::ranges::for_each(flows_, [now](tapped_flow& each) { each.note_blindness(now); });
        }
        const auto outcome = log_.read([this, now](const logged_packet& each) { take(each, now); });
        has_overflowed_ = has_overflowed_ || outcome == packet_log::outcome::overflow;
        if (outcome == packet_log::outcome::empty) {
            has_overflowed_ = false;
            emptied_at_ = now;
            return true;
        }
        ++batches_;
    }
    return false;
}

void packet_tap::take(const logged_packet& logged, time now) {
    const auto packet = net::parse_udp_start(logged.bytes);
    // The kernel tests the checksum only behind the tap.
    if (!packet || (!logged.is_outbound && net::has_bad_checksum(logged.bytes))) {
        return;
    }
    const net::udp_head& head = packet->head;
    const auto flow = std::ranges::find_if(flows_, [&](const tapped_flow& each) {
        const flow_ends& ends = each.order().ends;
        return ends.other == (logged.is_outbound ? head.destination : head.source) &&
               ends.own == (logged.is_outbound ? head.source : head.destination);
    });
    if (flow == flows_.end()) {
        return;
    }
    const flow_ends& ends = flow->order().ends;
    const bool is_knet = head.source_port == ends.port && head.destination_port == ends.port;
    if (is_knet && logged.is_outbound) {
        // The kernel does not stamp outbound packets. This one is younger than the last empty read.
        flow->take_sent(*packet, logged.interface, log_.place_of(packet->payload),
                        now - emptied_at_ < copy_policy::delay_most, now);
    } else if (is_knet) {
        const notes::packet_mark mark = notes::mark_of(packet->payload, packet->payload_bytes);
        flow->take_received(mark, packet->traffic_class, now);
        for (ringd::running_ring* const ring : rings_) {
            ring->packets().note_original(mark);
        }
    } else if (!logged.is_outbound && head.destination_port == ends.receipt_port) {
        flow->take_receipt(packet->payload, now);
    }
}

void packet_tap::step(time now) {
    bool has_copied = false;
    for (std::size_t index = 0; index < flows_.size(); ++index) {
        tapped_flow& flow = flows_[(turn_ + index) % flows_.size()];
        has_copied = flow.step(log_, budgets_[flow.order().ring], now) || has_copied;
    }
    turn_ += has_copied ? 1 : 0;  // each flow has the first claim on the budget in turn
    std::uint64_t received = 0;
    for (ringd::running_ring* const ring : rings_) {
        received += ring->packets().count_of(ringd::tunnel_counter::copies_received);
    }
    if (std::exchange(copies_received_, received) != received || has_copied) {
        prompt_until_ = now + prompt_time;
    }
    log_.set_prompt(now < prompt_until_);
}

// A wake-up costs as much as dozens of packets. So the turns have a fixed pace while packets keep
// coming, and otherwise only a packet or a deadline begins one.
void packet_tap::wait(time now) {
    time due = time::max();
    for (const tapped_flow& each : flows_) {
        due = std::min(due, each.due_at(now));
    }
    const unsigned batches = std::exchange(batches_, 0);
    const bool is_prompt = now < prompt_until_;
    if (due != time::max() && (is_prompt || batches > 1 || due <= now + calm_pause)) {
        const bool is_flood = batches > flows_.size() + 1;  // more than a receipt from each
        const time pause = is_prompt ? prompt_pause : is_flood ? flood_pause : calm_pause;
        due_at_ = now + pause;
        std::this_thread::sleep_for(pause);
        return;
    }
    due_at_ = std::min(due, now + idle_wait);
    pollfd readable{log_.fd(), POLLIN, 0};
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(due_at_ - now);
    (void)poll(&readable, 1, static_cast<int>(left.count()));
}

}  // namespace diskhb::paths
