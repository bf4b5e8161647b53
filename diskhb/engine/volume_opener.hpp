// SPDX-License-Identifier: BSD-3-Clause
// Opens a volume for one of the engine's loops, initially and whenever it has been lost. The device
// is a real one, or a simulated one in tests.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "device/volume.hpp"
#include "engine/volume_identity.hpp"
#include "format/superblock.hpp"

namespace diskhb::engine {

struct opened_queue {
    format::superblock superblock;
    volume_identity identity;
    std::unique_ptr<device::queue> queue;
    format::slot_map slots;  // from the node table
};

class volume_opener {
  public:
    virtual ~volume_opener() = default;
    // Opens the device, reads its superblock and its slots, and creates a queue of the given depth.
    // May block. Errors: see device::open_volume.
    virtual result<opened_queue> open(unsigned depth) = 0;
    virtual std::string name() const = 0;  // the path, for messages
};

// Opens a real device; `cluster_name`, `use` and `key` are as for device::open_volume. The sources
// are used only on the thread that calls open().
//
// `probe`, unless null, is the same device for reading only, and must show the volume first. Each
// close after an open for writing makes udev examine the device (`watch` in 60-block.rules), which
// a failing device would suffer at every attempt.
class device_opener final : public volume_opener {
  public:
    device_opener(std::unique_ptr<device::device_source> source,
                  std::unique_ptr<device::device_source> probe, std::string cluster_name,
                  std::chrono::nanoseconds timeout, device::volume_use use, volume_key key = {})
        : source_(std::move(source)),
          probe_(std::move(probe)),
          cluster_name_(std::move(cluster_name)),
          timeout_(timeout),
          use_(use),
          key_(std::move(key)) {}
    result<opened_queue> open(unsigned depth) override;
    std::string name() const override { return source_->name(); }

  private:
    std::unique_ptr<device::device_source> source_;
    std::unique_ptr<device::device_source> probe_;
    std::string cluster_name_;
    std::chrono::nanoseconds timeout_;
    device::volume_use use_;
    volume_key key_;
};

}  // namespace diskhb::engine
