// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/fencing_history.hpp"

#include <libxml/parser.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <memory>
#include <optional>

#include "plugin/pacemaker/xml.hpp"

namespace diskhb::pacemaker {
namespace {

// It must not outlive this program, whose alarm ends it if the fencer hangs. The times are in UTC.
constexpr const char* command =
    "TZ=UTC0 PATH=$PATH:/usr/sbin exec timeout 8 stonith_admin --history '*' --verbose --timeout 3 "
    "--output-as xml";

// "2026-03-01 12:00:00Z"; some releases add fractions of a second.
std::optional<std::int64_t> seconds_of(const std::string& text) {
    std::tm time{};
    if (strptime(text.c_str(), "%Y-%m-%d %H:%M:%S", &time) == nullptr) {
        return std::nullopt;
    }
    return timegm(&time);
}

// A pending event has the number of the fencer's state.
std::string state_of(const xmlNode* event) {
    auto status = attribute(event, "status");
    if (status == "pending") {
        const auto number = attribute(event, "extended-status");
        return number == "0" ? "querying" : number == "3" ? "duplicate" : "executing";
    }
    return status == "success" ? "completed" : status;
}

control::fencing_event event_of(const xmlNode* entry) {
    control::fencing_event event;
    event.target = attribute(entry, "target");
    event.action = attribute(entry, "action");
    event.state = state_of(entry);
    event.origin = attribute(entry, "origin");
    event.by = attribute(entry, "delegate");
    event.client = attribute(entry, "client");
    event.reason = attribute(entry, "exit-reason");
    if (const auto completed = seconds_of(attribute(entry, "completed"))) {
        event.completed_at_s = *completed;
    }
    return event;
}

}  // namespace

control::fencing_status ask_fencer() {
    control::fencing_status result;
    const std::unique_ptr<std::FILE, int (*)(std::FILE*)> output(popen(command, "re"), pclose);
    const std::unique_ptr<xmlDoc, void (*)(xmlDoc*)> document(
        output
            ? xmlReadFd(fileno(output.get()), nullptr, nullptr, XML_PARSE_NONET | XML_PARSE_NOERROR)
            : nullptr,
        xmlFreeDoc);
    const xmlNode* const root = document ? xmlDocGetRootElement(document.get()) : nullptr;
    const xmlNode* const status = child_of(root, "status");
    if (status == nullptr) {
        result.error = "stonith_admin is missing, or did not respond";
        return result;
    }
    result.connected = attribute(status, "code") == "0";
    if (!result.connected) {
        result.error = attribute(status, "message");
    }
    // The list has another name in each release.
    for (const xmlNode* list = root->children; list != nullptr; list = list->next) {
        for_each_child(list, "fence_event",
                       [&](const xmlNode* entry) { result.history.push_back(event_of(entry)); });
    }
    // Newest first; pending actions count as the newest.
    std::ranges::stable_sort(result.history, [](const auto& one, const auto& other) {
        return other.completed_at_s &&
               (!one.completed_at_s || *one.completed_at_s > *other.completed_at_s);
    });
    result.history.resize(std::min(result.history.size(), fencing_events_max));
    return result;
}

}  // namespace diskhb::pacemaker
