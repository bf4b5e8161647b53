// SPDX-License-Identifier: BSD-3-Clause
// Tells the journal and diskhbd of standbys and fencings, as rules::action_episodes finds them.
// Main thread only.
#pragma once

#include "plugin/pacemaker/policy/action_episodes.hpp"
#include "plugin/pacemaker/unit/episode_sender.hpp"
#include "plugin/pacemaker/unit/fencing_reader.hpp"
#include "plugin/pacemaker/unit/standby_keeper.hpp"

namespace diskhb::pacemaker {

class action_reporter {
  public:
    action_reporter(boost::asio::io_context& loop, spdlog::logger& log, const pacemaker_view& view,
                    const standby_keeper& keeper);

    // `diskhbd` is null in a cluster without ocf:diskhb:ring.
    void step(const diskhbd_link* diskhbd);
    bool is_waiting() const noexcept { return reader_.is_reading() || sender_.is_sending(); }

  private:
    rules::pacemaker_facts facts(const diskhbd_link* diskhbd, std::int64_t now_ms) const;
    void send(const diskhbd_link* diskhbd);
    void remember();

    spdlog::logger& log_;
    const pacemaker_view& view_;
    const standby_keeper& keeper_;
    fencing_reader reader_;
    rules::action_episodes episodes_;
    episode_sender sender_;
    moment contact_since_{0};  // with diskhbd, when all episodes were last sent
    rules::action_memory remembered_;
    std::string memory_problem_;
};

}  // namespace diskhb::pacemaker
