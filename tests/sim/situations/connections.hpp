// SPDX-License-Identifier: BSD-3-Clause
// A TCP connection between the first two nodes on each of their networks, as a database has for its
// replica, and the record of its losses.
#pragma once

#include "daemon.hpp"

namespace diskhb::situations {

class connections {
  public:
    explicit connections(const daemon_surroundings& around) : around_(around), at_(around.at) {}

    void step() {
        if (at_.now < 0s) {
            return;
        }
        auto& absences = at_.record.absences;
        const bool was_absent = !absences.empty() && absences.back().second == never;
        const bool is_absent = !at_.runs(0) || !at_.runs(1);
        if (is_absent && !was_absent) {
            absences.emplace_back(at_.now, never);
        } else if (was_absent && !is_absent) {
            absences.back().second = at_.now;
        }
        are_served_ = true;
        for (unsigned network = 0; network < at_.the.networks.size(); ++network) {
            if (!around_.wires.is_for_guests(network)) {
                note(network, is_absent ? 0 : 1 - odds(0, 1, network) * odds(1, 0, network));
            }
        }
    }

    bool are_served() const { return are_served_; }

  private:
    double odds(unsigned from, unsigned to, unsigned network) const {
        const simulated_daemon* const sender = around_.daemons[from].get();
        if (sender != nullptr && sender->routes_to_ring(plan_.of(to, network))) {
            return sender->tunnels_to(to, network) ? 1 : 0;
        }
        return around_.wires.has_address(to, network)
                   ? around_.wires.odds(from, to, network, packet::client)
                   : 0;
    }
    void note(unsigned network, double share) {
        auto& losses = at_.record.between[at_.the.networks[network]];
        if (share == 0) {
            return;
        }
        are_served_ = false;
        if (losses.empty() || losses.back().end != at_.now || losses.back().share != share) {
            losses.push_back({at_.now, at_.now, share});
        }
        losses.back().end += tick;
    }

    const daemon_surroundings& around_;
    stage& at_;
    address_plan plan_{at_.the, around_.wires};
    bool are_served_ = true;
};

}  // namespace diskhb::situations
