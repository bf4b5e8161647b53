// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/episode_sender.hpp"

#include <sys/un.h>

#include <algorithm>

#include "control/daemon_status.hpp"
#include "plugin/daemon/control_call.hpp"
#include "plugin/daemon/control_reply.hpp"

namespace diskhb::pacemaker {
namespace {

constexpr std::chrono::seconds repeat_episodes_after{2};
constexpr std::chrono::seconds retry_pause_least{1};
constexpr std::chrono::seconds retry_pause_most{60};

}  // namespace

void episode_sender::step(const std::vector<control::episode>& episodes,
                          const std::string& socket) {
    // Asio would throw for such a path, and diskhbd_link has logged it.
    const bool is_too_long = socket.size() >= sizeof(sockaddr_un::sun_path);
    if (is_too_long || is_sending_ || this_moment() < retry_at_) {
        return;
    }
    const bool repeats = this_moment() >= repeat_at_;
    if (repeats) {
        repeat_at_ = this_moment() + repeat_episodes_after;
    }
    std::erase_if(sent_, [&](const control::episode& each) {
        return (repeats && each.is_in_force()) || !std::ranges::contains(episodes, each);
    });
    if (sent_.size() == episodes.size()) {
        return;
    }
    // The newest go first, and what does not fit goes with the next request.
    control::json request{{"verb", "services"}, {"episodes", control::json::array()}};
    std::string line = control::json_text(request);
    for (auto each = episodes.rbegin(); each != episodes.rend(); ++each) {
        if (std::ranges::contains(sent_, *each)) {
            continue;
        }
        request["episodes"].push_back(control::as_json(*each));
        auto longer = control::json_text(request);
        if (longer.size() >= daemon::request_bytes_max - 1) {
            break;
        }
        line = std::move(longer);
        sent_.push_back(*each);
    }
    is_sending_ = true;
    daemon::control_call(
        loop_, socket, line, tool_timeout, [this](const std::string& reply, const std::string&) {
            is_sending_ = false;
            control::reply_head head;
            control::read_json(control::parse_json(reply), head);
            retry_pause_ =
                head.ok ? moment(0)
                        : std::clamp<moment>(2 * retry_pause_, retry_pause_least, retry_pause_most);
            retry_at_ = this_moment() + retry_pause_;
            if (!head.ok) {
                sent_.clear();
            }
        });
}

void episode_sender::send_all_again() {
    sent_.clear();
    retry_at_ = {};
}

}  // namespace diskhb::pacemaker
