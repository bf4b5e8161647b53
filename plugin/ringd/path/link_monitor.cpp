// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/path/link_monitor.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <condition_variable>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "plugin/corosync/cfg.hpp"
#include "plugin/corosync/cmap.hpp"
#include "plugin/corosync/votequorum.hpp"

namespace diskhb::ringd {

namespace {

constexpr unsigned unanswered_most = 4;
// A replaced thread keeps its connections, and their shared memory, until Corosync answers it.
constexpr unsigned threads_most = 6;

// The connections of one thread.
class corosync_client {
  public:
    using answer = link_monitor::answer;

    // nullopt if Corosync is too busy to answer.
    std::optional<answer> query(const std::vector<std::uint32_t>& node_ids) {
        if (!is_connected_) {
            if (const auto error = links_.connect()) {
                disconnect();
                return answer{{}, {}, is_refusal(error)};
            }
            is_connected_ = true;
        }
        const auto asked = without_missing(node_ids);
        const auto report = corosync::read_link_states(links_, asked);
        if (!report && report.error() == corosync::to_error(CS_ERR_TRY_AGAIN)) {
            return std::nullopt;
        }
        if (!report) {
            disconnect();
            return answer();
        }
        missing_.insert(asked.begin(), asked.end());
        for (const corosync::node_links& node : report->others) {
            missing_.erase(node.node_id);
        }
        return answer{*report, new_ports(*report), false, count_votes()};
    }

  private:
    // Our node list differs from Corosync's until both have been reloaded. Corosync logs two errors
    // for each query about a node that it lacks, so such a node, or a new one, waits until cmap
    // lists it.
    std::vector<std::uint32_t> without_missing(std::vector<std::uint32_t> node_ids) {
        for (const std::uint32_t id : node_ids) {
            if (wanted_ && std::ranges::count(*wanted_, id) == 0) {
                missing_.insert(id);
            }
        }
        wanted_ = node_ids;
        std::erase_if(missing_, [&](auto id) { return std::ranges::count(node_ids, id) == 0; });
        if (missing_.empty()) {
            node_list_.close();
        } else if (const auto listed = node_list_.nodes()) {
            for (const corosync::listed_node& node : *listed) {
                missing_.erase(node.node_id);
            }
        } else {
            (void)node_list_.connect();  // for the next query
        }
        std::erase_if(node_ids, [&](auto id) { return missing_.contains(id); });
        return node_ids;
    }

    // cmap may not answer during a sync phase, so it is read only when a link has been added.
    std::set<std::uint16_t> new_ports(const corosync::link_report& report) {
        link_set enabled = 0;
        for (unsigned link = 0; !report.others.empty() && link < corosync::link_count_max; ++link) {
            enabled |= static_cast<link_set>(report.others[0].links[link].enabled ? 1U << link : 0);
        }
        std::set<std::uint16_t> ports;
        if (enabled == ports_of_ || map_.connect()) {
            return ports;
        }
        ports_of_ = enabled;
        for (unsigned link = 0; link < corosync::link_count_max; ++link) {
            const auto port = map_.number(fmt::format("totem.interface.{}.mcastport", link));
            if (port && *port != 0 && *port < UINT16_MAX) {
                ports.insert(static_cast<std::uint16_t>(*port));
            }
        }
        map_.close();
        return ports;
    }

    vote_count count_votes() {
        has_votes_ = has_votes_ || !votes_.connect();
        if (!has_votes_) {
            return {};
        }
        const auto info = votes_.info();
        if (!info) {
            return {};
        }
        return {info->quorum, info->qdevice_votes,
                (info->flags & VOTEQUORUM_INFO_QDEVICE_CAST_VOTE) != 0};
    }

    static bool is_refusal(const corosync::error_code& error) {
        using corosync::to_error;
        return error == to_error(CS_ERR_ACCESS) || error == to_error(CS_ERR_SECURITY) ||
               error == to_error(CS_ERR_NO_SPACE);
    }

    void disconnect() {
        votes_.close();
        links_.close();
        node_list_.close();
        missing_.clear();
        is_connected_ = false;
        has_votes_ = false;
        ports_of_ = 0;
        loop_.restart();
        loop_.poll();  // frees the handlers that close() has cancelled
    }

    boost::asio::io_context loop_;
    corosync::cmap map_{loop_, {}};
    corosync::cmap node_list_{loop_, {}};  // connected while a node is missing
    corosync::cfg links_{loop_, {}};
    corosync::votequorum votes_{loop_, {}};
    bool is_connected_ = false;
    bool has_votes_ = false;
    link_set ports_of_ = 0;                             // the links whose ports have been read
    std::set<std::uint32_t> missing_;                   // our peers that Corosync does not have
    std::optional<std::vector<std::uint32_t>> wanted_;  // in the last query
};

}  // namespace

// What the monitor shares with its threads, which may outlive it.
class link_monitor::exchange : public std::enable_shared_from_this<exchange> {
  public:
    void ask(std::vector<std::uint32_t> node_ids) {
        const std::lock_guard lock(mutex_);
        // A thread that never had an answer waits for a Corosync that hangs, and so would the next.
        const bool is_held_up = unanswered_ && ++*unanswered_ > unanswered_most;
        if (threads_ == 0 || (is_held_up && threads_ < threads_most)) {
            start_thread();
        }
        asked_ = std::move(node_ids);
        changed_.notify_all();
    }

    void stop() {
        const std::lock_guard lock(mutex_);
        ++turn_;
        changed_.notify_all();
    }

    answer latest() {
        const std::lock_guard lock(mutex_);
        return answer_;
    }

  private:
    void start_thread() {
        try {
            std::thread([self = shared_from_this(), turn = turn_ + 1] {
                self->run(turn);
            }).detach();
        } catch (const std::system_error&) {
            return;  // the ring must go on; the next ask() tries again
        }
        ++turn_;
        ++threads_;
        unanswered_.reset();
    }

    void run(std::uint64_t turn) {
        corosync_client client;  // closed after the mutex is released
        std::unique_lock lock(mutex_);
        while (true) {
            changed_.wait(lock, [&] { return asked_ || turn != turn_; });
            if (turn != turn_ || !asked_) {
                --threads_;
                return;
            }
            const auto node_ids = std::move(*asked_);
            asked_.reset();
            lock.unlock();
            auto found = client.query(node_ids);
            lock.lock();
            if (found && turn == turn_) {
                found->ports.merge(answer_.ports);
                answer_ = std::move(*found);
                unanswered_ = 0;
            }
        }
    }

    std::mutex mutex_;  // guards all members; never held during a call to Corosync
    std::condition_variable changed_;
    std::optional<std::vector<std::uint32_t>> asked_;
    answer answer_;
    std::uint64_t turn_ = 0;  // of the thread that is to answer; the others end
    unsigned threads_ = 0;
    std::optional<unsigned> unanswered_;  // calls of ask() since that thread last answered, if ever
};

link_monitor::link_monitor() : exchange_(std::make_shared<exchange>()) {}

link_monitor::~link_monitor() { exchange_->stop(); }

void link_monitor::ask(std::vector<std::uint32_t> other_node_ids) {
    exchange_->ask(std::move(other_node_ids));
}

link_monitor::answer link_monitor::latest() const { return exchange_->latest(); }

}  // namespace diskhb::ringd
