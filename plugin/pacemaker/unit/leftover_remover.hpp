// SPDX-License-Identifier: BSD-3-Clause
// Deletes what cib/leftovers.hpp finds. A node of 0.6.0 may write it at any time of an upgrade, and
// the CIB keeps a property while Pacemaker is stopped. Main thread only.
#pragma once

#include <spdlog/fwd.h>

#include "plugin/pacemaker/unit/diskhbd_link.hpp"
#include "plugin/pacemaker/unit/pacemaker_view.hpp"

namespace diskhb::pacemaker {

class leftover_remover {
  public:
    explicit leftover_remover(spdlog::logger& log) : log_(log) {}

    // `diskhbd` is null in a cluster without ocf:diskhb:ring.
    void step(pacemaker_view& view, const diskhbd_link* diskhbd);

  private:
    void remove(pacemaker_view& view, const std::string& xpath, const char* what);

    spdlog::logger& log_;
    moment look_at_{0};
    std::string problem_;
};

}  // namespace diskhb::pacemaker
