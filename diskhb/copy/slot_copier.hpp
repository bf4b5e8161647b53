// SPDX-License-Identifier: BSD-3-Clause
// Copies one slot of a send volume to a replica of that volume: first the new data in the log and,
// only after that data has been written, an exact copy of the table block that refers to it
// (doc/design/replication.md). A pure state machine: it takes completions and issues requests for
// the two devices. Its owner provides the queues and the clock. Not thread-safe.
//
// At any moment, the target contains the data that its table block refers to, or data of a later
// lap. Nothing is ever written outside the slot's table block and log.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "copy/copy_pieces.hpp"
#include "copy/rate_limit.hpp"
#include "copy/target_proof.hpp"
#include "device/block_device.hpp"
#include "engine/poll_policy.hpp"
#include "format/table_block.hpp"

namespace diskhb::copy {

enum class copy_side : std::uint8_t { source, target };

struct copy_action {
    copy_side side = copy_side::source;
    device::request what;
};

struct copier_options {
    format::geometry geometry;
    format::uuid volume_uuid{};
    format::slot_index slot = 0;
    std::uint32_t node_id = 0;  // the blocks of another node are not copied; 0: any node
    std::uint32_t piece_bytes = 256 * 1024;     // log I/O size; a multiple of the block size
    std::uint64_t memory_bytes_max = 64 << 20;  // for piece buffers; limited to the log size
    unsigned reads_most = 4;                    // maximum number of concurrent piece reads
    unsigned writes_most = 16;                  // maximum number of concurrent piece writes
    std::uint64_t rate_bytes_per_s = 0;         // for writes to the target; 0: no limit
    engine::poll_options poll{200'000, 100'000'000, 5'000'000};
    proof_limits proof;
    std::shared_ptr<const format::seal_key> key{};  // null: the volume is unsealed
};

// Counted since construction; restart() does not reset them.
struct copier_counters {
    std::uint64_t table_reads = 0;
    std::uint64_t torn_reads = 0;      // times the source's block was torn and read again
    std::uint64_t rejected_reads = 0;  // times the source's block was invalid, but not torn
    std::uint64_t stale_reads = 0;     // times the source returned an outdated block
    std::uint64_t blocks_announced = 0;
    std::uint64_t ring_bytes_read = 0;
    std::uint64_t ring_bytes_written = 0;
    std::uint64_t ring_writes = 0;
    std::uint64_t lives = 0;  // number of incarnations of the writer
    std::uint64_t laps = 0;   // times the writer overwrote data before it was copied
    std::uint64_t restarts = 0;
};

enum class copier_state {
    proving,  // making sure that the target is not the source under another name
    copying,
    refused,  // our slot on the target must not be written to: see refusal()
    failed,   // a device failed or the target was replaced: call restart()
};

enum class copier_refusal {
    none,
    other_writer,   // another program is writing to the slot; the target may be the source
    foreign_bytes,  // the slot contains neither zeros nor a block of this volume
};

class slot_copier {
  public:
    explicit slot_copier(const copier_options& options);

    // The queue depth that each device needs: the maximum number of requests in flight.
    unsigned source_depth() const noexcept { return options_.reads_most + 1; }
    unsigned target_depth() const noexcept { return target_depth_of(options_); }
    static unsigned target_depth_of(const copier_options& options) noexcept {
        return options.writes_most + 2;
    }

    const format::uuid& volume() const noexcept { return options_.volume_uuid; }

    // Call when a request issued by step() has completed.
    void on_completion(copy_side side, const device::completion& done, std::uint64_t now_ns);
    // Appends the requests to submit now. Returns the time by which step() must be called again;
    // call it earlier after a completion.
    std::uint64_t step(std::uint64_t now_ns, std::vector<copy_action>& actions);

    // Makes the next step read the source. Everything found by that read is on the target once
    // settled() has reached the returned number.
    std::uint64_t request_copy(std::uint64_t now_ns) noexcept;
    std::uint64_t settled() const noexcept { return settled_; }

    // Whether this device has failed. No further I/O is issued until restart().
    bool failed(copy_side side) const noexcept {
        return side == copy_side::source ? source_failed_ : target_failed_;
    }
    // The errno of the device's first failed request; 0 if none has failed.
    int device_error(copy_side side) const noexcept {
        return side == copy_side::source ? source_errno_ : target_errno_;
    }
    // Sets the offset at which step() reads the target's superblock.
    void set_superblock_place(std::uint64_t offset) noexcept { superblock_offset_ = offset; }
    // Whether the target's superblock no longer matches the source's.
    bool has_lost_target() const noexcept { return has_lost_target_; }
    // How long the current read of the target's superblock has been pending; 0 if none is in
    // flight.
    std::uint64_t proof_pending_ns(std::uint64_t now_ns) const noexcept {
        return proof_.pending_ns(now_ns);
    }

    // Whether requests are in flight, on either side or on the given one.
    bool busy() const noexcept { return busy(copy_side::source) || busy(copy_side::target); }
    bool busy(copy_side side) const noexcept;
    // Starts over, possibly with other devices. Assumes nothing about the contents of the target.
    // REQUIRES: !busy().
    void restart(std::uint64_t now_ns);

    copier_state state() const noexcept;
    copier_refusal refusal() const noexcept { return refusal_; }
    // Why the source's block cannot be copied; no error if it can.
    const boost::system::error_code& rejected() const noexcept { return rejected_; }
    const copier_counters& counters() const noexcept { return counts_; }
    // Age of the oldest block that was read from the source but is not yet on the target; 0 if
    // there is no such block. Based on the writer's timestamp, which comes from this host's clock.
    std::uint64_t behind_ns(std::uint64_t now_ns) const noexcept;
    // Lag of the table block last written to the target, and when that write completed; 0 if no
    // block has been written.
    std::uint64_t last_lag_ns() const noexcept { return last_lag_ns_; }
    std::uint64_t announced_ns() const noexcept { return announced_ns_; }
    const format::block_stamp& announced() const noexcept { return announced_.stamp; }
    // Whether a table block has been written to the target since the last call.
    bool take_announcement() noexcept { return std::exchange(has_announced_, false); }
    std::size_t memory_bytes() const noexcept;

  private:
    struct table_copy {
        std::unique_ptr<device::aligned_buffer> bytes;
        format::table_header header;      // incarnation 0 if there is no block
        std::uint64_t read_index = 0;     // number of the last table read that found this block
        std::uint64_t next_clock_ns = 0;  // timestamp of the first block seen after this one
        bool exists() const noexcept { return header.incarnation != 0; }
        format::block_stamp stamp() const noexcept { return {header.incarnation, header.sequence}; }
    };
    // The table block that we last wrote to the target.
    struct announcement {
        format::block_stamp stamp;
        std::uint64_t tail = 0;
    };

    std::uint64_t table_offset() const noexcept {
        return options_.geometry.table_offset(options_.slot);
    }
    void read_source_table(std::uint64_t now_ns, std::vector<copy_action>& actions);
    void on_source_table(std::uint64_t now_ns);
    void on_rejected(const boost::system::error_code& error, std::uint64_t now_ns);
    void on_superblock();
    bool may_write(std::uint64_t bytes, std::uint64_t now_ns, std::vector<copy_action>& actions);
    void prove(const format::table_view& seen);
    void judge_torn_probe(const format::block_stamp& before_probe, const format::block_stamp& now);
    void take_table(const format::table_view& seen, std::uint64_t now_ns);
    void adopt(const format::table_view& seen);
    void begin_incarnation(const format::table_view& seen);
    void check_pieces();
    void jump_if_overtaken();
    void choose_goal() noexcept;
    bool is_held(const table_copy& wanted) const noexcept;
    void read_pieces(std::vector<copy_action>& actions);
    std::uint64_t write_pieces(std::uint64_t now_ns, std::vector<copy_action>& actions);
    std::uint64_t announce(std::uint64_t now_ns, std::vector<copy_action>& actions);
    void on_announced(std::uint64_t now_ns);
    std::uint64_t write_limit() const noexcept;
    void emit(copy_side side, device::operation what, std::uint64_t offset,
              std::span<std::byte> buffer, std::uint64_t tag, std::vector<copy_action>& actions);

    copier_options options_;
    format::sealer sealer_{options_.volume_uuid, options_.key};
    copier_counters counts_;
    copy_pieces pieces_;
    rate_limit rate_;
    engine::poll_policy poll_;

    bool is_proven_ = false;
    copier_refusal refusal_ = copier_refusal::none;
    bool source_failed_ = false;
    bool target_failed_ = false;
    int source_errno_ = 0;
    int target_errno_ = 0;
    boost::system::error_code rejected_;

    // Reads of the source's table block are numbered from 1. If a piece was read before table read
    // n began, everything in the piece from the tail in that table block onwards is intact.
    table_copy read_;  // `bytes`: buffer of the current or the last read
    bool reading_source_ = false;
    std::uint64_t reads_begun_ = 0;
    std::uint64_t next_poll_ns_ = 0;
    std::uint64_t poll_due_ns_ = 0;
    unsigned torn_in_row_ = 0;

    table_copy latest_;  // newest block read from the source
    table_copy goal_;    // next block to write to the target, unless latest_ can be written
    table_copy announcing_;
    bool is_announcing_ = false;
    announcement announced_;
    bool has_announced_ = false;
    std::uint64_t oldest_clock_ns_ = 0;  // timestamp of the oldest block not yet on the target
    std::uint64_t announced_ns_ = 0;
    std::uint64_t last_lag_ns_ = 0;
    std::uint64_t settled_ = 0;

    // The target's superblock, which is re-read regularly.
    target_proof proof_;
    std::unique_ptr<device::aligned_buffer> superblock_;
    std::uint64_t superblock_offset_ = 0;
    bool has_lost_target_ = false;

    // Used to prove that the target is not the source itself: the target's table block, and the
    // stamp of the source's table block, which was read first.
    table_copy probe_;
    bool reading_target_ = false;
    bool has_probe_ = false;
    format::block_stamp source_before_probe_;
    std::vector<std::byte> odd_probe_;  // last torn block read from the target, to detect changes
    format::block_stamp source_at_odd_probe_;
};

}  // namespace diskhb::copy
