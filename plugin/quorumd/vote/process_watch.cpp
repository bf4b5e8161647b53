// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorumd/vote/process_watch.hpp"

#include <fmt/format.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <unistd.h>

#include <fstream>
#include <utility>

#include "base/content_of.hpp"

namespace diskhb::quorumd {

using boost::system::error_code;

bool process_watch::follow(const std::string& pid_file, const std::string& name) {
    error_code ignored;
    (void)ended_.close(ignored);
    pid_t pid = 0;
    std::ifstream(pid_file) >> pid;
    if (pid <= 0) {
        return false;
    }
    // Use syscall(2), because <sys/pidfd.h> in glibc 2.36 cannot be included from C++.
    const int fd = static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
    if (fd < 0) {
        return false;
    }
    ended_.assign(fd);
    // Check the name after opening the pidfd, because the pid might have been reused before that.
    if (content_of(fmt::format("/proc/{}/comm", pid)) != name + "\n") {
        (void)ended_.close(ignored);
        return false;
    }
    return true;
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
