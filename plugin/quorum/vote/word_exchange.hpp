// SPDX-License-Identifier: BSD-3-Clause
// The volume_word of each daemon in the process group of diskhb-quorumd (doc/design/quorum.md, "The
// same volumes on every node"). A word counts while its sender is in the group, and is sent again
// when the group changes. No I/O; not thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <optional>
#include <span>

#include "plugin/corosync/cpg.hpp"
#include "plugin/quorum/lease/lease_types.hpp"

namespace diskhb::quorumd {

class word_exchange {
  public:
    // Little-endian: 0 magic u64, 8 phase u16, 10 count u16, 12 has_voted u32, 16 generation u64,
    // 24 digest u64, 32 other u64. A longer message is accepted.
    using message = std::array<std::byte, 40>;

    void set_own(const volume_word& word) noexcept;
    // The message to send, until was_sent() is called.
    std::optional<message> due() const noexcept;
    void was_sent() noexcept { is_due_ = false; }

    // Returns whether the message was a word.
    bool hear(const corosync::group_member& from, std::span<const std::byte> bytes);
    void change_members(std::span<const corosync::group_member> members);
    std::map<std::uint32_t, volume_word> by_node() const;

  private:
    volume_word own_;
    bool is_due_ = true;
    std::map<corosync::group_member, volume_word> words_;
};

}  // namespace diskhb::quorumd
