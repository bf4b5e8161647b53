// SPDX-License-Identifier: BSD-3-Clause
// Notices when Corosync begins to form a new membership, which only its statistics show (stats.srp
// in cmap_keys(7)). Like settings_watch, it must not run on the thread that polls. Use only on the
// io_context's thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <optional>

#include "base/clock.hpp"
#include "plugin/corosync/cmap.hpp"
#include "plugin/quorumd/lease/timing.hpp"

namespace diskhb::quorumd {

class gather_watch {
  public:
    using listener = std::function<void(std::uint64_t due_ns)>;  // see gather_has_begun

    gather_watch(boost::asio::io_context& context, const clock& time, listener on_gather);
    void set_consensus(milliseconds consensus) noexcept { consensus_ = consensus; }

  private:
    struct reading {
        std::uint64_t gathers = 0;
        std::uint64_t memberships = 0;
    };

    void look();
    std::optional<reading> read();

    const clock& clock_;
    listener on_gather_;
    boost::asio::steady_timer timer_;
    corosync::cmap statistics_;
    milliseconds consensus_{0};
    std::optional<reading> last_;  // unset while not connected
};

}  // namespace diskhb::quorumd
