// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/tap/tap_table.hpp"

#include <arpa/inet.h>  // must come before linux/netfilter.h
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include <atomic>
#include <boost/endian/conversion.hpp>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "plugin/host/programs.hpp"
#include "plugin/ringd/choice/receipt.hpp"
#include "plugin/ringd/tap/netfilter_socket.hpp"

namespace diskhb::ringd {

namespace {

constexpr std::chrono::milliseconds table_check_interval{500};
constexpr std::chrono::milliseconds table_retry_interval{5000};

// A packet is seen before any firewall can drop it, and acknowledged after all have accepted it.
std::string tap_script(const std::vector<std::string>& rules) {
    std::string script = "add table inet diskhb_tap\ndelete table inet diskhb_tap\n";
    if (!rules.empty()) {
        script += R"(table inet diskhb_tap {
    chain output { type filter hook output priority -350; policy accept; }
    chain input { type filter hook input priority 2000000000; policy accept; }
}
)";
    }
    for (const std::string& rule : rules) {
        script += fmt::format("add rule inet diskhb_tap {}\n", rule);
    }
    return script;
}

}  // namespace

std::vector<std::string> tap_rules(const std::set<std::pair<net::ip_address, std::uint16_t>>& own,
                                   std::uint16_t receipt_port, std::uint16_t group) {
    std::vector<std::string> rules;
    for (const auto& [address, port] : own) {
        const char* const family = address.family == net::ip_family::v4 ? "ip" : "ip6";
        const auto text = net::to_string(address);
        rules.push_back(
            fmt::format("output udp dport {} {} saddr {} log group {}", port, family, text, group));
        rules.push_back(
            fmt::format("input udp dport {} {} daddr {} log group {}", port, family, text, group));
    }
    // Read from the log, a receipt never comes before the packets that it names.
    if (!own.empty()) {
        rules.push_back(
            fmt::format("input udp dport {} @th,64,32 {:#x} log group {} queue-threshold 1 drop",
                        receipt_port, boost::endian::endian_reverse(receipt::magic), group));
    }
    return rules;
}

class tap_table::keeper {
  public:
    void run() {
        std::vector<std::string> made;
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return is_stopping_ || !wanted_.empty(); });
        while (!is_stopping_) {
            const auto rules = wanted_;
            state now = state_;
            lock.unlock();
            if (rules != made || !now.error.empty() || !has_rules(rules.size())) {
                now = make(rules);
                made = rules;
            }
            lock.lock();
            state_ = now;
            changed_.wait_for(lock, now.was_made ? table_check_interval : table_retry_interval,
                              [&] { return is_stopping_ || wanted_ != rules; });
        }
    }

    void ask(std::vector<std::string> rules, bool is_stopping) {
        const std::lock_guard lock(mutex_);
        if (rules != wanted_ || is_stopping) {
            wanted_ = std::move(rules);
            is_stopping_ = is_stopping;
            changed_.notify_one();
        }
    }

    state latest() {
        const std::lock_guard lock(mutex_);
        return state_;
    }
    unsigned attempts() const noexcept { return attempts_; }

  private:
    // A listing fails while another program changes the rules; the next one decides.
    bool has_rules(std::size_t wanted) {
        const auto put_table = [](nlmsghdr* message) {
            mnl_attr_put_strz(message, NFTA_RULE_TABLE, "diskhb_tap");
        };
        const int error = kernel_.send(
            {NFNL_SUBSYS_NFTABLES, NFT_MSG_GETRULE, NLM_F_DUMP, NFPROTO_INET, 0, put_table});
        const int count = error == 0 ? kernel_.count_replies() : -error;
        return count < 0 || static_cast<std::size_t>(count) == wanted;
    }

    state make(const std::vector<std::string>& rules) {
        ++attempts_;
        const auto problem =
            daemon::run_one({{"nft", "-f", "-"}, tap_script(rules)}, std::chrono::seconds(20))
                .problem;
        if (problem.empty() || rules.empty()) {
            return {!rules.empty(), {}};
        }
        return {false, fmt::format("the table inet diskhb_tap cannot be made: {}; install the "
                                   "package nftables, and run modprobe nft_log",
                                   problem)};
    }

    netfilter_socket kernel_;  // used only by the thread
    std::atomic<unsigned> attempts_{0};

    std::mutex mutex_;  // guards the members below; never held during a call to the kernel
    std::condition_variable changed_;
    std::vector<std::string> wanted_;
    bool is_stopping_ = false;
    state state_;
};

tap_table::tap_table() : keeper_(std::make_shared<keeper>()) {
    std::thread(&keeper::run, keeper_).detach();
}

tap_table::~tap_table() { keeper_->ask({}, true); }

void tap_table::keep(std::vector<std::string> rules) { keeper_->ask(std::move(rules), false); }

tap_table::state tap_table::latest() const { return keeper_->latest(); }

unsigned tap_table::attempts() const noexcept { return keeper_->attempts(); }

}  // namespace diskhb::ringd
