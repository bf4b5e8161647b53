// SPDX-License-Identifier: BSD-3-Clause
// The input of the finder of episodes, and what its rules ask about it. Pure; not thread-safe.
#pragma once

#include "control/ring_status.hpp"
#include "plugin/paths/episode/sign.hpp"
#include "plugin/paths/policy/path_policy.hpp"
#include "plugin/sensor/network_watch.hpp"
#include "plugin/sensor/sensed_network.hpp"

namespace diskhb::paths {

// What the rings show of another node, beside its peer_sight.
struct ring_sight {
    bool is_heard = false;
    bool is_silent = false;    // on a volume that this node reads
    bool has_stopped = false;  // its diskhbd has said so
    bool has_link = false;     // for knet
};

struct volume_sight {
    bool is_read = false;  // by any ring
    bool is_lost = false;  // by any ring
    std::string error{};
    episode_time pending{0};  // if that is I/O which hangs
};

struct episode_input {
    const config::path_rules& rules;
    const path_input& paths;
    const path_decision& decision;
    const sensor::network_findings& findings;
    const std::vector<sensor::network_facts>& networks;
    std::vector<std::uint32_t> members{};  // empty unless Corosync has named them
    std::map<std::uint32_t, ring_sight> rings{};
    volume_sight volume{};
    std::vector<control::relayed_port_status> relayed{};
    std::set<net::ip_address> carried{};  // by `peers`
    episode_time patience{10'000};        // see loss_rules
    bool has_host_list = false;
};

// The way from this node to another over one network.
struct way_sight {
    std::uint32_t node_id = 0;
    std::size_t network = 0;
    const sensor::network_finding* found = nullptr;
    bool is_down = false;    // for knet
    bool is_missed = false;  // by the probes; or by knet, where none has ever passed
    bool is_lossy = false;
    episode_time silent_for{0};
};

// One interface of any node.
struct nic_sight {
    std::uint32_t node_id = 0;
    std::size_t network = 0;  // the index of this node's first interface there
    std::string name;         // empty if this node cannot know it
    notes::network_view view;
    bool lacks_address = false;
};

class scene {
  public:
    // By node id, for those that run Corosync and are heard: since when.
    using life_map = std::map<std::uint32_t, episode_time>;

    scene(const episode_input& facts, const life_map& lives, episode_time at);

    static bool shows_life(const episode_input& input, const peer_sight& peer) noexcept;

    bool runs(std::uint32_t node_id) const { return lives_.contains(node_id); }
    // Whether it beats now, and has run for so long.
    bool has_run_for(std::uint32_t node_id, episode_time least) const;
    // The later of `time` and the start of these nodes.
    episode_time not_before_start(episode_time time, node_pair nodes) const;
    bool is_member(std::uint32_t node_id) const;
    const peer_sight* peer(std::uint32_t node_id) const;
    // What one running node says about another; null if nothing.
    const notes::path_entry* entry(std::uint32_t from, std::uint32_t to) const;
    // The interface of a node on that network; without one, on the first network of Corosync.
    std::string name_on(std::uint32_t node_id, std::optional<std::size_t> network) const;
    std::optional<std::size_t> network_of_link(unsigned link) const;
    // Whether one end of the way is this interface.
    bool ends_at(const way_sight& way, const nic_sight& nic) const {
        return way.network == nic.network && (nic.node_id == own_id || nic.node_id == way.node_id);
    }

    const episode_input& input;
    const episode_time now;
    const std::uint32_t own_id;
    std::vector<way_sight> ways;  // to the nodes that run
    std::vector<nic_sight> nics;  // of this node, and of those

  private:
    std::size_t first_like(std::size_t index) const;
    std::optional<std::size_t> network_of(const ringd::peer_path& path) const;
    const sensor::network_facts* own_with_name(std::uint16_t hash) const;
    void add_way(const sensor::network_finding& found);
    void add_nics(std::uint32_t node_id, const notes::network_report& report);
    void add_own_nic(std::size_t index);

    const life_map& lives_;
};

constexpr episode_time in_ms(std::chrono::nanoseconds time) noexcept {
    return std::chrono::duration_cast<episode_time>(time);
}

}  // namespace diskhb::paths
