// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/peer/link_monitor.hpp"

#include <fmt/format.h>

#include <boost/asio/io_context.hpp>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

#include "plugin/corosync/cfg.hpp"
#include "plugin/corosync/cmap.hpp"

namespace diskhb::ringd {

class link_monitor::worker {
  public:
    void run() {
        std::unique_lock lock(mutex_);
        while (!is_stopping_) {
            if (!changed_.wait_for(lock, answer_lifetime,
                                   [this] { return is_asked_ || is_stopping_; })) {
                lock.unlock();
                disconnect();
                lock.lock();
                changed_.wait(lock, [this] { return is_asked_ || is_stopping_; });
            }
            if (std::exchange(is_asked_, false) && !is_stopping_) {
                lock.unlock();
                auto found = query();
                lock.lock();
                answer_.links = std::move(found.links);
                answer_.ports.merge(found.ports);
                answer_.is_refused = found.is_refused;
                answered_at_ = std::chrono::steady_clock::now();
            }
        }
    }

    void wake(bool is_stopping) {
        const std::lock_guard lock(mutex_);
        (is_stopping ? is_stopping_ : is_asked_) = true;
        changed_.notify_one();
    }

    answer latest() {
        const std::lock_guard lock(mutex_);
        if (std::chrono::steady_clock::now() - answered_at_ > answer_lifetime) {
            answer_.links = {};
        }
        return answer_;
    }

  private:
    answer query() {
        const auto error = connect();
        const auto report = corosync::read_link_states(links_, map_);
        if (!report) {
            disconnect();
            return {{}, {}, is_refusal(error)};
        }
        answer found{*report, {}};
        for (unsigned link = 0; link < corosync::link_count_max; ++link) {
            const auto port = map_.number(fmt::format("totem.interface.{}.mcastport", link));
            if (port && *port != 0 && *port < UINT16_MAX) {
                found.ports.insert(static_cast<std::uint16_t>(*port));
            }
        }
        return found;
    }

    corosync::error_code connect() {
        if (is_connected_) {
            return {};
        }
        auto error = map_.connect();
        error = error ? error : links_.connect();
        is_connected_ = !error;
        return error;
    }

    static bool is_refusal(const corosync::error_code& error) {
        using corosync::to_error;
        return error == to_error(CS_ERR_ACCESS) || error == to_error(CS_ERR_SECURITY) ||
               error == to_error(CS_ERR_NO_SPACE);
    }

    void disconnect() {
        map_.close();
        links_.close();
        is_connected_ = false;
        loop_.restart();
        loop_.poll();  // frees the handlers that close() has cancelled
    }

    // Used only by the thread.
    boost::asio::io_context loop_;
    corosync::cmap map_{loop_, {}};
    corosync::cfg links_{loop_, {}};
    bool is_connected_ = false;

    std::mutex mutex_;  // guards the members below; never held during a call to Corosync
    std::condition_variable changed_;
    bool is_asked_ = false;
    bool is_stopping_ = false;
    answer answer_;
    std::chrono::steady_clock::time_point answered_at_;
};

link_monitor::link_monitor() : worker_(std::make_shared<worker>()) {
    std::thread([shared = worker_] { shared->run(); }).detach();
}

link_monitor::~link_monitor() { worker_->wake(true); }

void link_monitor::ask() { worker_->wake(false); }

link_monitor::answer link_monitor::latest() const { return worker_->latest(); }

}  // namespace diskhb::ringd
