// SPDX-License-Identifier: BSD-3-Clause
// One life of diskhb-attributes on one node: NetworkManager's drop-in, the marks for diskhbd, and
// the cleanup. It only reads and acts; each decision is taken by the product's own code.
#pragma once

#include "kernel.hpp"
#include "plugin/pacemaker/policy/outage_cleanup.hpp"
#include "plugin/pacemaker/policy/withheld_losses.hpp"
#include "plugin/paths/policy/network_outlook.hpp"

namespace diskhb::situations {

class attributes_unit {
  public:
    attributes_unit(stage& at, wiring& wires, manager& services, unsigned node)
        : at_(at), wires_(wires), services_(services), node_(node), started_at_(at.now) {}

    // Call at each tick. `told` is null while diskhbd does not run.
    void step(const paths::network_outlook* told);

    const paths::carrier_facts& marks() const { return marks_; }
    bool may_clean_up() const;

  private:
    enum class cleanup_step { simulates, cleans };
    struct cleanup_job {
        pacemaker::cleanup_order order;
        pacemaker::cleanup_effect effect = pacemaker::cleanup_effect::unknown;
        time due_at{0};
        cleanup_step step = cleanup_step::simulates;
    };

    void ask(const paths::network_outlook* told);
    void keep_addresses();
    void end_reload();
    void make_up_losses();
    unsigned networks_of(const std::set<std::string>& interfaces) const;
    std::vector<pacemaker::failure> failures() const;
    std::vector<pacemaker::planned_action> plan(const std::string& resource,
                                                node_set pardoned) const;
    void clean_up();

    stage& at_;
    wiring& wires_;
    manager& services_;
    unsigned node_;
    time started_at_;

    paths::network_outlook outlook_;
    time told_at_ = long_ago;
    time keepable_at_ = long_ago;
    paths::cluster_guards guards_;
    paths::carrier_facts marks_;
    std::set<std::string> written_;
    time reloaded_at_ = never;  // while a reload runs
    pacemaker::withheld_losses withheld_;
    pacemaker::outage_cleanup cleanup_;
    std::optional<cleanup_job> job_;
};

}  // namespace diskhb::situations
