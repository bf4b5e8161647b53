// SPDX-License-Identifier: BSD-3-Clause
// The state of a quorum volume, as seen by its disk thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace diskhb::quorumd {

// last_write_ago_ns and last_read_ago_ns are unset until the first write or read has succeeded.
struct volume_snapshot {
    std::string path;
    const char* set = "in force";
    const char* state = "opening";
    std::string error;
    int io_errno = 0;  // errno from the device, if `error` is an I/O error
    std::optional<std::uint64_t> last_write_ago_ns;
    std::optional<std::uint64_t> last_read_ago_ns;
    std::uint64_t io_pending_ns = 0;
    std::uint64_t write_latency_ns_p50 = 0;
    std::uint64_t write_latency_ns_max = 0;
    std::uint64_t read_latency_ns_p50 = 0;
    std::uint64_t read_latency_ns_max = 0;
    std::uint64_t writes = 0;
    std::uint64_t reads = 0;
    std::uint64_t times_lost = 0;
    std::uint64_t blocks_rejected = 0;
};

}  // namespace diskhb::quorumd
