// SPDX-License-Identifier: BSD-3-Clause
// The small files that diskhb-quorumd keeps across a reboot. Not thread-safe for one path.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <system_error>

namespace diskhb::quorumd {

// Replaces the file, or removes it if `text` is empty. The change outlives a reset of the node,
// which may be fenced next.
std::error_code store_state(const std::string& path, const std::string& text);
// Whether store_state() is permitted to. Writes no data, so it does not wait for the disk.
std::error_code probe_state(const std::string& path);

// On a sealed volume, a farewell block may be a replay. So a daemon that stops leaves here the
// incarnations that it knows to have stopped, in hexadecimal.
inline constexpr const char* farewells_path = "/var/lib/diskhb/quorum-farewells";
std::error_code store_farewells(const std::string& path, const std::set<std::uint64_t>& stopped);
// Reads and removes the file. Returns nothing if it stays, since it would mislead after a crash.
std::set<std::uint64_t> take_farewells(const std::string& path);

}  // namespace diskhb::quorumd
