// SPDX-License-Identifier: BSD-3-Clause
// Records everything that is sent and checks everything that is delivered: at most once, only to
// its destination, in order per incarnation and packet type, undamaged, in time, and never after
// data from a newer incarnation of the sender. Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "diskhb/node.hpp"
#include "format/table_block.hpp"

namespace diskhb::sim {

// Identifies the stream of test payloads ("letters") that a payload belongs to.
struct letter {
    std::uint32_t sender = 0;
    std::uint32_t destination = every_node;
    std::uint64_t incarnation = 0;  // of the sender
    packet_type type = packet_type::cluster;
    // Letters with the same content and size differ only in their header.
    std::optional<std::uint64_t> content = std::nullopt;
};

// Number of frames that were too old when they were delivered, while no block had yet shown the
// receiver that its clock had stopped. diskhb/doc/design/engine.md, "Clocks that stand still",
// explains the four cases.
struct excused_frames {
    // Delivered by a read that was under way when the node was paused.
    std::uint64_t under_way = 0;
    std::uint64_t first_read = 0;  // delivered by the first read after the pause
    // Delivered by a later read, from a block that was in flight when the node resumed: at most one
    // block per writer on a shared volume, any number on a copy.
    std::uint64_t in_flight = 0;
    // Frames that waited while the clocks of both writer and receiver were stopped.
    std::uint64_t stood_together = 0;

    void add(const excused_frames& other) {
        under_way += other.under_way;
        first_read += other.first_read;
        in_flight += other.in_flight;
        stood_together += other.stood_together;
    }
};

class oracle {
  public:
    // Minimum size of a test payload, in bytes.
    static constexpr std::size_t letter_bytes_least = 48;

    explicit oracle(std::uint64_t age_ns_most) : age_ns_most_(age_ns_most) {}

    // Sets the maximum age at delivery for this pair of nodes.
    void limit_age(std::uint32_t sender, std::uint32_t receiver, std::uint64_t age_ns_most) {
        age_limits_[{sender, receiver}] = age_ns_most;
    }

    // Returns the payload of the sender's next datagram or message. The payload counts as sent only
    // after sent(); otherwise the next call reuses its number.
    std::span<const std::byte> write_datagram(const letter& to_send, std::size_t size,
                                              std::uint64_t now_ns);
    std::span<const std::byte> write_message(const letter& to_send, std::size_t size,
                                             std::uint64_t now_ns);
    void sent();

    // The node is paused from `from_ns` until `until_ns`, and its clock stops for this time. Until
    // the node reads a block that shows this, it may deliver frames that are too old by the length
    // of the pause (diskhb/doc/design/engine.md, "Clocks that stand still").
    void stands_still(std::uint32_t node, std::uint64_t from_ns, std::uint64_t until_ns);
    // The node has read a block that shows that its clock has stopped.
    void standstill_shown(std::uint32_t node);

    // The node's clock jumps forward. To a node that reads a copy (see limit_age()), frames may
    // then seem younger than they are: by the length of the jump, but at most by the transit time
    // of the writer's last block (diskhb/doc/design/engine.md, "Clocks that stand still").
    void clock_jumps(std::uint32_t node, std::uint64_t forward_ns) { jumps_[node] += forward_ns; }

    // block_written: a node begins to write its table block. block_read: another node has read it.
    void block_written(const format::table_header& block, std::uint64_t now_ns);
    void block_read(std::uint32_t reader, const format::table_header& block, std::uint64_t now_ns);

    // reads: number of reads of the sender's table block that the receiver has begun since its last
    // pause.
    void datagram_delivered(std::uint32_t receiver, std::uint32_t from,
                            std::span<const std::byte> payload, std::uint64_t now_ns,
                            std::uint64_t reads);
    // receiver_incarnation: the incarnation that received the message.
    void message_delivered(std::uint32_t receiver, std::uint64_t receiver_incarnation,
                           std::uint32_t from, std::span<const std::byte> payload);
    // The process of this node has restarted: it may receive frames that its predecessor already
    // received.
    void receiver_restarted(std::uint32_t receiver);

    // Number of deliveries, summed over all incarnations.
    std::uint64_t datagrams_from_to(std::uint32_t sender, std::uint32_t receiver) const;
    std::uint64_t messages_from_to(std::uint32_t sender, std::uint32_t receiver) const;

    void violated(const std::string& what);
    const std::vector<std::string>& violations() const { return violations_; }
    // Hash of all test payloads, with the times at which they were sent and delivered.
    std::uint64_t trace_hash() const { return hash_; }
    void trace(std::uint64_t value);
    std::uint64_t datagrams_sent() const { return datagrams_sent_; }
    std::uint64_t datagrams_delivered() const { return datagrams_delivered_; }
    std::uint64_t messages_delivered() const { return messages_delivered_; }
    std::uint64_t oldest_ns() const { return oldest_ns_; }
    const excused_frames& excused() const { return excused_; }
    // The highest age of a delivered datagram, among the pairs of nodes for which limit_age() was
    // called.
    std::uint64_t oldest_limited_ns() const { return oldest_limited_ns_; }

  private:
    struct record {
        std::uint32_t destination = 0;
        std::uint32_t size = 0;
        std::uint64_t hash = 0;
        std::uint64_t sent_ns = 0;
        packet_type type = packet_type::cluster;
    };
    struct life {
        std::uint32_t node = 0;
        // Rank among all incarnations, in the order of their first payloads.
        std::uint64_t order = 0;
        std::vector<record> datagrams;
        std::map<std::uint32_t, std::vector<record>> messages;  // by destination
    };
    // What one process has received from one sender.
    struct progress {
        std::uint64_t life_order = 0;
        std::array<std::uint64_t, packet_type_count> next_number{};
    };
    struct opened;

    life& life_of(const letter& content);
    std::span<const std::byte> write(const letter& to_send, std::uint64_t number, bool is_message,
                                     std::size_t size, std::uint64_t now_ns);
    opened open(std::span<const std::byte> payload, std::uint32_t receiver, std::uint32_t from);
    bool is_genuine(const opened& found, const std::vector<record>& known, std::uint32_t receiver,
                    std::uint32_t from, std::span<const std::byte> payload);

    // A node's most recent pause, during which its clock was stopped.
    struct standstill {
        std::uint64_t from_ns = 0;
        std::uint64_t until_ns = 0;
        bool is_shown = false;
        // Which read may deliver frames that are too old: only one read of the shared volumes (key:
        // false) and one of the copies (key: true).
        std::map<bool, std::uint64_t> reads;
        // By incarnation: the beat of the block that was in flight when the node resumed.
        std::map<std::uint64_t, std::uint64_t> late_blocks;
    };
    struct delivery {
        std::uint32_t sender = 0;
        std::uint32_t receiver = 0;
        std::uint64_t incarnation = 0;  // of the sender
        std::uint64_t number = 0;
        std::uint64_t sent_ns = 0;
        std::uint64_t now_ns = 0;
        std::uint64_t reads = 0;
    };
    // The newest block of one incarnation that one node has read.
    struct read_block {
        std::uint64_t beat = 0;
        std::uint64_t encoded_ns = 0;
        std::uint64_t seen_ns = 0;
    };

    void judge_age(const delivery& what);
    bool is_excused(const delivery& what, std::uint64_t most_ns);
    std::uint64_t stood_together_ns(std::uint32_t one, std::uint32_t other) const;

    std::uint64_t age_ns_most_;
    std::map<std::pair<std::uint32_t, std::uint32_t>, std::uint64_t> age_limits_;
    std::unordered_map<std::uint64_t, life> lives_;  // by incarnation
    std::map<std::pair<std::uint32_t, std::uint32_t>, progress> progress_;
    // Number of the next message, by the incarnations of sender and receiver.
    std::map<std::pair<std::uint64_t, std::uint64_t>, std::uint64_t> next_message_;
    std::map<std::pair<std::uint32_t, std::uint32_t>, std::uint64_t> datagram_counts_;
    std::map<std::pair<std::uint32_t, std::uint32_t>, std::uint64_t> message_counts_;

    std::vector<std::byte> draft_;
    record drafted_;
    std::vector<record>* draft_goes_to_ = nullptr;
    std::vector<std::string> violations_;
    std::uint64_t hash_ = 0;
    std::uint64_t datagrams_sent_ = 0;
    std::uint64_t datagrams_delivered_ = 0;
    std::uint64_t messages_delivered_ = 0;
    std::map<std::uint32_t, standstill> standstills_;
    std::map<std::uint32_t, std::uint64_t> jumps_;  // by node: sum of all its jumps
    // By incarnation and beat: when the table block was encoded.
    std::map<std::pair<std::uint64_t, std::uint64_t>, std::uint64_t> encoded_ns_;
    std::map<std::pair<std::uint32_t, std::uint64_t>, read_block> read_blocks_;
    excused_frames excused_;
    std::uint64_t oldest_ns_ = 0;
    std::uint64_t oldest_limited_ns_ = 0;
};

}  // namespace diskhb::sim
