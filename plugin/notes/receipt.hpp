// SPDX-License-Identifier: BSD-3-Clause
// The datagram that acknowledges knet's packets (doc/design/traffic.md, "Receipts"), and the
// book from which it is written. No I/O, and no allocation; not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>

namespace diskhb::notes {

// Names a packet of knet by its size and its first marked_bytes, which needs no key.
using packet_mark = std::uint32_t;
inline constexpr std::size_t marked_bytes = 64;
packet_mark mark_of(std::span<const std::byte> start, std::size_t size) noexcept;

struct receipt {
    static constexpr std::uint32_t magic = 0x31616864;  // "dha1"
    static constexpr std::size_t header_bytes = 8;
    // Smaller than knet's smallest fragment, so that it passes a network that drops large packets.
    static constexpr std::size_t marks_most = 96;

    std::uint32_t first = 0;  // the receiver numbers the packets as they arrive
    std::uint32_t count = 0;
    std::array<packet_mark, marks_most> marks{};
};
// nullopt if the bytes are not a receipt.
std::optional<receipt> parse_receipt(std::span<const std::byte> bytes) noexcept;

class receipt_book {
  public:
    // Each receipt repeats this many marks, so that its own loss does not look like theirs.
    static constexpr std::size_t repeated = 32;

    // `first` should be random: the sender notices a new start by the jump.
    explicit receipt_book(std::uint32_t first) noexcept : open_{.first = first} {}

    // REQUIRES: !is_full().
    void add(packet_mark mark) noexcept { open_.marks[open_.count++] = mark; }
    // Tells the sender that packets may have arrived unseen.
    void skip() noexcept;
    bool has_news() const noexcept { return open_.count > told_; }
    bool is_full() const noexcept { return open_.count == receipt::marks_most; }
    // The next receipt, which is valid until the next call.
    std::span<const std::byte> write() noexcept;

  private:
    receipt open_;
    std::uint32_t told_ = 0;
    std::array<std::byte, receipt::header_bytes + sizeof(receipt::marks)> bytes_{};
};

}  // namespace diskhb::notes
