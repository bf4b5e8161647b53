// SPDX-License-Identifier: BSD-3-Clause
#include "engine/volume_loss.hpp"

#include <fmt/format.h>

#include "device/io_error.hpp"

namespace diskhb::engine {

void count_loss(log::counters& counts, const volume_loss& loss) noexcept {
    if (loss.error == errc::volume_changed || loss.error == errc::slot_reassigned) {
        counts.add(counter::volume_changes);
        return;
    }
    counts.add(loss.what == device::operation::read ? counter::read_errors : counter::write_errors);
    switch (device::cause_of(loss.error)) {
        case device::io_cause::reservation:
            counts.add(counter::errors_reservation);
            break;
        case device::io_cause::no_space:
            counts.add(counter::errors_no_space);
            break;
        case device::io_cause::read_only:
            counts.add(counter::errors_read_only);
            break;
        case device::io_cause::gone:
        case device::io_cause::other:
        case device::io_cause::none:
            break;
    }
}

std::string describe_loss(const std::string& path, const volume_loss& loss) {
    if (loss.error == errc::volume_changed) {
        return fmt::format(
            "{} is no longer this ring's volume ({}); diskhb has stopped writing to it", path,
            loss.detail);
    }
    if (loss.error == errc::slot_reassigned) {
        return path + ": " + loss.detail;
    }
    return fmt::format("{}: {} failed: {}", path,
                       loss.what == device::operation::read ? "reading" : "writing",
                       device::describe_io_error(loss.error));
}

std::optional<volume_loss> check_own_block(std::span<const std::byte> block,
                                           const format::geometry& geometry,
                                           const format::sealer& volume, std::uint32_t node_id,
                                           format::slot_index slot) {
    const auto owner = format::owner_in(block, format::block_kind::table, geometry, volume, slot);
    if (!owner.is_proven() || owner.node_id == node_id) {
        return std::nullopt;
    }
    return volume_loss{device::operation::read, errc::slot_reassigned,
                       format::lost_slot_text(node_id, slot)};
}

}  // namespace diskhb::engine
