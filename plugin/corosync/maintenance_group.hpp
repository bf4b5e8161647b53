// SPDX-License-Identifier: BSD-3-Clause
// Lets all nodes know which of them are in maintenance: such a node has a process in the process
// group "diskhb-maintenance" (cpg_overview(3)). The group carries no messages.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <vector>

namespace diskhb::corosync {

// Connects when needed, also after a restart of Corosync. Calls block while Corosync hangs. Not
// thread-safe.
class maintenance_group {
  public:
    maintenance_group() = default;
    ~maintenance_group() { close(); }
    maintenance_group(const maintenance_group&) = delete;
    maintenance_group& operator=(const maintenance_group&) = delete;

    // The ids of the nodes in maintenance, ascending. While Corosync is busy, this is the previous
    // answer; after an error, it is empty.
    const std::vector<std::uint32_t>& nodes();
    // Joins the group if necessary. Returns whether this process is in it.
    bool join();

  private:
    void close();

    std::optional<std::uint64_t> handle_;
    std::vector<std::uint32_t> nodes_;
    bool has_joined_ = false;
};

// Keeps this process in the group while the object exists. It has its own thread, so that a
// Corosync that hangs does not block the owner.
class maintenance_announcement {
  public:
    maintenance_announcement();
    ~maintenance_announcement() { *is_over_ = true; }

    // Waits until the process has joined the group, but no longer than `timeout`.
    void wait_for(std::chrono::milliseconds timeout) const { (void)joined_.wait_for(timeout); }

  private:
    std::shared_ptr<std::atomic<bool>> is_over_ = std::make_shared<std::atomic<bool>>(false);
    std::future<void> joined_;
};

}  // namespace diskhb::corosync
