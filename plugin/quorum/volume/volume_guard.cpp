// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/volume/volume_guard.hpp"

#include <fmt/format.h>

#include <cerrno>

#include "device/volume_error.hpp"
#include "engine/volume_loss.hpp"

namespace diskhb::quorumd {

namespace {

// Whether retrying is pointless, because the volume exists but is unsuitable.
bool is_lasting(const boost::system::error_code& error) noexcept {
    if (error.category() == error_category()) {
        return error != errc::io_failed && error != errc::timed_out;
    }
    switch (error.value()) {
        case EACCES:
        case EPERM:
        case EROFS:
        case ENOTBLK:
        case EINVAL:
            return true;
        default:
            return false;
    }
}

std::uint64_t in_ns(std::chrono::nanoseconds duration) noexcept {
    return static_cast<std::uint64_t>(duration.count());
}

}  // namespace

volume_guard::volume_guard(const disk_options& options, std::shared_ptr<volume_claims> claims)
    : options_(options), claims_(std::move(claims)) {}

volume_step volume_guard::begin(volume_request what, std::uint64_t now_ns) {
    request_ = what;
    if (!is_open_) {
        const bool is_due = what == volume_request::open || now_ns >= next_open_ns_;
        return is_due ? volume_step::open : volume_step::failed;
    }
    const bool is_overdue = now_ns > table_read_ns_ + in_ns(options_.poll_interval) +
                                         look_took_ns_ + format::slot_recheck_ns;
    if (what == volume_request::write && !is_overdue) {
        return is_fresh(now_ns) ? volume_step::write_block : volume_step::read_superblock;
    }
    return volume_step::read_table;
}

volume_step volume_guard::opened(const format::superblock& found,
                                 const volume::local_identity& identity) {
    superblock_ = found;
    identity_ = identity;
    look_issued_ns_ = 0;
    return volume_step::read_table;
}

volume_step volume_guard::read_table(std::span<const sighting> table, const format::slot_map& slots,
                                     std::uint64_t now_ns) {
    slots_ = slots;
    table_read_ns_ = now_ns;
    if (const auto why = check_writers(table)) {
        return refuse(why->exit_code, why->reason, now_ns);
    }
    return volume_step::read_superblock;
}

volume_step volume_guard::read_superblock(const format::superblock& found, std::uint64_t issued_ns,
                                          std::uint64_t now_ns) {
    if (!is_open_ && found.volume_uuid != superblock_.volume_uuid) {
        return fail(
            {fmt::format(
                 "{}: was replaced by another volume while it was being opened; reopening it",
                 options_.path),
             exit_volume, false},
            now_ns);
    }
    if (const auto why = check_superblock(found)) {
        return refuse(why->exit_code, why->reason, now_ns);
    }
    if (const auto why = check_slot()) {
        return refuse(why->exit_code, why->reason, now_ns);
    }
    is_open_ = true;
    failure_.reset();
    look_issued_ns_ = issued_ns;
    look_took_ns_ = now_ns - issued_ns;
    return request_ == volume_request::write ? volume_step::write_block : volume_step::done;
}

bool volume_guard::is_fresh(std::uint64_t now_ns) const noexcept {
    return look_issued_ns_ != 0 &&
           now_ns <= look_issued_ns_ + look_took_ns_ + in_ns(options_.poll_interval);
}

std::optional<volume_guard::refusal> volume_guard::check_superblock(
    const format::superblock& found) const {
    if (found.cluster_name != options_.cluster_name) {
        return refusal{exit_cluster,
                       fmt::format("belongs to cluster '{}', but corosync.conf is for cluster "
                                   "'{}': set the right volume in diskhb.toml, or run diskhb setup "
                                   "--apply if the cluster was renamed",
                                   found.cluster_name, options_.cluster_name)};
    }
    if (const auto why =
            claims_->claim(options_.index, options_.path, found.volume_uuid, identity_)) {
        return refusal{exit_volume, *why};
    }
    if (found.geometry != superblock_.geometry) {
        return refusal{exit_volume,
                       "was reformatted with different sizes while diskhb-quorumd was running; "
                       "restart diskhb-quorumd on all nodes"};
    }
    return std::nullopt;
}

// The lease has one slot for all volumes, and no other node may write to it.
std::optional<volume_guard::refusal> volume_guard::check_slot() {
    const std::uint32_t id = options_.node_id;
    if (slot_ == format::no_slot) {
        const format::slot_index found = slots_.slot_of(id);
        if (found == format::no_slot) {
            return refusal{exit_config, format::no_slot_text(slots_, id)};
        }
        if (claims_->claim_slot(found) != found) {
            return refusal{
                exit_config,
                fmt::format("node {} has slot {} here, but slot {} on another quorum volume; a "
                            "node needs the same slot on all: compare with 'diskhb slot list'",
                            id, found, claims_->slot())};
        }
        slot_ = found;
    }
    if (slots_.has_lost(id, slot_)) {
        return refusal{exit_in_use, format::lost_slot_text(id, slot_)};
    }
    return std::nullopt;
}

// Every node that has not stopped must be writing to the device that we read. This is checked on
// every read: if the device is a replica, blocks from other nodes may arrive after we have opened
// it.
std::optional<volume_guard::refusal> volume_guard::check_writers(
    std::span<const sighting> table) const {
    for (const sighting& shown : table) {
        const auto* const block = shown.block;
        if (block == nullptr || block->state == format::quorum_state::stopped ||
            block->incarnation == options_.incarnation) {
            continue;
        }
        if (identity_.contradicts(block->device)) {
            return refusal{
                exit_volume,
                fmt::format(
                    "node {0} writes to this volume on a device with the identity {1:016x}, but "
                    "this device is {2:016x} ({3}). If it is a replicated copy, its reads are "
                    "stale: use a device that all nodes can reach. If it is the same disk, give "
                    "it the same WWID or serial on all nodes. If the volume has moved here, stop "
                    "diskhb-quorumd on node {0}",
                    block->node_id, block->device.value, identity_.value, identity_.text)};
        }
    }
    return std::nullopt;
}

volume_step volume_guard::io_failed(const boost::system::error_code& error, std::uint64_t now_ns) {
    const auto explained = device::volume_error(options_.path, error);
    return fail(
        {explained.what(), explained.exit_code(), is_lasting(error), engine::errno_of(error)},
        now_ns);
}

volume_step volume_guard::refuse(int exit_code, const std::string& reason, std::uint64_t now_ns) {
    return fail({fmt::format("{}: {}", options_.path, reason), exit_code, true}, now_ns);
}

volume_step volume_guard::fail(disk_failure why, std::uint64_t now_ns) {
    is_open_ = false;
    failure_ = std::move(why);
    next_open_ns_ = now_ns + in_ns(options_.reopen_interval);
    return volume_step::failed;
}

}  // namespace diskhb::quorumd
