// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/link_monitor.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <condition_variable>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "base/thread_name.hpp"
#include "plugin/corosync/cfg.hpp"
#include "plugin/corosync/client_thread.hpp"
#include "plugin/corosync/votequorum.hpp"
#include "plugin/sensor/running_settings.hpp"

namespace diskhb::ringd {

namespace {

constexpr unsigned unanswered_most = 4;
// A replaced thread keeps its connections, and their shared memory, until Corosync answers it.
constexpr unsigned threads_most = 6;

// The connections of one thread.
class corosync_client {
  public:
    using answer = link_monitor::answer;

    bool is_connected() const noexcept { return is_connected_; }
    // nullopt if Corosync is too busy to answer.
    std::optional<answer> query(std::vector<std::uint32_t> node_ids) {
        if (!is_connected_) {
            if (const auto error = links_.connect()) {
                disconnect();
                return answer{{}, {}, is_refusal(error)};
            }
            is_connected_ = true;
        }
        follow_configuration();
        // Corosync logs two errors for each query about a node that it lacks.
        if (!nodes_.empty()) {
            node_ids.resize(nodes_.size());
            std::ranges::transform(nodes_, node_ids.begin(), &corosync::listed_node::node_id);
        }
        const auto report = corosync::read_link_states(links_, node_ids);
        if (!report && report.error() == corosync::to_error(CS_ERR_TRY_AGAIN)) {
            return std::nullopt;
        }
        if (!report) {
            disconnect();
            return answer();
        }
        return answer{*report, ports_, false, count_votes(), nodes_, members_, 0, settings_};
    }

  private:
    // cmap may not answer during a sync phase, so it is read only when it has changed. If
    // Corosync is too busy, the next query tries again.
    void follow_configuration() {
        loop_.restart();
        loop_.poll();
        if (!is_tracking_) {
            is_tracking_ = !map_.connect() && !map_.track("nodelist.") &&
                           std::ranges::none_of(
                               sensor::settings_prefixes,
                               [this](const char* prefix) { return map_.track(prefix).failed(); });
            is_current_ = false;
        }
        if (!is_tracking_ || is_current_) {
            return;
        }
        auto nodes = map_.nodes();
        if (!nodes) {
            return;
        }
        nodes_ = std::move(*nodes);
        for (unsigned link = 0; link < corosync::link_count_max; ++link) {
            const auto port = map_.number(fmt::format("totem.interface.{}.mcastport", link));
            if (!port && port.error() == corosync::to_error(CS_ERR_TRY_AGAIN)) {
                return;
            }
            if (port && *port != 0 && *port < UINT16_MAX) {
                ports_.insert(static_cast<std::uint16_t>(*port));
            }
        }
        follow_settings();
    }

    void follow_settings() {
        std::map<std::string, std::string> values;
        for (const char* const prefix : sensor::settings_prefixes) {
            auto part = map_.values(prefix);
            if (!part) {
                return;
            }
            values.merge(*part);
        }
        is_current_ = true;
        loop_.restart();
        loop_.poll();  // a reload between two calls has mixed old values with new ones
        if (is_current_) {
            settings_ = sensor::settings_of(values, nodes_);
        }
    }

    config::vote_count count_votes() {
        has_votes_ = has_votes_ || !votes_.connect();
        if (!has_votes_) {
            return {};
        }
        has_members_ = has_members_ || !votes_.track();
        const auto info = votes_.info();
        if (!info) {
            return {};
        }
        return {info->quorum, info->qdevice_votes,
                (info->flags & VOTEQUORUM_INFO_QDEVICE_CAST_VOTE) != 0,
                (info->flags & VOTEQUORUM_INFO_QUORATE) != 0};
    }

    static bool is_refusal(const corosync::error_code& error) {
        using corosync::to_error;
        return error == to_error(CS_ERR_ACCESS) || error == to_error(CS_ERR_SECURITY) ||
               error == to_error(CS_ERR_NO_SPACE);
    }

    void disconnect() {
        votes_.close();
        links_.close();
        map_.close();
        nodes_.clear();
        settings_.clear();
        is_connected_ = false;
        is_tracking_ = false;
        has_votes_ = false;
        has_members_ = false;
        members_.clear();
        loop_.restart();
        loop_.poll();  // frees the handlers that close() has cancelled
    }

    boost::asio::io_context loop_;
    corosync::cmap map_{loop_,
                        {[this](const std::string&) { is_current_ = false; },
                         [this](const corosync::error_code&) { is_tracking_ = false; }}};
    corosync::cfg links_{loop_, {}};
    corosync::votequorum votes_{
        loop_,
        {[this](const auto&, auto node_ids) { members_.assign(node_ids.begin(), node_ids.end()); },
         {},
         {}}};
    std::vector<std::uint32_t> members_;
    bool has_members_ = false;
    bool is_connected_ = false;
    bool is_tracking_ = false;
    bool is_current_ = false;  // of nodes_, ports_ and settings_
    bool has_votes_ = false;
    std::vector<corosync::listed_node> nodes_;
    std::set<std::uint16_t> ports_;
    std::string settings_;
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
            corosync::start_client_thread([self = shared_from_this(), turn = turn_ + 1] {
                name_this_thread("dhb-links");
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
            const bool was_connected = client.is_connected();
            auto found = client.query(node_ids);
            lock.lock();
            if (was_connected && !client.is_connected()) {
                ++answer_.losses;
            }
            if (found && turn == turn_) {
                found->losses = answer_.losses;
                found->ports.merge(answer_.ports);
                if (found->nodes.empty() && found->links.local_node_id != 0) {
                    found->nodes = answer_.nodes;  // a new thread has not read them yet
                }
                if (found->settings.empty() && found->links.local_node_id != 0) {
                    found->settings = answer_.settings;
                }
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
