// SPDX-License-Identifier: BSD-3-Clause
// A path_world with a usual cluster: its nodes have gateways, and two of them have two_node. It
// begins with services = "stay", so that only the mark follows a fault.
#pragma once

#include "path_world.hpp"

namespace diskhb::paths_sim {

using id_set = std::set<unsigned>;

class service_world : public path_world {
  public:
    static constexpr milliseconds wait = token * 11 / 5;

    explicit service_world(unsigned nodes);

    void use_arbiter(config::quorum_arbiter arbiter);
    void pull(unsigned node, notes::port_state port = notes::port_state::no_carrier);
    void plug(unsigned node);

  private:
    unsigned count_;
    id_set pulled_;
};

}  // namespace diskhb::paths_sim
