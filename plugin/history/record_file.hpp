// SPDX-License-Identifier: BSD-3-Clause
// The file in which a node keeps its episodes. Each line is a CRC32C in hexadecimal, a blank and an
// object in JSON, so that damage costs only its lines. The first has the member `version`, in all
// versions; each of the others has one episode. Thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "plugin/history/episode_book.hpp"
#include "plugin/host/state_file.hpp"

namespace diskhb::history {

inline constexpr const char* record_file_name = "history";
inline constexpr std::size_t record_bytes_max = 2 << 20;

struct saved_record {
    kept_record record;
    std::string problem;  // a sentence
    // If set, the file holds more than was read, and gets this suffix before it is replaced.
    std::string keep_as;
};

// Without the members that have their default values.
control::json compact_json(const control::episode& episode);

std::string record_text(const kept_record& record);
// `path`: for the message.
saved_record parse_record(std::string_view text, const std::string& path);

// These block while the disk hangs. A file that does not exist is an empty record.
saved_record load_record(const std::string& folder);
// Returns the problem, if any.
std::string save_record(const std::string& folder, const std::string& text,
                        const std::string& keep_as);

std::int64_t unix_time_ms();
std::int64_t boot_began_ms();
boot_facts this_boot();

}  // namespace diskhb::history
