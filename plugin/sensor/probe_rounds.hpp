// SPDX-License-Identifier: BSD-3-Clause
// Decides which addresses of the other nodes are probed, and which probes are answered, and lets a
// network_judge judge each address. A pure state machine; not thread-safe.
#pragma once

#include <functional>
#include <map>

#include "plugin/sensor/flow_judge.hpp"
#include "plugin/sensor/peer_probe.hpp"
#include "plugin/traffic/keys/peer_config.hpp"

namespace diskhb::ringd {

struct network_finding {
    peer_path path;
    network_verdict verdict;
    bool is_unroutable = false;  // the kernel had no route for the last probe
    std::string error;           // why the socket cannot be opened; usually empty
    // Set by path_core: the network flaps or drops large packets, and the ring can replace it.
    bool is_avoided = false;
    // Set by flow_watch: how Corosync's packets fare, and by which interface they leave.
    flow_verdict flow{};
    std::string interface {};
    bool is_drilled = false;  // knet's pings may pass, although all else is dropped
};
using network_findings = std::map<net::ip_address, network_finding>;  // by the peer's address

// What follows a probe in a datagram: two numbers of 4 bytes, little-endian, then zeros. Zero in
// probes.
struct probe_trailer {
    std::uint32_t held_us = 0;  // from the arrival of the probe until its reply was sent
    std::uint32_t life = 0;     // differs after each start of the answering diskhbd
};

struct probe_arrival {
    peer_probe probe;
    probe_trailer trailer;
    std::chrono::nanoseconds waited{0};  // in the socket
};

class probe_rounds {
  public:
    using time = std::chrono::nanoseconds;

    struct order {
        peer_probe small;
        std::optional<peer_probe> large{};
        std::uint32_t large_bytes = 0;
    };
    struct dispatch {
        time at{0};
        bool is_unroutable = false;
        bool is_too_large = false;  // for our own MTU
    };
    struct lookups {
        std::function<bool(const peer_path&)> is_down_for_knet;
        std::function<std::uint32_t(const peer_path&)> datagram_bytes_most;
    };

    // `random` gives the first tokens, and the number of this life.
    explicit probe_rounds(std::function<std::uint64_t()> random);

    // Addresses that remain keep their state. `tests_size`: send large probes too.
    void set_paths(const std::vector<peer_path>& paths, bool tests_size);
    // Whether the next round looks up sizes. That is once a second.
    bool is_upkeep() const noexcept;
    // Call every network_judge::probe_interval, and then take_dispatch() for each order.
    std::vector<order> begin_round(const lookups& host);
    void take_dispatch(const order& sent, const dispatch& how);

    // Whether the datagram is between the two addresses of a path.
    bool knows(const peer_probe& probe) const;
    // Returns the reply, if one is due. REQUIRES: knows(arrival.probe).
    std::optional<probe_arrival> take(const probe_arrival& arrival, time now);

    // Leaves out candidates that have never answered.
    network_findings findings() const;

  private:
    // So many found paths are probed at each interval. The others rest while all is well.
    static constexpr unsigned found_awake_most = 8;
    // Replies to older probes are too late to time.
    static constexpr std::size_t rounds_timed = 64;

    struct watched {
        peer_path path;
        network_judge judge{};
        std::uint64_t first_token = 0;  // random, so that a reply to an earlier life counts nothing
        std::uint64_t round = 0;
        std::array<time, rounds_timed> sent_at{};
        std::uint32_t large_bytes = 0;
        bool is_unroutable = false;
        bool may_rest = false;
        bool is_invited = false;  // a probe of the other node has arrived
    };

    bool is_due(const watched& each, bool is_node_in_doubt) const noexcept;

    std::function<std::uint64_t()> random_;
    std::uint32_t life_;
    bool tests_size_ = false;
    unsigned rounds_ = 0;
    std::map<net::ip_address, watched> paths_;  // by the peer's address
};

}  // namespace diskhb::ringd
