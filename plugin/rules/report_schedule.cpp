// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/rules/report_schedule.hpp"

#include <utility>

namespace diskhb::rules {

std::optional<std::chrono::seconds> report_schedule::step(const network_outlook& outlook,
                                                          const std::set<std::uint32_t>& in_standby,
                                                          time now) {
    const network_outlook former = std::exchange(former_, outlook);
    if (outlook.nodes_on_ring == 0) {
        early_at_.reset();
    } else if (former.nodes_on_ring == 0) {
        early_at_ = now + early;
    }
    const node_roles seen = outlook.roles.value_or(node_roles());
    bool is_standby_near = false;
    for (const auto& [node_id, role] : seen.roles) {
        const bool is_new = !former.roles || !gives_up(former.roles->of(node_id));
        if (gives_up(role) && is_new && !in_standby.contains(node_id)) {
            early_at_.reset();
            return undampened;
        }
        is_standby_near |= role == node_role::apart;
    }
    if (is_standby_near && early_at_ && now >= *early_at_) {
        early_at_.reset();
        return early;
    }
    if (outlook.is_cut_off != former.is_cut_off) {
        return std::chrono::seconds(0);
    }
    return std::nullopt;
}

}  // namespace diskhb::rules
