// SPDX-License-Identifier: BSD-3-Clause
// Decides which addresses of the other nodes are probed, and which probes are answered, and lets a
// network_judge judge each address. A pure state machine; not thread-safe.
#pragma once

#include <functional>
#include <map>

#include "plugin/config/peer_config.hpp"
#include "plugin/sensor/flow_judge.hpp"
#include "plugin/sensor/probe_datagram.hpp"

namespace diskhb::sensor {

struct network_finding {
    ringd::peer_path path;
    network_verdict verdict;
    bool is_unroutable = false;  // the kernel had no route for the last probe
    std::string error;           // why the socket cannot be opened; usually empty
    // Set by path_core: the network flaps or drops large packets, and the ring can replace it.
    bool is_avoided = false;
    // Set by flow_watch: how Corosync's packets fare, and by which interface they leave.
    flow_verdict flow{};
    std::string interface{};
    bool is_drilled = false;  // knet's pings may pass, although all else is dropped
};
using network_findings = std::map<net::ip_address, network_finding>;  // by the peer's address

class probe_rounds {
  public:
    using time = std::chrono::nanoseconds;

    enum class dispatch { sent, unroutable, too_large };  // the last: for our own MTU
    struct surroundings {
        std::function<bool(const ringd::peer_path&)> is_down_for_knet;
        std::function<std::uint32_t(const ringd::peer_path&)> datagram_bytes_most;
        std::function<time()> now;
        // From the path's source to its address, filled up to `least_bytes`.
        std::function<dispatch(const ringd::peer_path&, const probe_datagram&,
                               std::uint32_t least_bytes)>
            send;
    };

    // `random` gives the first tokens, and the number of this life.
    explicit probe_rounds(std::function<std::uint64_t()> random);

    // Addresses that remain keep their state. `tests_size`: send large probes too.
    void set_paths(const std::vector<ringd::peer_path>& paths, bool tests_size);
    // Whether the next round looks up sizes. That is once a second.
    bool is_upkeep() const noexcept;
    // Sends the probes that are due, and answers all that have arrived. Call every
    // network_judge::probe_interval, after take() has got what waits in the sockets.
    void begin_round(const surroundings& host);

    // Whether the datagram is between the two addresses of a path.
    bool knows(const ringd::peer_probe& probe) const;
    // REQUIRES: knows(datagram.probe).
    void take(const probe_datagram& datagram, time arrived_at);

    // Leaves out candidates that have never answered.
    network_findings findings() const;

  private:
    // So many found paths are probed at each interval. The others rest while all is well.
    static constexpr unsigned found_awake_most = 8;
    // Replies to older probes are too late to time.
    static constexpr std::size_t rounds_timed = 64;

    struct owed_answer {
        std::uint64_t token = 0;
        time arrived_at{0};
    };
    struct watched {
        ringd::peer_path path;
        network_judge judge{};
        std::uint64_t first_token = 0;  // random, so that a reply to an earlier life counts nothing
        std::uint64_t round = 0;
        std::array<time, rounds_timed> sent_at{};
        std::uint32_t large_bytes = 0;
        bool is_unroutable = false;
        bool may_rest = false;
        bool is_invited = false;  // a probe of the other node has arrived
        std::vector<owed_answer> owed{};
    };

    bool is_due(const watched& each, bool is_node_in_doubt) const noexcept;
    std::array<probe_answer, 2> answer(watched& each, bool has_probe,
                                       const surroundings& host) const;
    void probe(watched& each, const surroundings& host) const;
    static void take_answer(watched& each, const probe_answer& answer, std::uint32_t life,
                            time arrived_at);

    std::function<std::uint64_t()> random_;
    std::uint32_t life_;
    bool tests_size_ = false;
    unsigned rounds_ = 0;
    std::map<net::ip_address, watched> paths_;  // by the peer's address
};

}  // namespace diskhb::sensor
