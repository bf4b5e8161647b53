// SPDX-License-Identifier: BSD-3-Clause
#include "oracle.hpp"

#include <fmt/format.h>

#include <cstring>

#include "support/sim_random.hpp"

namespace diskhb::sim {
namespace {

// The header of every test payload. All bytes after it have the same value, derived from `number`
// or letter::content.
struct head {
    std::uint64_t hash = 0;  // of all bytes after this field
    std::uint64_t incarnation = 0;
    std::uint64_t number = 0;
    std::uint64_t sent_ns = 0;
    std::uint32_t sender = 0;
    std::uint32_t destination = 0;
    std::uint32_t size = 0;
    std::uint16_t type = 0;
    std::uint16_t is_message = 0;
};
static_assert(sizeof(head) == oracle::letter_bytes_least);

std::uint64_t hash_of(std::span<const std::byte> bytes) {
    std::uint64_t value = bytes.size();
    while (!bytes.empty()) {
        std::uint64_t word = 0;
        const std::size_t size = std::min(bytes.size(), sizeof word);
        std::memcpy(&word, bytes.data(), size);
        value = (value ^ word) * 0x9e3779b97f4a7c15ULL;
        value ^= value >> 29;
        bytes = bytes.subspan(size);
    }
    return value;
}

}  // namespace

struct oracle::opened {
    head content;
    bool is_whole = false;
};

void oracle::violated(const std::string& what) {
    constexpr std::size_t kept = 20;
    if (violations_.size() < kept) {
        violations_.push_back(what);
    }
}

void oracle::trace(std::uint64_t value) { hash_ = test::mix(hash_ ^ value); }

oracle::life& oracle::life_of(const letter& content) {
    auto [found, is_new] = lives_.try_emplace(content.incarnation);
    if (is_new) {
        found->second.node = content.sender;
        found->second.order = lives_.size();
    }
    return found->second;
}

std::span<const std::byte> oracle::write_datagram(const letter& to_send, std::size_t size,
                                                  std::uint64_t now_ns) {
    draft_goes_to_ = &life_of(to_send).datagrams;
    return write(to_send, draft_goes_to_->size(), false, size, now_ns);
}

std::span<const std::byte> oracle::write_message(const letter& to_send, std::size_t size,
                                                 std::uint64_t now_ns) {
    draft_goes_to_ = &life_of(to_send).messages[to_send.destination];
    return write(to_send, draft_goes_to_->size(), true, size, now_ns);
}

std::span<const std::byte> oracle::write(const letter& to_send, std::uint64_t number,
                                         bool is_message, std::size_t size, std::uint64_t now_ns) {
    draft_.resize(std::max(size, sizeof(head)));
    head content{0,
                 to_send.incarnation,
                 number,
                 now_ns,
                 to_send.sender,
                 to_send.destination,
                 static_cast<std::uint32_t>(draft_.size()),
                 static_cast<std::uint16_t>(to_send.type),
                 is_message};
    std::memset(draft_.data() + sizeof content,
                static_cast<int>(test::mix(to_send.content.value_or(number)) & 0xff),
                draft_.size() - sizeof content);
    std::memcpy(draft_.data(), &content, sizeof content);
    content.hash = hash_of(std::span(draft_).subspan(sizeof content.hash));
    std::memcpy(draft_.data(), &content, sizeof content.hash);
    drafted_ = {to_send.destination, content.size, content.hash, now_ns, to_send.type};
    return draft_;
}

void oracle::sent() {
    draft_goes_to_->push_back(drafted_);
    ++datagrams_sent_;
    trace(drafted_.hash ^ drafted_.sent_ns);
}

oracle::opened oracle::open(std::span<const std::byte> payload, std::uint32_t receiver,
                            std::uint32_t from) {
    opened found;
    if (payload.size() >= sizeof(head)) {
        std::memcpy(&found.content, payload.data(), sizeof(head));
        found.is_whole = found.content.size == payload.size() &&
                         found.content.hash == hash_of(payload.subspan(sizeof found.content.hash));
    }
    if (!found.is_whole) {
        violated(fmt::format("damaged: {} bytes from node {} to node {}", payload.size(), from,
                             receiver));
    }
    return found;
}

bool oracle::is_genuine(const opened& found, const std::vector<record>& known,
                        std::uint32_t receiver, std::uint32_t from,
                        std::span<const std::byte> payload) {
    const head& content = found.content;
    if (content.number >= known.size() || known[content.number].hash != content.hash ||
        known[content.number].size != payload.size() || content.sender != from) {
        violated(fmt::format("never sent: number {} of incarnation {:x}, from node {} to node {}",
                             content.number, content.incarnation, from, receiver));
        return false;
    }
    if (content.destination != receiver && content.destination != every_node) {
        violated(fmt::format("for node {}, delivered to node {}", content.destination, receiver));
        return false;
    }
    return true;
}

void oracle::datagram_delivered(std::uint32_t receiver, std::uint32_t from,
                                std::span<const std::byte> payload, std::uint64_t now_ns,
                                std::uint64_t reads) {
    const opened found = open(payload, receiver, from);
    const head& content = found.content;
    const auto sender = lives_.find(content.incarnation);
    if (!found.is_whole || sender == lives_.end() ||
        !is_genuine(found, sender->second.datagrams, receiver, from, payload)) {
        return;
    }
    progress& so_far = progress_[{receiver, from}];
    if (sender->second.order < so_far.life_order) {
        violated(fmt::format("from a former life: number {} of node {} to node {}", content.number,
                             from, receiver));
    }
    if (sender->second.order > so_far.life_order) {
        so_far = {sender->second.order, {}};
    }
    std::uint64_t& next = so_far.next_number.at(content.type);
    if (content.number < next) {
        violated(fmt::format("twice or out of order: number {} after {} of node {} to node {}",
                             content.number, next - 1, from, receiver));
    }
    next = content.number + 1;
    judge_age(
        {from, receiver, content.incarnation, content.number, content.sent_ns, now_ns, reads});
    ++datagram_counts_[{from, receiver}];
    ++datagrams_delivered_;
    trace(content.hash ^ now_ns ^ receiver);
}

void oracle::stands_still(std::uint32_t node, std::uint64_t from_ns, std::uint64_t until_ns) {
    standstills_[node] = {from_ns, until_ns, false, {}, {}};
}

void oracle::standstill_shown(std::uint32_t node) {
    const auto found = standstills_.find(node);
    if (found != standstills_.end()) {
        found->second.is_shown = true;
    }
}

void oracle::block_written(const format::table_header& block, std::uint64_t now_ns) {
    encoded_ns_[{block.incarnation, block.sequence}] = now_ns;
}

void oracle::block_read(std::uint32_t reader, const format::table_header& block,
                        std::uint64_t now_ns) {
    const auto encoded = encoded_ns_.find({block.incarnation, block.sequence});
    read_block& newest = read_blocks_[{reader, block.incarnation}];
    if (encoded != encoded_ns_.end() && newest.beat < block.sequence) {
        newest = {block.sequence, encoded->second, now_ns};
    }
}

// For how long the clocks of both nodes were stopped at the same time, in their last pauses.
std::uint64_t oracle::stood_together_ns(std::uint32_t one, std::uint32_t other) const {
    const auto first = standstills_.find(one);
    const auto second = standstills_.find(other);
    if (first == standstills_.end() || second == standstills_.end()) {
        return 0;
    }
    const std::uint64_t from_ns = std::max(first->second.from_ns, second->second.from_ns);
    const std::uint64_t until_ns = std::min(first->second.until_ns, second->second.until_ns);
    return until_ns - std::min(until_ns, from_ns);
}

// Whether the receiver had no way to know the age of this frame (doc/design/engine.md, "Clocks that
// stand still").
bool oracle::is_excused(const delivery& what, std::uint64_t most_ns) {
    const auto found = standstills_.find(what.receiver);
    if (found == standstills_.end() || found->second.is_shown) {
        return false;
    }
    standstill& last = found->second;
    const read_block& announced_by = read_blocks_[{what.receiver, what.incarnation}];
    const std::uint64_t age_ns = what.now_ns - what.sent_ns;
    if (announced_by.encoded_ns >= last.until_ns) {
        const bool has_waited = age_ns <= most_ns + stood_together_ns(what.receiver, what.sender);
        excused_.stood_together += has_waited ? 1 : 0;
        return has_waited;
    }
    if (age_ns > most_ns + last.until_ns - last.from_ns) {
        return false;
    }
    const bool is_copied = age_limits_.contains({what.sender, what.receiver});
    if (what.reads <= 1) {
        const auto only = last.reads.try_emplace(is_copied, what.reads).first;
        if (only->second == what.reads) {
            ++(what.reads == 0 ? excused_.under_way : excused_.first_read);
            return true;
        }
    }
    // The block was in flight when the node resumed. On a shared volume, each writer has only one
    // block in flight. On a copy, every block in transit may still arrive.
    const auto late = last.late_blocks.try_emplace(what.incarnation, announced_by.beat).first;
    if (!is_copied && late->second != announced_by.beat) {
        return false;
    }
    ++excused_.in_flight;
    return true;
}

void oracle::judge_age(const delivery& what) {
    const auto limit = age_limits_.find({what.sender, what.receiver});
    const bool is_limited = limit != age_limits_.end();
    std::uint64_t most_ns = age_ns_most_;
    if (is_limited) {
        const read_block& last = read_blocks_[{what.receiver, what.incarnation}];
        most_ns = limit->second + std::min(jumps_[what.sender], last.seen_ns - last.encoded_ns);
    }
    const std::uint64_t age_ns = what.now_ns - what.sent_ns;
    if (age_ns > most_ns && is_excused(what, most_ns)) {
        return;
    }
    std::uint64_t& oldest_ns = is_limited ? oldest_limited_ns_ : oldest_ns_;
    oldest_ns = std::max(oldest_ns, age_ns);
    if (age_ns > most_ns) {
        violated(
            fmt::format("{} ms old (at most {} ms): number {} of node {} to node {}, {} reads "
                        "after it stood still",
                        age_ns / 1'000'000, most_ns / 1'000'000, what.number, what.sender,
                        what.receiver, what.reads));
    }
}

void oracle::message_delivered(std::uint32_t receiver, std::uint64_t receiver_incarnation,
                               std::uint32_t from, std::span<const std::byte> payload) {
    const opened found = open(payload, receiver, from);
    const head& content = found.content;
    const auto sender = lives_.find(content.incarnation);
    if (!found.is_whole || sender == lives_.end() ||
        !is_genuine(found, sender->second.messages[receiver], receiver, from, payload)) {
        return;
    }
    // The first message may have any number: messages that were sent before the sender knew this
    // incarnation of the receiver are lost. After the first message, none may be missing.
    const auto [next, is_first] =
        next_message_.try_emplace({content.incarnation, receiver_incarnation}, content.number);
    if (content.number != next->second) {
        violated(fmt::format("message {} instead of {} of node {} to node {}", content.number,
                             next->second, from, receiver));
    }
    next->second = content.number + 1;
    ++message_counts_[{from, receiver}];
    ++messages_delivered_;
    trace(content.hash ^ receiver_incarnation);
}

void oracle::receiver_restarted(std::uint32_t receiver) {
    standstills_.erase(receiver);  // a new process has read no blocks yet
    std::erase_if(read_blocks_, [&](const auto& each) { return each.first.first == receiver; });
    for (auto& [who, so_far] : progress_) {
        if (who.first == receiver) {
            so_far.next_number = {};
        }
    }
}

std::uint64_t oracle::datagrams_from_to(std::uint32_t sender, std::uint32_t receiver) const {
    const auto found = datagram_counts_.find({sender, receiver});
    return found == datagram_counts_.end() ? 0 : found->second;
}

std::uint64_t oracle::messages_from_to(std::uint32_t sender, std::uint32_t receiver) const {
    const auto found = message_counts_.find({sender, receiver});
    return found == message_counts_.end() ? 0 : found->second;
}

}  // namespace diskhb::sim
