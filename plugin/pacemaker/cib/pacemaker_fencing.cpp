// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/cib/pacemaker_fencing.hpp"

#include <algorithm>
#include <ctime>

namespace diskhb::pacemaker {
namespace {

constexpr std::size_t fencing_events_max = 32;

// A pending event has the number of the fencer's state.
std::string fencing_state_of(const xml_node& entry) {
    auto status = entry["status"];
    if (status == "pending") {
        const auto number = entry["extended-status"];
        if (number == "0") {
            return "querying";
        }
        return number == "3" ? "duplicate" : "executing";
    }
    return status == "success" ? "completed" : status;
}

control::fencing_event fencing_event_of(const xml_node& entry) {
    control::fencing_event event{
        entry["target"], entry["action"], fencing_state_of(entry), entry["delegate"],
        entry["origin"], entry["client"], entry["exit-reason"],    {}};
    // "2026-03-01 12:00:00Z"; some releases add fractions of a second.
    if (std::tm time{};
        strptime(entry["completed"].c_str(), "%Y-%m-%d %H:%M:%S", &time) != nullptr) {
        event.completed_at_s = timegm(&time);
    }
    return event;
}

}  // namespace

std::vector<std::string> fencing_history_command(const std::string& path) {
    return {"env",           "TZ=UTC0",   "PATH=" + path + ":/usr/sbin",
            "stonith_admin", "--history", "*",
            "--verbose",     "--timeout", "3",
            "--output-as",   "xml"};
}

control::fencing_status fencing_status_in(const xml_node& output) {
    control::fencing_status result;
    const auto status = output.all("status");
    if (status.empty()) {
        result.error = "stonith_admin is missing, or did not respond";
        return result;
    }
    result.connected = status.front()["code"] == "0";
    if (!result.connected) {
        result.error = status.front()["message"];
    }
    // The list has another name in each release.
    std::ranges::transform(output.all("*/fence_event"), std::back_inserter(result.history),
                           fencing_event_of);
    // Newest first; pending actions count as the newest.
    std::ranges::stable_sort(result.history, [](const auto& one, const auto& other) {
        return other.completed_at_s &&
               (!one.completed_at_s || *one.completed_at_s > *other.completed_at_s);
    });
    result.history.resize(std::min(result.history.size(), fencing_events_max));
    return result;
}

}  // namespace diskhb::pacemaker
