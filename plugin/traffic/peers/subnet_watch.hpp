// SPDX-License-Identifier: BSD-3-Clause
// Finds the further subnets that `peers` covers, and what keeps the ring from carrying one. Gives
// own_subnets, own_sources and shared_subnets their input, and says when the host must be surveyed.
// A pure state machine, which counts steps of 100 ms; not thread-safe.
#pragma once

#include "plugin/config/ring_config.hpp"
#include "plugin/net/neighbour_packet.hpp"
#include "plugin/sensor/snapshot.hpp"
#include "plugin/traffic/peers/own_sources.hpp"
#include "plugin/traffic/peers/shared_subnets.hpp"
#include "plugin/traffic/peers/subnet_survey.hpp"

namespace diskhb::traffic {

// What has come of the actions since the last step.
struct subnet_input {
    std::optional<subnet_scope> scope{};
    bool is_surveying_scope = false;
    std::optional<filter_verdicts> filters{};
    bool is_surveying_filters = false;
    std::vector<std::pair<int, net::station>> arp_answers{};  // each with its interface
};

struct subnet_actions {
    struct arp_question {
        int interface_index = 0;
        net::station asker;
        net::ip_address whom;
    };

    std::vector<std::pair<std::uint32_t, subnet_list>> lists{};  // send to these nodes
    bool uses_arp = false;                                       // there are candidates
    std::vector<arp_question> questions{};
    // The arguments for survey_scope() and survey_filters(), if these are due.
    std::optional<std::set<net::ip_address>> survey_scope{};
    std::optional<std::vector<surveyed_path>> survey_filters{};
    std::optional<std::string> record{};  // keep it for the next diskhbd
    bool has_new_verdicts = false;        // of verdict_on()
};

class subnet_watch {
  public:
    // The configuration must outlive the watch. `record`: see subnet_actions.
    subnet_watch(const ringd::daemon_config& config, const std::string& record);

    // The nodes or the configured paths may have changed.
    void take_config();
    void take_list(std::uint32_t from, subnet_list list) {
        shared_.take_list(from, std::move(list));
    }
    // A node probes over the ring only where it has reached us, which this node may have forgotten.
    void take_ring_probe(std::uint32_t from, const ringd::peer_probe& probe);
    // `doubted`: the beating nodes to which a configured network is in doubt.
    subnet_actions step(const sensor::snapshot& seen, const subnet_input& input,
                        const std::set<std::uint32_t>& beating,
                        const std::set<std::uint32_t>& doubted);

    // For the surveys: the last tables that the kernel has given.
    std::shared_ptr<const net::host_network> host() const noexcept { return host_; }
    // Those that are found, and the candidates.
    const std::vector<ringd::peer_path>& paths() const;
    filter_verdict verdict_on(const ringd::peer_path& path) const;
    source_state source_of(const ringd::peer_path& path) const {
        return sources_.state_of(path.source);
    }
    // The subnets that paths() does not cover although the nodes may share them, in words: those
    // that look lost now, or all.
    std::vector<std::string> uncovered(bool only_lost) const;
    // "10.1.0.0/24 to node 2 (n2) at 10.1.0.2"
    std::string text_of(const ringd::peer_path& path) const;

  private:
    void look_at_host();
    void follow_sources(std::set<net::ip_address> all);
    void follow_probes(const sensor::snapshot& seen);
    void guess_subnets(const sensor::snapshot& seen);
    void ask_by_arp(const std::vector<net::ip_address>& addresses, const subnet_input& input,
                    subnet_actions& todo);
    void follow_scope(const subnet_input& input, subnet_actions& todo);
    void follow_filters(const subnet_input& input, subnet_actions& todo);
    void add_uncovered_of(std::uint32_t node_id, bool only_lost,
                          std::vector<std::string>& texts) const;
    void remember(const std::string& record);
    std::optional<std::string> new_record();
    const own_subnet* own_at(const net::ip_address& address) const;
    std::string name_of(std::uint32_t node_id) const;

    const ringd::daemon_config& config_;
    std::shared_ptr<const net::host_network> host_;
    own_subnets own_;
    own_sources sources_;
    shared_subnets shared_;
    subnet_list told_;
    std::set<std::uint32_t> beating_;
    std::set<std::uint32_t> doubted_;
    // Interfaces that may lead to a node without a list: whether they look lost.
    std::map<std::string, bool> guessed_;
    std::map<net::ip_address, std::string> interfaces_;  // of our addresses, as last seen

    std::optional<subnet_scope> scope_;
    unsigned scope_due_in_ = 0;
    filter_verdicts filters_;
    std::vector<ringd::peer_path> surveyed_;
    unsigned filters_age_;
    bool has_new_doubt_ = false;
    std::string written_;
    bool has_new_sources_ = false;  // perhaps, since then
    // These follow shared_subnets::revision().
    std::uint64_t written_revision_ = 0;
    mutable std::uint64_t paths_revision_ = 0;
    mutable std::vector<ringd::peer_path> paths_;
};

}  // namespace diskhb::traffic
