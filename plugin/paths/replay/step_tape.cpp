// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/replay/step_tape.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/assert.hpp"
#include "base/crc32c.hpp"

namespace diskhb::paths {
namespace {

using number_row = std::span<const std::uint64_t>;

// LEB128.
void put_number(std::uint64_t number, std::string& out) {
    for (; number >= 0x80; number >>= 7) {
        out += static_cast<char>(number | 0x80);
    }
    out += static_cast<char>(number);
}

// The sign goes into the lowest bit, so that a small negative number is short too.
void put_signed(std::uint64_t number, std::string& out) {
    put_number((number << 1) ^ (0 - (number >> 63)), out);
}

void put_row(number_row former, number_row fresh, std::string& out) {
    put_number(fresh.size(), out);
    const std::size_t shared = std::min(former.size(), fresh.size());
    for (std::size_t index = 0, next = 0; index < shared; ++index) {
        if (fresh[index] != former[index]) {
            put_number(index + 1 - std::exchange(next, index + 1), out);
            put_signed(fresh[index] - former[index], out);
        }
    }
    put_number(0, out);
    for (const std::uint64_t number : fresh.subspan(shared)) {
        put_signed(number, out);
    }
}

void put_changes(const flat_value& former, const flat_value& fresh, std::string& out) {
    put_number(former.rows() == 0 ? 0 : 1, out);
    put_number(fresh.rows(), out);
    for (std::size_t index = 0, next = 0; index < fresh.rows(); ++index) {
        const bool is_new = index >= former.rows();
        if (is_new || !std::ranges::equal(former.row(index), fresh.row(index))) {
            put_number(index + 1 - std::exchange(next, index + 1), out);
            put_row(is_new ? number_row() : former.row(index), fresh.row(index), out);
        }
    }
    put_number(0, out);
}

}  // namespace

bool step_tape::is_chapter_over(time now) const noexcept {
    return chapters_.empty() || now - chapters_.back().began >= span_ / chapters_per_span ||
           chapters_.back().steps.size() >= bytes_most_ / chapters_per_span;
}

void step_tape::begin_chapter(time now) {
    if (!chapters_.empty()) {
        chapters_.back().steps.shrink_to_fit();
    }
    former_.clear();
    put_changes(former_, fresh_, chapters_.emplace_back(chapter{now}).state);
    const std::size_t room = bytes_most_ - bytes_most_ / chapters_per_span;
    while (chapters_.size() > 1 && (now - chapters_[1].began >= span_ || bytes() > room)) {
        chapters_.pop_front();
    }
}

void step_tape::add_step() {
    DISKHB_ASSERT(!chapters_.empty());
    put_changes(former_, fresh_, chapters_.back().steps);
    std::swap(former_, fresh_);
}

std::size_t step_tape::bytes() const noexcept {
    std::size_t sum = 0;
    for (const chapter& each : chapters_) {
        sum += each.state.size() + each.steps.size();
    }
    return sum;
}

std::string step_tape::file_with(std::string head) const {
    DISKHB_ASSERT(!chapters_.empty());
    head.reserve(head.size() + bytes());
    head += chapters_.front().state;
    for (const chapter& each : chapters_) {
        head += each.steps;
    }
    return framed(head);
}

std::string step_tape::framed(std::string_view content) {
    const auto sum = crc32c_of(std::as_bytes(std::span(content)));
    return fmt::format("{}{} {} {:08x}\n", magic, version, content.size(), sum).append(content);
}

}  // namespace diskhb::paths
