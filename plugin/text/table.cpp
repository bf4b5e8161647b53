// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/text/table.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>

#include "base/assert.hpp"
#include "base/printable.hpp"

namespace diskhb::cli {

namespace {

constexpr char escape = '\x1b';

// The position after the colour sequence that begins at `at`.
std::size_t end_of_colour(const std::string& text, std::size_t at) noexcept {
    const auto end = text.find('m', at);
    return end == std::string::npos ? text.size() : end + 1;
}

std::string padded(const std::string& cell, std::size_t width, bool is_left) {
    const std::string space(width - std::min(width, visible_length(cell)), ' ');
    return is_left ? cell + space : space + cell;
}

winsize terminal_size() {
    winsize size{};
    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 ? size : winsize{};
}

// The position of the first character that does not fit into `width`.
std::size_t end_of_width(const std::string& line, std::size_t width) noexcept {
    std::size_t at = 0;
    for (std::size_t length = 0; at < line.size();) {
        if (line[at] == escape) {
            at = end_of_colour(line, at);
        } else if (is_utf8_continuation(line[at]) || ++length <= width) {
            ++at;
        } else {
            break;
        }
    }
    return at;
}

// Where to break a line that is longer than `width`: always behind position `indent`.
std::size_t break_of(const std::string& line, std::size_t width, std::size_t indent) {
    const auto end = end_of_width(line, width);
    for (const char* const separator : {"; ", "  ", ", "}) {
        const auto at = line.rfind(separator, end - 1);
        if (at != std::string::npos && at > std::max(indent, end / 3)) {
            return at + 1;
        }
    }
    auto space = line.rfind(' ', end);
    if (space != std::string::npos && space != 0 && line.compare(space, 2, " %") == 0) {
        space = line.rfind(' ', space - 1);  // it stays with its number
    }
    return space != std::string::npos && space > indent ? space : end;
}

}  // namespace

std::size_t terminal_width() { return terminal_size().ws_col; }
std::size_t terminal_height() { return terminal_size().ws_row; }

void table::add(std::vector<std::string> cells) {
    DISKHB_ASSERT(cells.size() == columns_.size());
    rows_.push_back(std::move(cells));
}

std::string table::text(std::size_t width) const {
    auto lines = rows_;
    lines.emplace(lines.begin());
    std::vector<std::size_t> widths;
    std::vector<std::size_t> shown;  // indexes of columns
    std::size_t all = 0;
    for (std::size_t index = 0; index < columns_.size(); ++index) {
        lines.front().push_back(columns_[index].title);
        const auto length = [&](const auto& cells) { return visible_length(cells[index]); };
        widths.push_back(length(*std::ranges::max_element(lines, {}, length)));
        shown.push_back(index);
        all += 2 + widths[index];
    }
    std::vector<std::string> left_out;
    const auto spare = [&](std::size_t index) { return columns_[index].spare; };
    while (width != 0 && all > width && std::ranges::any_of(shown, spare)) {
        const auto next = std::ranges::max_element(shown, {}, spare);
        all -= 2 + widths[*next];
        left_out.push_back(columns_[*next].title);
        shown.erase(next);
    }
    std::string text;
    for (const auto& cells : lines) {
        std::string line;
        for (const auto index : shown) {
            line += "  " + padded(cells[index], widths[index], columns_[index].is_left);
        }
        text += line.substr(0, line.find_last_not_of(' ') + 1) + "\n";
    }
    if (!left_out.empty()) {
        text += fmt::format("  (hidden columns: {})\n", fmt::join(left_out, ", "));
    }
    return text;
}

std::size_t visible_length(const std::string& text) noexcept {
    std::size_t length = 0;
    for (std::size_t at = 0; at < text.size();) {
        if (text[at] == escape) {
            at = end_of_colour(text, at);
        } else {
            length += is_utf8_continuation(text[at]) ? 0U : 1U;
            ++at;
        }
    }
    return length;
}

std::string folded(const std::string& text, std::size_t width) {
    if (width == 0) {
        return text;
    }
    std::string result;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        const auto indent = std::min(std::min(line.find_first_not_of(' '), width) + 4, width / 2);
        while (visible_length(line) > width) {
            const auto at = break_of(line, width, indent);
            result += line.substr(0, line.find_last_not_of(' ', at - 1) + 1) + "\n";
            line.replace(0, line.find_first_not_of(' ', at), indent, ' ');
        }
        result += line + "\n";
    }
    return result;
}

std::string first_lines(const std::string& text, std::size_t height) {
    const auto lines = static_cast<std::size_t>(std::ranges::count(text, '\n'));
    if (height == 0 || lines <= height) {
        return text;
    }
    std::size_t end = 0;
    for (std::size_t line = 1; line < height; ++line) {
        end = text.find('\n', end) + 1;
    }
    return fmt::format("{}(hidden lines: {})\n", text.substr(0, end), lines - height + 1);
}

}  // namespace diskhb::cli
