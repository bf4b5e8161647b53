// SPDX-License-Identifier: BSD-3-Clause
// Finds the further subnets that `peers` covers, and what keeps the ring from carrying one. Gives
// own_subnets and shared_subnets their input, runs the surveys, and keeps the result in a file for
// the next diskhbd. Main thread only.
#pragma once

#include "plugin/config/ring_config.hpp"
#include "plugin/net/neighbour_socket.hpp"
#include "plugin/sensor/background_job.hpp"
#include "plugin/sensor/snapshot.hpp"
#include "plugin/traffic/peers/shared_subnets.hpp"
#include "plugin/traffic/peers/subnet_survey.hpp"

namespace diskhb::ringd {

class subnet_watch {
  public:
    using send_function = std::function<void(std::uint32_t to, std::span<const std::byte>)>;

    // The configuration must outlive the watch. Reads the file.
    subnet_watch(const daemon_config& config, std::string ring_interface, send_function send);

    // The nodes or the configured paths may have changed.
    void take_config();
    // Ignores all but a subnet_list.
    void take_message(std::uint32_t from, std::span<const std::byte> bytes);
    // A node probes over the ring only where it has reached us, which this node may have forgotten.
    void take_ring_probe(std::uint32_t from, const peer_probe& probe);
    // Call every 100 ms. `doubted`: the beating nodes to which a configured network is in doubt.
    // Returns whether a result of verdict_on() has changed.
    bool step(const snapshot& seen, const std::set<std::uint32_t>& beating,
              const std::set<std::uint32_t>& doubted);

    // Those that are found, and the candidates.
    const std::vector<peer_path>& paths() const;
    filter_verdict verdict_on(const peer_path& path) const;
    // The subnets that paths() does not cover although the nodes may share them, in words: those
    // that look lost now, or all.
    std::vector<std::string> uncovered(bool only_lost) const;
    // "10.1.0.0/24 to node 2 (n2) at 10.1.0.2"
    std::string text_of(const peer_path& path) const;

  private:
    void look_at_host();
    void follow_probes(const snapshot& seen);
    void guess_subnets(const snapshot& seen);
    void ask_by_arp(const std::vector<net::ip_address>& addresses);
    void follow_scope();
    bool follow_filters();
    void add_uncovered_of(std::uint32_t node_id, bool only_lost,
                          std::vector<std::string>& texts) const;
    void read_file();
    void write_file();
    const own_subnet* own_at(const net::ip_address& address) const;
    std::string name_of(std::uint32_t node_id) const;

    const daemon_config& config_;
    const std::string ring_interface_;
    const send_function send_;
    std::shared_ptr<const net::host_network> host_;
    own_subnets own_;
    shared_subnets shared_;
    subnet_list told_;
    std::optional<net::neighbour_socket> arp_;  // only while there are candidates
    std::set<std::uint32_t> beating_;
    std::set<std::uint32_t> doubted_;
    // Interfaces that may lead to a node without a list: whether they look lost.
    std::map<std::string, bool> guessed_;
    std::map<net::ip_address, std::string> interfaces_;  // of our addresses, as last seen

    background_job<subnet_scope> scope_job_{"dhb-subnets"};
    std::optional<subnet_scope> scope_;
    unsigned scope_due_in_ = 0;
    background_job<filter_verdicts> filter_job_{"dhb-filters"};
    filter_verdicts filters_;
    std::vector<peer_path> surveyed_;
    unsigned filters_age_;
    bool has_new_doubt_ = false;
    std::string written_;
    // These follow shared_subnets::revision().
    std::uint64_t written_revision_ = 0;
    mutable std::uint64_t paths_revision_ = 0;
    mutable std::vector<peer_path> paths_;
};

}  // namespace diskhb::ringd
