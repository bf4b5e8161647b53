// SPDX-License-Identifier: BSD-3-Clause
// Writes the frames of one connection to its socket, multiple frames per system call, and keeps
// track of partial writes. Copies only small payloads. Frames are taken from the session under the
// channel's lock, and written without the lock by one thread at a time.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <memory>
#include <vector>

#include "channel/session.hpp"

namespace diskhb::channels {

class frame_writer {
  public:
    // Takes frames from the session if all earlier ones have been written. Returns false if
    // there is nothing to write.
    bool fill(session& from, path which);
    enum class outcome {
        written,
        blocked,  // the socket cannot accept more data right now
        failed,   // the connection is broken
    };
    // Writes the frames that fill() has taken. Never blocks.
    outcome write(int socket) noexcept;

  private:
    void gather(session& from, path which);
    void append(const void* bytes, std::size_t size, std::shared_ptr<const std::byte[]> owner);

    std::vector<std::byte> copies_;  // headers and small payloads; never reallocated
    std::vector<iovec> pieces_;
    std::vector<std::shared_ptr<const std::byte[]>> owners_;
    std::size_t next_ = 0;  // index of the next piece to write
};

}  // namespace diskhb::channels
