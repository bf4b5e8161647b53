// SPDX-License-Identifier: BSD-3-Clause
// One life of diskhbd on one node. It stands in for the services, which only read and act: each
// decision is taken by the product's own state machines.
#pragma once

#include "kernel.hpp"
#include "outsiders.hpp"
#include "plugin/paths/flow_review.hpp"
#include "plugin/paths/path_core.hpp"
#include "plugin/paths/replay/reason_watch.hpp"
#include "plugin/sensor/sensor_core.hpp"
#include "plugin/traffic/peers/peer_carrier.hpp"
#include "plugin/traffic/relay/relay_broker.hpp"

namespace diskhb::situations {

class simulated_daemon;

struct daemon_surroundings {
    stage& at;
    const wiring& wires;
    const knet& links;
    const totem& rings;
    const quorum& votes;
    const manager& services;
    outsiders& others;
    const by_node<std::unique_ptr<simulated_daemon>>& daemons;  // null if it does not run
};

// What diskhbd keeps in /run.
struct daemon_files {
    diskhb::host::network_record network{};
    std::string subnets{};
};

class simulated_daemon {
  public:
    // `files` must outlive it. It has the volume from `joins_at` on.
    simulated_daemon(const daemon_surroundings& around, ringd::daemon_config config,
                     daemon_files& files, time joins_at);

    // At each tick: all nodes beat, then all read, and then each takes its step.
    void beat();
    void read_beats();
    void step();

    bool has_volume() const;
    const paths::path_outcome& outcome() const { return paths_.outcome(); }

    // manager_watch reads the marks of diskhb-attributes once a second.
    void take_marks(const paths::carrier_facts& marks);
    // Whether `peers` routes the traffic for this address into the ring, and whether that passes
    // it.
    bool routes_to_ring(const net::ip_address& address) const;
    bool tunnels_to(unsigned node, unsigned network) const;

    // A packet of knet that this node sends. Both return whether it arrives, on whichever way.
    bool send_by_ring(unsigned to, bool is_data);
    bool send_by_network(unsigned to, unsigned link, bool is_data, bool arrives);
    bool mutes(unsigned from, unsigned link, bool is_data) const {
        return has(muted_[from], link) || (is_data && has(tokenless_, from));
    }

    // See outsiders::relay_hooks.
    std::optional<outsiders::onward> passes_on(const net::ip_address& address, bool is_proof);
    void hear(unsigned network, const net::neighbour_message& message);

  private:
    friend class recorder;
    using clock_time = std::chrono::nanoseconds;

    struct table_block {
        time written_at = long_ago;
        node_note note{};
        node_set hears = 0;
    };
    struct tapped_flow {
        paths::copy_policy sent;
        notes::receipt_book received{0};
        paths::flow_review review;
        bool may_copy = false;
        std::chrono::nanoseconds copy_until{0};
    };
    struct lent_port {
        int index = 0;
        traffic::port_surroundings around;
        traffic::speech_budget budget;
        traffic::address_claims claims{around, budget};
    };
    struct relayed_way {
        std::uint32_t neighbour = 0;
        time until = long_ago;
    };

    clock_time now() const { return at_.now - long_ago; }
    simulated_daemon* running(unsigned node) const;
    // The other end of the ring, if a message gets there; that is so even while the ring is closed.
    simulated_daemon* over_volume(unsigned node) const;
    simulated_daemon* over_open_ring(unsigned node) const;

    void step_paths();
    void ask_corosync();
    sensor::probe_rounds::dispatch send_probe(const ringd::peer_path& path,
                                              const sensor::probe_datagram& datagram);
    void review_flows(sensor::network_findings& findings);
    void tell_reasons();

    void step_sensor();
    void broadcast(unsigned network, std::uint32_t call_sign);
    void ask(const sensor::outgoing_question& one);

    void step_peers();
    void send_ring_probe(unsigned to, const ringd::peer_probe& probe);
    void survey(const traffic::subnet_actions& todo);

    void step_relay();
    void act(const traffic::relay_broker::port_actions& todo);
    void take_message(unsigned from, const traffic::relay_message& message);
    lent_port* lend(const sensor::network_facts& port);
    void speak(unsigned network, lent_port& port);

    const daemon_surroundings& around_;
    stage& at_;
    address_plan plan_{at_.the, around_.wires};
    ringd::daemon_config config_;
    daemon_files& files_;
    unsigned node_;
    time joins_at_;
    std::uint64_t incarnation_;
    kernel kernel_{at_, around_.wires, around_.services, node_};

    table_block block_;
    by_node<time> heard_at_{};
    std::vector<paths::ring_reading> rings_;

    ringd::link_monitor::answer corosync_;
    paths::carrier_facts carrier_;
    sensor::probe_rounds probes_;
    by_node<std::array<std::unique_ptr<tapped_flow>, knet::links_most>> flows_{};
    notes::packet_mark marks_ = 0;
    paths::path_core paths_{rings_};
    node_set closed_ = 0;    // to Corosync's messages
    node_set unlinked_ = 0;  // to knet's pings
    time carried_for_{0};
    node_set shut_ = 0;  // to all but the relay's proof
    by_node<unsigned> muted_{};
    node_set tokenless_ = 0;
    paths::reason_watch reasons_;
    std::map<std::string, std::string> told_;  // by subject

    sensor::sensor_core sensor_;
    sensor::host_reading reading_;
    std::vector<sensor::answer> next_frames_;
    sensor::snapshot seen_;

    traffic::peer_carrier peers_;
    traffic::carrier_input peer_input_;
    bool has_uncarried_subnet_ = false;

    traffic::relay_broker relay_{config_};
    std::map<unsigned, lent_port> lent_;  // by network
    std::array<relayed_way, networks_most> ways_{};
};

}  // namespace diskhb::situations
