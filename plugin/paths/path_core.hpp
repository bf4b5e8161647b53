// SPDX-License-Identifier: BSD-3-Clause
// All that path_service decides. It turns what the rings, Corosync and the sensor show into the
// input of path_policy, and the policy's decision into what the rest of diskhbd obeys. A pure state
// machine, with one step every 100 ms: look(), then the probes, then decide(). Not thread-safe.
#pragma once

#include <functional>

#include "diskhb/statistics.hpp"
#include "plugin/config/path_config.hpp"
#include "plugin/host/network_record.hpp"
#include "plugin/paths/policy/network_outlook.hpp"
#include "plugin/paths/policy/path_policy.hpp"
#include "plugin/sensor/snapshot.hpp"

namespace diskhb::paths {

constexpr notes::link_set bit_of(unsigned link) noexcept {
    return static_cast<notes::link_set>(1U << link);
}

// The links to this node that knet has connected.
notes::link_set links_up(const ringd::link_monitor::answer& answer, std::uint32_t node_id) noexcept;

inline bool has_corosync(const ringd::link_monitor::answer& answer) noexcept {
    return answer.links.local_node_id != 0;
}

struct ring_reading {
    unsigned link = 0;
    statistics engine{};
    std::uint64_t packets = 0;  // that the host has sent into it
};

// What is known after the probes of a step.
struct path_reading {
    sensor::network_findings findings;
    const sensor::own_states& own;
    std::chrono::nanoseconds own_age{0};  // since the sensor has published it
    bool has_tap = false;
    bool is_drill = false;
    bool has_uncarried_subnet = false;  // it is lost, and `peers` does not replace it
    config::proxmox_state proxmox = config::proxmox_state::none;
    carrier_facts carrier{};
};

struct path_outcome {
    path_input input;
    path_decision decision;
    node_note note;
    host::network_record record;
    network_outlook outlook;
    carrier_facts carrier;             // as read
    std::set<std::uint32_t> partners;  // the other members that the relay may use
    // The ring drops the other traffic of these nodes, and `peers` leaves it on the network.
    std::set<std::uint32_t> shut_out;
    bool asks_corosync = false;
    // These two have lasted long enough to be reported.
    bool is_blind = false;
    bool lacks_subnet = false;
};

class path_core {
  public:
    using time = std::chrono::nanoseconds;
    // Takes the step of the policy, so that it can be recorded.
    using stepper = std::function<const path_decision&(path_policy&, const config::path_rules&,
                                                       const path_input&, time)>;

    // The caller renews `rings` before each look(). They must outlive the core, and keep their
    // links.
    explicit path_core(const std::vector<ring_reading>& rings);

    // Call before the first step.
    void resume(const host::network_record& former, time now);
    void take_config(config::path_config loaded);

    void look(ringd::link_monitor::answer corosync, bool has_manager, time now);

    // With all nodes of Corosync, and the rule that is in force.
    const config::path_config& config() const noexcept { return config_; }
    const ringd::link_monitor::answer& corosync() const noexcept { return corosync_; }
    notes::link_set ring_links() const noexcept { return ring_links_; }
    bool is_down_for_knet(const ringd::peer_path& path) const noexcept;
    // The index of the ring that takes knet's packets to a node, whichever ring knet has chosen.
    std::optional<std::size_t> diversion_to(std::uint32_t node_id) const;
    // The same for duplicates.
    std::optional<std::size_t> copy_ring_to(std::uint32_t node_id) const;
    // See copy_policy::copy_until().
    time copies_until(std::uint32_t node_id, const sensor::network_findings& findings) const;

    // Returns the half of the snapshot that is about the other nodes.
    sensor::peer_states decide(path_reading reading, const stepper& step);
    const path_outcome& outcome() const noexcept { return outcome_; }

  private:
    struct ring_use {
        std::uint64_t packets = 0;
        time used_at{0};
        time wait{0};  // see mean_wait()
    };

    void follow_config(bool has_services);
    void choose_rings();
    std::optional<std::size_t> ring_to(std::uint32_t node_id) const;
    peer_sight sight_of(std::uint32_t node_id, const sensor::network_findings& findings) const;
    sensor::own_network network_of(const path_reading& reading);
    void write_record(const sensor::own_states& own);
    void name_partners();

    const std::vector<ring_reading>& rings_;
    std::vector<ring_use> uses_;  // in the same order
    notes::link_set ring_links_ = 0;
    std::map<std::uint32_t, std::optional<unsigned>> chosen_;  // the link of a ring, by node id
    config::path_config loaded_;
    config::path_config config_;
    ringd::link_monitor::answer corosync_;
    path_policy policy_;
    path_outcome outcome_;
    time now_{0};
    bool has_services_ = false;  // some node has a virtual IP or a guest
    unsigned steps_ = 0;
    unsigned losses_ = 0;
    unsigned uncarried_for_ = 0;  // steps
    unsigned blind_for_ = 0;
};

}  // namespace diskhb::paths
