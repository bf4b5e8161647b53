// SPDX-License-Identifier: BSD-3-Clause
// The messages in JSON: in the process groups, between the daemons, and on the control sockets.
#include <algorithm>
#include <set>

#include "base/printable.hpp"
#include "control/control_request.hpp"
#include "plugin/command/daemon_status.hpp"
#include "plugin/config/route_config.hpp"
#include "plugin/control/setup_output.hpp"
#include "plugin/daemon/json_message.hpp"
#include "plugin/quorum/quorum_status.hpp"
#include "plugin/ring/datagram_topic.hpp"
#include "plugin/setup/team.hpp"
#include "plugin/sites/copy_message.hpp"
#include "plugin/traffic/routes/route_message.hpp"
#include "target.hpp"

namespace diskhb::fuzz {
namespace {

template <class Record>
std::string line_of(const Record& record) {
    return control::json_text(control::as_json(record));
}

bool is_node_id(std::uint32_t id) { return id != 0 && id <= corosync::node_id_max; }

}  // namespace

// The content of a note_message, which `diskhb status` and `diskhb check` print.
namespace watch_note {

control::node_note read(input bytes) {
    return cli::read_status<control::node_note>(daemon::parse_message(bytes));
}

void test(input bytes) {
    const auto note = read(bytes);
    auto texts = note.problems;
    texts.insert(texts.end(), {note.ring_use, note.choice, note.check ? note.check->reason : ""});
    for (const auto& text : texts) {
        require(printable(text) == text &&
                    std::ranges::none_of(text, [](unsigned char each) { return each < ' '; }),
                "no text can control a terminal");
    }
    const auto line = line_of(note);
    require(line_of(read(bytes_of(line))) == line, "a note survives being written");
}

std::vector<buffer> seeds() {
    control::node_note note{"DRBD", "the ring stands back", true, {"late", "sp\u00e4t"}, {}};
    const auto plain = line_of(note);
    note.check.emplace().nodes = {{1, "n1", "up", "up", "up", "yes"}};
    return {copy_of(plain), copy_of(line_of(note))};
}

}  // namespace watch_note

// The group of `diskhb setup`.
namespace team_message {

setup::team_message read(input bytes) {
    setup::team_message message;
    control::read_json(daemon::parse_message(bytes), message);
    return message;
}

void test(input bytes) {
    const auto line = line_of(read(bytes));
    require(line_of(read(bytes_of(line))) == line, "a message survives being written");
}

std::vector<buffer> seeds() {
    setup::team_message greeting;
    greeting.request = "--interface dhb0 --link 1";
    const setup::team_message step{
        {}, 2, 10, "refused", true, true, "0123-45", {"10.9.1.0/24"}, {1, 7}, "totem {\n}\n"};
    return {copy_of(line_of(greeting)), copy_of(line_of(step))};
}

}  // namespace team_message

namespace route_message {

void test(input bytes) {
    const auto message = ringd::parse_route_message(bytes);
    if (!message) {
        return;
    }
    require(is_node_id(message->from) && is_node_id(message->to), "it names nodes");
    require(std::max(message->uses.size(), message->carries.size()) <= ringd::routes_most,
            "the lists are bounded");
    const auto again = copy_of(ringd::encode(*message));
    require(ringd::parse_route_message(again) == message, "it survives being written");
    require(ring::topic_of_datagram(again) == daemon_topic::routes, "it finds its service");
}

std::vector<buffer> seeds() {
    const std::vector<std::string> full(ringd::routes_most, "r");
    return {copy_of(ringd::encode(ringd::route_message{"tide", 1, 2, {"office"}, {}})),
            copy_of(ringd::encode(ringd::route_message{"tide", 65535, 1, {}, full}))};
}

}  // namespace route_message

namespace copy_message {

void test(input bytes) {
    const auto topic = ring::topic_of_datagram(bytes);
    require(topic.has_value() == text_of(bytes).starts_with('{'), "no IP packet has a topic");
    auto message = ringd::parse_copy_message(bytes);
    if (!message) {
        return;
    }
    require(is_node_id(message->from) && is_node_id(message->to), "it names nodes");
    require(message->link < corosync::link_count_max, "it names a link");
    const auto again = copy_of(ringd::encode(*message));
    require(ring::topic_of_datagram(again) == daemon_topic::copy, "it finds its service");
    const auto back = ringd::parse_copy_message(again);
    if (!back) {
        require(again.size() > ringd::copy_message_bytes_max, "only its size can spoil it");
        return;
    }
    // A request has no error, and a long one is cut.
    if (!message->is_reply || message->error.size() > ringd::copy_message_bytes_max / 4) {
        message->error = back->error;
    }
    require(back == message, "it survives being written");
}

std::vector<buffer> seeds() {
    return {copy_of(ringd::encode(ringd::copy_message{false, "tide", 1, 2, 1, 77, ""})),
            copy_of(ringd::encode(ringd::copy_message{true, "tide", 2, 1, 7, ~0ULL, "no disk"}))};
}

}  // namespace copy_message

// The sockets of diskhbd and diskhb-copyd.
namespace control_request {

using control::request_verb;

std::string encode(const control::control_request& request) {
    return line_of(
        control::request{request.verb == request_verb::ping ? "ping" : "copy", request.ring,
                         request.node_id == 0 ? std::nullopt : std::optional(request.node_id),
                         request.wait, request.timeout.count()});
}

void test(input bytes) {
    const auto request = control::parse_request(text_of(bytes));
    require(request.error.empty() == (request.verb != request_verb::invalid),
            "a request is valid or has an error");
    const bool is_ping = request.verb == request_verb::ping;
    if (!is_ping && request.verb != request_verb::copy) {
        return;
    }
    require(is_node_id(request.node_id) || (!is_ping && request.node_id == 0), "it names a node");
    require(request.timeout.count() > 0 && request.timeout <= (is_ping ? control::ping_timeout_max
                                                                       : control::copy_timeout_max),
            "the timeout is bounded");
    const auto line = encode(request);
    require(encode(control::parse_request(line)) == line, "it survives being written");
}

std::vector<buffer> seeds() {
    return {copy_of(R"({"verb":"status"})"), copy_of(R"({"verb":"version"})"),
            copy_of(encode({request_verb::ping, "", "dhb0", 2})),
            copy_of(encode({request_verb::copy, "", "", 0, true, control::copy_timeout_max}))};
}

}  // namespace control_request

// The socket of diskhb-quorumd.
namespace quorum_request {

void test(input bytes) {
    using quorumd::quorum_verb;
    const auto request = quorumd::parse_quorum_request(text_of(bytes));
    require(request.error.empty() == (request.verb != quorum_verb::invalid),
            "a request is valid or has an error");
    if (request.verb != quorum_verb::volumes || request.step != quorumd::change_step::begin) {
        require(request.volumes.empty(), "only the first step names volumes");
        return;
    }
    require(request.volumes.size() % 2 == 1 && request.volumes.size() <= 5, "a majority exists");
    // As open(2) sees them.
    std::set<std::string_view> paths;
    for (const auto& path : request.volumes) {
        require(path.starts_with('/') && paths.insert(path.c_str()).second,
                "the paths are absolute, and differ");
    }
}

std::vector<buffer> seeds() {
    const auto begin = [](std::vector<std::string> paths) {
        return copy_of(line_of(control::volumes_request{"volumes", "begin", std::move(paths)}));
    };
    return {copy_of(R"({"verb":"status"})"), begin({"/a"}), begin({"/a", "/ab", "/ac"}),
            copy_of(line_of(control::volumes_request{"volumes", "finish", {}}))};
}

}  // namespace quorum_request
}  // namespace diskhb::fuzz
