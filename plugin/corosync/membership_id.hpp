// SPDX-License-Identifier: BSD-3-Clause
// Identifies a membership, as in Corosync's libraries.
#pragma once

#include <cstdint>

namespace diskhb::corosync {

struct membership_id {
    std::uint32_t node_id = 0;  // id of the membership's representative
    std::uint64_t sequence = 0;
};

}  // namespace diskhb::corosync
