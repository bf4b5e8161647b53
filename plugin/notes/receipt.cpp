// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/notes/receipt.hpp"

#include <algorithm>

#include "base/bytes.hpp"
#include "base/crc32c.hpp"

namespace diskhb::notes {

namespace {

constexpr std::size_t mark_at(std::size_t index) noexcept {
    return receipt::header_bytes + index * sizeof(packet_mark);
}

}  // namespace

packet_mark mark_of(std::span<const std::byte> start, std::size_t size) noexcept {
    crc32c sum;
    sum.update(start.first(std::min(start.size(), marked_bytes)));
    return sum.value() + static_cast<packet_mark>(size);
}

std::optional<receipt> parse_receipt(std::span<const std::byte> bytes) noexcept {
    if (bytes.size() < mark_at(1) || bytes.size() > mark_at(receipt::marks_most) ||
        bytes.size() % sizeof(packet_mark) != 0 ||
        load<std::uint32_t>(bytes, 0) != receipt::magic) {
        return std::nullopt;
    }
    receipt found{.first = load<std::uint32_t>(bytes, 4)};
    for (; mark_at(found.count) < bytes.size(); ++found.count) {
        found.marks[found.count] = load<packet_mark>(bytes, mark_at(found.count));
    }
    return found;
}

void receipt_book::skip() noexcept {
    open_.first += open_.count + 1;
    open_.count = told_ = 0;
}

std::span<const std::byte> receipt_book::write() noexcept {
    const std::uint32_t count = open_.count;
    store(bytes_, 0, receipt::magic);
    store(bytes_, 4, open_.first);
    for (std::size_t index = 0; index < count; ++index) {
        store(bytes_, mark_at(index), open_.marks[index]);
    }
    open_.count = told_ = std::min<std::uint32_t>(count, repeated);
    open_.first += count - told_;
    std::shift_left(open_.marks.begin(), open_.marks.begin() + count, count - told_);
    return std::span(bytes_).first(mark_at(count));
}

}  // namespace diskhb::notes
