// SPDX-License-Identifier: BSD-3-Clause
// What this node can tell about its own networks without another node: who uses them, their
// carrier, and whether a host outside the cluster answers. Main thread only.
#pragma once

#include "plugin/config/ring_config.hpp"
#include "plugin/net/network_use.hpp"
#include "plugin/ringd/choice/path_policy.hpp"

namespace diskhb::ringd {

struct port_report {
    own_network network;
    net::port_users users = net::port_users::unknown;
    std::string reason;
};

class port_watch {
  public:
    // The references must outlive the watch. `served_nodes_alone`: for an earlier diskhbd.
    port_watch(const daemon_config& config, net::netlink& kernel, bool served_nodes_alone);

    // Call every 100 ms, with this node's addresses on Corosync's networks. `is_in_doubt`: the
    // network to a living node is silent. Otherwise questions are rare.
    port_report step(const std::set<net::ip_address>& own, bool is_in_doubt);

    // For port_evidence, which shares the readings and the questions.
    const net::host_network* host() const noexcept { return is_current_ ? &host_ : nullptr; }
    unsigned readings() const noexcept { return readings_; }
    void read_soon() noexcept { is_reading_due_ = true; }
    std::set<net::ip_address> addresses_of_nodes() const;
    // Does nothing if that host has just been asked. Returns false if this process may not ask.
    bool ask(const net::witness& whom);
    bool has_answer_from(const std::vector<net::witness>& any) const;  // in this step
    unsigned hosts_asked_by_arp() const;                               // at present

  private:
    // Hosts of which one must answer. One is asked at a time, and the next if it is silent.
    struct inquiry {
        static constexpr unsigned lost_after = 3;
        std::vector<net::witness> witnesses{};
        std::size_t turn = 0;
        unsigned unanswered = 0;
        bool has_answered = false;

        bool is_lost() const noexcept { return unanswered > lost_after; }
        void take(std::vector<net::witness> fresh, bool is_faulty);
    };

    bool has_news();
    void read_host(bool is_in_doubt);
    std::vector<net::witness> way_to_qnetd();
    void inquire(inquiry& whom, bool is_in_doubt);

    const daemon_config& config_;
    net::netlink& kernel_;
    owned_fd events_;
    net::neighbour_socket socket_;
    std::set<net::ip_address> own_;
    net::host_network host_;
    port_report report_;
    inquiry gateway_;
    inquiry other_network_;
    inquiry qnetd_;  // or the gateway to it
    std::vector<net::station> answers_;
    std::map<std::pair<int, net::ip_address>, unsigned> asked_at_;
    unsigned steps_ = 0;
    unsigned readings_ = 0;
    bool is_reading_due_ = false;
    bool is_current_ = false;
    bool was_in_doubt_ = false;
    bool has_carrier_ = true;
    bool has_other_carriers_ = true;
};

}  // namespace diskhb::ringd
