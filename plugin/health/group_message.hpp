// SPDX-License-Identifier: BSD-3-Clause
// The messages of the process group "diskhb": each node's view of the cluster, and the fire drill.
// The bytes are untrusted: each field is decoded only after checking its length or count, and a
// message that does not match this format to the last byte is rejected. Little-endian. Unknown
// kinds, from another version of the program, are ignored.
//
// Each message: magic (4), kind (1), then the fields of its struct in order. Texts: length (2),
// bytes. Payload: length (4), bytes. Lists: count (2), elements. Enumerations: one byte. Flags: one
// byte, 0 or 1. Optional numbers: flag, number (0 if absent). Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "plugin/control/answers.hpp"
#include "plugin/corosync/cpg.hpp"
#include "plugin/history/interconnect.hpp"

namespace diskhb::drill {

inline constexpr const char* group_name = "diskhb";
inline constexpr std::size_t text_bytes_max = 300;
inline constexpr std::size_t nodes_max = 128;
inline constexpr std::size_t rings_max = 8;
inline constexpr std::size_t payload_bytes_max = 64 * 1024;

// Asks all members of the group for their view.
struct view_request {
    std::uint64_t token = 0;  // echoed in the replies, to match them to this request
};

// The state of one ring on the node that sends a `view`, as reported by its diskhbd.
struct ring_view {
    std::uint8_t link = 0;
    bool works = false;
    std::uint32_t round_trip_us = 0;  // current ping time to the slowest node in view::heard
    std::string interface;
    std::string problem;  // why the ring is not working
};

// The state of the cluster as one node sees it.
struct view {
    std::uint64_t token = 0;
    watch::corosync_state corosync = watch::corosync_state::unknown;
    watch::carrier runs_on = watch::carrier::nothing;
    bool is_quorate = false;
    bool is_passing = false;  // this view comes from a short-lived command, not a service
    std::string name;
    std::vector<std::uint32_t> members;
    std::vector<watch::node_view> others;
    std::vector<std::uint32_t> heard;  // nodes whose beats the reporting node sees on a volume
    std::vector<ring_view> rings;
    std::string refusal;      // why the reporting node would refuse a drill, or empty
    std::string cut_refusal;  // why the reporting node would not cut its network, or empty
};

// Starts a drill: each participant streams to the group until the drill ends, for at most
// time_limit_ms. A participant that receives nothing from another one for silence_ms restores its
// own network immediately.
struct drill_begin {
    std::uint64_t drill = 0;  // random number that identifies the drill
    std::uint32_t messages_per_s = 0;
    std::uint32_t message_bytes = 0;
    std::uint32_t time_limit_ms = 0;
    std::uint32_t silence_ms = 0;
    std::vector<corosync::group_member> participants;
};

// Starts the next part of a drill. `during`: the sender, or every participant if for_all is set,
// cuts its network for at most hold_ms. `after`: the network is restored.
enum class drill_part : std::uint8_t { before = 0, during = 1, after = 2 };
struct drill_phase {
    std::uint64_t drill = 0;
    drill_part part = drill_part::before;
    bool for_all = false;
    std::uint32_t hold_ms = 0;
};

// A message in a participant's stream. In the last message (is_last), `sequence` is the number of
// earlier messages.
struct drill_data {
    std::uint64_t drill = 0;
    bool is_last = false;
    std::uint64_t sequence = 0;
    std::int64_t sent_ns = 0;    // send time on the sending node's clock; unused by others
    std::uint32_t checksum = 0;  // CRC32C of the payload
    std::vector<std::byte> payload;
};

// Ends the streams. Each participant then sends its report.
struct drill_end {
    std::uint64_t drill = 0;
};

// Counts of the messages that a participant has received from one sender.
struct sender_book {
    std::uint32_t node_id = 0;
    std::uint64_t received = 0;
    std::uint64_t lost = 0;
    std::uint64_t duplicated = 0;
    std::uint64_t reordered = 0;
    std::uint64_t corrupt = 0;
    bool is_complete = false;  // the final message of that node's stream has arrived
    std::uint64_t longest_gap_us = 0;
};
// Latency of a participant's own messages, from sending to delivery in the group's common order, in
// four parts: before the cut; from the cut until shortly after its detection; on the ring, until
// the network is restored; after the restoration.
inline constexpr std::size_t latency_parts = 4;
struct part_latency {
    std::uint64_t messages = 0;
    std::uint64_t us_p50 = 0;
    std::uint64_t us_p99 = 0;
    std::uint64_t us_max = 0;
};
struct drill_report {
    std::uint64_t drill = 0;
    std::string name;
    std::vector<sender_book> senders;
    std::vector<part_latency> latency;  // one entry per drill phase; see latency_parts
    std::uint32_t quorum_losses = 0;    // counted since the drill began
    std::uint32_t membership_changes = 0;
    std::uint32_t ring_losses = 0;
    std::optional<std::uint32_t> detected_ms;  // time until this node detected the cut
    std::optional<std::uint32_t> back_ms;      // time until this node detected the restored network
    std::string problem;                       // why the network was restored early or not cut
};

// Sent by the node that ran the drill, after it has judged all reports.
struct drill_passed {
    std::uint64_t drill = 0;
};

// The TCP connection of a participant to one address of another node; see tcp_streams.hpp.
struct tcp_book {
    std::uint32_t node_id = 0;
    std::string address;
    bool was_connected = false;  // before the cut; if not, nothing was measured
    bool is_lost = false;
    std::uint32_t longest_pause_ms = 0;
};
// Sent before drill_report, by a participant whose ring has peers = true.
struct drill_tcp_report {
    std::uint64_t drill = 0;
    std::vector<tcp_book> connections;
};

// Sent before each `view`. A message of its own, because version 0.6.0 would reject a longer
// `view`.
struct dlm_view {
    control::dlm_protocols protocols;
};

// Sent before each `view`, and in reply to check_request: a control::node_note as JSON.
struct note_message {
    std::vector<std::byte> json;
};

// Asks the services in the group to check their nodes.
struct check_request {
    std::uint64_t token = 0;
};

// Follows drill_begin if the cut must let knet's pings pass, so that the link stays up.
struct drill_spares_pings {
    std::uint64_t drill = 0;
};

// Asks the services of the other nodes for the first page of their records, or one node for its
// next page. Sent before view_request: a node whose view comes without a page keeps no record.
struct record_request {
    std::uint64_t token = 0;
    bool is_latest = false;  // these two are a watch::record_span
    std::int64_t age_ms = 0;
    std::uint32_t node_id = 0;   // 0: the first page
    std::int64_t before_ms = 0;  // the begin and the id of the last episode that has arrived
    std::string before_id;
};

// A control::node_record as JSON, with some of its episodes, the newest first.
struct record_page {
    std::uint64_t token = 0;
    bool has_more = false;
    std::vector<std::byte> json;
};

using group_message =
    std::variant<view_request, view, drill_begin, drill_phase, drill_data, drill_end, drill_report,
                 drill_passed, drill_tcp_report, dlm_view, note_message, check_request,
                 drill_spares_pings, record_request, record_page>;

// Lists, texts and payloads that are too long are truncated.
std::vector<std::byte> encode(const group_message& message);
std::optional<group_message> decode(std::span<const std::byte> bytes);

}  // namespace diskhb::drill
