// SPDX-License-Identifier: BSD-3-Clause
// What was meant by a mistyped command, option or key. Thread-safe.
#pragma once

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace diskhb::config {

// Whether at most `slips` missing, extra, wrong or swapped letters make the difference.
inline bool is_near(std::string_view one, std::string_view two, std::size_t slips) {
    const auto same = static_cast<std::size_t>(std::ranges::mismatch(one, two).in1 - one.begin());
    one.remove_prefix(same);
    two.remove_prefix(same);
    if (one.empty() || two.empty() || slips == 0) {
        return one.size() + two.size() <= slips;
    }
    const auto without = [&](std::size_t of_one, std::size_t of_two) {
        return is_near(one.substr(of_one), two.substr(of_two), slips - 1);
    };
    const bool is_swap =
        one.substr(1, 1) == two.substr(0, 1) && one.substr(0, 1) == two.substr(1, 1);
    return without(1, 0) || without(0, 1) || without(1, 1) || (is_swap && without(2, 2));
}

// "; did you mean 'WORD'?" with the nearest of the known words; empty if none is near.
inline std::string suggestion(std::string_view typed, const std::vector<std::string>& known) {
    const auto lower = boost::to_lower_copy(std::string(typed));
    for (std::size_t slips = 0; slips <= 2; ++slips) {
        for (const auto& word : known) {
            if (word != typed && 3 * slips <= word.size() && is_near(lower, word, slips)) {
                return "; did you mean '" + word + "'?";
            }
        }
    }
    return "";
}

}  // namespace diskhb::config
