// SPDX-License-Identifier: BSD-3-Clause
// Builds the HTML page of --report: one file without scripts or references to other files, for any
// width, light and dark, screen and paper. All arguments are plain text, which the page escapes.
// Pure; not thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "plugin/text/chart.hpp"

namespace diskhb::cli {

inline constexpr std::string_view page_start = "<!DOCTYPE html>";

using page_facts = std::vector<std::pair<std::string, std::string>>;  // names and values
using page_row = std::vector<std::string>;

// Where and when the command ran.
struct page_origin {
    std::string host;
    std::string started_at;
    page_facts versions;
};

// The result of a check, or a line of a log.
struct page_entry {
    tone shade = tone::plain;
    std::string label;
    std::string text;
};

class html_page {
  public:
    html_page(const std::string& title, const page_origin& origin);

    void add_verdict(tone shade, const std::string& title, const std::vector<std::string>& reasons);
    void add_key_figures(const page_facts& figures);
    void add_heading(const std::string& text);
    void add_paragraph(const std::string& text);
    void add_code(const std::string& lines);
    void add_facts(const page_facts& facts);
    void add_entries(const std::vector<page_entry>& entries);
    // The first row and the first column have the titles; the other cells are numbers.
    void add_table(const std::vector<page_row>& rows);
    void add_chart(const lane_chart& chart) { html_ += html_of(chart); }
    void add_chart(const latency_chart& chart) { html_ += html_of(chart); }

    std::string html() const { return html_ + "</body></html>\n"; }

  private:
    std::string html_;
};

}  // namespace diskhb::cli
