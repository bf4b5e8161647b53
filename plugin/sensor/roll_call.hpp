// SPDX-License-Identifier: BSD-3-Clause
// Looks for other signs of hosts whose probes are not answered. Without Corosync, only those can
// tell a lost network from a firewall that drops the probes. Main thread only.
#pragma once

#include <map>

#include "plugin/net/host_listener.hpp"
#include "plugin/net/network_use.hpp"
#include "plugin/sensor/host_signs.hpp"
#include "plugin/sensor/probe_rounds.hpp"
#include "plugin/sensor/question.hpp"

namespace diskhb::sensor {

class roll_call {
  public:
    // Call every 100 ms. Returns the signs by the address of each silent host.
    std::map<net::ip_address, host_signs> step(const net::host_network& host,
                                               const network_findings& findings,
                                               std::span<const answer> answers,
                                               question_list& questions);

  private:
    struct silent_host {
        host_signs signs;
        unsigned missed = 0;
        unsigned steps = 0;
        net::host_listener pings{net::host_listener::protocol::echo};
        net::host_listener tcp{net::host_listener::protocol::tcp};
        net::host_listener udp{net::host_listener::protocol::udp};

        void listen(const net::host_listener::way& way);
    };

    void call(const net::host_network& host, const std::vector<ringd::peer_path>& paths,
              std::span<const answer> answers, question_list& questions);

    std::map<net::ip_address, silent_host> silent_;
    unsigned steps_ = 0;
};

}  // namespace diskhb::sensor
