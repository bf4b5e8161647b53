// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/attribute_writer.hpp"

#include <spdlog/logger.h>
#include <systemd/sd-journal.h>

#include <filesystem>

#include "base/printable.hpp"
#include "diskhb/copy.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/host/network_record.hpp"

namespace diskhb::pacemaker {
namespace {

// diskhb waits 5 s for Corosync, and as long for a daemon.
constexpr std::chrono::seconds reading_timeout{20};
constexpr std::chrono::seconds write_patience{1};

// The agent keeps this file (diskhb-attributes(8), "FILES").
bool is_started(const agent_resource& resource) {
    std::error_code error;
    return std::filesystem::exists(fmt::format("/run/resource-agents/diskhb-{}-{}.state",
                                               name_of(resource.agent.kind), resource.instance),
                                   error);
}

// spdlog has no priority "notice".
void log_as_agent(spdlog::logger& log, agent_kind kind, const agent_event& event) {
    if (daemon::is_journal(STDERR_FILENO)) {
        const auto identifier = fmt::format("diskhb-{}", name_of(kind));
        (void)sd_journal_send("MESSAGE=%s", printable(event.text).c_str(), "MESSAGE_ID=%s",
                              event.message_id, "PRIORITY=%i", event.priority,
                              "SYSLOG_IDENTIFIER=%s", identifier.c_str(), nullptr);
    } else if (event.priority <= LOG_ERR) {
        log.error("{}", event.text);
    } else {
        log.log(event.priority == LOG_WARNING ? spdlog::level::warn : spdlog::level::info, "{}",
                event.text);
    }
}

}  // namespace

// A resource may have been deleted while this unit did not run.
attribute_writer::attribute_writer(boost::asio::io_context& loop, spdlog::logger& log,
                                   pacemaker_view& view)
    : loop_(loop), log_(log), view_(view) {
    for (const auto kind : {agent_kind::ring, agent_kind::quorum, agent_kind::copy}) {
        sets_.try_emplace({kind, default_prefix(kind)});
    }
}

void attribute_writer::step(const paths::network_outlook& outlook) {
    collect_writes();
    if (std::exchange(snapshot_number_, view_.latest().number) != view_.latest().number) {
        follow_configuration();
    }
    const bool has_paused = pause_.step(cib_connection::changes_so_far(), outlook, this_moment());
    const bool is_idle = needs_idle_ && has_paused && view_.follow({}) &&
                         snapshot_number_ == view_.latest().number &&
                         !view_.connection().has_changed() && view_.is_idle();
    const bool has_network_changed = std::exchange(outlook_, outlook) != outlook;
    needs_idle_ = false;
    for (auto& [key, set] : sets_) {
        if (has_network_changed) {
            set.policy.watch_closely(this_moment());
        }
        needs_idle_ |= step(set, is_idle);
    }
}

bool attribute_writer::is_writing() const {
    return !writes_.empty() && this_moment() - written_at_ < write_patience;
}

bool attribute_writer::is_reading() const {
    return std::ranges::any_of(sets_,
                               [](const auto& each) { return each.second.reading.has_value(); });
}

void attribute_writer::follow_configuration() {
    for (auto& [key, set] : sets_) {
        set.resources.clear();
    }
    for (const agent_resource& each : view_.latest().agents) {
        sets_[{each.agent.kind, each.agent.prefix}].resources.push_back(each);
    }
    for (auto& [key, set] : sets_) {
        if (set.resources.empty()) {
            set.agent = {key.first, key.second};
            set.agent.written =
                written_attributes(view_.latest().cib, view_.own_id(), key.first, key.second);
        }
    }
}

bool attribute_writer::step(attribute_set& set, bool is_idle) {
    agent_situation situation{.is_idle = is_idle};
    if (!set.resources.empty()) {
        std::stable_partition(set.resources.begin(), set.resources.end(), is_started);
        set.agent = set.resources.front().agent;
        const std::string& socket = set.resources.front().socket;
        situation.is_active = is_active(set);
        situation.is_cut_off =
            set.agent.kind == agent_kind::ring &&
            host::read_network_record(socket.empty() ? control_socket_default : socket).is_cut_off;
    }
    if (!situation.is_active) {
        set.reading.reset();
    } else if (set.reading && set.reading->is_over()) {
        take_reading(set);
    }
    const auto decision = set.policy.step(set.agent, situation, this_moment());
    std::ranges::for_each(decision.writes, [this](const auto& each) { write(each); });
    if (decision.needs_reading && !set.reading) {
        set.reading.emplace(loop_, set.resources.front().command, reading_timeout);
    }
    return decision.needs_idle;
}

// A standby stops the agents, but the attributes stay, so that its end need not wait for them. The
// exception is the copy, whose daemon has ended with its agent.
bool attribute_writer::is_active(const attribute_set& set) const {
    if (is_started(set.resources.front())) {
        return true;
    }
    const bool stands_by = set.agent.kind != agent_kind::copy && view_.latest().is_in_standby;
    return stands_by && !set.agent.written.empty();
}

void attribute_writer::take_reading(attribute_set& set) {
    const auto result = set.reading ? set.reading->finish() : daemon::program_result();
    set.reading.reset();
    if (std::exchange(set.problem, result.problem) != result.problem && !result.problem.empty()) {
        log_.warn("the attributes of {} are not known, and are deleted if that lasts: {}: {}",
                  set.resources.front().instance,
                  daemon::command_line(set.resources.front().command), printable(result.problem));
    }
    const auto values = values_in(result.problem.empty() ? result.output : "");
    for (const agent_event& event : set.policy.take(values, set.agent, this_moment())) {
        log_as_agent(log_, set.agent.kind, event);
    }
}

// Only --update-both changes the dampening of an attribute that exists.
void attribute_writer::write(const attribute_write& order) {
    const std::vector<std::string> words{
        "attrd_updater", "--name=" + order.attribute,
        fmt::format("--delay={}ms", order.delay.count()),
        order.value.empty() ? "--delete" : "--update-both=" + order.value};
    writes_.emplace_back(loop_, words, tool_timeout);
    written_at_ = this_moment();
}

// The policy repeats a write that does not arrive in the CIB.
void attribute_writer::collect_writes() {
    while (!writes_.empty() && writes_.front().is_over()) {
        const auto problem = writes_.front().finish().problem;
        writes_.pop_front();
        if (std::exchange(write_problem_, problem) != problem && !problem.empty()) {
            log_.warn(
                "attrd_updater has failed, so the node attributes are out of date for now: {}",
                problem);
        }
    }
}

}  // namespace diskhb::pacemaker
