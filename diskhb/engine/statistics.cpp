// SPDX-License-Identifier: BSD-3-Clause
#include "diskhb/statistics.hpp"

#include <boost/describe/enum.hpp>
#include <boost/describe/enum_to_string.hpp>

namespace diskhb {

BOOST_DESCRIBE_ENUM(ring_state, waiting_for_volume, watching_slot, running, volume_lost, refused,
                    stopped)
BOOST_DESCRIBE_ENUM(peer_state, unknown, alive, late, silent, stopped, unseen)

const char* ring_state_name(ring_state state) noexcept {
    return boost::describe::enum_to_string(state, "unknown");
}

const char* peer_state_name(peer_state state) noexcept {
    return boost::describe::enum_to_string(state, "unknown");
}

}  // namespace diskhb
