// SPDX-License-Identifier: BSD-3-Clause
// Carries out rules::attribute_policy for each of diskhb's resources: runs diskhb for the values,
// and attrd_updater to write them. Main thread only.
#pragma once

#include <spdlog/fwd.h>

#include <list>

#include "plugin/pacemaker/policy/pause_watch.hpp"
#include "plugin/pacemaker/unit/pacemaker_view.hpp"

namespace diskhb::pacemaker {

class attribute_writer {
  public:
    attribute_writer(boost::asio::io_context& loop, spdlog::logger& log, pacemaker_view& view);

    void step(const paths::network_outlook& outlook);
    // For a short time only, since the loop turns quickly meanwhile.
    bool is_writing() const;
    bool is_reading() const;

  private:
    // All resources of one agent with the same prefix, of which a node runs one at most.
    struct attribute_set {
        std::vector<agent_resource> resources;  // none after they have been deleted
        agent_in_cib agent;
        attribute_policy policy;
        std::optional<tool_run> reading;
        std::string problem;  // of the last reading
    };

    void follow_configuration();
    // Returns whether something waits for an idle Pacemaker.
    bool step(attribute_set& set, bool is_idle);
    bool is_active(const attribute_set& set) const;
    void take_reading(attribute_set& set);
    void write(const attribute_write& order);
    void collect_writes();

    boost::asio::io_context& loop_;
    spdlog::logger& log_;
    pacemaker_view& view_;
    pause_watch pause_;
    paths::network_outlook outlook_;
    std::map<std::pair<agent_kind, std::string>, attribute_set> sets_;
    unsigned long snapshot_number_ = 0;
    bool needs_idle_ = false;
    std::list<tool_run> writes_;
    moment written_at_{0};
    std::string write_problem_;
};

}  // namespace diskhb::pacemaker
