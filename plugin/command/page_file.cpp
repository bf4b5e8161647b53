// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/command/page_file.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/utsname.h>

#include <ctime>

#include "base/printable.hpp"
#include "diskhb/error.hpp"
#include "plugin/host/file.hpp"
#include "plugin/host/programs.hpp"

namespace diskhb::cli {
namespace {

void write_page(const std::string& path, const std::string& html) {
    struct stat file{};
    if (stat(path.c_str(), &file) == 0 &&
        !(S_ISREG(file.st_mode) && (file.st_size == 0 || file_starts_with(path, page_start)))) {
        throw setup_error(
            exit_usage,
            fmt::format("--report {}: exists and is not a readable HTML page; name another file",
                        printable(path)));
    }
    replace_file(path, html);
}

// Does not throw, so that the error does not hide the command's own.
bool write_last_page(const std::string& path, const std::string& html) {
    try {
        write_page(path, html);
        return true;
    } catch (const setup_error& problem) {
        fmt::print(stderr, "diskhb: {}\n", printable(problem.what()));
        return false;
    }
}

page_origin read_origin() {
    utsname host{};
    (void)uname(&host);
    const auto programs = daemon::run_programs({daemon::program_call{{"corosync", "-v"}},
                                                daemon::program_call{{"pacemakerd", "--version"}}},
                                               std::chrono::seconds(3));
    const auto version = [](const daemon::program_result& program) {
        return program.exit_code == 0 ? program.output.substr(0, program.output.find('\n'))
                                      : "not known";
    };
    return {host.nodename,
            fmt::format("{:%Y-%m-%d %H:%M:%S} UTC", fmt::gmtime(std::time(nullptr))),
            {{"diskhb command", DISKHB_VERSION},
             {"Installed Corosync", version(programs[0])},
             {"Installed Pacemaker", version(programs[1])},
             {"Kernel", fmt::format("{} {} {}", host.sysname, host.release, host.machine)}}};
}

}  // namespace

int run_with_page(const std::string& path, const std::function<int()>& command,
                  const page_renderer& render) {
    if (path.empty()) {
        return command();
    }
    const auto origin = read_origin();
    write_page(
        path,
        render(origin, "The command is still running, was killed, or could not write its result."));
    int exit_code = exit_failed;
    try {
        exit_code = command();
    } catch (const std::exception& problem) {
        write_last_page(path, render(origin, problem.what()));
        throw;
    }
    const bool is_written = write_last_page(path, render(origin, ""));
    return exit_code == exit_ok && !is_written ? exit_failed : exit_code;
}

}  // namespace diskhb::cli
