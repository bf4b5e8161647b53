// SPDX-License-Identifier: BSD-3-Clause
// All that diskhbd and the unit beside Pacemaker tell each other. Plain values.
#pragma once

#include <boost/describe/enum.hpp>
#include <optional>
#include <set>
#include <string>

#include "plugin/paths/policy/keepable_interfaces.hpp"

namespace diskhb::paths {

// Where this node stands in an outage.
enum class outage_phase {
    none,
    elsewhere,  // it has its network, but misses a running node there
    carried,    // it lacks its network, and is a member only thanks to the ring
    parted      // it lacks its network without that help, or the partitions have yet to merge
};
BOOST_DESCRIBE_ENUM(outage_phase, none, elsewhere, carried, parted)

struct network_outlook {
    bool is_cut_off = false;
    outage_phase phase = outage_phase::none;
    std::optional<keepable_interfaces> keepable{};  // unset while the facts are unknown

    bool operator==(const network_outlook&) const = default;
};

// What becomes of the services when an interface loses its carrier.
struct carrier_facts {
    std::set<std::string> kept{};      // the interfaces whose addresses NetworkManager keeps for us
    std::set<std::string> watchers{};  // the resources that fail without a carrier
    bool are_watchers_unknown = false;

    bool may_be_watched() const noexcept { return are_watchers_unknown || !watchers.empty(); }
};

// diskhb-attributes keeps these files. The first exists while Pacemaker starts no service without
// quorum, and the others have the names of carrier_facts.
inline constexpr const char* needs_quorum_mark = "/run/diskhb-attributes/needs-quorum";
inline constexpr const char* kept_addresses_mark = "/run/diskhb-attributes/kept-addresses";
inline constexpr const char* carrier_watchers_mark = "/run/diskhb-attributes/carrier-watchers";

}  // namespace diskhb::paths
