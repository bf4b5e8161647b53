// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/firewall/table_keeper.hpp"

#include <arpa/inet.h>  // must come before linux/netfilter.h
#include <endian.h>
#include <fmt/format.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <net/if.h>
#include <pthread.h>

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "plugin/firewall/netfilter_socket.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/net/interface_name.hpp"

namespace diskhb::firewall {

namespace {

using table_clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds element_lifetime{900};
constexpr std::chrono::milliseconds table_check_interval{500};
constexpr std::chrono::seconds table_retry_interval{5};
constexpr std::chrono::seconds nft_timeout{20};

// Replaces any table of that name, in one transaction.
std::string script_of(const std::string& name, const nft_table& table) {
    auto script = fmt::format("add table inet {0}\ndelete table inet {0}\n", name);
    if (table.chains.empty()) {
        return script;
    }
    script += fmt::format("table inet {} {{\n", name);
    for (const auto& [set, elements] : table.sets) {
        script += fmt::format("set {} {{ type ifname; flags timeout; timeout {}ms; ", set,
                              element_lifetime.count());
        if (!elements.empty()) {
            script += fmt::format(R"(elements = {{ "{}" }})", fmt::join(elements, R"(", ")"));
        }
        script += " }\n";
    }
    return script + table.chains + "}\n";
}

void put_element(nlmsghdr* message, std::string interface, std::chrono::milliseconds timeout) {
    interface.resize(IF_NAMESIZE);
    nlattr* const list = mnl_attr_nest_start(message, NFTA_SET_ELEM_LIST_ELEMENTS);
    nlattr* const element = mnl_attr_nest_start(message, NFTA_LIST_ELEM);
    nlattr* const key = mnl_attr_nest_start(message, NFTA_SET_ELEM_KEY);
    mnl_attr_put(message, NFTA_DATA_VALUE, interface.size(), interface.data());
    mnl_attr_nest_end(message, key);
    mnl_attr_put_u64(message, NFTA_SET_ELEM_TIMEOUT,
                     htobe64(static_cast<std::uint64_t>(timeout.count())));
    mnl_attr_nest_end(message, element);
    mnl_attr_nest_end(message, list);
}

}  // namespace

std::string why_unwritable(const nft_table& table) {
    auto names = table.named;
    for (const auto& [set, elements] : table.sets) {
        names.insert(elements.begin(), elements.end());
    }
    const auto found = std::ranges::find_if_not(names, net::can_nft_quote);
    return found == names.end()
               ? ""
               : fmt::format("nftables cannot take the name {}, so rename that interface", *found);
}

class table_keeper::worker {
  public:
    explicit worker(std::string name) : name_(std::move(name)) {}

    void run() {
        const std::string thread_name = "nft:" + name_.substr(name_.find('_') + 1, 11);
        (void)pthread_setname_np(pthread_self(), thread_name.c_str());
        while (const auto now = take()) {
            if (now->table.chains.empty()) {
                remove();
            } else if (now->table.chains != made_ || !refresh(*now)) {
                make(*now);
            }
        }
    }

    void put(nft_table table) {
        const std::lock_guard lock(mutex_);
        if (!wanted_ || table != wanted_->table || !table.sets.empty()) {
            wanted_ = {std::move(table), table_clock::now() + element_lifetime};
            has_news_ = true;
            changed_.notify_one();
        }
    }

    void end() {
        const std::lock_guard lock(mutex_);
        wanted_.reset();
        has_news_ = true;
        changed_.notify_one();
    }

    state latest() {
        const std::lock_guard lock(mutex_);
        return state_;
    }
    unsigned attempts() const noexcept { return attempts_; }

  private:
    struct order {
        nft_table table;
        table_clock::time_point until;  // for the elements of its sets
    };

    // Returns nullopt at the end.
    std::optional<order> take() {
        std::unique_lock lock(mutex_);
        state_ = {!made_.empty(), problem_};
        const auto has_news = [this] { return has_news_; };
        if (wanted_ && wanted_->table.rule_count != 0) {
            changed_.wait_for(lock, table_check_interval, has_news);
        } else {
            changed_.wait(lock, has_news);
        }
        has_news_ = false;
        return wanted_;
    }

    // Returns false if a firewall has flushed the table. A listing fails while another program
    // changes the rules; the next one decides.
    bool refresh(const order& now) {
        if (!now.table.sets.empty()) {
            return renew_sets(now);
        }
        const int count = count_rules();
        return count < 0 || static_cast<std::size_t>(count) == now.table.rule_count;
    }

    int count_rules() {
        const auto put_table = [this](nlmsghdr* message) {
            mnl_attr_put_strz(message, NFTA_RULE_TABLE, name_.c_str());
        };
        const int error = kernel_.send(
            {NFNL_SUBSYS_NFTABLES, NFT_MSG_GETRULE, NLM_F_DUMP, NFPROTO_INET, 0, put_table});
        return error == 0 ? kernel_.count_replies() : -error;
    }

    bool renew_sets(const order& now) {
        const auto left =
            std::chrono::floor<std::chrono::milliseconds>(now.until - table_clock::now());
        std::vector<netfilter_socket::request> changes;
        for (const auto& [set, elements] : now.table.sets) {
            const auto put_set = [this, text = set.c_str()](nlmsghdr* message) {
                mnl_attr_put_strz(message, NFTA_SET_ELEM_LIST_TABLE, name_.c_str());
                mnl_attr_put_strz(message, NFTA_SET_ELEM_LIST_SET, text);
            };
            // Without elements, this removes all.
            changes.push_back(
                {NFNL_SUBSYS_NFTABLES, NFT_MSG_DELSETELEM, 0, NFPROTO_INET, 0, put_set});
            for (const std::string& each : elements) {
                if (left.count() > 0) {  // to the kernel, a timeout of zero means for ever
                    changes.push_back({NFNL_SUBSYS_NFTABLES, NFT_MSG_NEWSETELEM, NLM_F_CREATE,
                                       NFPROTO_INET, 0, [put_set, each, left](nlmsghdr* message) {
                                           put_set(message);
                                           put_element(message, each, left);
                                       }});
                }
            }
        }
        return kernel_.transact(std::move(changes)) == 0;
    }

    // Returns the problem, if any.
    std::string load(const nft_table& table) const {
        if (auto why = why_unwritable(table); !why.empty()) {
            return why;
        }
        const auto done =
            daemon::run_one({{"nft", "-f", "-"}, script_of(name_, table)}, nft_timeout);
        // nft ends an error with the faulty line and a marker below it.
        return done.exit_code == 1 && !done.errors.empty()
                   ? "nft: " +
                         done.errors.substr(0, std::min<std::size_t>(done.errors.find('\n'), 200))
                   : done.problem;
    }

    // An earlier diskhbd may have left the table.
    void remove() {
        if (!std::exchange(made_, {}).empty() || count_rules() > 0) {
            (void)load({});
        }
    }

    // A table whose sets cannot be renewed would keep all traffic off the ring, so it must not
    // stay.
    void make(const order& now) {
        if (table_clock::now() < retry_at_) {
            return;
        }
        ++attempts_;
        problem_ = load(now.table);
        if (problem_.empty()) {
            made_ = now.table.chains;
            if (now.table.sets.empty() || renew_sets(now)) {
                return;
            }
            problem_ = "the kernel does not renew its set";
        }
        remove();
        retry_at_ = table_clock::now() + table_retry_interval;
    }

    const std::string name_;
    std::atomic<unsigned> attempts_{0};

    // Used only by the thread.
    netfilter_socket kernel_;
    std::string made_;  // the chains
    std::string problem_;
    table_clock::time_point retry_at_;

    std::mutex mutex_;  // guards the members below; never held during a call to the kernel
    std::condition_variable changed_;
    std::optional<order> wanted_;
    bool has_news_ = false;
    state state_;
};

table_keeper::table_keeper(std::string name) : worker_(std::make_shared<worker>(std::move(name))) {
    std::thread(&worker::run, worker_).detach();
}

table_keeper::~table_keeper() { worker_->end(); }

void table_keeper::keep(nft_table table) { worker_->put(std::move(table)); }

table_keeper::state table_keeper::latest() const { return worker_->latest(); }

unsigned table_keeper::attempts() const noexcept { return worker_->attempts(); }

}  // namespace diskhb::firewall
