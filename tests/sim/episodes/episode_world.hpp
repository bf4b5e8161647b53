// SPDX-License-Identifier: BSD-3-Clause
// A host_world whose nodes also probe each other, keep a membership as totem does, and find and
// list their episodes.
#pragma once

#include "../paths/host_world.hpp"
#include "plugin/paths/episode/episode_finder.hpp"
#include "plugin/paths/episode/episode_journal.hpp"
#include "plugin/paths/episode/episode_list.hpp"

namespace diskhb::paths_sim {

class episode_world : public host_world {
  public:
    static constexpr milliseconds detection = token * 11 / 5;

    // The ring closes, as after the default set-up.
    episode_world(unsigned nodes, std::vector<lan> networks, bool has_network_manager = false);

    void pass(milliseconds duration);
    void switch_off(unsigned node);
    void switch_on(unsigned node, bool with_corosync = true);
    void stop_corosync(unsigned node);
    void end_diskhbd(unsigned node, bool says_so);
    void start_diskhbd(unsigned node);

    std::vector<control::episode> episodes(unsigned node);
    // Those up to that kind, each as "KIND REASON NODE NETWORK", and how it has ended.
    std::vector<std::string> told(unsigned node,
                                  control::episode_kind last = control::episode_kind::node_lost);
    std::string generation(unsigned node) const { return daemons_.at(node).list.generation(); }

    id_set without_volume;
    id_set without_probes;
    std::map<unsigned, std::vector<std::string>> journals;

  private:
    struct process {
        paths::episode_finder finder;
        paths::episode_journal journal;
        paths::episode_list list{"sim"};
        paths::path_input input;
        std::map<std::pair<unsigned, unsigned>, sensor::network_judge> judges;  // by node and lan
        sensor::network_findings findings;
    };

    bool passes(unsigned node, const lan& where);
    void probe(unsigned node);
    void correct(unsigned node, paths::path_input& input);
    void follow_members();
    void find(unsigned node);

    unsigned count_;
    std::map<unsigned, process> daemons_;  // those that run
    id_set off_;
    id_set stopped_;
    std::map<paths::node_pair, milliseconds> linked_at_;  // by knet, over the network
    std::map<paths::node_pair, milliseconds> joined_at_;
    std::mt19937 chance_{2};  // NOLINT(cert-msc32-c,cert-msc51-cpp): each run must be the same
};

}  // namespace diskhb::paths_sim
