// SPDX-License-Identifier: BSD-3-Clause
// What a host shows of the clients on one of its networks.
#pragma once

#include <cstdint>

namespace diskhb::net {

// A later value outranks an earlier one. On-disk format: do not change the values.
enum class client_sign : std::uint8_t {
    none = 0,
    possible = 1,  // anything that a network of the nodes alone would not have
    certain = 2,   // a virtual IP or a guest
};

}  // namespace diskhb::net
