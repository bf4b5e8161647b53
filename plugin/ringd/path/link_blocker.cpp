// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/path/link_blocker.hpp"

#include <fmt/core.h>

#include <array>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

#include "plugin/host/programs.hpp"
#include "plugin/ringd/path/expiring_set.hpp"

namespace diskhb::ringd {

namespace {

using std::chrono::steady_clock;

// No large packet may fail in sendto(): knet would take that for the result of an MTU probe, find
// no valid MTU, and not use the link when it returns (libknet 1.25, threads_pmtud.c).
constexpr const char* table_script = R"(add table inet diskhb_avoid
delete table inet diskhb_avoid
table inet diskhb_avoid {
    set links4 { type ipv4_addr . inet_service; flags timeout; timeout 1s; }
    set links6 { type ipv6_addr . inet_service; flags timeout; timeout 1s; }
    set rejected4 { type ipv4_addr . inet_service; flags timeout; timeout 1s; }
    set rejected6 { type ipv6_addr . inet_service; flags timeout; timeout 1s; }
    chain output {
        type filter hook output priority -300; policy accept;
        meta length < 400 ip daddr . udp dport @rejected4 reject
        meta length < 400 ip6 daddr . udp dport @rejected6 reject
    }
    chain input {
        type filter hook input priority -300; policy accept;
        ip saddr . udp dport @links4 drop
        ip6 saddr . udp dport @links6 drop
    }
}
)";

std::array<set_content, 4> contents_of(const std::vector<blocked_link>& links) {
    std::array<set_content, 4> sets{
        {{"links4", {}}, {"links6", {}}, {"rejected4", {}}, {"rejected6", {}}}};
    for (const blocked_link& link : links) {
        const std::size_t index = link.address.family == net::ip_family::v4 ? 0 : 1;
        sets[index].keys.push_back(key_of(link.address, link.port));
        if (link.is_rejected) {
            sets[index + 2].keys.push_back(key_of(link.address, link.port));
        }
    }
    return sets;
}

}  // namespace

class link_blocker::worker {
  public:
    void run() {
        std::unique_lock lock(mutex_);
        while (true) {
            changed_.wait(lock, [this] { return is_asked_ || is_stopping_; });
            if (!std::exchange(is_asked_, false)) {
                return;
            }
            const auto links = links_;
            const auto until = asked_at_ + lifetime;
            lock.unlock();
            auto error = apply(links, until);
            lock.lock();
            if (!error.empty()) {
                error_ = std::move(error);
                failed_at_ = steady_clock::now();
            }
        }
    }

    void ask(std::vector<blocked_link> links, bool is_stopping) {
        const std::lock_guard lock(mutex_);
        const auto now = steady_clock::now();
        is_stopping_ = is_stopping;
        if (links != links_ || (!links.empty() && now - asked_at_ >= renewal)) {
            links_ = std::move(links);
            asked_at_ = now;
            is_asked_ = true;
        }
        if (is_asked_ || is_stopping) {
            changed_.notify_one();
        }
    }

    std::string error() {
        const std::lock_guard lock(mutex_);
        return steady_clock::now() - failed_at_ < error_lifetime ? error_ : std::string();
    }

  private:
    // The table is created when it is first needed, and again after a firewall has flushed it.
    std::string apply(const std::vector<blocked_link>& links, steady_clock::time_point until) {
        const auto replace = [&] {
            return sets_.replace(contents_of(links), std::chrono::floor<std::chrono::milliseconds>(
                                                         until - steady_clock::now()));
        };
        auto error = replace();
        if (error && !links.empty()) {
            const auto made =
                daemon::run_programs({{{"nft", "-f", "-"}, table_script}}, std::chrono::seconds(5));
            if (!made.front().problem.empty()) {
                return fmt::format(
                    "cannot create the table inet diskhb_avoid: {}; is the package "
                    "nftables installed?",
                    made.front().problem);
            }
            error = replace();
        }
        return error && !links.empty()
                   ? "cannot change the table inet diskhb_avoid: " + error.message()
                   : std::string();
    }

    expiring_sets sets_{"diskhb_avoid"};  // used only by the thread

    std::mutex mutex_;  // guards the members below; never held during a call to the kernel
    std::condition_variable changed_;
    bool is_asked_ = false;
    bool is_stopping_ = false;
    std::vector<blocked_link> links_;
    steady_clock::time_point asked_at_;
    std::string error_;
    steady_clock::time_point failed_at_;
};

link_blocker::link_blocker() : worker_(std::make_shared<worker>()) {
    std::thread([shared = worker_] { shared->run(); }).detach();
}

link_blocker::~link_blocker() { worker_->ask({}, true); }

void link_blocker::block(std::vector<blocked_link> links) { worker_->ask(std::move(links), false); }

std::string link_blocker::error() const { return worker_->error(); }

}  // namespace diskhb::ringd
