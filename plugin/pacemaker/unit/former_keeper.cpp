// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/diskhbd_link.hpp"

#include <spdlog/logger.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <csignal>
#include <filesystem>

#include "base/content_of.hpp"
#include "plugin/host/network_record.hpp"
#include "plugin/pacemaker/unit/agent_files.hpp"

namespace diskhb::pacemaker {
namespace {

// Another program may have got the id meanwhile.
bool has_word(pid_t pid, const char* word) {
    return pid > 1 &&
           content_of(fmt::format("/proc/{}/cmdline", pid)).find(word) != std::string::npos;
}

// The keeper holds the lock, and its spare waits for it (proc_locks(5)).
unsigned end_users_of(const std::string& lock) {
    struct stat file {};
    if (stat(lock.c_str(), &file) != 0) {
        return 0;
    }
    const auto key =
        fmt::format(" {:02x}:{:02x}:{} ", major(file.st_dev), minor(file.st_dev), file.st_ino);
    unsigned ended = 0;
    std::istringstream lines(content_of("/proc/locks"));
    for (std::string line; std::getline(lines, line);) {
        if (const auto end = line.find(key); end != std::string::npos) {
            const auto pid =
                static_cast<pid_t>(std::strtol(&line[line.rfind(' ', end - 1)], nullptr, 10));
            ended += has_word(pid, "--standby") && kill(pid, SIGKILL) == 0 ? 1 : 0;
        }
    }
    return ended;
}

}  // namespace

void end_former_keeper(spdlog::logger& log, const std::string& socket) {
    const std::string lock = std::string(agent_folder) + "/diskhb-standby.lock";
    unsigned ended = end_users_of(lock);
    std::vector<std::filesystem::path> files{
        lock, daemon::roles_path(socket),
        std::filesystem::path(socket).replace_filename("pacemaker.state")};
    for (const std::string& state : agent_states_with(".follower")) {
        const auto pid =
            static_cast<pid_t>(std::strtol(content_of(state + ".follower").c_str(), nullptr, 10));
        ended += has_word(pid, "follow-mark") && kill(-pid, SIGKILL) == 0 ? 1 : 0;
        files.insert(files.end(),
                     {state + ".follower", state + ".follower.lock", state + ".outage"});
    }
    for (const auto& file : files) {
        std::error_code error;
        std::filesystem::remove(file, error);
    }
    if (ended != 0) {
        log.info("ended {} processes of version 0.4.0, whose work this unit now does", ended);
    }
}

}  // namespace diskhb::pacemaker
