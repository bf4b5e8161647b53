// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/drill/facts/last_drill.hpp"

#include <fmt/format.h>

#include <charconv>
#include <filesystem>

#include "base/content_of.hpp"
#include "plugin/host/file.hpp"
#include "plugin/volume/tools/volume_text.hpp"

namespace diskhb::cli {
namespace {

// In the StateDirectory of diskhb-watch.service. Both that service and root write the file.
constexpr const char* last_drill_path = "/var/lib/diskhb/last-drill";
constexpr std::time_t drill_pause_s = 3600;
constexpr std::time_t drill_age_days_max = 15;  // as in prometheus-alerts.yml

}  // namespace

last_drill read_last_drill() {
    std::error_code ignored;
    const auto type = std::filesystem::symlink_status(last_drill_path, ignored).type();
    if (type != std::filesystem::file_type::regular) {
        return type == std::filesystem::file_type::not_found ? last_drill(0) : std::nullopt;
    }
    const auto text = content_of(last_drill_path);
    std::uint32_t at = 0;
    const auto [rest, problem] = std::from_chars(text.data(), text.data() + text.size(), at);
    return problem == std::errc{} && *rest == '\n' ? last_drill(at) : std::nullopt;
}

std::string record_passed_drill() {
    return write_record(last_drill_path, std::to_string(std::time(nullptr)));
}

bool is_drill_due(last_drill last, std::time_t now) noexcept {
    return !last || *last > now || now - *last >= drill_pause_s;
}

finding last_drill_finding(last_drill last, std::time_t now) {
    const auto advise = [](const std::string& text) {
        return finding{finding::severity::advice,
                       text + "; run diskhb drill, or enable diskhb-drill.timer"};
    };
    if (!last) {
        return advise(
            fmt::format("the time of the last drill is not known: {} is damaged or cannot be read",
                        last_drill_path));
    }
    if (*last == 0) {
        return {finding::severity::note, advise("no drill has passed on this node yet").text};
    }
    const auto text = "the last drill passed at " + time_text(static_cast<std::uint64_t>(*last));
    if (*last > now) {
        return advise(text + ", which is in the future");
    }
    if (now - *last > drill_age_days_max * 24 * 3600) {
        return advise(fmt::format("{}, more than {} days ago", text, drill_age_days_max));
    }
    return {finding::severity::note, text};
}

}  // namespace diskhb::cli
