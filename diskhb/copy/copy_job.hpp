// SPDX-License-Identifier: BSD-3-Clause
// Continuously copies one node's slot from one volume to another. Each device has its own thread,
// so that reading and writing overlap even if they block; a state machine coordinates the two
// threads (slot_copier.hpp). Missing or failed devices are reopened until they work.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "copy/slot_copier.hpp"
#include "device/block_device.hpp"
#include "diskhb/volume_key.hpp"

namespace diskhb::copy {

struct copy_job_options {
    std::string source;        // the send volume
    std::string target;        // a copy of the send volume, made by diskhb format --copy-of
    std::string cluster_name;  // cluster name that the source must have; empty: any
    std::uint32_t node_id = 0;
    std::uint64_t rate_bytes_per_s = 0;  // 0: no limit
    device::backend backend = device::backend::automatic;
    volume_key key{};  // to find the end of the log; the blocks are copied as they are
};

enum class copy_job_state {
    waiting_for_source,
    waiting_for_target,
    proving,  // making sure that the target is not the source under another name
    copying,
    refused,  // source or target must not be used; copy_job_status::error says why
    stopped,
};
const char* copy_job_state_name(copy_job_state state) noexcept;

struct copy_job_status {
    copy_job_state state = copy_job_state::waiting_for_source;
    std::string error;  // one line; empty if there is no error
    int io_errno = 0;   // errno if `error` is a device error
    copier_counters counters;
    std::uint64_t incarnation = 0;  // incarnation in the table block last written to the target
    std::uint64_t beat = 0;
    std::chrono::nanoseconds announced_ago{0};  // time since a block was last written; 0: never
    std::chrono::nanoseconds behind{0};         // see slot_copier::behind_ns
    std::chrono::nanoseconds lag_p50{0};
    std::chrono::nanoseconds lag_p99{0};
    std::chrono::nanoseconds lag_most{0};
    std::uint64_t target_losses = 0;
    std::uint64_t source_losses = 0;
    std::uint64_t memory_bytes = 0;
};

class copy_job {
  public:
    explicit copy_job(const copy_job_options& options);
    ~copy_job();  // calls stop()
    copy_job(const copy_job&) = delete;
    copy_job& operator=(const copy_job&) = delete;

    // Call once.
    void start();
    // Copies what has been written so far, then stops. Does not wait for threads that are still
    // hanging in device I/O after `timeout`.
    void stop(std::chrono::nanoseconds timeout = std::chrono::seconds(1));

    // Reads the source immediately and returns a ticket: once is_settled(ticket) is true,
    // everything that this read has found is on the target. Returns 0 if nothing can be copied at
    // the moment; see status(). request_copy(), is_settled() and status() are callable from any
    // thread.
    std::uint64_t request_copy();
    bool is_settled(std::uint64_t ticket) const;
    copy_job_status status() const;

  private:
    class implementation;
    std::shared_ptr<implementation> implementation_;
};

}  // namespace diskhb::copy
