// SPDX-License-Identifier: BSD-3-Clause
// Stores which nodes were found to use other quorum volumes, so that neither a restart nor a reboot
// forgets it. The file has one line: the digest of our set in hexadecimal, then the node ids. It
// exists only while there is a mismatch. Not thread-safe.
#pragma once

#include <string>
#include <system_error>

#include "plugin/quorum/lease/lease_types.hpp"

namespace diskhb::quorumd {

// In the StateDirectory of diskhb-quorumd.service.
inline constexpr const char* mismatch_path = "/var/lib/diskhb/quorum-mismatch";

class mismatch_file {
  public:
    explicit mismatch_file(std::string path);

    const volume_mismatch& content() const noexcept { return content_; }
    // Writes or removes the file if `mismatch` differs from content(). Does not try again after an
    // error.
    std::error_code keep(const volume_mismatch& mismatch);

  private:
    std::string path_;
    volume_mismatch content_;
};

}  // namespace diskhb::quorumd
