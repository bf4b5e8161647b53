// SPDX-License-Identifier: BSD-3-Clause
// Tells `diskhb metrics` the level of protection. That program answers HTTP, and so may use neither
// Corosync nor the key. Also tells the commands of this node its record. Runs on the thread of its
// io_context.
#pragma once

#include "plugin/control/finding.hpp"
#include "plugin/daemon/control_server.hpp"
#include "plugin/history/episode_book.hpp"
#include "plugin/host/programs.hpp"

namespace diskhb::status {

class level_server {
  public:
    using record_source = std::function<control::node_record(const history::record_span&)>;

    // Listens beside `socket`, which is diskhbd's. Throws setup_error.
    level_server(boost::asio::io_context& loop, const std::string& config,
                 const std::string& socket, record_source record);

    // The cluster has changed.
    void forget() { valid_until_ = {}; }

  private:
    void serve(const std::string& line, daemon::control_server::answer_function answer);
    void take(daemon::control_server::answer_function answer);
    void finish(const std::string& output);

    boost::asio::io_context& loop_;
    record_source record_;
    daemon::program_call call_;
    std::vector<daemon::control_server::answer_function> waiting_;
    std::string reply_;
    std::chrono::steady_clock::time_point valid_until_;
    std::unique_ptr<daemon::running_program> check_;
    daemon::control_server server_;
};

// The client's side; `unknown` if the watch does not answer in time.
protection ask_level(const std::string& socket);

}  // namespace diskhb::status
