// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/host_reader.hpp"

#include <cerrno>
#include <ctime>

namespace diskhb::sensor {
namespace {

// An ordinary host needs a millisecond or two.
constexpr std::chrono::milliseconds reading_wait{20};
// The daemon should not begin blind only because the processors are busy.
constexpr std::chrono::milliseconds first_reading_wait{500};

reading_plan::time reading_clock() { return std::chrono::steady_clock::now().time_since_epoch(); }

std::chrono::nanoseconds processor_time_of_thread() {
    timespec used{};
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

}  // namespace

void host_reader::step(bool is_due, const std::set<std::string>& ignored) {
    if (is_due) {
        plan_.want();
    }
    const bool begins = plan_.begin_whole(reading_clock());
    std::chrono::milliseconds wait{0};
    if (begins) {
        job_.start([ignored] {
            net::netlink kernel;
            auto host = net::read_host_network(kernel, ignored);
            return whole_reading{std::move(host), processor_time_of_thread()};
        });
        wait = std::exchange(is_first_, false) ? first_reading_wait : reading_wait;
    }
    if (begins || job_.is_running()) {
        // A job that has failed ends without a result.
        if (auto read = job_.take(wait); !job_.is_running()) {
            take_whole(std::move(read).value_or(whole_reading()), begins);
        }
    }
    if (plan_.are_ports_due(reading_clock())) {
        renew_ports(ignored);
    }
    if (plan_.is_blind(reading_clock())) {
        tables_.reset();
    }
}

void host_reader::take_whole(whole_reading read, bool is_prompt) {
    plan_.end_whole(read.host.has_value(), read.cost, reading_clock());
    if (!read.host) {
        return;
    }
    latest_ = std::move(*read.host);
    looked_up_.clear();
    if (is_prompt) {
        publish();
    }
}

void host_reader::renew_ports(const std::set<std::string>& ignored) {
    net::host_ports ports;
    if (const int error = net::read_host_ports(kernel_, ignored, ports); error != 0) {
        plan_.miss_ports(error == ETIMEDOUT, reading_clock());
        return;
    }
    static_cast<net::host_ports&>(latest_) = std::move(ports);
    publish();
}

void host_reader::publish() {
    plan_.take_ports(latest_.links.size(), reading_clock());
    tables_ = std::make_shared<const net::host_network>(latest_);
}

void host_reader::look_up_senders(std::span<const answer> answers) {
    for (const answer& each : answers) {
        const std::pair sender(each.interface_index, each.mac);
        const bool has_mac =
            each.kind == question_kind::arp || each.kind == question_kind::overheard;
        if (!tables_ || !has_mac || looked_up_.contains(sender)) {
            continue;
        }
        std::vector<net::neighbour_entry> found;
        if (net::find_in_bridges(kernel_, *tables_, sender.first, sender.second, found) != 0) {
            plan_.miss_ports(true, reading_clock());
            tables_.reset();
            return;
        }
        looked_up_.insert(sender);
        std::ranges::copy(found, std::back_inserter(latest_.forwarding));
        if (!found.empty() && latest_.is_local(sender.first, sender.second)) {
            auto with_guest = *tables_;
            with_guest.forwarding = latest_.forwarding;
            tables_ = std::make_shared<const net::host_network>(std::move(with_guest));
        }
    }
}

}  // namespace diskhb::sensor
