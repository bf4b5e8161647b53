// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/corosync_answer.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <boost/algorithm/string/replace.hpp>
#include <chrono>
#include <fstream>
#include <future>
#include <memory>
#include <thread>

#include "base/thread_name.hpp"
#include "plugin/corosync/cmap.hpp"
#include "plugin/corosync/quorum.hpp"
#include "plugin/corosync/votequorum.hpp"
#include "plugin/host/programs.hpp"

namespace diskhb::cli {

namespace {

// Corosync's libraries have no timeout, but a resource agent must not hang.
constexpr std::chrono::seconds corosync_timeout{5};

template <class Answer>
Answer ask_in_time(std::function<result<Answer>()> query) {
    // The thread shares ownership of the promise, because it outlives this function if Corosync
    // hangs.
    auto promise = std::make_shared<std::promise<result<Answer>>>();
    auto answer = promise->get_future();
    std::thread([promise, query] {
        name_this_thread("dhb-question");
        promise->set_value(query());
    }).detach();
    if (answer.wait_for(corosync_timeout) != std::future_status::ready) {
        throw setup_error(exit_no_daemon, fmt::format("Corosync has not responded for {} s",
                                                      corosync_timeout.count()));
    }
    const auto report = answer.get();
    if (!report) {
        throw connection_error(report.error());
    }
    return *report;
}

result<control::vote_count> read_votes(const corosync::link_report& links) {
    boost::asio::io_context never_run;
    corosync::cmap map(never_run, {});
    corosync::votequorum service(never_run, {});
    auto error = map.connect();
    const bool has_votes = !error && map.text("quorum.provider").has_value();
    if (error || (has_votes && (error = service.connect()))) {
        return error;
    }
    control::vote_count count;
    count.has_device = map.text("quorum.device.model").has_value();
    std::vector<std::uint32_t> ids{links.local_node_id};
    std::ranges::transform(links.others, std::back_inserter(ids), &corosync::node_links::node_id);
    for (const auto id : ids) {
        if (!has_votes) {
            const auto status = map.text(fmt::format("runtime.members.{}.status", id));
            if (status && *status == "joined") {
                count.members[id] = 1;
            }
        } else if (const auto info = service.info(id); !info) {
            if (info.error() != corosync::to_error(CS_ERR_NOT_EXIST)) {
                return info.error();
            }
        } else if (info->node_state == VOTEQUORUM_NODESTATE_MEMBER) {
            count.members[id] = info->node_votes;
            count.needed = info->quorum;
            count.has_device = count.has_device && info->qdevice_votes != 0;
            count.is_quorate = (info->flags & VOTEQUORUM_INFO_QUORATE) != 0;
            if ((info->flags & VOTEQUORUM_INFO_QDEVICE_CAST_VOTE) != 0) {
                count.voters.insert(id);
            }
        }
    }
    return count;
}

result<corosync::quorum_state> read_quorum_state() {
    boost::asio::io_context never_run;
    corosync::quorum service(never_run, {});
    if (const auto error = service.connect()) {
        return error;
    }
    return service.state();
}

// Corosync's map has only the keys that the file had at the last reload.
result<control::values_in_force> read_values() {
    boost::asio::io_context never_run;
    corosync::cmap map(never_run, {});
    if (const auto error = map.connect()) {
        return error;
    }
    control::values_in_force values;
    for (const char* const key : corosync::crypto_keys) {
        if (const auto value = map.text(key)) {
            values.crypto[key] = *value;
        }
    }
    for (unsigned link = 0; link < corosync::link_count_max; ++link) {
        if (const auto port = map.number(fmt::format("totem.interface.{}.mcastport", link))) {
            values.ports[link] = *port;
        }
    }
    if (const auto version = map.number("totem.config_version")) {
        values.config_version = *version;
    }
    for (const auto& [key, value] :
         {std::pair("token", &values.token_ms), std::pair("consensus", &values.consensus_ms)}) {
        if (const auto number = map.number(fmt::format("runtime.config.totem.{}", key))) {
            *value = *number;
        }
    }
    return values;
}

}  // namespace

corosync::link_report ask_corosync() {
    return ask_in_time<corosync::link_report>([] { return corosync::read_link_states(); });
}

control::vote_count ask_votes(const corosync::link_report& links) {
    return ask_in_time<control::vote_count>([links] { return read_votes(links); });
}

control::values_in_force ask_values() { return ask_in_time<control::values_in_force>(read_values); }

bool ask_quorate() {
    using corosync::quorum_state;
    return ask_in_time<quorum_state>(read_quorum_state) == quorum_state::quorate;
}

std::string refusal_of_corosync(const std::string& conf_text) {
    // Only root may read the key, and Corosync 3.2 may refuse a file without one.
    if (geteuid() != 0) {
        return "";
    }
    // Corosync logs errors wherever the file specifies, so direct them to stderr. Its last line,
    // "exiting normally", must not appear in the log of the running Corosync.
    const auto done = daemon::run_one(
        {{"corosync", "-t", "-c", "/dev/stdin"},
         conf_text + "\nlogging {\n    to_stderr: yes\nto_logfile: no\nto_syslog: no\n}\n"},
        std::chrono::seconds(20));
    constexpr int not_run = 126;  // and above; see timeout(1)
    if (done.exit_code.value_or(not_run) >= not_run) {
        throw setup_error(exit_failed, "corosync -t: " + done.problem);
    }
    // The reason is in a line such as "parse error in config: ..." or "parser error: FILE:28: ...".
    // Otherwise it is the first error, since the last only gives the exit code.
    auto at = done.errors.find("parse");
    if (const auto error = done.errors.find("error   [");
        at == std::string::npos && error != std::string::npos) {
        at = done.errors.find_first_not_of("] ", done.errors.find(']', error));
    }
    const auto reason = at == std::string::npos
                            ? done.problem
                            : done.errors.substr(at, done.errors.find('\n', at) - at);
    return done.exit_code == 0 ? "" : boost::replace_first_copy(reason, "/dev/stdin:", "line ");
}

setup_error connection_error(const corosync::error_code& error) {
    if (error == corosync::to_error(CS_ERR_ACCESS) ||
        error == corosync::to_error(CS_ERR_SECURITY)) {
        return setup_error(
            exit_permission,
            fmt::format("Corosync: {}; run as root or as a user listed in /etc/corosync/uidgid.d",
                        error.message()));
    }
    if (error == corosync::to_error(CS_ERR_LIBRARY)) {
        return setup_error(exit_no_daemon,
                           "Corosync: it is not running, or has closed the connection; run "
                           "systemctl status corosync");
    }
    const bool is_running = error == corosync::to_error(CS_ERR_NO_SPACE);
    return setup_error(exit_no_daemon, fmt::format("Corosync: {}{}", error.message(),
                                                   is_running ? "" : "; is it running?"));
}

bool is_corosync_running() {
    // Its abstract socket is listed for every user, and ends with the process.
    std::ifstream sockets("/proc/net/unix");
    for (std::string word; sockets >> word;) {
        if (word.substr(0, word.find('@', 1)) == "@cfg") {
            return true;
        }
    }
    return !sockets.eof();
}

}  // namespace diskhb::cli
