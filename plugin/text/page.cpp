// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/text/page.hpp"

#include <fmt/format.h>

#include <sstream>

namespace diskhb::cli {
namespace {

// Normal states are pale and others are strong, so that they also differ in black and white.
constexpr std::string_view page_style = R"(
:root { --paper: #fff; --ink: #1c2128; --faint: #57606a; --rule: #d5dae0; --panel: #f3f5f7;
  --good: #17702f; --pale: #c3e8cb; --warning: #a85a00; --bad: #c0222c; --ring: #0b5cc4 }
@media screen and (prefers-color-scheme: dark) {
  :root { color-scheme: dark; --paper: #12161b; --ink: #e4e9ef; --faint: #9ba6b2; --rule: #363e48;
    --panel: #1e242c; --good: #5fd079; --pale: #1f4d2d; --warning: #f0ad45; --bad: #ff8680;
    --ring: #74b3ff } }
body { max-width: 60rem; margin: 2rem auto; padding: 0 1rem; font: 15px/1.45 system-ui, sans-serif;
  color: var(--ink); background: var(--paper); overflow-wrap: break-word }
h1 { font-size: 1.6em; line-height: 1.2; margin: 0 }
h2 { font-size: 1.2em; margin: 1.8em 0 .4em; break-after: avoid }
p { margin: .4em 0 }
header p, dt, figcaption, thead { color: var(--faint) }
figure, tr, pre, dl div, .verdict { break-inside: avoid }
.plain { --tone: var(--faint) } .good { --tone: var(--good) } .bad { --tone: var(--bad) }
.warning, .curve0 { --tone: var(--warning) } .ring, .curve1 { --tone: var(--ring) }
.verdict { margin: 1em 0; padding: .7em 1em; border-left: 6px solid var(--tone);
  background: var(--panel) }
.verdict h2 { margin: 0; font-size: 1.4em; color: var(--tone) }
dl, dd { margin: 0 }
.figures { display: grid; grid-template-columns: repeat(auto-fit, minmax(10em, 1fr)); gap: .6em }
.figures div { padding: .5em .8em; border: 1px solid var(--rule) }
.figures dt, figcaption, table, pre { font-size: .88em }
.figures dd { font-size: 1.3em; font-weight: 600 }
.facts div, .entries div { display: grid; grid-template-columns: 34% minmax(0, 1fr); gap: .8em;
  padding: .25em 0; border-bottom: 1px solid var(--rule) }
.entries div { grid-template-columns: 5.4em minmax(0, 1fr) }
.entries dt { color: var(--tone); font-weight: 600 }
.table { overflow-x: auto; margin: 1em 0 }
table { width: 100%; border-collapse: collapse; font-variant-numeric: tabular-nums }
th, td { padding: .3em 0 .3em .6em; border-bottom: 1px solid var(--rule); text-align: right }
td { white-space: nowrap }
tr :first-child { padding-left: 0; text-align: left; white-space: normal }
pre { padding: .8em; background: var(--panel); white-space: pre-wrap }
figure { margin: .6em 0 }
figure > svg { display: block; width: calc(100% - 66px); margin: 0 0 .4em 52px; overflow: visible }
text { font-size: 12px; fill: var(--faint) }
.middle { text-anchor: middle } .end { text-anchor: end }
.on { font-size: 11px; fill: var(--paper) } .title, .on.good { fill: var(--ink) }
rect { fill: var(--tone) } rect.good { fill: var(--pale) }
rect.band { fill: var(--faint); opacity: .16 }
line { stroke: var(--rule) } line.limit { stroke: var(--bad); stroke-dasharray: 5 4 }
.curve0 { --stroke: 1.2px } .curve1 { --stroke: 2.4px }
path { fill: none; stroke: var(--tone); stroke-width: var(--stroke); stroke-linecap: round;
  stroke-linejoin: round; vector-effect: non-scaling-stroke }
figcaption b { margin-right: 1em; color: var(--tone) }
figcaption b::before { content: ""; display: inline-block; width: 1.6em; margin: 0 .4em .3em 0;
  border-top: var(--stroke) solid }
@media (max-width: 30rem) { body { margin: 1rem auto; font-size: 14px } }
@page { margin: 16mm }
@media print { body { margin: 0 auto; font-size: 9.5pt } }
)";

std::string html_element(const char* name, const std::string& text) {
    return fmt::format("<{0}>{1}</{0}>", name, html_text(text));
}

std::string html_list(const char* style, const page_facts& facts) {
    auto html = fmt::format("<dl class=\"{}\">\n", style);
    for (const auto& [name, value] : facts) {
        html +=
            fmt::format("<div>{}{}</div>\n", html_element("dt", name), html_element("dd", value));
    }
    return html + "</dl>\n";
}

}  // namespace

html_page::html_page(const std::string& title, const page_origin& origin)
    : html_(fmt::format(R"({0}
<html lang="en"><head><meta charset="utf-8"/>
<meta name="viewport" content="width=device-width, initial-scale=1"/>
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'"/>
<title>{1}, {2}</title>
<style>{4}</style></head><body>
<header><h1>{1}</h1><p>diskhb on {3}, started {2}</p></header>
)",
                        page_start, html_text(title), html_text(origin.started_at),
                        html_text(origin.host), page_style)) {}

void html_page::add_verdict(tone shade, const std::string& title,
                            const std::vector<std::string>& reasons) {
    html_ += fmt::format("<section class=\"verdict {}\">", name_of(shade));
    add_heading(title);
    for (const auto& reason : reasons) {
        add_paragraph(reason);
    }
    html_ += "</section>\n";
}

void html_page::add_key_figures(const page_facts& figures) {
    html_ += html_list("figures", figures);
}

void html_page::add_heading(const std::string& text) { html_ += html_element("h2", text) + "\n"; }

void html_page::add_paragraph(const std::string& text) { html_ += html_element("p", text) + "\n"; }

void html_page::add_code(const std::string& lines) {
    html_ += "<pre>";
    std::istringstream stream(lines);
    for (std::string line; std::getline(stream, line);) {
        html_ += html_text(line) + "\n";
    }
    html_ += "</pre>\n";
}

void html_page::add_facts(const page_facts& facts) { html_ += html_list("facts", facts); }

void html_page::add_entries(const std::vector<page_entry>& entries) {
    html_ += "<dl class=\"entries\">\n";
    for (const auto& entry : entries) {
        html_ += fmt::format("<div class=\"{}\">{}{}</div>\n", name_of(entry.shade),
                             html_element("dt", entry.label), html_element("dd", entry.text));
    }
    html_ += "</dl>\n";
}

void html_page::add_table(const std::vector<page_row>& rows) {
    html_ += "<div class=\"table\"><table>\n";
    for (const auto& row : rows) {
        const bool is_head = &row == &rows.front();
        html_ += is_head ? "<thead><tr>" : "<tr>";
        for (const auto& cell : row) {
            html_ += html_element(is_head ? "th" : "td", cell);
        }
        html_ += is_head ? "</tr></thead>\n" : "</tr>\n";
    }
    html_ += "</table></div>\n";
}

}  // namespace diskhb::cli
