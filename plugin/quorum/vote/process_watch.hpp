// SPDX-License-Identifier: BSD-3-Clause
// Reliably detects that another process has exited, which a broken connection does not prove. Uses
// a pidfd (pidfd_open(2)), which needs neither privileges nor /proc. Runs on the thread of its
// io_context.
#pragma once

#include <sys/types.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <functional>

namespace diskhb::quorumd {

class process_watch {
  public:
    explicit process_watch(boost::asio::io_context& loop) : ended_(loop) {}

    // Watches this process instead of any previous one. If its id has been reused meanwhile, the
    // end is reported late, but never early.
    boost::system::error_code follow(pid_t pid);
    bool is_watching() const { return ended_.is_open(); }
    // Calls `call` when the watched process has exited. Does nothing if no process is watched.
    void when_ended(std::function<void()> call);

  private:
    boost::asio::posix::stream_descriptor ended_;  // pidfd; readable once the process has exited
};

}  // namespace diskhb::quorumd
