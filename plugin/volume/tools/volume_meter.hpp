// SPDX-License-Identifier: BSD-3-Clause
// Measures how long a ring's I/O on a volume takes: reads of the node table, like those of a
// receiver, and writes of one block, like a beat. Writes go to the scratch block
// (format/geometry.hpp), which no node uses, so a running cluster is not affected. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "format/superblock.hpp"

namespace diskhb::cli {

struct io_quantile {
    double share = 0;  // of the times that are shorter; below 1
    double us = 0;
};

struct io_times {
    std::uint64_t count = 0;
    double p50_us = 0;
    double p99_us = 0;
    double p999_us = 0;
    double max_us = 0;
    std::vector<io_quantile> distribution{};  // from the shortest time to the longest
};
// All zeros for an empty list.
io_times summarise_times(std::vector<std::uint64_t> times_ns);

struct volume_times {
    format::superblock volume;
    io_times read;
    std::optional<io_times> write;  // nullopt if read_only
    std::chrono::duration<double> duration{};
};

struct meter_options {
    std::string path;
    std::chrono::milliseconds time{0};
    bool read_only = false;
    // Called about ten times a second with the elapsed time. Returns false to stop the measurement.
    std::function<bool(std::chrono::milliseconds)> progress;
    bool may_be_unformatted = false;  // then it is only read, and has no cluster name
};

// Performs one I/O at a time, at most 500 reads and 500 writes a second. Throws setup_error like
// open_for_reading(). If the volume is reformatted in the meantime, stops writing and throws
// setup_error(exit_volume).
volume_times measure_volume(const meter_options& settings);

}  // namespace diskhb::cli
