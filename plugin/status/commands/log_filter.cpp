// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/commands/log_filter.hpp"

#include <fmt/format.h>

#include <optional>
#include <ranges>

#include "plugin/status/commands/harmless_messages.hpp"
#include "plugin/status/commands/message_pattern.hpp"

namespace diskhb::status {
namespace {

constexpr std::string_view own_daemon =
    "% % {corosync|sbd|systemd|diskhb|diskhbd|diskhb-quorumd|diskhb-copyd|diskhb-attributes|"
    "diskhb-ring|diskhb-quorum|diskhb-copy}[#]: ";

std::optional<std::string> line_if(bool is_harmless, std::string_view line) {
    return is_harmless ? std::optional(std::string(line)) : std::nullopt;
}

// The tag proves nothing here, so the message must be known too.
std::optional<std::string> line_of_pacemakers_unit(std::string_view line) {
    const auto daemon =
        match_start("% % {pacemakerd|pacemaker-%}[#]: {crit|error|warning|notice|info}: ", line);
    const auto head = daemon.value_or(match_start("% % systemd[1]: ", line).value_or(0));
    if (head == 0) {
        return std::nullopt;
    }
    const auto harmless = daemon ? harmless_pacemaker_message : harmless_systemd_message;
    return harmless(line.substr(head)).transform([&](const std::string& message) {
        return std::string(line.substr(0, head)) + message;
    });
}

// journalctl indents the further lines of a message, so they match no pattern.
std::optional<std::string> harmless_line(log_source source, std::string_view line) {
    const auto starts = [&](std::string_view pattern) {
        return match_start(pattern, line).has_value();
    };
    if (starts("-- {Boot %|Reboot|No entries} --$")) {
        return std::string(line);
    }
    switch (source) {
        case log_source::daemons:
            return line_if(starts(own_daemon), line);
        case log_source::pacemaker:
            return line_of_pacemakers_unit(line);
        case log_source::kernel:
            // An audit record has a command's arguments, and the kernel's may log in to iSCSI.
            return line_if(starts("% % kernel: ") && !starts("% % kernel: audit") &&
                               !line.contains("ommand line"),
                           line);
        case log_source::corosync_file:
            return line_if(starts("{% # #:% |}[#] % corosync "), line);
    }
    return std::nullopt;
}

}  // namespace

std::string harmless_log(log_source source, std::string_view log) {
    if (log.ends_with('\n')) {
        log.remove_suffix(1);
    }
    std::string kept;
    std::size_t left_out = 0;
    for (const auto each : std::views::split(log, '\n')) {
        if (const auto line = harmless_line(source, std::string_view(each))) {
            kept += *line + "\n";
        } else {
            ++left_out;
        }
    }
    return left_out == 0 ? kept
                         : fmt::format("-- Lines left out as not known to be harmless: {} --\n{}",
                                       left_out, kept);
}

}  // namespace diskhb::status
