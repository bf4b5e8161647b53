// SPDX-License-Identifier: BSD-3-Clause
// Carries out the orders of rules::standby_policy. Main thread only.
#pragma once

#include "plugin/pacemaker/cib/pacemaker_nodes.hpp"
#include "plugin/pacemaker/unit/diskhbd_link.hpp"
#include "plugin/pacemaker/unit/pacemaker_view.hpp"
#include "plugin/pacemaker/unit/transition_delay.hpp"

namespace diskhb::pacemaker {

class standby_keeper {
  public:
    standby_keeper(boost::asio::io_context& loop, spdlog::logger& log, pacemaker_view& view,
                   const rules::standby_policy::deadline_map& former)
        : loop_(loop), log_(log), view_(view), delay_(log, view), policy_(former) {}

    // Before step() or retire().
    void follow_fencings();
    // Returns the word for diskhbd; none while it waits for crm_mon. While attributes are being
    // written, no standby begins or ends.
    std::optional<rules::manager_state> step(diskhbd_link& diskhbd, bool is_writing);
    // For a node whose services do not follow the network.
    void retire();
    const rules::standby_policy& policy() const noexcept { return policy_; }
    // As of the last decision; unset while no node gives up.
    const std::optional<model::pacemaker_nodes>& nodes() const noexcept { return nodes_; }

  private:
    std::optional<model::pacemaker_nodes> read_nodes(const model::xml_node& state,
                                                     const rules::node_roles& seen);
    void log_reasons(const rules::standby_decision& decision, const model::pacemaker_nodes& nodes);
    void give(rules::standby_order order, const model::pacemaker_nodes& nodes);
    void fence(std::uint32_t node_id, const model::pacemaker_nodes& nodes);
    void tell(const std::string& event, const std::string& problem);

    boost::asio::io_context& loop_;
    spdlog::logger& log_;
    pacemaker_view& view_;
    transition_delay delay_;
    rules::standby_policy policy_;
    std::optional<model::pacemaker_nodes> nodes_;
    std::vector<rules::standby_reasons> logged_;
    std::map<std::uint32_t, tool_run> fencings_;
    moment write_at_{0};
    std::string last_failure_;
};

}  // namespace diskhb::pacemaker
