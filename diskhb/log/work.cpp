// SPDX-License-Identifier: BSD-3-Clause
#include "log/work.hpp"

#include <array>

#include "base/bytes.hpp"
#include "format/datagram_set.hpp"

namespace diskhb::log {
namespace {

bool has_topic(const format::frame& one, daemon_topic topic) noexcept {
    return one.kind == format::frame_kind::daemon_message &&
           one.payload.size() >= format::daemon_message_header_bytes &&
           load<std::uint16_t>(one.payload, 0) == static_cast<std::uint16_t>(topic);
}

// Only a short set is worth the copy that its classification needs.
bool is_set_of_filler(std::span<const std::byte> payload,
                      const datagram_classifier& classify) noexcept {
    std::array<std::byte, 2048> first;
    if (payload.size() > first.size()) {
        return false;
    }
    const auto set = format::datagram_set::decode(payload);
    return set && classify(set->datagram(0, first)) == datagram_role::filler;
}

}  // namespace

work_set work_of(const format::frame& one, const datagram_classifier* classify) noexcept {
    if (has_topic(one, daemon_topic::routes)) {
        return 0;
    }
    if (has_topic(one, daemon_topic::peers)) {
        return work::probe;
    }
    if (classify == nullptr || !*classify) {
        return work::data;
    }
    if (one.kind == format::frame_kind::set_datagram) {
        return is_set_of_filler(one.payload, *classify) ? work::filler : work::data;
    }
    const bool is_datagram = one.kind == format::frame_kind::datagram;
    switch (is_datagram ? (*classify)(one.payload) : datagram_role::other) {
        case datagram_role::keepalive:
            return 0;
        case datagram_role::filler:
            return work::filler;
        case datagram_role::leading:
            return work::leading | work::data;
        case datagram_role::keepalive_or_leading:
            return work::leading;
        case datagram_role::other:
            break;
    }
    return work::data;
}

}  // namespace diskhb::log
