// SPDX-License-Identifier: BSD-3-Clause
// Opens a simulated volume for the engine's loops.
#pragma once

#include "device/volume.hpp"
#include "engine/volume_opener.hpp"
#include "support/sim_ring.hpp"

namespace diskhb::test {

// Reads the superblock directly from the volume's memory; later reads go through the queue.
class sim_opener final : public engine::volume_opener {
  public:
    sim_opener(sim_ring& ring, std::shared_ptr<sim_port> port, format::slot_index slot,
               write_tally& tally)
        : ring_(&ring), port_(std::move(port)), slot_(slot), tally_(&tally) {}

    result<engine::opened_queue> open(unsigned depth) override {
        ++tries_;
        if (port_->open_error() != 0) {
            return boost::system::error_code(port_->open_error(), boost::system::system_category());
        }
        sim_volume& volume = port_->volume();
        volume.settle();
        const std::span<const std::byte> bytes = volume.bytes();
        auto found = format::decode_superblock(bytes, 0);
        if (!found && device::may_copy_stand_for(found.error())) {
            found = device::find_superblock_copy(
                bytes.subspan(device::superblock_tail_offset(bytes.size())), bytes.size());
        }
        if (!found) {
            return found.error();
        }
        if (const auto error = device::check_superblock(*found, bytes.size(), volume.block_bytes(),
                                                        ring_->content().cluster_name)) {
            return error;
        }
        found->key = ring_->content().key;
        engine::volume_identity identity(*found, bytes.first(found->geometry.block_bytes),
                                         volume.place());
        const format::geometry& geometry = found->geometry;
        format::slot_map slots(geometry.slots);
        slots.note_table(bytes.subspan(geometry.table_offset(), geometry.table_bytes()),
                         format::block_kind::table, geometry, format::sealer(*found));
        return engine::opened_queue{std::move(*found), std::move(identity),
                                    ring_->open(port_, slot_, depth, tally_), slots};
    }
    std::string name() const override { return "simulated volume"; }
    std::uint64_t tries() const noexcept { return tries_; }  // calls to open()

  private:
    sim_ring* ring_;
    std::shared_ptr<sim_port> port_;
    format::slot_index slot_;
    write_tally* tally_;
    std::uint64_t tries_ = 0;
};

}  // namespace diskhb::test
