// SPDX-License-Identifier: BSD-3-Clause
// Charts for an HTML page, as inline SVG. Horizontal positions are percentages, so a chart fills
// any width while its text keeps its size. page.cpp has the styles. Pure functions; thread-safe.
#pragma once

#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace diskhb::cli {

// Untrusted text as the content of an element or attribute.
std::string html_text(std::string_view text);
// For example "85 µs", "1.4 ms", "1432 ms".
std::string latency_text(double us);

// Selects a colour. The name is a class of the style sheet.
enum class tone { plain, good, warning, bad, ring };
const char* name_of(tone value) noexcept;

struct chart_span {
    double from = 0;
    double to = 0;
    tone shade = tone::plain;
    std::string text;
};

struct chart_mark {
    double at = 0;
    std::string text;
};

// The horizontal axis, from 0 to `end`.
struct chart_axis {
    double end = 0;
    std::vector<chart_mark> ticks;
    std::optional<chart_span> band;  // shaded behind the data
};
chart_axis seconds_axis(double end_s);

struct chart_lane {
    std::string title;
    std::vector<chart_span> spans;  // later spans cover earlier ones
};
struct lane_chart {
    std::string caption;
    chart_axis axis;
    std::vector<chart_lane> lanes;
};
std::string html_of(const lane_chart& chart);

struct chart_point {
    double at = 0;
    double us = 0;
};
struct chart_curve {
    std::string title;
    std::vector<chart_point> points;  // from left to right
};
// One or two curves of latencies, on a logarithmic scale.
struct latency_chart {
    std::string caption;
    chart_axis axis;
    std::vector<chart_curve> curves;
    std::optional<chart_mark> limit_us;
    // Points that are further apart are not connected.
    double step_max = std::numeric_limits<double>::infinity();
};
std::string html_of(const latency_chart& chart);

}  // namespace diskhb::cli
