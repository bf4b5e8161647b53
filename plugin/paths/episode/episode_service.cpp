// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/episode/episode_service.hpp"

#include <fmt/core.h>

#include <boost/asio/post.hpp>
#include <utility>

#include "base/clock.hpp"
#include "plugin/daemon/control_reply.hpp"

namespace diskhb::paths {

clock_reading read_clocks() {
    const auto in_ms = [](auto time) {
        return std::chrono::duration_cast<episode_time>(time.time_since_epoch());
    };
    return {in_ms(std::chrono::steady_clock::now()),
            in_ms(std::chrono::system_clock::now()).count()};
}

episode_service::episode_service(boost::asio::io_context& loop)
    : loop_(loop), list_(fmt::format("{:016x}", random_incarnation())) {}

void episode_service::step(std::span<const sighting> all, const clock_reading& now) {
    const std::lock_guard lock(mutex_);
    list_.step(all, now);
    wake_on_change();
}

void episode_service::take_request(const std::string& line) {
    if (!line.contains("episodes")) {
        return;
    }
    const auto request = control::parse_json(line);
    const std::lock_guard lock(mutex_);
    list_.take_request(request, read_clocks());
    wake_on_change();
}

void episode_service::wake_on_change() {
    if (!awaited_.empty() && awaited_ != list_.generation()) {
        awaited_.clear();
        boost::asio::post(loop_, [this] { answer_waiters(); });
    }
}

control::episodes_reply episode_service::reply() {
    const std::lock_guard lock(mutex_);
    return list_.reply(read_clocks());
}

void episode_service::answer_waiters() {
    const std::string line = control::json_text(control::as_json(reply()));
    for (const auto& each : std::exchange(waiters_, {})) {
        each(line);
    }
}

void episode_service::answer(const std::string& after,
                             const daemon::control_server::answer_function& answer) {
    std::erase_if(waiters_, [](const auto& each) { return !each.is_awaited(); });
    std::unique_lock lock(mutex_);
    if (after != list_.generation()) {
        lock.unlock();
        answer(control::json_text(control::as_json(reply())));
    } else if (waiters_.size() >= waiters_most) {
        answer(daemon::error_reply(
            fmt::format("{} clients wait for episodes already; end one, or ask without \"after\"",
                        waiters_most),
            exit_failed));
    } else {
        awaited_ = after;
        waiters_.push_back(answer);
    }
}

}  // namespace diskhb::paths
