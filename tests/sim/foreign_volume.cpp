// SPDX-License-Identifier: BSD-3-Clause
#include "foreign_volume.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "support/sealed_volume.hpp"

namespace diskhb::sim {

foreign_volume::foreign_volume(test::sim_ring& ring, oracle& judge, std::uint64_t seed)
    : ring_(&ring), judge_(&judge), random_(seed) {}

void foreign_volume::begin(foreign_content what,
                           const std::vector<std::unique_ptr<virtual_node>>& nodes) {
    content_.assign(ring_->content().geometry.volume_bytes, std::byte{0});
    if (what == foreign_content::other) {
        for (std::byte& each : content_) {
            each = static_cast<std::byte>(random_.next());
        }
    } else {
        auto another = ring_->content();
        another.cluster_name = "other";
        another.volume_uuid[15] = static_cast<std::uint8_t>(another.volume_uuid[15] + 1);
        another = test::sealed(another, another.key);
        for (const std::uint64_t offset :
             {std::uint64_t{0}, another.geometry.superblock_copy_offset()}) {
            format::encode_superblock(
                std::span(content_).subspan(offset, another.geometry.block_bytes), another, offset);
        }
    }
    ring_->replace(content_);
    for (const auto& each : nodes) {
        each->on_volume_exchanged();
    }
}

void foreign_volume::end(const std::vector<std::unique_ptr<virtual_node>>& nodes) {
    if (!is_there()) {
        return;
    }
    std::uint64_t in_all = 0;
    for (const auto& each : nodes) {
        blocks_most_ = std::max(blocks_most_, each->judge_foreign_blocks());
        // Two flushes may begin after the start of the last read that showed our volume, and one
        // more may have been in flight.
        in_all += 3 * each->flush_blocks();
    }
    const std::uint64_t changed = changed_blocks();
    if (changed > in_all) {
        judge_->violated(
            fmt::format("{} blocks of a foreign volume were overwritten, at most {} "
                        "are allowed",
                        changed, in_all));
    }
    judge_->trace(changed);
    ring_->put_back();
}

std::uint64_t foreign_volume::changed_blocks() const {
    ring_->volume().settle();
    const std::span<const std::byte> now = ring_->volume().bytes();
    const std::size_t block = ring_->content().geometry.block_bytes;
    std::uint64_t changed = 0;
    for (std::size_t at = 0; at < content_.size(); at += block) {
        changed +=
            std::ranges::equal(now.subspan(at, block), std::span(content_).subspan(at, block)) ? 0
                                                                                               : 1;
    }
    return changed;
}

}  // namespace diskhb::sim
