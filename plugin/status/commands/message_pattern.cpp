// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/commands/message_pattern.hpp"

#include <algorithm>
#include <ranges>

namespace diskhb::status {
namespace {

using match_length = std::optional<std::size_t>;

std::size_t leading_run(std::string_view text, std::string_view letters) {
    return std::min(text.size(), text.find_first_not_of(letters));
}

std::size_t leading_name(std::string_view text) {
    constexpr std::string_view letters =
        "abcdefghijklmnopqrstuvwxyz0123456789-_.:ABCDEFGHIJKLMNOPQRSTUVWXYZ/@#+";
    return text.substr(0, leading_run(text, letters)).find_last_not_of(":.") + 1;
}

std::size_t leading_names(std::string_view text) {
    auto length = leading_name(text);
    while (length != 0) {
        const auto gap = leading_run(text.substr(length), ", ");
        const auto next = text.substr(length + gap);
        if (leading_name(next) == 0 || next.starts_with("->") || gap == 0) {
            break;
        }
        length += gap + leading_name(next);
    }
    return length;
}

match_length match_sign(char sign, std::string_view text) {
    const auto if_any = [](std::size_t length) { return length == 0 ? match_length() : length; };
    switch (sign) {
        case ' ':
            return if_any(leading_run(text, " "));
        case '#':
            return if_any(leading_run(text, "0123456789"));
        case '%':
            return if_any(leading_name(text));
        case '~':
            return if_any(leading_names(text));
        case '$':
            return text.empty() ? 0 : match_length();
        default:
            return text.starts_with(sign) ? 1 : match_length();
    }
}

match_length match_choice(std::string_view choices, std::string_view text) {
    match_length longest;
    for (const auto choice : std::views::split(choices, '|')) {
        longest = std::max(longest, match_start(std::string_view(choice), text));
    }
    return longest;
}

}  // namespace

std::optional<std::size_t> match_start(std::string_view pattern, std::string_view text) {
    std::size_t length = 0;
    while (!pattern.empty()) {
        const auto last = pattern.starts_with('{') ? pattern.find('}') : 0;
        const auto step = last == 0
                              ? match_sign(pattern.front(), text.substr(length))
                              : match_choice(pattern.substr(1, last - 1), text.substr(length));
        if (!step) {
            return std::nullopt;
        }
        length += *step;
        pattern.remove_prefix(last + 1);
    }
    return length;
}

}  // namespace diskhb::status
