// SPDX-License-Identifier: BSD-3-Clause
// Probes the other nodes' network addresses, answers their probes, and lets a network_judge judge
// each address. Use only on its loop's thread.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "plugin/sensor/flow_judge.hpp"
#include "plugin/sensor/probe_socket.hpp"
#include "plugin/traffic/keys/peer_config.hpp"

namespace diskhb::ringd {

struct network_finding {
    peer_path path;
    network_verdict verdict;
    bool is_unroutable = false;  // the kernel had no route for the last probe
    std::string error;           // why the socket cannot be opened; usually empty
    // Set by path_service: the network flaps or drops large packets, and the ring can replace it.
    bool is_avoided = false;
    // Set by flow_watch: how Corosync's packets fare, and by which interface they leave.
    flow_verdict flow{};
    std::string interface {};
    bool is_drilled = false;  // knet's pings may pass, although all else is dropped
};
using network_findings = std::map<net::ip_address, network_finding>;  // by the peer's address

class network_watch {
  public:
    // Gets the datagrams for which peer_probe::tests_firewalls(); they are not answered here.
    using firewall_listener = std::function<void(const peer_probe&)>;

    network_watch(boost::asio::io_context& loop, firewall_listener on_firewall_test);
    ~network_watch();
    network_watch(const network_watch&) = delete;
    network_watch& operator=(const network_watch&) = delete;

    // Addresses that remain keep their state. `tests_size`: send large probes too.
    void set_paths(const std::vector<peer_path>& paths, std::uint16_t port, bool tests_size);
    // Call every network_judge::probe_interval.
    void probe(const std::function<bool(const peer_path&)>& is_down_for_knet);
    // Leaves out candidates that have never answered.
    network_findings findings() const;
    std::uint16_t port() const noexcept { return port_; }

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
        std::array<std::uint64_t, rounds_timed> sent_ns{};
        std::uint32_t large_bytes = 0;
        bool is_unroutable = false;
        bool may_rest = false;
        bool is_invited = false;  // a probe of the other node has arrived
    };

    bool is_due(const watched& each, bool is_node_in_doubt) const noexcept;
    void keep_sockets();
    void take(const probe_arrival& arrival);

    boost::asio::io_context& loop_;
    const firewall_listener on_firewall_test_;
    const std::uint32_t life_;
    std::uint16_t port_ = 0;
    bool tests_size_ = false;
    unsigned rounds_ = 0;
    std::map<net::ip_address, watched> paths_;                          // by the peer's address
    std::map<net::ip_address, std::shared_ptr<probe_socket>> sockets_;  // by our address
    std::map<net::ip_address, std::string> socket_errors_;
};

}  // namespace diskhb::ringd
