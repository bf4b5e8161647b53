// SPDX-License-Identifier: BSD-3-Clause
// A quorum volume and the thread that performs all I/O on it. A hung device blocks only this
// thread, not the other volumes, the votes or the exit of the process. The thread opens and checks
// the volume, and reopens it if it is lost.
//
// A disk_thread object is not thread-safe. The listener is called on the disk thread, and never
// after the object has been destroyed.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>

#include "base/clock.hpp"
#include "device/block_device.hpp"
#include "plugin/quorum/volume/volume_guard.hpp"
#include "plugin/quorum/volume/volume_snapshot.hpp"
#include "plugin/volume/device_identity.hpp"

namespace diskhb::quorumd {

// The result of read() or write().
struct disk_result {
    std::size_t index = 0;
    bool was_write = false;
    bool succeeded = false;
    std::uint64_t issued_ns = 0;
    // After a successful read: slots_max entries, which are empty for slots that this volume does
    // not have. Valid until the next request. No entries if the read failed.
    std::span<const sighting> table;
    format::uuid uuid{};       // the volume's uuid, if the request succeeded
    format::slot_map slots{};  // the owners of its slots, if the request succeeded
};

class disk_thread {
  public:
    using listener = std::function<void(const disk_result&)>;
    using identifier = std::function<volume::device_report()>;

    // Starts opening the volume. The thread shares ownership of `claims` and `clock`,
    // and may outlive this object.
    disk_thread(const disk_options& options, std::unique_ptr<device::device_source> source,
                identifier identify, std::shared_ptr<volume_claims> claims,
                std::shared_ptr<const clock> clock, listener on_done);
    // Does not wait for I/O that hangs. In that case, the thread exits when the device responds.
    ~disk_thread();
    disk_thread(const disk_thread&) = delete;
    disk_thread& operator=(const disk_thread&) = delete;

    // Waits at most `timeout` for the first attempt to open the volume to
    // finish; returns whether it has.
    bool wait_opened(std::chrono::nanoseconds timeout);
    // Why the volume is not open, or why its last write failed; nullopt if neither is the case, or
    // if the first attempt to open the volume is still in progress.
    std::optional<disk_failure> failure() const;

    // Each function starts one request. REQUIRES: the previous request has been reported as
    // complete.
    void read();
    void write(const format::quorum_block& block);

    volume_snapshot snapshot() const;

  private:
    class worker;
    std::shared_ptr<worker> worker_;
};

}  // namespace diskhb::quorumd
