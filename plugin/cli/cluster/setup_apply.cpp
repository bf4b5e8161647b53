// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/cluster/setup_apply.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "plugin/cli/cluster/corosync_answer.hpp"
#include "plugin/cli/common/file.hpp"
#include "plugin/daemon/cluster_config.hpp"

namespace diskhb::cli {
namespace {

// `output`: the descriptor for stdout and stderr of the command; -1: our own.
bool run_command(const std::vector<std::string>& words, int output = -1) {
    std::vector<char*> arguments;
    for (const auto& word : words) {
        arguments.push_back(const_cast<char*>(word.c_str()));
    }
    arguments.push_back(nullptr);
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    if (output >= 0) {
        posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
        posix_spawn_file_actions_adddup2(&actions, output, STDERR_FILENO);
    }
    pid_t child = 0;
    const int error =
        posix_spawnp(&child, arguments[0], &actions, nullptr, arguments.data(), environ);
    posix_spawn_file_actions_destroy(&actions);
    if (error != 0) {
        throw setup_error(exit_failed, fmt::format("{}: {}", words[0], std::strerror(error)));
    }
    int status = 0;
    while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

// Has Corosync itself validate the text of a new corosync.conf (corosync(8), -t). Throws
// setup_error(exit_config) with Corosync's reason if it rejects the text.
void check_conf(const std::string& path, const std::string& text) {
    const int conf = memfd_create("corosync.conf", MFD_CLOEXEC);
    const int output = memfd_create("output", MFD_CLOEXEC);
    const auto name = fmt::format("/proc/{}/fd/{}", getpid(), conf);
    // Corosync logs errors wherever the file specifies, so direct them to stderr. Its last line,
    // "exiting normally", must not appear in the log of the running Corosync.
    const auto tested =
        text + "\nlogging {\n    to_stderr: yes\nto_logfile: no\nto_syslog: no\n}\n";
    const bool is_written =
        write(conf, tested.data(), tested.size()) == static_cast<ssize_t>(tested.size());
    const bool is_accepted = is_written && run_command({"corosync", "-t", "-c", name}, output);
    const auto said = daemon::read_text(fmt::format("/proc/self/fd/{}", output));
    close(conf);
    close(output);
    if (is_accepted) {
        return;
    }
    // The reason is in a line such as "parse error in config: ..." or "parser error: FILE:28: ...".
    const auto at_reason = said.find("parse");
    std::string reason = at_reason == std::string::npos ? said : said.substr(at_reason);
    reason.resize(std::min(reason.find('\n'), reason.size()));
    if (const auto at = reason.find(name + ":"); at != std::string::npos) {
        reason.replace(at, name.size() + 1, "line ");
    }
    throw setup_error(exit_config,
                      fmt::format("{}: not changed, because Corosync rejects the new content: {}; "
                                  "to see that content, leave out --apply",
                                  path, reason));
}

// A backup is no more readable than the original, which may contain the cluster's key.
void save_backup(const std::string& conf_path, const char* suffix, const std::string& text) {
    if (!std::filesystem::exists(conf_path + suffix)) {
        copy_with_attributes(conf_path, conf_path + suffix);
    }
    replace_file(conf_path + suffix, text);
}

std::string failure_text(const std::vector<std::string>& command) {
    // crmsh 5 gives no reason if ssh fails.
    const char* const hint = command == push_command(cluster_shell::crm)
                                 ? " (it needs ssh without a password to all nodes, and crmsh 5 "
                                   "needs sudo on them: try crm cluster run uptime)"
                                 : "";
    return fmt::format(
        "{} failed{}; the earlier steps are not undone: fix the cause and run the same command "
        "again",
        command[0], hint);
}

void prepare(const setup_plan& plan, const std::string& conf_path) {
    for (const auto& step : plan.steps) {
        if (step.is_first) {
            throw setup_error(exit_failed,
                              fmt::format("nothing was changed: run {} on every node, then run "
                                          "diskhb setup again",
                                          command_line(step)));
        }
    }
    if (!plan.new_conf.empty()) {
        check_conf(conf_path, plan.new_conf);
    }
    // The daemons do not run as root, and must be able to read what the steps create.
    umask(022);
    if (plan.record) {
        save_backup(conf_path, before_suffix, plan.record->before);
        save_backup(conf_path, with_suffix, plan.record->with);
    }
}

}  // namespace

std::optional<running_corosync> ask_what_runs() {
    running_corosync running;
    try {
        for (const auto& node : ask_corosync().others) {
            for (unsigned link = 0; link < node.links.size(); ++link) {
                if (node.links[link].enabled) {
                    running.links.insert(link);
                }
            }
        }
    } catch (const setup_error&) {
        return std::nullopt;
    }
    const int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
    running.has_device = run_command({"corosync-cmapctl", "-g", "quorum.device.model"}, nowhere);
    close(nowhere);
    return running;
}

std::optional<conf_record> read_record(const std::string& conf_path) {
    std::error_code ignored;
    if (!std::filesystem::exists(conf_path + before_suffix, ignored) ||
        !std::filesystem::exists(conf_path + with_suffix, ignored)) {
        return std::nullopt;
    }
    return conf_record{daemon::read_text(conf_path + before_suffix),
                       daemon::read_text(conf_path + with_suffix)};
}

void apply_plan(const setup_plan& plan, const std::string& conf_path,
                const std::function<void(precondition)>& verify) {
    prepare(plan, conf_path);
    unsigned number = 0;
    for (const auto& step : plan.steps) {
        fmt::print("# {}. {}\n", ++number, step.what);
        std::fflush(stdout);
        if (step.by_hand) {
            fmt::print("# do this step by hand: {}\n", command_line(step));
            continue;
        }
        if (step.needs != precondition::none) {
            verify(step.needs);
        }
        if (!step.file.empty()) {
            fmt::print("# writing {}\n", step.file);
            make_folder(std::filesystem::path(step.file).parent_path());
            replace_file(step.file, step.content);
        }
        if (!step.command.empty()) {
            std::fflush(stdout);
            const bool is_done = run_command(step.command);
            if (!is_done && !step.may_fail) {
                throw setup_error(exit_failed, failure_text(step.command));
            }
        }
    }
}

}  // namespace diskhb::cli
