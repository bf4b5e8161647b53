// SPDX-License-Identifier: BSD-3-Clause
// The one form in which every check states what it has found.
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <vector>

namespace diskhb {

// Result of a check. `unknown`: the check was not possible, which never counts as `yes`.
enum class answer { yes, no, unknown };

constexpr const char* name_of(answer value) noexcept {
    return value == answer::yes ? "yes" : value == answer::no ? "no" : "unknown";
}

// From the worst to the best. `planned`: not protected, because of maintenance.
enum class protection { none, planned, degraded, unknown, full };

constexpr const char* name_of(protection level) noexcept {
    constexpr std::array names = {"not protected", "not protected", "degraded", "unknown",
                                  "protected"};
    return names[static_cast<std::size_t>(level)];
}

// The levels that have a name of their own.
inline constexpr std::array named_levels = {protection::none, protection::degraded,
                                            protection::unknown, protection::full};

constexpr protection level_named(std::string_view name) noexcept {
    for (const protection level : named_levels) {
        if (name == name_of(level)) {
            return level;
        }
    }
    return protection::unknown;
}

inline constexpr const char* run_setup_text = "run diskhb setup --apply";

struct finding {
    enum class severity {
        error,    // unsafe, or does not work
        unknown,  // the check was not possible
        advice,   // works, but could work better
        note,     // a consequence of the configuration that the administrator should know about
    };
    severity how_bad = severity::error;
    std::string text;       // one line: the problem and its value
    std::string fix{};      // empty if `text` says what to do, or if there is nothing to do
    std::string subject{};  // a word or a key, such as "quorum"
    std::string value{};    // of the key in `subject`, if `text` leaves out both
    protection at_best = protection::full;

    // The best level that a cluster with this finding can have.
    protection level() const {
        return std::min(at_best, how_bad == severity::error     ? protection::degraded
                                 : how_bad == severity::unknown ? protection::unknown
                                                                : protection::full);
    }
    finding leaving(protection most) && {
        at_best = most;
        return std::move(*this);
    }
    std::string line() const { return fix.empty() ? text : text + "; " + fix; }
    bool operator==(const finding&) const = default;
};

constexpr const char* name_of(finding::severity how_bad) noexcept {
    constexpr std::array names = {"error", "unknown", "advice", "note"};
    return names[static_cast<std::size_t>(how_bad)];
}

// The text of the first error; empty if there is none.
inline std::string first_error(const std::vector<finding>& found) {
    const auto error = std::ranges::find(found, finding::severity::error, &finding::how_bad);
    return error == found.end() ? "" : error->text;
}

}  // namespace diskhb
