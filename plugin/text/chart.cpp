// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/text/chart.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>

#include "base/printable.hpp"

namespace diskhb::cli {
namespace {

constexpr double margin_px = 22;  // above the data for the band's text, below for the ticks
constexpr double lane_px = 38;
constexpr double curves_px = 220;
constexpr double character_percent = 2.2;  // the width of a character on a narrow screen

double percent_of(double at, const chart_axis& axis) {
    return axis.end > 0 ? std::clamp(100 * at / axis.end, 0.0, 100.0) : 0;
}

// A bar, with its text if that fits. The shortest span is still visible.
std::string span_svg(const chart_span& span, const chart_axis& axis, double y) {
    const auto left = percent_of(span.from, axis);
    const auto width = std::max(percent_of(span.to, axis) - left, 0.2);
    auto svg = fmt::format(
        R"(<rect class="{}" x="{:.2f}%" y="{}" width="{:.2f}%" height="16"><title>{}</title></rect>)",
        name_of(span.shade), left, y, width, html_text(span.text));
    if (width > character_percent * static_cast<double>(span.text.size() + 1)) {
        svg += fmt::format(R"(<text class="on {}" x="{:.2f}%" dx="4" y="{}">{}</text>)",
                           name_of(span.shade), left, y + 12, html_text(span.text));
    }
    return svg + "\n";
}

// Puts `data`, which is `height` pixels high, in front of the axis.
std::string figure_of(const std::string& caption, const chart_axis& axis, double height,
                      const std::string& data, const std::string& legend) {
    std::string back;
    if (axis.band) {
        const auto left = percent_of(axis.band->from, axis);
        const auto right = percent_of(axis.band->to, axis);
        back = fmt::format(R"(<rect class="band" x="{:.2f}%" width="{:.2f}%" height="{}"/>)"
                           R"(<text class="middle title" x="{:.2f}%" y="15">{}</text>)",
                           left, right - left, margin_px + height,
                           std::min((left + right) / 2, 90.0), html_text(axis.band->text));
    }
    for (const auto& tick : axis.ticks) {
        back += fmt::format(R"(<line x1="{0:.2f}%" x2="{0:.2f}%" y1="{1}" y2="{2}"/>)"
                            R"(<text class="middle" x="{0:.2f}%" y="{2}" dy="16">{3}</text>)",
                            percent_of(tick.at, axis), margin_px, margin_px + height,
                            html_text(tick.text));
    }
    return fmt::format(
        "<figure><svg role=\"img\" aria-label=\"{0}\" height=\"{1}\">\n{2}\n{3}</svg>\n"
        "<figcaption>{4}{0}</figcaption></figure>\n",
        html_text(caption), height + 2 * margin_px, back, data, legend);
}

// The vertical axis: whole powers of ten of microseconds.
struct decade_scale {
    int low = std::numeric_limits<int>::max();
    int high = 0;

    static double decades(double us) { return std::log10(std::max(us, 1.0)); }
    void include(double us) {
        low = std::min(low, static_cast<int>(decades(us)));
        high = std::max(high, static_cast<int>(decades(us)) + 1);
    }
    double y_of(double us) const {
        return margin_px + curves_px * (high - decades(us)) / (high - low);
    }
};

std::string scale_svg(const decade_scale& scale) {
    constexpr std::array names = {"µs", "ms", "s"};
    std::string svg;
    for (int decade = scale.low; decade <= scale.high; ++decade) {
        const int unit = std::min(decade / 3, 2);
        svg += fmt::format(R"(<line x2="100%" y1="{0:.1f}" y2="{0:.1f}"/>)"
                           R"(<text class="end" x="-6" y="{0:.1f}" dy="4">{1:.0f} {2}</text>)",
                           scale.y_of(std::pow(10, decade)), std::pow(10, decade - 3 * unit),
                           names[static_cast<std::size_t>(unit)]);
    }
    return svg + "\n";
}

std::string curve_path(const chart_curve& curve, const latency_chart& chart,
                       const decade_scale& scale) {
    std::string path;
    double previous = 0;
    for (const auto& point : curve.points) {
        const bool is_connected = !path.empty() && point.at - previous <= chart.step_max;
        // "h0" shows a single point as a dot.
        path += fmt::format("{}{:.2f} {:.1f}{}", is_connected ? "L" : "M",
                            percent_of(point.at, chart.axis), scale.y_of(point.us),
                            is_connected ? "" : "h0");
        previous = point.at;
    }
    return path;
}

}  // namespace

std::string html_text(std::string_view text) {
    std::string html;
    for (const char each : printable(text)) {
        if (!std::string_view("&<>\"'").contains(each)) {
            html += each;
        } else {
            html += fmt::format("&#{};", static_cast<int>(each));
        }
    }
    return html;
}

std::string latency_text(double us) {
    return us < 1000 ? fmt::format("{:.0f} µs", us)
                     : fmt::format("{:.{}f} ms", us / 1000, us < 100'000 ? 1 : 0);
}

const char* name_of(tone value) noexcept {
    constexpr std::array names = {"plain", "good", "warning", "bad", "ring"};
    return names[static_cast<std::size_t>(value)];
}

chart_axis seconds_axis(double end_s) {
    constexpr double ticks_max = 7;
    int step_s = 1;
    while (end_s > ticks_max * step_s) {
        step_s = step_s == 2 ? 5 : 2 * step_s;
    }
    chart_axis axis{end_s, {}, {}};
    for (int at = 0; at <= end_s; at += step_s) {
        axis.ticks.push_back({static_cast<double>(at), fmt::format("{} s", at)});
    }
    return axis;
}

std::string html_of(const lane_chart& chart) {
    std::string svg;
    double y = margin_px;
    for (const auto& lane : chart.lanes) {
        svg += fmt::format(R"(<text class="title" x="4" y="{}">{}</text>)", y + 13,
                           html_text(lane.title));
        for (const auto& span : lane.spans) {
            svg += span_svg(span, chart.axis, y + 18);
        }
        y += lane_px;
    }
    return figure_of(chart.caption, chart.axis, y - margin_px, svg, "");
}

std::string html_of(const latency_chart& chart) {
    decade_scale scale;
    for (const auto& curve : chart.curves) {
        for (const auto& point : curve.points) {
            scale.include(point.us);
        }
    }
    if (scale.high == 0) {
        return "<p>No latency was measured.</p>\n";
    }
    std::string svg;
    if (const auto& limit = chart.limit_us) {
        scale.include(limit->at);
        svg = fmt::format(R"(<line class="limit" x2="100%" y1="{0:.1f}" y2="{0:.1f}"/>)"
                          R"(<text class="end" x="100%" y="{0:.1f}" dy="-5">{1}</text>)",
                          scale.y_of(limit->at), html_text(limit->text));
    }
    svg += fmt::format(R"(<svg viewBox="0 0 100 {}" preserveAspectRatio="none">)",
                       curves_px + 2 * margin_px);
    std::string legend;
    for (std::size_t index = 0; index < chart.curves.size(); ++index) {
        const auto& curve = chart.curves[index];
        svg += fmt::format(R"(<path class="curve{}" d="{}"/>)", index,
                           curve_path(curve, chart, scale));
        legend += fmt::format(R"(<b class="curve{}">{}</b> )", index, html_text(curve.title));
    }
    return figure_of(chart.caption, chart.axis, curves_px, scale_svg(scale) + svg + "</svg>",
                     legend + "<br/>");
}

}  // namespace diskhb::cli
