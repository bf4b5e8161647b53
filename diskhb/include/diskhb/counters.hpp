// SPDX-License-Identifier: BSD-3-Clause
// The counters of a node. node::statistics() returns their values.
#pragma once

#include "diskhb/counter_list.hpp"

namespace diskhb {

// One entry per counter: its name, also used in `diskhb status --json`, and what it has counted
// since the node started. Every cause of frame loss and every reason for a flusher wake-up has its
// own counter. New counters are appended, so that the others keep their numbers.
#define DISKHB_COUNTERS(X)                                                                   \
    X(frames_submitted, "frames accepted from clients")                                      \
    X(frames_written, "frames written to the volume")                                        \
    X(frames_delivered, "frames handed to this node's clients")                              \
    X(bytes_submitted, "payload bytes accepted from clients")                                \
    X(bytes_delivered, "payload bytes handed to this node's clients")                        \
    X(dropped_full, "frames dropped: their queue was full")                                  \
    X(dropped_too_long, "frames dropped: longer than max_payload_bytes")                     \
    X(dropped_not_joined, "frames dropped: no volume, or the node had not joined yet")       \
    X(dropped_expired_send, "frames dropped before writing: older than the TTL")             \
    X(dropped_expired_receive, "frames dropped after reading: older than the TTL")           \
    X(dropped_io_error, "frames dropped: their write failed")                                \
    X(dropped_receive_full, "frames dropped: the client did not read them in time")          \
    X(lost_lapped, "peers' frames lost: overwritten before they were read")                  \
    X(lost_damaged, "peers' frames lost: unreadable for longer than the TTL")                \
    X(lost_gap, "peers' frames lost: never written to the volume")                           \
    X(wakes_idle_device, "flusher wake-ups: a frame arrived while no write was in flight")   \
    X(wakes_write_done, "flusher wake-ups: a write completed and frames were waiting")       \
    X(wakes_fill, "flusher wake-ups: the queue held enough for a full write")                \
    X(wakes_deadline, "flusher wake-ups: the oldest frame reached the flush deadline")       \
    X(wakes_beat, "flusher wake-ups: a beat was due, and there were no frames to send")      \
    X(wakes_acknowledge, "flusher wake-ups: a peer was waiting for an acknowledgement")      \
    X(flusher_sleeps, "times the flusher went to sleep")                                     \
    X(table_writes, "writes of this node's table block")                                     \
    X(ring_writes, "writes to this node's log")                                              \
    X(bytes_written, "bytes written to the volume")                                          \
    X(table_reads, "reads of the node table")                                                \
    X(ring_reads, "reads of peers' logs")                                                    \
    X(bytes_read, "bytes read from the volume")                                              \
    X(rejected_empty_block, "blocks rejected: never written")                                \
    X(rejected_bad_magic, "blocks rejected: not written by diskhb, or of the wrong kind")    \
    X(rejected_other_version, "blocks rejected: different format version")                   \
    X(rejected_truncated, "blocks rejected: shorter than their length field states")         \
    X(rejected_torn, "blocks rejected: half-written or damaged")                             \
    X(rejected_foreign, "blocks rejected: from another volume")                              \
    X(rejected_misplaced, "blocks rejected: written for another slot or offset")             \
    X(rejected_malformed, "blocks rejected: a field is out of range")                        \
    X(rejected_stale,                                                                        \
      "blocks rejected: from an earlier incarnation, or older than one already read")        \
    X(rejected_lapped, "blocks rejected: overwritten by a later lap")                        \
    X(skipped_unknown_frames, "frames skipped: of a kind that this program does not know")   \
    X(skipped_unknown_records, "records skipped: of a type that this program does not know") \
    X(skipped_unknown_features, "compatible volume features unknown to this program")        \
    X(read_errors, "reads that failed")                                                      \
    X(write_errors, "writes that failed")                                                    \
    X(errors_reservation, "failed reads and writes: SCSI reservation conflict")              \
    X(errors_no_space, "failed writes: the storage behind the device was full")              \
    X(errors_read_only, "failed writes: the device was write-protected")                     \
    X(identity_reads, "reads of the superblock before a write")                              \
    X(volume_changes, "times the device turned out to be another volume")                    \
    X(volume_losses, "times the volume was lost")                                            \
    X(volume_returns, "times the volume came back")                                          \
    X(machine_restores, "times this machine was restored from a snapshot")                   \
    X(messages_sent, "messages accepted by send_message")                                    \
    X(messages_delivered, "messages handed to receive_message")                              \
    X(message_frames_resent, "message frames resent after a loss")                           \
    X(messages_refused, "messages rejected: the window was full")                            \
    X(echo_requests, "echo requests answered")                                               \
    X(empty_polls, "reads of the node table that found no data")                             \
    X(rejected_forged, "blocks rejected: without a valid seal")

DISKHB_DEFINE_COUNTERS(counter, DISKHB_COUNTERS)

}  // namespace diskhb
