// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/commands/since_option.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <optional>

#include "base/printable.hpp"
#include "diskhb/error.hpp"

namespace diskhb::status {
namespace {

// The units of systemd.time(7), which libsystemd does not export.
std::optional<std::time_t> seconds_in(std::string_view unit) {
    constexpr std::array<std::pair<std::string_view, std::time_t>, 7> units{
        {{" s sec second seconds ", 1},
         {" m min minute minutes ", 60},
         {" h hr hour hours ", 3600},
         {" d day days ", 86400},
         {" w week weeks ", 604800},
         {" M month months ", 2629800},
         {" y year years ", 31557600}}};
    for (const auto& [names, seconds] : units) {
        if (names.contains(fmt::format(" {} ", unit))) {
            return seconds;
        }
    }
    return std::nullopt;
}

std::optional<std::time_t> time_of_age(std::string_view text, std::time_t now) {
    const auto skip_blanks = [&] {
        text.remove_prefix(std::min(text.size(), text.find_first_not_of(' ')));
    };
    text.remove_prefix(text.starts_with('-') ? 1 : 0);
    text.remove_suffix(text.ends_with(" ago") ? 4 : 0);
    do {
        std::uint32_t count = 0;
        const auto [rest, error] = std::from_chars(text.begin(), text.end(), count);
        text = {rest, text.end()};
        skip_blanks();
        const auto unit = text.substr(0, text.find_first_of(" 0123456789"));
        const auto seconds = seconds_in(unit);
        if (error != std::errc() || !seconds) {
            return std::nullopt;
        }
        now = std::max<std::time_t>(now - count * *seconds, 0);
        text.remove_prefix(unit.size());
        skip_blanks();
    } while (!text.empty());
    return now;
}

std::optional<std::time_t> time_of_date(std::string text, std::time_t now) {
    const bool is_utc = text.ends_with('Z') || text.ends_with(" UTC");
    text.resize(text.size() - (text.ends_with('Z') ? 1 : is_utc ? 4 : 0));
    std::tm midnight{};
    (is_utc ? gmtime_r : localtime_r)(&now, &midnight);
    midnight.tm_hour = midnight.tm_min = midnight.tm_sec = 0;
    midnight.tm_isdst = -1;
    for (const char* const form :
         {"today", "yesterday", "%Y-%m-%d", "%Y-%m-%d %H:%M", "%Y-%m-%dT%H:%M", "%Y-%m-%d %H:%M:%S",
          "%Y-%m-%dT%H:%M:%S", "%H:%M", "%H:%M:%S"}) {
        auto parts = midnight;
        const char* const rest = strptime(text.c_str(), form, &parts);
        if (rest == nullptr || *rest != '\0' || parts.tm_year < 70) {
            continue;
        }
        const auto day = parts.tm_mday;
        parts.tm_mday -= text == "yesterday" ? 1 : 0;
        const auto time = (is_utc ? timegm : mktime)(&parts);
        // These functions make the 2nd of March of the 30th of February.
        return parts.tm_mday == day || text == "yesterday" ? std::optional(time) : std::nullopt;
    }
    return std::nullopt;
}

// As `date -Is` and `date +@%s` print it.
std::optional<std::time_t> time_of_stamp(const std::string& text) {
    std::tm parts{};
    for (const char* const form : {"%Y-%m-%dT%H:%M:%S%z", "%Y-%m-%d %H:%M:%S%z", "@%s"}) {
        const char* const rest = strptime(text.c_str(), form, &parts);
        if (rest != nullptr && *rest == '\0' && parts.tm_year >= 70) {
            const auto offset = parts.tm_gmtoff;
            const auto day = parts.tm_mday;
            const auto time = timegm(&parts);
            return parts.tm_mday == day ? std::optional(time - offset) : std::nullopt;
        }
    }
    return std::nullopt;
}

}  // namespace

std::time_t parse_since(const std::string& text, std::time_t now) {
    auto time = time_of_age(text, now);
    time = time ? time : time_of_date(text, now);
    time = time ? time : time_of_stamp(text);
    if (!time || *time > now) {
        throw setup_error(
            exit_usage,
            fmt::format("--since \"{}\" is {}; give an age such as 30m, 2h or 7d, a date such as "
                        "2026-03-01, or a time such as \"2026-03-01 13:30\"",
                        printable(text), time ? "in the future" : "not a time"));
    }
    return *time;
}

}  // namespace diskhb::status
