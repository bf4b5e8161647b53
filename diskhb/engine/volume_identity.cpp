// SPDX-License-Identifier: BSD-3-Clause
#include "engine/volume_identity.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

namespace diskhb::engine {

volume_identity::volume_identity(const format::superblock& accepted,
                                 std::span<const std::byte> first_block,
                                 const device::device_place& place)
    : uuid_(accepted.volume_uuid),
      geometry_(accepted.geometry),
      bytes_(first_block.begin(), first_block.end()),
      place_(place) {}

bool volume_identity::matches(std::span<const std::byte> first_block) {
    if (!bytes_.empty() && first_block.size() >= bytes_.size() &&
        std::memcmp(first_block.data(), bytes_.data(), bytes_.size()) == 0) {
        return true;
    }
    const auto found = format::decode_superblock(first_block, 0);
    if (!found || !is_of_volume(*found, uuid_, geometry_)) {
        return false;
    }
    bytes_.assign(first_block.begin(),
                  first_block.begin() + static_cast<std::ptrdiff_t>(geometry_.block_bytes));
    return true;
}

std::string volume_identity::describe_change(std::span<const std::byte> first_block) const {
    const auto found = format::decode_superblock(first_block, 0);
    if (found) {
        return describe_other_volume(uuid_, *found);
    }
    return fmt::format("expected the volume with uuid {}, found no superblock: {}",
                       format::to_string(uuid_), found.error().message());
}

std::optional<volume_loss> volume_identity::verify(std::span<const std::byte> first_block,
                                                   write_proof& proof, write_proof::reader by,
                                                   std::uint64_t blocks_begun_before,
                                                   std::uint64_t read_done_ns) {
    if (matches(first_block)) {
        proof.confirm(by, place_, blocks_begun_before, read_done_ns);
        return std::nullopt;
    }
    proof.revoke();
    return volume_loss{device::operation::read, errc::volume_changed, describe_change(first_block)};
}

std::string describe_other_volume(const format::uuid& expected, const format::superblock& found) {
    return fmt::format("expected the volume with uuid {}, found uuid {} of cluster '{}'",
                       format::to_string(expected), format::to_string(found.volume_uuid),
                       found.cluster_name);
}

}  // namespace diskhb::engine
