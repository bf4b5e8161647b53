// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/programs.hpp"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <boost/algorithm/string/replace.hpp>
#include <cstring>
#include <deque>
#include <filesystem>
#include <sstream>

#include "base/content_of.hpp"
#include "base/printable.hpp"
#include "base/write_all.hpp"

namespace diskhb::daemon {

running_program::running_program(boost::asio::io_context& loop, const program_call& call,
                                 std::chrono::seconds timeout, std::function<void()> on_end)
    : child_(std::make_shared<child_process>(loop)) {
    for (auto& stream : streams_) {
        stream = owned_fd(memfd_create("stream", MFD_CLOEXEC));
    }
    const auto& [input, output, errors] = streams_;
    if (!input || !output || !errors || !write_all(input.get(), call.input) ||
        lseek(input.get(), 0, SEEK_SET) != 0) {
        result_.problem = fmt::format("cannot be started: {}", std::strerror(errno));
        return;
    }
    // timeout(1) ends the program if this process is killed.
    std::vector<std::string> words{"timeout", "-sKILL", std::to_string(timeout.count() + 5)};
    if (!call.writes_volumes) {
        words.insert(words.begin(), {"prlimit", "--fsize=67108864"});
    }
    words.append_range(call.words);
    const auto take = [this, on_end = std::move(on_end)](const child_process::outcome& how) {
        result_.exit_code = how.signal == 0 ? std::optional(how.exit_code) : std::nullopt;
        result_.problem = how.signal != 0
                              ? fmt::format("ended by a signal: {}", strsignal(how.signal))
                          : how.exit_code != 0 ? fmt::format("exit code {}", how.exit_code)
                                               : "";
        if (on_end) {
            on_end();
        }
    };
    const auto why = child_->start(words, {}, take, {input.get(), output.get(), errors.get()});
    result_.problem = why.empty() ? fmt::format("no answer within {} s", timeout.count())
                                  : "cannot be started: " + why;
}

bool running_program::has_output() const { return lseek(streams_[1].get(), 0, SEEK_CUR) > 0; }

program_result running_program::finish() {
    child_->abandon();
    result_.output = content_of(fmt::format("/proc/self/fd/{}", streams_[1].get()));
    result_.errors = content_of(fmt::format("/proc/self/fd/{}", streams_[2].get()));
    const auto said =
        std::string_view(result_.errors).substr(0, result_.errors.find_last_not_of("\r\n") + 1);
    if (result_.exit_code.value_or(0) != 0 && !said.empty()) {
        const auto line = said.substr(said.find_last_of("\r\n") + 1, child_process::line_bytes_max);
        result_.problem += ": " + printable(line);
    }
    return std::move(result_);
}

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
    // Collects those that were killed just now, or they would stay as zombies of a daemon.
    loop.run_for(std::chrono::seconds(1));
    return results;
}

bool has_program(const std::string& name) {
    const char* const path = secure_getenv("PATH");
    std::istringstream folders(path != nullptr ? path : "/usr/sbin:/usr/bin:/sbin:/bin");
    for (std::string folder; std::getline(folders, folder, ':');) {
        if (access((std::filesystem::path(folder) / name).c_str(), X_OK) == 0) {
            return true;
        }
    }
    return false;
}

std::string own_program() {
    // The kernel adds this when an upgrade has replaced the file.
    constexpr std::string_view replaced = " (deleted)";
    const std::string path = std::filesystem::read_symlink("/proc/self/exe");
    return path.substr(0, path.size() - (path.ends_with(replaced) ? replaced.size() : 0));
}

std::string command_line(const std::vector<std::string>& words) {
    constexpr const char* plain =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_@%+=:,./-";
    std::string line;
    for (const auto& word : words) {
        const bool is_plain = !word.empty() && word.find_first_not_of(plain) == std::string::npos;
        line += line.empty() ? "" : " ";
        line += is_plain ? word : fmt::format("'{}'", boost::replace_all_copy(word, "'", "'\\''"));
    }
    return line;
}

}  // namespace diskhb::daemon
