// SPDX-License-Identifier: BSD-3-Clause
// Formats text tables. Each column is as wide as its widest cell. Columns that do not fit on the
// terminal are omitted. Pure, except terminal_width() and terminal_height(). Not thread-safe.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace diskhb::cli {

// The size of the terminal on stdout; 0 (no limit) if stdout is not a terminal.
std::size_t terminal_width();
std::size_t terminal_height();

struct column {
    std::string title;
    // If there is no room, the column with the highest value is omitted first. A column with 0 is
    // never omitted.
    unsigned spare = 0;
    bool is_left = false;  // left-aligned; otherwise right-aligned
};

class table {
  public:
    explicit table(std::vector<column> columns) : columns_(std::move(columns)) {}

    // Adds a row with one cell for each column. Cells may contain the colours of text.hpp.
    void add(std::vector<std::string> cells);
    // Each line begins with two spaces. The first line contains the titles; if columns were
    // omitted, the last line names them.
    std::string text(std::size_t width) const;

  private:
    std::vector<column> columns_;
    std::vector<std::vector<std::string>> rows_;
};

// The number of characters that a terminal shows: all but colour sequences.
std::size_t visible_length(const std::string& text) noexcept;
// Breaks each line that is longer than `width` (0: no limit) between clauses or words, and indents
// its continuation. Splits a word only if it is longer than a line. Drops nothing but spaces.
std::string folded(const std::string& text, std::size_t width);
// At most `height` lines (0: no limit). If there are more, the last line counts the hidden ones.
std::string first_lines(const std::string& text, std::size_t height);

}  // namespace diskhb::cli
