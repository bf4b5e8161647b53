// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/path/detour_table.hpp"

#include <fmt/format.h>
#include <net/if.h>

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

struct table_content {
    std::string chains{};
    std::map<std::string, std::set<std::string>> sets{{"renewed", {}}};
};

std::string exemptions(const std::vector<net::ip_address>& cluster) {
    std::string rules = R"(ip daddr { 169.254.0.0/16, 224.0.0.0/3 } accept
ip6 daddr { fe80::/10, ff00::/8 } accept
icmpv6 type 133-137 accept
)";
    for (const net::ip_address& each : cluster) {
        rules += address_match("daddr", each) + " accept\n";
    }
    return rules;
}

// The chains come last, so that no other chain routes the packet again. Only the routing rules see
// the mark. With an index for a name, a saved ruleset would not load at the next boot.
table_content table_for(const detour_rules& rules, const std::vector<net::ip_address>& cluster,
                        const std::string& ports) {
    table_content table;
    std::string marking;
    std::set marks{net::peer_expired_mark};
    for (const auto& [interface, counts] : rules.routed) {
        marking += fmt::format("oifname \"{}\" oifname != @renewed meta mark set meta mark | {}\n",
                               interface, net::peer_expired_mark);
        if (counts) {
            table.sets["renewed"].insert(interface);
        }
    }
    marking += rules.diverted.empty() ? "" : exemptions(cluster);
    for (const diversion& each : rules.diverted) {
        marking +=
            fmt::format("oifname \"{}\" oifname @{} {} meta mark set meta mark | {} accept\n",
                        each.port, ports, each.match, each.mark());
        marks.insert(each.mark());
        table.sets[ports].insert(each.port);
    }
    std::string dropping;
    for (const auto& [port, addresses] : rules.taken) {
        for (const net::ip_address& each : addresses) {
            dropping += fmt::format("iifname \"{}\" iifname @{} {} fib daddr type != local drop\n",
                                    port, ports, address_match("daddr", each));
        }
        table.sets[ports].insert(port);
    }
    table.chains =
        fmt::format(R"(chain expire {{ type route hook output priority 2000000000;
meta mark & {0} != 0 accept
{1} }}
chain restore {{ type filter hook output priority 2000000001;
meta mark & {0} == {{ {2} }} meta mark set meta mark & {3}; }}
)",
                    net::peer_mark_mask, marking, fmt::join(marks, ", "), ~net::peer_mark_mask);
    if (!dropping.empty()) {
        table.chains +=
            "chain taken { type filter hook prerouting priority -500;\n" + dropping + "}\n";
    }
    return table;
}

std::string script_of(const table_content& table) {
    std::string script = std::string(expiry_removal) + "table inet diskhb_peers {\n";
    for (const auto& [name, elements] : table.sets) {
        script += fmt::format("set {} {{ type ifname; flags timeout; timeout {}ms; ", name,
                              detour_table::lifetime.count());
        if (!elements.empty()) {
            script += fmt::format(R"(elements = {{ "{}" }})", fmt::join(elements, R"(", ")"));
        }
        script += " }\n";
    }
    return script + table.chains + "}\n";
}

// Returns the problem, if any.
std::string load_script(const std::string& script) {
    return daemon::run_one({{"nft", "-f", "-"}, script}, std::chrono::seconds(5)).problem;
}

}  // namespace

std::uint32_t diversion::mark() const noexcept {
    return net::peer_expired_mark + ((link + 1) << 24);
}

std::string address_match(const char* field, const net::ip_address& address) {
    return fmt::format("{} {} {}", address.family == net::ip_family::v4 ? "ip" : "ip6", field,
                       net::to_string(address));
}

class detour_table::worker {
  public:
    struct order {
        table_content table{};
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
            if (now.table.chains.empty()) {
                remove();
            } else if (now.table.chains != made_for_ || !fill(now)) {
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
        std::vector<set_content> sets;
        for (const auto& [name, elements] : now.table.sets) {
            sets.push_back({name, {}});
            for (const std::string& each : elements) {
                sets.back().keys.emplace_back(each.begin(), each.end()).resize(IF_NAMESIZE);
            }
        }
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
        made_for_ = now.table.chains;
        auto problem = load_script(script_of(now.table));
        if (problem.empty() && !fill(now)) {
            problem = "the kernel does not renew its set";
        }
        if (!problem.empty()) {
            remove();
            retry_at_ = expiry_clock::now() + expiry_retry;
            problem = fmt::format(
                "traffic stays on the ring if diskhbd freezes, and none is taken from a failed "
                "port, because the table inet diskhb_peers "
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

detour_table::detour_table() : worker_(std::make_shared<worker>()) {
    std::thread(&worker::run, worker_).detach();
}

detour_table::~detour_table() { worker_->put({.is_last = true}); }

void detour_table::renew(const detour_rules& rules, const std::vector<net::ip_address>& cluster) {
    if (rules != detour_rules()) {
        // The rules name their set, so that those of a firewall that was saved earlier stay
        // expired.
        const auto name = fmt::format(
            "ports_{:x}", std::hash<std::string>()(table_for(rules, cluster, "").chains));
        worker_->put({table_for(rules, cluster, name), expiry_clock::now() + lifetime});
        may_have_table_ = true;
    } else if (std::exchange(may_have_table_, false)) {
        worker_->put({});
    }
}

std::string detour_table::error() const { return worker_->error(); }

}  // namespace diskhb::ringd
