// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/cib/leftovers.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "plugin/pacemaker/cib/pacemaker_nodes.hpp"

namespace diskhb::pacemaker {

std::optional<std::string> leftover_standby(const xml_node& cib, std::uint32_t own_id,
                                            bool has_network) {
    const auto xpath = our_standby_xpath(own_id);
    if (!cib.has(xpath)) {
        return std::nullopt;
    }
    const bool has_successor = std::ranges::any_of(
        members_in(cib), [&](std::uint32_t node_id) { return !is_in_standby(cib, node_id); });
    return has_network || !has_successor ? std::optional(xpath) : std::nullopt;
}

// Pacemaker's tools change a property where they find it, so our set may have the owner's value.
std::optional<std::string> leftover_delay(const xml_node& cib) {
    constexpr const char* set = "/cib/configuration/crm_config/*[@id='diskhb-fencing']";
    constexpr const char* pair = "nvpair[@id='diskhb-fencing-delay'][@value='400ms']";
    for (const auto& xpath :
         {fmt::format("{}[count(*)=count({})]", set, pair), fmt::format("{}/{}", set, pair)}) {
        if (cib.has(xpath) && std::ranges::none_of(members_in(cib), [&](std::uint32_t node_id) {
                return cib.has(our_standby_xpath(node_id));
            })) {
            return xpath;
        }
    }
    return std::nullopt;
}

}  // namespace diskhb::pacemaker
