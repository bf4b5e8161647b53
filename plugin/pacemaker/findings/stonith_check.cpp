// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/findings/stonith_check.hpp"

#include "plugin/pacemaker/findings/cib.hpp"

namespace diskhb::pacemaker {

// Only advice: the owner has chosen it, and is no worse off than without diskhb.
std::optional<finding> check_stonith(const std::string& cib) {
    const auto property = property_against_stonith(cib);
    if (property.empty()) {
        return std::nullopt;
    }
    return finding{finding::severity::advice,
                   "STONITH is disabled, so a lost network risks the same split brain as without "
                   "diskhb",
                   "add a fence device, and set " + property + "=true", fencing_subject};
}

}  // namespace diskhb::pacemaker
