// SPDX-License-Identifier: BSD-3-Clause
// All that `peers` decides on one node: which addresses of other nodes the ring carries, and which
// lost subnet it does not. A pure state machine: every peer_policy::step_interval, step(input, now)
// -> actions, and then take_routes(). Not thread-safe.
#pragma once

#include <functional>

#include "plugin/traffic/peers/host_watch.hpp"
#include "plugin/traffic/peers/subnet_watch.hpp"

namespace diskhb::traffic {

// A node that reads our writes on one ring.
struct ring_hearer {
    std::uint32_t node_id = 0;
    std::size_t ring = 0;  // 0: the one with `peers`
    std::chrono::nanoseconds heard_ago{0};
    node_note note{};
};

struct carrier_input {
    sensor::snapshot seen{};
    std::vector<ring_hearer> hearers{};  // in the order of the rings; only if needs_hearers()
    std::set<std::uint32_t> shut_out{};  // the ring passes nothing to these nodes
    subnet_input subnets{};
};

struct carried_path {
    ringd::peer_path path;
    std::uint64_t first_token = 0;
    ringd::peer_policy policy{};
    // The firewall tests that have not come back yet: a probe, and a reply.
    std::array<std::optional<ringd::peer_probe>, 2> injected{};
    sensor::network_finding found{};
    filter_verdict filters{};
    source_state source = source_state::unknown;
    std::size_t ring = 0;  // the best one to the node, as of the last hearers
    bool is_shut_out = false;
    bool uses_ring = false;  // by the policy, even if the node is shut out
    bool wants_ring = false;
    bool is_on_ring = false;    // the kernel has its route
    std::string route_error{};  // while the node is shut out, the last one
    std::uint64_t changes = 0;
    std::chrono::nanoseconds since{0};

    // What the host's filters have against the ring; usually empty.
    std::string obstacle() const;
    // Whether this node may send and accept its traffic over the ring.
    bool is_allowed() const noexcept {
        return filters.opens.empty() && source != source_state::missing;
    }
};

class peer_carrier {
  public:
    using time = std::chrono::nanoseconds;
    static constexpr unsigned steps_per_upkeep = 10;

    // Each pointer to a path lasts until the next step() or take_config().
    struct actions {
        std::vector<std::pair<const ringd::peer_path*, ringd::peer_probe>>
            probes{};                                // send over the ring
        std::vector<const carried_path*> cut_off{};  // see peer_actions::is_cut_off
        bool has_new_paths = false;                  // see probed_paths()
        bool has_to_route = false;
        subnet_actions subnets{};
    };
    struct probe_actions {
        const ringd::peer_path* path = nullptr;  // null: the probe counts nothing
        bool injects = false;  // pass it through the firewall, and on to take_firewall_test()
        std::optional<ringd::peer_probe> reply{};  // send over the ring
    };

    // The configuration must outlive this object, which appends the paths that it finds to
    // config.peers.paths, so that the sensor and the relay treat them as those of peer_addresses.
    // `seed` is random, so that a reply to an earlier diskhbd counts nothing. `record`: see
    // subnet_actions.
    peer_carrier(ringd::daemon_config& config, std::uint64_t seed, const std::string& record = {});

    // Call at the start, and when the configuration has changed. Addresses that remain keep their
    // state.
    void take_config();
    // Reading them is costly, and they matter only if a network is in doubt, or for host_watch.
    bool needs_hearers(const sensor::snapshot& seen) const;
    actions step(const carrier_input& input, time now);
    // `error_of`: why the kernel lacks the route for a path; usually empty. Returns the paths that
    // have changed their way, or have a new error.
    std::vector<const carried_path*> take_routes(
        const std::function<std::string(const ringd::peer_path&)>& error_of, time now);

    // What has come over the ring.
    void take_list(std::uint32_t from, subnet_list list);
    probe_actions take_probe(std::uint32_t from, const ringd::peer_probe& probe, time now);
    // A datagram for which peer_probe::tests_firewalls() has arrived.
    probe_actions take_firewall_test(const ringd::peer_probe& probe, time now);

    // Why the ring does not carry a lost subnet now; empty if it carries them all.
    std::string why_uncarried() const;
    std::string why_off_ring(const carried_path& state) const;
    // By the peer's address.
    const std::map<net::ip_address, carried_path>& paths() const noexcept { return paths_; }
    // Those that network_watch must probe, which include the candidates.
    const std::vector<ringd::peer_path>& probed_paths() const noexcept { return probed_; }
    const subnet_watch& subnets() const noexcept { return subnets_; }
    const host_watch& hosts() const noexcept { return hosts_; }
    // What a host without Corosync tells the others.
    const node_note& note() const noexcept { return note_; }

  private:
    using hearer_map = std::map<std::uint32_t, const ring_hearer*>;

    void take_paths();
    hearer_map choose_rings(const std::vector<ring_hearer>& hearers);
    void follow_subnets(const carrier_input& input, actions& todo);
    void compare_hosts(const sensor::snapshot& seen, const hearer_map& chosen, time now);
    ringd::peer_facts facts_of(const carried_path& state, const corosync::link_report& links) const;
    ringd::link_view view_of(std::uint32_t node_id, std::optional<unsigned> wanted,
                             const corosync::link_report& links) const;
    carried_path* find(const ringd::peer_probe& probe);

    ringd::daemon_config& config_;
    std::uint64_t tokens_;
    host_watch hosts_{config_};
    node_note note_;
    subnet_watch subnets_;
    std::vector<ringd::peer_path> learned_;  // subnets_.paths(), as last applied
    std::vector<ringd::peer_path> probed_;
    std::set<std::uint32_t> beating_;  // up to a second old while all is well
    std::set<std::uint32_t> doubted_;
    std::map<net::ip_address, carried_path> paths_;
    unsigned steps_ = 0;
};

}  // namespace diskhb::traffic
