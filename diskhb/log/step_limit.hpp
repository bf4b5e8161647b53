// SPDX-License-Identifier: BSD-3-Clause
// Sanity check for two table blocks of the same incarnation.
#pragma once

#include <cstdint>

#include "format/table_block.hpp"
#include "log/sequence.hpp"

namespace diskhb::log {

// Maximum advance of a log between two blocks seen by a reader. Signed distances are meaningless
// beyond this limit, which a writer would need centuries to reach.
inline constexpr std::uint64_t step_most = std::uint64_t{1} << 62;

// Whether a reader may find `later` after it has read `earlier`: `later` is from another
// incarnation, is an older block that the device returned again, or has advanced by at most
// step_most.
constexpr bool can_follow(const format::table_header& earlier,
                          const format::table_header& later) noexcept {
    return later.incarnation != earlier.incarnation || before(later.sequence, earlier.sequence) ||
           (later.sequence - earlier.sequence <= step_most &&
            later.head - earlier.head <= step_most);
}

}  // namespace diskhb::log
