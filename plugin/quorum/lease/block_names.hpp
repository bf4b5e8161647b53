// SPDX-License-Identifier: BSD-3-Clause
// The names of the states in a quorum block. They appear in JSON, so an enumerator keeps its name.
#pragma once

#include <boost/describe/enum.hpp>
#include <boost/describe/enum_to_string.hpp>

#include "format/quorum_block.hpp"

namespace diskhb::format {

BOOST_DESCRIBE_ENUM(quorum_state, starting, running, stopped);
BOOST_DESCRIBE_ENUM(heuristics_result, off, passed, failed);
BOOST_DESCRIBE_ENUM(grant_state, none, claimed, accepted, granted, revoked);
BOOST_DESCRIBE_ENUM(vote_state, no, yes, undecided);
BOOST_DESCRIBE_ENUM(volume_set_phase, not_stated, stable, joint, leaving);

template <class Enum, class = boost::describe::describe_enumerators<Enum>>
const char* name_of(Enum value) noexcept {
    return boost::describe::enum_to_string(value, "unknown");
}

}  // namespace diskhb::format
