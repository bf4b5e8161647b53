// SPDX-License-Identifier: BSD-3-Clause
// Broadcasts a node's call sign in Ethernet frames, for which no switch or hypervisor answers
// (doc/design/path-choice.md, "Hearing"). Never blocks; needs CAP_NET_RAW. Not thread-safe.
#pragma once

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "base/owned_fd.hpp"

namespace diskhb::net {

class frame_socket {
  public:
    static constexpr std::uint16_t type = 0x88b5;  // IEEE 802's first one for local use
    static constexpr unsigned read_most = 4096;    // frames in one call

    frame_socket();

    void send(int interface_index, std::uint32_t call_sign);
    // The call signs that have come since the last call, each with the index of its interface.
    std::vector<std::pair<int, std::uint32_t>> heard();

  private:
    owned_fd fd_;
};

// On a packet socket of the type SOCK_DGRAM. A frame that cannot be sent is lost.
void broadcast(int fd, int interface_index, std::uint16_t type, std::span<const std::byte> bytes);

}  // namespace diskhb::net
