// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/vote/word_exchange.hpp"

#include <algorithm>

#include "base/bytes.hpp"

namespace diskhb::quorumd {

namespace {

constexpr std::uint64_t word_magic = 0x575142484b534944;  // "DISKHBQW"

}  // namespace

void word_exchange::set_own(const volume_word& word) noexcept {
    is_due_ = is_due_ || word != own_;
    own_ = word;
}

std::optional<word_exchange::message> word_exchange::due() const noexcept {
    if (!is_due_) {
        return std::nullopt;
    }
    message bytes{};
    store(bytes, 0, word_magic);
    store(bytes, 8, static_cast<std::uint16_t>(own_.volumes.phase));
    store(bytes, 10, own_.volumes.count);
    store(bytes, 12, std::uint32_t{own_.has_voted ? 1U : 0U});
    store(bytes, 16, own_.volumes.generation);
    store(bytes, 24, own_.volumes.digest);
    store(bytes, 32, own_.volumes.other);
    return bytes;
}

bool word_exchange::hear(const corosync::group_member& from, std::span<const std::byte> bytes) {
    if (bytes.size() < sizeof(message) || load<std::uint64_t>(bytes, 0) != word_magic) {
        return false;
    }
    const auto phase = load<std::uint16_t>(bytes, 8);
    if (phase > static_cast<std::uint16_t>(format::volume_set_phase::leaving)) {
        return false;
    }
    volume_word& word = words_[from];
    word.volumes.phase = static_cast<format::volume_set_phase>(phase);
    word.volumes.count = load<std::uint16_t>(bytes, 10);
    word.has_voted = load<std::uint32_t>(bytes, 12) != 0;
    word.volumes.generation = load<std::uint64_t>(bytes, 16);
    word.volumes.digest = load<std::uint64_t>(bytes, 24);
    word.volumes.other = load<std::uint64_t>(bytes, 32);
    return true;
}

void word_exchange::change_members(std::span<const corosync::group_member> members) {
    std::erase_if(words_,
                  [&](const auto& each) { return !std::ranges::contains(members, each.first); });
    is_due_ = true;
}

std::map<std::uint32_t, volume_word> word_exchange::by_node() const {
    std::map<std::uint32_t, volume_word> words;
    for (const auto& [member, word] : words_) {
        words[member.node_id] = word;
    }
    return words;
}

}  // namespace diskhb::quorumd
