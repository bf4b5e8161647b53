// SPDX-License-Identifier: BSD-3-Clause
// Checks whether a device is still our quorum volume, and decides which I/O a request requires:
// opening the device, reading the table, reading the superblock, writing our block. A pure state
// machine; not thread-safe. disk_volume and the simulator run it with their own I/O.
//
// A path can suddenly refer to another device (e.g. when a LUN is remapped), and a volume can be
// reformatted while in use. Therefore, the content of a table is trusted only if the superblock was
// read after the table and is still ours. Before a block is written, the superblock is read again,
// unless the last read of the superblock ended at most one polling interval ago.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "diskhb/volume_key.hpp"
#include "format/superblock.hpp"
#include "plugin/quorum/lease/table_reader.hpp"
#include "plugin/quorum/volume/volume_claims.hpp"
#include "plugin/volume/device_identity.hpp"

namespace diskhb::quorumd {

struct disk_options {
    std::size_t index = 0;  // index of the volume, as in volume_mask
    std::string path;       // used in messages
    std::string cluster_name;
    std::uint32_t node_id = 0;
    std::uint64_t incarnation = 0;  // the incarnation in our blocks
    std::chrono::nanoseconds poll_interval{};
    std::chrono::nanoseconds reopen_interval{};
    volume_key key{};
};

// What is wrong with a volume, in one line, and whether it may recover by itself.
struct disk_failure {
    std::string text;
    int exit_code = 0;
    bool is_lasting = false;  // an administrator must act; --check fails
    int io_errno = 0;         // errno from the device, if I/O failed
};

enum class volume_request { open, read, write };

// What to do next on the device, and which function to call with the result.
enum class volume_step {
    open,             // open the device and find its superblock, then call opened()
    read_table,       // read the quorum table, then call read_table()
    read_superblock,  // read the superblock, then call read_superblock()
    write_block,      // write our block, then call written()
    done,             // the request has succeeded
    failed,           // the request has failed; close the device, see failure()
};

class volume_guard {
  public:
    volume_guard(const disk_options& options, std::shared_ptr<volume_claims> claims);

    bool is_open() const noexcept { return is_open_; }
    // Why the volume is not open; nullopt if it is open, or was never opened.
    const std::optional<disk_failure>& failure() const noexcept { return failure_; }
    // The superblock found when the volume was opened.
    const format::superblock& superblock() const noexcept { return superblock_; }
    const format::device_identity& identity() const noexcept { return identity_; }
    // This node's slot. REQUIRES: the volume is open.
    format::slot_index slot() const noexcept { return slot_; }

    // REQUIRES: the previous request is complete. If the volume is not open, it is opened first, at
    // most once per reopen_interval.
    volume_step begin(volume_request what, std::uint64_t now_ns);
    volume_step opened(const format::superblock& found, const volume::local_identity& identity);
    // `table` has one entry per slot.
    volume_step read_table(std::span<const sighting> table, const format::slot_map& slots,
                           std::uint64_t now_ns);
    volume_step read_superblock(const format::superblock& found, std::uint64_t issued_ns,
                                std::uint64_t now_ns);
    volume_step written() noexcept { return volume_step::done; }

    // Call if the I/O for a step has failed.
    volume_step io_failed(const boost::system::error_code& error, std::uint64_t now_ns);
    // Call if the device cannot be a quorum volume, or turns out not to be ours.
    volume_step refuse(int exit_code, const std::string& reason, std::uint64_t now_ns);

  private:
    struct refusal {
        int exit_code = 0;
        std::string reason;
    };

    std::optional<refusal> check_superblock(const format::superblock& found) const;
    std::optional<refusal> check_writers(std::span<const sighting> table) const;
    std::optional<refusal> check_slot();
    bool is_fresh(std::uint64_t now_ns) const noexcept;
    volume_step fail(disk_failure why, std::uint64_t now_ns);

    disk_options options_;
    std::shared_ptr<volume_claims> claims_;
    volume_request request_ = volume_request::open;
    bool is_open_ = false;
    std::optional<disk_failure> failure_;
    std::uint64_t next_open_ns_ = 0;
    format::superblock superblock_;
    volume::local_identity identity_;
    format::slot_map slots_;  // as of the last read of the table
    std::uint64_t table_read_ns_ = 0;
    format::slot_index slot_ = format::no_slot;
    // Start and duration of the last read that returned our superblock. The start is 0 if there was
    // no such read since the volume was opened.
    std::uint64_t look_issued_ns_ = 0;
    std::uint64_t look_took_ns_ = 0;
};

}  // namespace diskhb::quorumd
