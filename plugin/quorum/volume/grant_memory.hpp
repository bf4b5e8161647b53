// SPDX-License-Identifier: BSD-3-Clause
// Stores diskhb-quorumd's grant for its next incarnation, in a memory-mapped file in /run. The file
// outlives the process, but not a reboot. Once a process has locked the file, the previous process
// has exited and all of its I/O has completed. Not thread-safe.
#pragma once

#include <optional>
#include <string>

#include "base/owned_fd.hpp"
#include "plugin/quorum/lease/lease_types.hpp"

namespace diskhb::quorumd {

class grant_memory {
  public:
    // Stores nothing if the file cannot be created, or if another process has locked it.
    explicit grant_memory(const std::string& path);
    ~grant_memory();
    grant_memory(const grant_memory&) = delete;
    grant_memory& operator=(const grant_memory&) = delete;

    bool works() const noexcept { return mapped_ != nullptr; }
    // The grant stored by the previous incarnation.
    const std::optional<kept_grant>& former() const noexcept { return former_; }
    // Replaces the stored grant, or clears it if nullopt. Never blocks.
    void keep(const std::optional<kept_grant>& grant) noexcept;

  private:
    struct content;

    owned_fd file_;
    content* mapped_ = nullptr;
    std::optional<kept_grant> former_;
};

}  // namespace diskhb::quorumd
