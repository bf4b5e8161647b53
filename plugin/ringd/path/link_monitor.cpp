// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/path/link_monitor.hpp"

#include <fmt/format.h>

#include <boost/asio/io_context.hpp>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

#include "plugin/corosync/cfg.hpp"
#include "plugin/corosync/cmap.hpp"
#include "plugin/corosync/votequorum.hpp"

namespace diskhb::ringd {

class link_monitor::worker {
  public:
    void run() {
        std::unique_lock lock(mutex_);
        while (true) {
            changed_.wait(lock, [this] { return asked_ || is_stopping_; });
            const auto node_ids = std::exchange(asked_, std::nullopt);
            if (is_stopping_ || !node_ids) {
                return;
            }
            lock.unlock();
            auto found = query(*node_ids);
            lock.lock();
            if (found) {
                found->ports.merge(answer_.ports);
                answer_ = std::move(*found);
            }
        }
    }

    // Without node ids, ends the thread.
    void wake(std::optional<std::vector<std::uint32_t>> node_ids) {
        const std::lock_guard lock(mutex_);
        is_stopping_ = !node_ids;
        asked_ = std::move(node_ids);
        changed_.notify_one();
    }

    answer latest() {
        const std::lock_guard lock(mutex_);
        return answer_;
    }

  private:
    // nullopt if Corosync is too busy to answer.
    std::optional<answer> query(const std::vector<std::uint32_t>& node_ids) {
        if (!is_connected_) {
            if (const auto error = links_.connect()) {
                disconnect();
                return answer{{}, {}, is_refusal(error)};
            }
            is_connected_ = true;
        }
        const auto report = corosync::read_link_states(links_, node_ids);
        if (!report && report.error() == corosync::to_error(CS_ERR_TRY_AGAIN)) {
            return std::nullopt;
        }
        if (!report) {
            disconnect();
            return answer();
        }
        return answer{*report, new_ports(*report), false, count_votes()};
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
        is_connected_ = false;
        has_votes_ = false;
        ports_of_ = 0;
        loop_.restart();
        loop_.poll();  // frees the handlers that close() has cancelled
    }

    // Used only by the thread.
    boost::asio::io_context loop_;
    corosync::cmap map_{loop_, {}};
    corosync::cfg links_{loop_, {}};
    corosync::votequorum votes_{loop_, {}};
    bool is_connected_ = false;
    bool has_votes_ = false;
    link_set ports_of_ = 0;  // the links whose ports have been read

    std::mutex mutex_;  // guards the members below; never held during a call to Corosync
    std::condition_variable changed_;
    std::optional<std::vector<std::uint32_t>> asked_;
    bool is_stopping_ = false;
    answer answer_;
};

link_monitor::link_monitor() : worker_(std::make_shared<worker>()) {
    std::thread([shared = worker_] { shared->run(); }).detach();
}

link_monitor::~link_monitor() { worker_->wake(std::nullopt); }

void link_monitor::ask(std::vector<std::uint32_t> other_node_ids) {
    worker_->wake(std::move(other_node_ids));
}

link_monitor::answer link_monitor::latest() const { return worker_->latest(); }

}  // namespace diskhb::ringd
