// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/vote/process_watch.hpp"

#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

namespace diskhb::quorumd {

using boost::system::error_code;

error_code process_watch::follow(pid_t pid) {
    error_code error;
    (void)ended_.close(error);
    // Use syscall(2), because <sys/pidfd.h> in glibc 2.36 cannot be included from C++.
    const int fd = static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
    if (fd < 0) {
        return {errno, boost::system::system_category()};
    }
    ended_.assign(fd);
    return {};
}

void process_watch::when_ended(std::function<void()> call) {
    if (!ended_.is_open()) {
        return;
    }
    ended_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                      [call = std::move(call)](const error_code& error) {
                          if (!error) {
                              call();
                          }
                      });
}

}  // namespace diskhb::quorumd
