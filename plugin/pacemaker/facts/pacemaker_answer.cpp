// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/facts/pacemaker_answer.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "plugin/command/daemon_status.hpp"
#include "plugin/control/pacemaker_status.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/text/reply_text.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {

namespace {

control::pacemaker_status failed(const std::string& error) {
    control::pacemaker_status status;
    status.error = error;
    return status;
}

std::string cib_text(const control::cib_status& cib) {
    if (!cib.connected) {
        return fmt::format("  CIB {}: {}\n", in_colour(colour::bad, "not connected"), cib.error);
    }
    auto text = fmt::format("  CIB connected, version {}, {}, {}\n", cib.version,
                            cib.quorate ? "quorate" : in_colour(colour::bad, "NO QUORUM"),
                            cib.dc.empty() ? in_colour(colour::bad, "no DC") : "DC " + cib.dc);
    std::vector<std::string> nodes;
    for (const auto& node : cib.nodes) {
        nodes.push_back(node.name + " " +
                        state_text(node.online   ? "online"
                                   : node.member ? "member, not online"
                                                 : "OFFLINE",
                                   node.online, 0));
    }
    text += fmt::format("  nodes: {}\n",
                        nodes.empty() ? "none" : fmt::format("{}", fmt::join(nodes, ", ")));
    for (const auto& [name, value] : cib.options) {
        text += fmt::format("  {} = {}\n", name, value);
    }
    return text;
}

std::string fencing_text(const control::fencing_status& fencing) {
    if (!fencing.connected) {
        return fmt::format("  fencer {}: {}\n", in_colour(colour::bad, "not connected"),
                           fencing.error);
    }
    if (fencing.history.empty()) {
        return "  no node has been fenced\n";
    }
    std::string text = "  fencing history, newest first:\n";
    for (const auto& each : fencing.history) {
        const std::time_t at = each.completed_at_s.value_or(0);
        std::tm local{};
        (void)localtime_r(&at, &local);
        text += fmt::format("    {}  {} of {}{}: {}{}, requested by {} on {}\n",
                            at == 0 ? std::string("not yet done      ")
                                    : fmt::format("{:%Y-%m-%d %H:%M:%S}", local),
                            each.action, each.target, each.by.empty() ? "" : " by " + each.by,
                            state_text(each.state, each.state == "completed", 0),
                            each.reason.empty() ? "" : " (" + each.reason + ")", each.client,
                            each.origin);
    }
    return text;
}

}  // namespace

std::string default_pacemaker_helper() {
    namespace fs = std::filesystem;
    const fs::path helper = DISKHB_LIBEXEC_DIR "/pacemaker-state";  // may be absolute
    std::error_code ignored;
    const auto own =
        fs::read_symlink("/proc/self/exe", ignored).parent_path().parent_path() / helper;
    return fs::exists(own, ignored) ? own : "/usr" / helper;
}

control::pacemaker_status ask_pacemaker(const std::string& helper,
                                        std::chrono::milliseconds timeout) {
    if (access(helper.c_str(), X_OK) != 0) {
        return failed(errno == ENOENT ? helper + " does not exist: install diskhb-resource-agents"
                                      : fmt::format("{}: {}", helper, std::strerror(errno)));
    }
    const auto began = std::chrono::steady_clock::now();
    const auto limit = std::chrono::ceil<std::chrono::seconds>(timeout);
    const auto done = daemon::run_one({{std::filesystem::absolute(helper)}}, limit);
    if (!done.exit_code && std::chrono::steady_clock::now() - began >= limit) {
        return failed(fmt::format("Pacemaker did not respond within {} s", limit.count()));
    }
    control::pacemaker_status status;
    if (!control::read_json(control::parse_json(done.output), status)) {
        return failed(helper + " returned no valid response");
    }
    status.error = "";
    return status;
}

std::string pacemaker_text(const control::pacemaker_status& answer) {
    const auto status = read_status<control::pacemaker_status>(control::as_json(answer));
    if (!status.error.value_or("").empty()) {
        return fmt::format("\nPacemaker: {}\n", in_colour(colour::bad, *status.error));
    }
    const auto daemon = status.pacemakerd.value_or(control::pacemakerd_status());
    // Only these errors mean that pacemakerd is not running. After any other error, it may still be
    // running.
    const bool is_down =
        daemon.error == std::strerror(ECONNREFUSED) || daemon.error == std::strerror(ENOTCONN);
    auto text = fmt::format(
        "\n{} {}{}\n", in_colour(colour::bold, "Pacemaker"),
        daemon.state.empty()
            ? in_colour(colour::bad, is_down ? "not running" : "(not known)") + ": " + daemon.error
            : state_text(daemon.state, daemon.state == "running", 0),
        daemon.last_good_ago_s
            ? fmt::format(", all daemons healthy {} s ago", *daemon.last_good_ago_s)
            : "");
    // Without pacemakerd, the other queries only report that they cannot connect, so leave them
    // out.
    if (!daemon.state.empty()) {
        text += cib_text(status.cib.value_or(control::cib_status())) +
                fencing_text(status.fencing.value_or(control::fencing_status()));
    }
    return text;
}

}  // namespace diskhb::cli
