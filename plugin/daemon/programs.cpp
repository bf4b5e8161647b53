// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/programs.hpp"

#include <fmt/format.h>
#include <sys/mman.h>

#include <cstring>
#include <deque>

#include "base/content_of.hpp"
#include "base/owned_fd.hpp"
#include "base/write_all.hpp"
#include "plugin/daemon/child_process.hpp"

namespace diskhb::daemon {
namespace {

// Input and output are files in memory: they need no disk space, and never block the program.
class running_program {
  public:
    running_program(boost::asio::io_context& loop, const program_call& call,
                    std::chrono::seconds timeout)
        : child_(std::make_shared<child_process>(loop)) {
        if (!input_ || !output_ || !write_all(input_.get(), call.input)) {
            result_.problem = fmt::format("cannot be started: {}", std::strerror(errno));
            return;
        }
        // timeout(1) ends the program if this process is killed. ulimit counts blocks of 512 bytes.
        std::vector<std::string> words{
            "/bin/sh", "-c",
            fmt::format("ulimit -f 131072; exec timeout -s KILL {} \"$@\" <{} >{}",
                        timeout.count() + 5, path_of(input_), path_of(output_)),
            "sh"};
        words.insert(words.end(), call.words.begin(), call.words.end());
        const auto why = child_->start(words, {}, [this](const auto& how) { on_end(how); });
        result_.problem = why.empty() ? fmt::format("no answer within {} s", timeout.count())
                                      : "cannot be started: " + why;
    }

    program_result finish() {
        child_->abandon();
        result_.output = content_of(path_of(output_));
        return std::move(result_);
    }

  private:
    static std::string path_of(const owned_fd& file) {
        return fmt::format("/proc/{}/fd/{}", getpid(), file.get());
    }

    void on_end(const child_process::outcome& how) {
        if (how.signal != 0) {
            result_.problem = fmt::format("ended by a signal: {}", strsignal(how.signal));
            return;
        }
        result_.exit_code = how.exit_code;
        result_.problem = how.exit_code == 0
                              ? ""
                              : fmt::format("exit code {}{}{}", how.exit_code,
                                            how.last_line.empty() ? "" : ": ", how.last_line);
    }

    std::shared_ptr<child_process> child_;
    owned_fd input_{memfd_create("input", MFD_CLOEXEC)};
    owned_fd output_{memfd_create("output", MFD_CLOEXEC)};
    program_result result_;
};

}  // namespace

std::vector<program_result> run_programs(const std::vector<program_call>& calls,
                                         std::chrono::seconds timeout) {
    boost::asio::io_context loop;
    std::deque<running_program> running;
    for (const auto& call : calls) {
        running.emplace_back(loop, call, timeout);
    }
    loop.run_for(timeout);
    std::vector<program_result> results;
    for (auto& each : running) {
        results.push_back(each.finish());
    }
    return results;
}

}  // namespace diskhb::daemon
