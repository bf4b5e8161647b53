// SPDX-License-Identifier: BSD-3-Clause
// What the relay can do for one interface of this host. A plain value.
#pragma once

#include <string>

namespace diskhb::cli {

struct relay_interface {
    std::string name;
    std::string why_not_covered{};
    // The network manager that would remove its addresses with the carrier, and how to stop that.
    std::string withdrawn_by{};
    std::string setting{};

    std::string withdrawal() const {
        return withdrawn_by + " removes the addresses of " + name +
               " when its cable is pulled, so the relay cannot keep its services";
    }
};

}  // namespace diskhb::cli
