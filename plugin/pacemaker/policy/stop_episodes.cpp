// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/policy/stop_episodes.hpp"

#include <fmt/format.h>

#include <utility>

namespace diskhb::pacemaker {

void stop_episodes::step(std::uint32_t own_id, std::span<const last_action> actions,
                         std::int64_t now_ms) {
    using enum last_action::kind;
    const auto former = std::exchange(running_, {});
    for (const auto& [resource, what, call] : actions) {
        const auto before = former.find(resource);
        const bool has_run = before != former.end();
        // The start of a quick restart replaces its stop before the CIB is read.
        const bool is_restart =
            has_run && (what == starts || what == started) && call != before->second;
        if (is_restart || (has_run && what == stopped)) {
            add(control::episode_kind::resources_stopped, own_id, resource, now_ms);
        }
        if (what == started || what == runs || (has_run && what == stops)) {
            running_[resource] = call;
        }
    }
}

void stop_episodes::add(control::episode_kind kind, std::uint32_t own_id,
                        const std::string& resource, std::int64_t now_ms) {
    if (episodes_.empty() || episodes_.back().kind != kind ||
        std::abs(now_ms - episodes_.back().ended_ms.value_or(0)) > together_ms) {
        if (episodes_.size() == episodes_max) {
            episodes_.erase(episodes_.begin());
        }
        const bool is_stop = kind == control::episode_kind::resources_stopped;
        episodes_.push_back({.id = fmt::format("{}-{}", is_stop ? "stop" : "cleanup", now_ms),
                             .kind = kind,
                             .node = own_id,
                             .began_ms = now_ms,
                             .end = control::episode_end::over,
                             .last_began_ms = now_ms});
    }
    control::episode& burst = episodes_.back();
    burst.ended_ms = now_ms;
    constexpr std::string_view more = " and more";
    std::string& names = burst.detail;
    if (names.empty()) {
        names = resource.substr(0, names_bytes_max);
    } else if (!names.ends_with(more) && !(", " + names + ",").contains(", " + resource + ",")) {
        names +=
            names.size() + resource.size() < names_bytes_max ? ", " + resource : std::string(more);
    }
}

}  // namespace diskhb::pacemaker
