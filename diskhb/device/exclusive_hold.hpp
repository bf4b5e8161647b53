// SPDX-License-Identifier: BSD-3-Clause
// Keeps other programs of this host from taking a volume for an unused device. libblkid does not
// know the superblock, but mkfs, pvcreate and wipefs refuse a device that is open with O_EXCL.
#pragma once

#include <sys/types.h>

#include <string>

#include "device/block_device.hpp"

namespace diskhb::device {

// Only a device of device-mapper. Any other may be a path, or a partition of one, and multipath
// cannot add a path that is held. Thread-safe.
bool may_hold_exclusively(dev_t number, const std::string& sys_root);

// Holds the device until it and its queues are gone. Does nothing if it may not, or if the device
// is held already, as by the other daemon. Call it only when the device has proved to be a volume,
// and before another thread uses it.
void hold_exclusively(block_device& device);

}  // namespace diskhb::device
