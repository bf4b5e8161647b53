// SPDX-License-Identifier: BSD-3-Clause
#include "control/control_request.hpp"

#include <fmt/format.h>

#include "control/record.hpp"

namespace diskhb::control {

namespace {

control_request invalid(const std::string& error) {
    control_request request;
    request.error = error;
    return request;
}

// Reads an optional integer and checks its range. Returns false if it is present but invalid.
template <class Value>
bool take_number(const json& object, const char* key, std::uint64_t minimum, std::uint64_t maximum,
                 Value& target) {
    const auto found = object.find(key);
    if (found == object.end()) {
        return true;
    }
    if (!found->is_number_unsigned() || found->template get<std::uint64_t>() < minimum ||
        found->template get<std::uint64_t>() > maximum) {
        return false;
    }
    target = static_cast<Value>(found->template get<std::uint64_t>());
    return true;
}

// Parses the members common to ping and copy.
control_request parse_ring_request(const json& object, request_verb verb,
                                   std::chrono::milliseconds timeout,
                                   std::chrono::milliseconds timeout_max) {
    control_request request;
    if (const auto ring = object.find("ring"); ring != object.end()) {
        if (!ring->is_string()) {
            return invalid("\"ring\" must be the name of an interface");
        }
        request.ring = ring->get<std::string>();
    }
    if (!take_number(object, "node", 1, node_id_max, request.node_id)) {
        return invalid(fmt::format("\"node\" must be a node id from 1 to {}", node_id_max));
    }
    std::int64_t timeout_ms = timeout.count();
    if (!take_number(object, "timeout_ms", 1, static_cast<std::uint64_t>(timeout_max.count()),
                     timeout_ms)) {
        return invalid(fmt::format("\"timeout_ms\" must be from 1 to {}", timeout_max.count()));
    }
    request.timeout = std::chrono::milliseconds(timeout_ms);
    request.verb = verb;
    return request;
}

control_request parse_ping(const json& object) {
    auto request = parse_ring_request(object, request_verb::ping, std::chrono::milliseconds(1000),
                                      ping_timeout_max);
    if (request.verb == request_verb::ping && request.node_id == 0) {
        return invalid(fmt::format("\"node\" must be a node id from 1 to {}", node_id_max));
    }
    return request;
}

control_request parse_copy(const json& object) {
    auto request =
        parse_ring_request(object, request_verb::copy, copy_timeout_default, copy_timeout_max);
    if (const auto wait = object.find("wait"); wait != object.end()) {
        if (!wait->is_boolean()) {
            return invalid("\"wait\" must be true or false");
        }
        request.wait = wait->get<bool>();
    }
    return request;
}

control_request parse_episodes(const json& object) {
    control_request request;
    request.verb = request_verb::episodes;
    if (const auto after = object.find("after"); after != object.end()) {
        if (!after->is_string()) {
            return invalid("\"after\" must be the \"generation\" of an earlier reply");
        }
        request.after = after->get<std::string>();
    }
    return request;
}

}  // namespace

control_request parse_request(std::string_view line) {
    const auto object = parse_json(line);
    if (!object.is_object()) {
        return invalid("a request must be one JSON object on one line");
    }
    const auto verb = object.find("verb");
    if (verb == object.end() || !verb->is_string()) {
        return invalid("\"verb\" is missing");
    }
    control_request request;
    if (*verb == "episodes") {
        return parse_episodes(object);
    }
    if (*verb == "ping") {
        return parse_ping(object);
    }
    if (*verb == "copy") {
        return parse_copy(object);
    }
    if (*verb == "status") {
        request.verb = request_verb::status;
    } else if (*verb == "version") {
        request.verb = request_verb::version;
    } else if (*verb == "services") {
        request.verb = request_verb::services;
    } else {
        request.error =
            "unknown verb; valid verbs are status, ping, copy, services, episodes and version";
    }
    return request;
}

}  // namespace diskhb::control
