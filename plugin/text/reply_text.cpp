// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/text/reply_text.hpp"

#include <fmt/format.h>

#include "plugin/text/text.hpp"

namespace diskhb::cli {

std::string volume_state_text(const std::string& state, double io_pending_ms) {
    constexpr double silent_ms_min = 1000;
    const bool is_in_use = state == "running" || state == "ok";
    return is_in_use && io_pending_ms >= silent_ms_min ? "silent" : state;
}

std::string ring_state_text(const control::ring_status& ring) {
    const auto state = volume_state_text(ring.state, ring.io_pending_ms);
    return state == "running" && (!ring.interface_up || ring.interface_error) ? "impaired" : state;
}

std::string peer_state_text(const std::string& state) {
    return state == "unseen" ? "(not known)" : state;
}

bool is_writing(const control::ring_status& ring) {
    return volume_state_text(ring.state, ring.io_pending_ms) == "running";
}

bool is_deaf(const control::ring_status& ring, const control::ring_peer_status& peer) {
    const bool is_alive = peer.state == "alive" || peer.state == "late";
    return is_writing(ring) && is_alive && !peer.hears_us.value_or(peer.acknowledges_us);
}

bool is_copied(const std::string& state) {
    return state == "copying" || state == "idle" || state == "running";
}

std::string node_text(std::uint32_t node_id, const std::string& name) {
    return name.empty() ? std::to_string(node_id) : fmt::format("{} ({})", node_id, name);
}

std::string duration_text(double seconds) {
    const auto whole = static_cast<std::uint64_t>(seconds);
    if (whole < 120) {
        return fmt::format("{} s", whole);
    }
    return whole < 7200 ? fmt::format("{} min", whole / 60)
                        : fmt::format("{} h {} min", whole / 3600, whole / 60 % 60);
}

std::string state_text(const std::string& state, bool good, std::size_t width) {
    const auto padded = fmt::format("{:<{}}", state, width);
    return in_colour(good ? colour::good : colour::bad, padded);
}

}  // namespace diskhb::cli
