// SPDX-License-Identifier: BSD-3-Clause
// Broadcasts a node's call sign in Ethernet frames, for which no switch or hypervisor answers
// (doc/design/path-choice.md, "Hearing"). Never blocks; needs CAP_NET_RAW. Not thread-safe.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/owned_fd.hpp"

namespace diskhb::net {

class frame_socket {
  public:
    frame_socket();

    void send(int interface_index, std::uint32_t call_sign);
    // The call signs that have come since the last call, each with the index of its interface.
    std::vector<std::pair<int, std::uint32_t>> heard();

  private:
    owned_fd fd_;
};

}  // namespace diskhb::net
