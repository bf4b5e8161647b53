// SPDX-License-Identifier: BSD-3-Clause
// Reads the key of a sealed volume. May block; thread-safe.
#pragma once

#include <vector>

#include "diskhb/volume_key.hpp"
#include "format/seal_key.hpp"
#include "format/superblock.hpp"

namespace diskhb::device {

// The keys in the order of their file. The process writes no core file from now on. Errors:
// key_missing, key_denied, key_invalid.
result<std::vector<format::shared_key>> read_keys(const volume_key& source);

// Gives a sealed volume its key. Errors: not_sealed, and those of read_keys() and
// format::unlock_superblock().
boost::system::error_code unlock(format::superblock& volume, const volume_key& source);

}  // namespace diskhb::device
