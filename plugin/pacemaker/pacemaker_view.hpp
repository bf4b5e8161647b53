// SPDX-License-Identifier: BSD-3-Clause
// What Pacemaker knows, as of the last query of the CIB. Main thread only.
#pragma once

#include <set>

#include "plugin/model/pacemaker_resources.hpp"
#include "plugin/pacemaker/cib_connection.hpp"
#include "plugin/pacemaker/tool_run.hpp"

namespace diskhb::pacemaker {

class pacemaker_view {
  public:
    // What each turn of the loop needs is read only once.
    struct snapshot {
        model::xml_node cib{""};
        std::optional<std::string> ring_socket{};
        std::set<std::uint32_t> in_our_standby{};
        std::multimap<std::string, std::string> virtual_addresses{};
        std::vector<model::degraded_result> degraded{};  // on this node
    };

    // Queries if the CIB has changed, and the last query is older than `pause`. These return false
    // if Pacemaker does not answer.
    bool follow(moment pause);
    bool renew();

    const snapshot& latest() const noexcept { return latest_; }
    // Where the resources run, and which are managed, depends on rules that only Pacemaker's
    // scheduler knows, and its library is not for others. So this runs crm_mon after a change.
    const model::xml_node& state();
    void forget_state() { state_.reset(); }
    bool is_idle() const;
    std::uint32_t own_id() const noexcept { return own_id_; }
    cib_connection& connection() noexcept { return connection_; }

  private:
    cib_connection connection_;
    snapshot latest_;
    std::optional<model::xml_node> state_;
    std::uint32_t own_id_ = 0;
    moment queried_at_{0};
    moment state_at_{0};
    bool is_known_ = false;
};

}  // namespace diskhb::pacemaker
