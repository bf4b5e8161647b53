// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/leftover_remover.hpp"

#include <spdlog/logger.h>

#include <utility>

#include "plugin/host/network_record.hpp"
#include "plugin/pacemaker/cib/leftovers.hpp"

namespace diskhb::pacemaker {

void leftover_remover::step(pacemaker_view& view, const diskhbd_link* diskhbd) {
    if (this_moment() < look_at_) {
        return;
    }
    look_at_ = this_moment() + std::chrono::seconds(1);
    // The record outlasts the restart of diskhbd that an upgrade brings.
    const bool has_network = !view.latest().is_in_our_standby || diskhbd == nullptr ||
                             (diskhbd->outlook().nodes_on_ring == 0 &&
                              !host::read_network_record(diskhbd->socket()).is_cut_off);
    const xml_node& cib = view.latest().cib;
    if (const auto standby = leftover_standby(cib, view.own_id(), has_network)) {
        remove(view, *standby, "the standby");
    } else if (const auto delay = leftover_delay(cib); delay && view.is_idle()) {
        remove(view, *delay, "the property transition-delay");
    }
}

void leftover_remover::remove(pacemaker_view& view, const std::string& xpath, const char* what) {
    const auto problem = view.connection().remove(xpath);
    if (problem.empty()) {
        log_.info("removed {} that diskhb 0.6.0 has set", what);
    } else if (problem != problem_) {
        log_.error("{} that diskhb 0.6.0 has set stays until the CIB can be written: {}", what,
                   problem);
    }
    problem_ = problem;
}

}  // namespace diskhb::pacemaker
