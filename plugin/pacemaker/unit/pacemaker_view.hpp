// SPDX-License-Identifier: BSD-3-Clause
// What Pacemaker knows, as of the last query of the CIB. It never waits for one of Pacemaker's
// tools. Main thread only.
#pragma once

#include "plugin/pacemaker/cib/pacemaker_agents.hpp"
#include "plugin/pacemaker/cib/pacemaker_resources.hpp"
#include "plugin/pacemaker/unit/cib_connection.hpp"
#include "plugin/pacemaker/unit/idle_question.hpp"

namespace diskhb::pacemaker {

class pacemaker_view {
  public:
    // What each turn of the loop needs is read only once.
    struct snapshot {
        xml_node cib{""};
        std::vector<agent_resource> agents{};
        bool is_in_standby = false;  // this node
        std::multimap<std::string, std::string> virtual_addresses{};
        unsigned long number = 0;  // of the query
    };

    explicit pacemaker_view(boost::asio::io_context& loop) : loop_(loop), idle_(loop) {}

    // Begins a turn of the loop: takes what the tools have said.
    void collect();
    // Queries if the CIB has changed, and the last query is older than `pause`. Returns false
    // if Pacemaker does not answer.
    bool follow(moment pause);

    const snapshot& latest() const noexcept { return latest_; }
    // Where the resources run, and which are managed, depends on rules that only Pacemaker's
    // scheduler knows, and its library is not for others. So this runs crm_mon after a change, and
    // returns null until a later turn.
    const xml_node* state();
    // Whether a new transition would do nothing. See idle_question::ask().
    bool is_idle();
    bool is_asking() const noexcept { return id_run_ || state_run_ || idle_.is_open(); }
    std::uint32_t own_id() const noexcept { return own_id_; }
    const cib_connection& connection() const noexcept { return connection_; }

  private:
    bool renew();

    boost::asio::io_context& loop_;
    cib_connection connection_{"diskhb-attributes", cib_use::follow};
    snapshot latest_;
    std::optional<xml_node> state_;
    std::optional<tool_run> state_run_;
    bool has_state_just_come_ = false;
    idle_question idle_;
    std::optional<tool_run> id_run_;
    std::uint32_t own_id_ = 0;
    moment queried_at_{0};
    moment state_at_{0};
    bool is_known_ = false;
};

}  // namespace diskhb::pacemaker
