// SPDX-License-Identifier: BSD-3-Clause
// Tells the journal and diskhbd of fencings, as rules::action_episodes finds them, and diskhbd of
// the resources that Pacemaker stops or this unit cleans up. Main thread only.
#pragma once

#include "plugin/pacemaker/policy/action_episodes.hpp"
#include "plugin/pacemaker/unit/diskhbd_link.hpp"
#include "plugin/pacemaker/unit/episode_sender.hpp"
#include "plugin/pacemaker/unit/fencing_reader.hpp"
#include "plugin/pacemaker/unit/pacemaker_view.hpp"

namespace diskhb::pacemaker {

class action_reporter {
  public:
    action_reporter(boost::asio::io_context& loop, spdlog::logger& log, const pacemaker_view& view);

    // `diskhbd` is null in a cluster without ocf:diskhb:ring.
    void step(const diskhbd_link* diskhbd);
    void add_cleanup(const std::string& resource);
    bool is_waiting() const noexcept { return reader_.is_reading() || sender_.is_sending(); }

  private:
    void send(const diskhbd_link* diskhbd);
    void remember();

    spdlog::logger& log_;
    const pacemaker_view& view_;
    fencing_reader reader_;
    action_episodes episodes_;
    stop_episodes stops_;
    unsigned long query_ = 0;  // the last that stops_ has seen
    episode_sender sender_;
    moment contact_since_{0};  // with diskhbd, when all episodes were last sent
    action_memory remembered_;
    std::string memory_problem_;
};

}  // namespace diskhb::pacemaker
