// SPDX-License-Identifier: BSD-3-Clause
// Holds NetworkManager's drop-in while interfaces_to_keep() allows it, and tells diskhbd where it
// is in force. The unit's ExecStopPost ends both. Main thread only.
#pragma once

#include <spdlog/fwd.h>

#include "plugin/pacemaker/unit/tool_run.hpp"
#include "plugin/paths/policy/keepable_interfaces.hpp"

namespace diskhb::pacemaker {

class address_keeper {
  public:
    address_keeper(boost::asio::io_context& loop, spdlog::logger& log);

    void step(const std::optional<paths::keepable_interfaces>& keepable,
              const paths::cluster_guards& guards);
    const std::set<std::string>& kept() const noexcept { return kept_; }

  private:
    enum class drop_in_state { loaded, changed, loading };

    void write(const std::set<std::string>& wanted);
    void end_reload();
    void publish(std::set<std::string> kept);
    void put_off(const std::string& problem);

    boost::asio::io_context& loop_;
    spdlog::logger& log_;
    std::set<std::string> written_;
    std::set<std::string> kept_;  // among those: NetworkManager has confirmed them
    drop_in_state state_ = drop_in_state::loaded;
    std::optional<tool_run> reload_;
    moment retry_at_{0};
    std::string problem_;  // the last one that was logged
};

}  // namespace diskhb::pacemaker
