// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/peer/peer_expiry.hpp"

#include <fmt/core.h>
#include <net/if.h>

#include <array>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "plugin/host/programs.hpp"
#include "plugin/net/netlink.hpp"
#include "plugin/ringd/path/expiring_set.hpp"

namespace diskhb::ringd {

namespace {

using expiry_clock = std::chrono::steady_clock;

constexpr std::chrono::seconds expiry_retry{10};
constexpr const char* expiry_removal =
    "add table inet diskhb_peers\ndelete table inet diskhb_peers\n";

// The chains come last, so that no other chain routes the packet again. Only the routing rules see
// the mark. With an index for the name, a saved ruleset would not load at the next boot.
std::string expiry_script(const std::string& interface) {
    return fmt::format(R"({0}table inet diskhb_peers {{
    set renewed {{ type ifname; flags timeout; timeout {1}ms; elements = {{ "{2}" }} }}
    chain expire {{
        type route hook output priority 2000000000; policy accept;
        oifname "{2}" oifname != @renewed meta mark & {4} == 0 meta mark set meta mark | {3}
    }}
    chain restore {{
        type filter hook output priority 2000000001; policy accept;
        meta mark & {4} == {3} meta mark set meta mark & {5}
    }}
}}
)",
                       expiry_removal, peer_expiry::lifetime.count(), interface,
                       net::peer_expired_mark, net::peer_mark_mask, ~net::peer_mark_mask);
}

// Returns the problem, if any.
std::string load_script(const std::string& script) {
    return daemon::run_one({{"nft", "-f", "-"}, script}, std::chrono::seconds(5)).problem;
}

}  // namespace

class peer_expiry::worker {
  public:
    struct order {
        std::string interface {};
        expiry_clock::time_point until{};
        bool is_last = false;
    };

    void put(const order& next) {
        const std::lock_guard lock(mutex_);
        next_ = next;
        has_order_.notify_one();
    }

    void run() {
        for (order now = take(); !now.is_last; now = take()) {
            if (now.interface.empty()) {
                remove();
            } else if (now.interface != made_for_ || !fill(now)) {
                make(now);
            }
        }
    }

    std::string error() {
        const std::lock_guard lock(mutex_);
        return error_;
    }

  private:
    order take() {
        std::unique_lock lock(mutex_);
        has_order_.wait(lock, [this] { return next_.has_value(); });
        return *std::exchange(next_, std::nullopt);
    }

    // Returns false if there is no table, as after a firewall has flushed the rules.
    bool fill(const order& now) {
        std::vector<std::uint8_t> key(now.interface.begin(), now.interface.end());
        key.resize(IF_NAMESIZE);
        const std::array sets{set_content{"renewed", {key}}};
        return !sets_.replace(
            sets, std::chrono::floor<std::chrono::milliseconds>(now.until - expiry_clock::now()));
    }

    // An earlier diskhbd may have left the table.
    void remove() {
        if (fill({}) || !made_for_.empty()) {
            (void)load_script(expiry_removal);
        }
        made_for_.clear();
    }

    // A table that cannot be renewed would keep all traffic off the ring, so it must not stay.
    void make(const order& now) {
        if (expiry_clock::now() < retry_at_) {
            return;
        }
        made_for_ = now.interface;
        auto problem = load_script(expiry_script(made_for_));
        if (problem.empty() && !fill(now)) {
            problem = "the kernel does not renew its set";
        }
        if (!problem.empty()) {
            remove();
            retry_at_ = expiry_clock::now() + expiry_retry;
            problem = fmt::format(
                "traffic stays on the ring if diskhbd freezes, because the table inet diskhb_peers "
                "cannot be set up: {}; is the package nftables installed?",
                problem);
        }
        const std::lock_guard lock(mutex_);
        error_ = std::move(problem);
    }

    // Used only by the thread.
    expiring_sets sets_{"diskhb_peers"};
    std::string made_for_;
    expiry_clock::time_point retry_at_;

    std::mutex mutex_;  // guards the members below; never held during a call to the kernel
    std::condition_variable has_order_;
    std::optional<order> next_;
    std::string error_;
};

peer_expiry::peer_expiry() : worker_(std::make_shared<worker>()) {
    std::thread(&worker::run, worker_).detach();
}

peer_expiry::~peer_expiry() { worker_->put({.is_last = true}); }

void peer_expiry::renew(const std::string& interface) {
    if (std::exchange(may_have_table_, !interface.empty()) || !interface.empty()) {
        worker_->put({interface, expiry_clock::now() + lifetime});
    }
}

std::string peer_expiry::error() const { return worker_->error(); }

}  // namespace diskhb::ringd
