// SPDX-License-Identifier: BSD-3-Clause
// A few bytes that a node repeats in each of its beats: see node_options::note.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>

namespace diskhb {

class node_note {
  public:
    static constexpr std::size_t bytes_max = 240;

    node_note() = default;
    // More than bytes_max bytes give an empty note.
    explicit node_note(std::span<const std::byte> bytes) noexcept
        : size_(bytes.size() <= bytes_max ? bytes.size() : 0) {
        std::copy_n(bytes.begin(), size_, bytes_.begin());
    }

    std::span<const std::byte> bytes() const noexcept { return std::span(bytes_).first(size_); }

  private:
    std::size_t size_ = 0;
    std::array<std::byte, bytes_max> bytes_{};
};

}  // namespace diskhb
