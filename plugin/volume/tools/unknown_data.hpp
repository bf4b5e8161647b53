// SPDX-License-Identifier: BSD-3-Clause
// Finds data that libblkid does not recognise on a device that is to be formatted. Read-only; not
// thread-safe.
#pragma once

#include <string>

#include "device/block_device.hpp"
#include "format/geometry.hpp"

namespace diskhb::cli {

// Describes the first non-zero data in the areas that formatting overwrites, and in the first and
// last MiB of the device: "sanlock data", or "unknown data at offset 4096 (68 65 6c ...)". Returns
// an empty string if there are only zeros. Throws setup_error if the device cannot be read.
std::string unknown_data(const std::string& path, device::block_device& device,
                         const format::geometry& geometry, bool fill_rings);

}  // namespace diskhb::cli
