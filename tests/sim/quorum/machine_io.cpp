// SPDX-License-Identifier: BSD-3-Clause
// I/O of a simulated daemon: the steps of volume_guard on simulated devices.
#include <fmt/core.h>

#include <algorithm>

#include "device/volume.hpp"
#include "machine.hpp"

namespace diskhb::quorum_sim {

using quorumd::volume_step;
using test::sim_fault;

format::superblock superblock_of(std::uint16_t slots, std::uint8_t uuid) {
    format::superblock made;
    made.volume_uuid = {uuid};
    made.cluster_name = cluster_name;
    format::geometry any;
    any.block_bytes = format::block_bytes_min;
    any.slots = slots;
    any.log_bytes = format::log_bytes_min;
    made.geometry =
        format::make_geometry(any.block_bytes, any.slots, any.log_bytes, any.needed_bytes())
            .value();
    return made;
}

std::uint64_t copy_place(const format::geometry& geometry) noexcept {
    return geometry.quorum_offset() + geometry.table_bytes();
}

void write_superblocks(test::sim_volume& volume, const settings& common, std::uint8_t uuid,
                       const char* name) {
    const auto bytes = volume.bytes();
    format::superblock content = superblock_of(common.slots, uuid);
    const format::geometry& geometry = content.geometry;
    content.cluster_name = name;
    content = test::sealed(content, common.key);
    format::encode_superblock(bytes.first(geometry.block_bytes), content, 0);
    format::encode_superblock(bytes.subspan(copy_place(geometry), geometry.block_bytes), content,
                              geometry.superblock_copy_offset());
}

void machine::submit(unsigned index, bool is_write, std::uint64_t local_ns) {
    volume_io& volume = *daemon_->volumes[index];
    volume.is_busy = true;
    volume.is_write = is_write;
    volume.issued_ns = local_ns;
    volume.content = daemon_->logic.block();
    perform(
        index,
        volume.guard.begin(
            is_write ? quorumd::volume_request::write : quorumd::volume_request::read, local_ns),
        local_ns);
}

void machine::perform(unsigned index, volume_step next, std::uint64_t local_ns) {
    volume_io& volume = *daemon_->volumes[index];
    volume.step = next;
    const auto end = [&](bool has_failed) {
        volume.has_failed = has_failed;
        volume.ended_ns = local_ns;
        if (has_failed) {
            volume.queue.reset();
            volume.device.reset();
        }
    };
    if (next == volume_step::open) {
        volume.device = test::sim_source(ports_[volume.place]).open().value();
        volume.queue = volume.device->make_queue(1);
        volume.block.emplace(format::block_bytes_min);
    }
    switch (next) {
        case volume_step::open:
        case volume_step::read_superblock:
            submit_step(index, {device::operation::read, 0, volume.block->span(), 0}, local_ns);
            break;
        case volume_step::read_table:
            submit_step(
                index,
                {device::operation::read, volume.guard.superblock().geometry.quorum_offset(),
                 volume.table->span(), 0},
                local_ns);
            break;
        case volume_step::write_block: {
            const auto& superblock = volume.guard.superblock();
            encode_quorum(volume.block->span(), superblock.geometry, volume.reader->sealer(),
                          volume.content);
            submit_step(index,
                        {device::operation::write,
                         superblock.geometry.quorum_offset(static_cast<format::slot_index>(index_)),
                         volume.block->span(), 0},
                        local_ns);
            break;
        }
        case volume_step::done:
            end(false);
            break;
        case volume_step::failed:
            end(true);
            break;
    }
}

void machine::submit_step(unsigned index, const device::request& wanted, std::uint64_t local_ns) {
    volume_io& volume = *daemon_->volumes[index];
    const test::sim_port& port = port_of(index);
    const auto lies = [&port] {
        return port.count(sim_fault::stale) + port.count(sim_fault::bit_flip);
    };
    const std::uint64_t before = lies();
    volume.step_ns = local_ns;
    volume.queue->submit(wanted);
    const bool is_clean = lies() == before;
    // For a read request, is_clean refers only to the step that reads the table.
    volume.is_clean = volume.step == volume_step::read_table ? is_clean : volume.is_clean;
}

// Reads the copy of the superblock directly from memory, so no simulated fault applies.
result<format::superblock> machine::read_copy(unsigned index) {
    const format::geometry geometry = superblock_of(own_.slots, 0).geometry;
    const auto bytes = port_of(index).volume().bytes();
    return format::decode_superblock(bytes.subspan(copy_place(geometry), geometry.block_bytes),
                                     geometry.superblock_copy_offset());
}

// Passes the answer of the device to the guard; returns the next step.
volume_step machine::complete(unsigned index, int error, std::uint64_t local_ns) {
    volume_io& volume = *daemon_->volumes[index];
    if (error != 0) {
        return volume.guard.io_failed({error, boost::system::system_category()}, local_ns);
    }
    switch (volume.step) {
        case volume_step::open:
        case volume_step::read_superblock: {
            auto found = format::decode_superblock(volume.block->span(), 0);
            if (!found && device::may_copy_stand_for(found.error())) {
                found = read_copy(index);
            }
            if (!found) {
                return volume.guard.io_failed(found.error(), local_ns);
            }
            if (volume.step == volume_step::read_superblock) {
                const volume_step next =
                    volume.guard.read_superblock(*found, volume.step_ns, local_ns);
                if (!volume.is_taken && volume.guard.is_open()) {
                    volume.is_taken = true;
                    took_volume_ns_ = clock_.when(local_ns);
                }
                return next;
            }
            volume.reader.emplace(found->geometry, format::sealer(found->volume_uuid, own_.key));
            volume.table.emplace(found->geometry.table_bytes());
            return volume.guard.opened(*found, {});
        }
        case volume_step::read_table:
            if (own_.intruder != nullptr && volume.place == 0) {
                own_.intruder->change(static_cast<format::slot_index>(index_),
                                      volume.guard.superblock().geometry.quorum_offset(),
                                      volume.table->span());
                volume.is_clean = false;
            }
            volume.shown = volume.reader->read(std::as_const(*volume.table).span());
            return volume.guard.read_table(volume.shown, volume.reader->slots(), local_ns);
        default:
            return volume.guard.written();
    }
}

void machine::reap(std::uint64_t local_ns) {
    for (unsigned index = 0; daemon_ && index < daemon_->volumes.size(); ++index) {
        if (daemon_->volumes[index] == nullptr) {
            continue;
        }
        volume_io& volume = *daemon_->volumes[index];
        device::completion done;
        if (volume.is_busy && volume.queue && volume.queue->reap(std::span(&done, 1)) != 0) {
            perform(index, complete(index, done.error, local_ns), local_ns);
        }
        if (volume.ended_ns <= local_ns) {
            report(index, local_ns);
        }
    }
}

// Reports the end of a request to the lease.
void machine::report(unsigned index, std::uint64_t local_ns) {
    volume_io& volume = *daemon_->volumes[index];
    volume.is_busy = false;
    volume.ended_ns = never_ns;
    if (has_dropped(index)) {
        return;
    }
    if (volume.is_write) {
        step(quorumd::volume_was_written{index, !volume.has_failed}, local_ns);
        return;
    }
    const auto table = volume.has_failed ? std::span<const quorumd::sighting>() : volume.shown;
    const std::uint64_t issued_ns = volume.issued_ns;
    const bool has_failed = volume.has_failed;
    const bool tells_news = volume.is_clean && issued_ns >= resumed_ns_;
    // The lease may start the next request in this step, which changes `volume`.
    step(quorumd::volume_was_read{index, issued_ns, table, volume.guard.superblock().volume_uuid},
         local_ns);
    if (daemon_ && !has_failed) {
        note_read(index, tells_news, local_ns);
    }
}

// Checks the invariants after a read that was reported to the lease.
void machine::note_read(unsigned index, bool tells_news, std::uint64_t local_ns) {
    const volume_io& volume = *daemon_->volumes[index];
    if (!seen_since_.empty() && tells_news) {
        for (format::slot_index slot = 0; slot < volume.shown.size(); ++slot) {
            // A block that is being written may be torn, and then it proves nothing.
            if (volume.shown[slot].what != quorumd::sighting::kind::unreadable) {
                seen_since_[volume.place].set(slot);
            }
        }
    }
    const quorumd::volume_agreement& agreement = daemon_->logic.volumes();
    const quorumd::vote_order& order = daemon_->logic.vote();
    const format::quorum_block& own = daemon_->logic.block();
    // Grants on a volume outside this node's set do not concern this node.
    if (!quorumd::has_volume(agreement.in_force(), index) || agreement.foreign_volume() == index) {
        return;
    }
    if (order.vote != format::vote_state::yes || local_ns >= order.valid_until_ns ||
        own.vote != format::vote_state::yes || own.ring != order.ring) {
        return;
    }
    for (const quorumd::sighting& shown : volume.shown) {
        if (shown.block != nullptr && shown.block->granting == format::grant_state::granted &&
            shown.block->value.ring != order.ring && shown.block->value.epoch > own.vote_epoch) {
            breach_ = fmt::format(
                "node {} votes in ring {} under epoch {}, and has read a grant "
                "with epoch {} for ring {}",
                index_ + 1, order.ring.sequence, own.vote_epoch, shown.block->value.epoch,
                shown.block->value.ring.sequence);
        }
    }
}

}  // namespace diskhb::quorum_sim
