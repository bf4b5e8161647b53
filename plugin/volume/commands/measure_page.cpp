// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/commands/measure_page.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

#include "plugin/text/text.hpp"

namespace diskhb::cli {
namespace {

bool is_unsafe_timer(const control::timer_diagnostic_output& warning) {
    return warning.severity == "unsafe";
}

// What the measurement does not cover.
std::vector<std::string> measure_limits(const measure_record& record) {
    std::vector<std::string> limits;
    if (record.times.duration < record.planned) {
        limits.push_back(fmt::format("The measurement was interrupted after {:.1f} of {} s.",
                                     record.times.duration.count(), record.planned.count()));
    }
    if (record.output.write_assumed) {
        limits.emplace_back(
            "Writes were not measured: a write is assumed to take as long as 3 reads.");
    }
    if (const auto& copies = record.output.copies; copies && !copies->unheard.empty()) {
        limits.push_back(
            fmt::format("Nodes {} have not acknowledged anything yet: the time to replicate to "
                        "them is not included.",
                        fmt::join(copies->unheard, ", ")));
    }
    return limits;
}

void add_measure_verdict(html_page& page, const measure_record& record) {
    const auto& output = record.output;
    auto reasons = measure_limits(record);
    if (!output.corosync_conf) {
        reasons.insert(reasons.begin(),
                       "There was no corosync.conf to compare with the latency of the volume.");
        page.add_verdict(tone::plain, "Timers not checked", reasons);
        return;
    }
    const auto unsafe = std::ranges::count_if(output.warnings, is_unsafe_timer);
    const auto if_safe = reasons.empty() ? tone::good : tone::warning;
    if (!output.copies) {
        reasons.emplace_back(
            "No time to replicate is included. If this volume is copied to another site, measure "
            "it while diskhbd runs.");
    }
    reasons.insert(
        reasons.begin(),
        fmt::format("{} was checked for a ring, a Corosync link through this volume, at the "
                    "measured latency. Unsafe settings: {}. Settings that could be better: {}.",
                    *output.corosync_conf, unsafe, std::ssize(output.warnings) - unsafe));
    page.add_verdict(unsafe == 0 ? if_safe : tone::bad,
                     unsafe == 0 ? "Timers are safe" : "Unsafe settings", reasons);
}

// The position on an axis where 90 %, 99 % and 99.9 % are equally far apart.
double nines_of(double share) { return std::log10(1 / (1 - share)); }

latency_chart distribution_chart(const volume_times& times) {
    latency_chart chart;
    chart.caption =
        "The time within which each share of the requests completed, from the fastest "
        "request to the slowest. Both scales are logarithmic.";
    const auto add = [&](const char* title, const io_times& each) {
        chart.curves.push_back({title, {}});
        for (const auto& [share, us] : each.distribution) {
            chart.curves.back().points.push_back({nines_of(share), us});
            chart.axis.end = std::max(chart.axis.end, nines_of(share));
        }
    };
    add("read", times.read);
    if (times.write) {
        add("write", *times.write);
    }
    for (const double percent : {50.0, 90.0, 99.0, 99.9, 99.99, 99.9999}) {
        if (const auto at = nines_of(percent / 100); at <= chart.axis.end) {
            chart.axis.ticks.push_back({at, fmt::format("{}%", percent)});
        }
    }
    return chart;
}

void add_volume_times(html_page& page, const measure_record& record) {
    const auto& times = record.times;
    std::vector<page_row> latencies{{"Request", "Median", "99 %", "99.9 %", "Slowest"}};
    std::vector<page_row> rates{{"Request", "Size", "Count", "Per second", "MiB/s"}};
    const auto add = [&](const char* title, const io_times& each, std::uint64_t bytes) {
        latencies.push_back({title, latency_text(each.p50_us), latency_text(each.p99_us),
                             latency_text(each.p999_us), latency_text(each.max_us)});
        const auto per_s = static_cast<double>(each.count) / times.duration.count();
        rates.push_back({title, size_text(bytes), std::to_string(each.count),
                         fmt::format("{:.0f}", per_s),
                         fmt::format("{:.2f}", per_s * static_cast<double>(bytes) / (1 << 20))});
    };
    add("read", times.read, times.volume.geometry.table_bytes());
    if (times.write) {
        add("write", *times.write, times.volume.geometry.block_bytes);
    }
    page.add_heading("Latency");
    page.add_chart(distribution_chart(times));
    page.add_table(latencies);
    if (const auto& copies = record.output.copies; copies && !copies->nodes.empty()) {
        page.add_paragraph(fmt::format(
            "To nodes {} and back through the replicas, diskhbd measured {} (99 %) and {} "
            "(slowest).",
            fmt::join(copies->nodes, ", "), latency_text(static_cast<double>(copies->lag_us.p99)),
            latency_text(static_cast<double>(copies->lag_us.max))));
    }
    page.add_heading("Throughput during the measurement");
    page.add_paragraph(
        "The measurement sends one request at a time and limits its rate, so that it does "
        "not disturb a cluster. These figures are not the capacity of the volume.");
    page.add_table(rates);
}

void add_timer_advice(html_page& page, const measure_record& record) {
    const auto& output = record.output;
    std::vector<page_entry> advice;
    for (const auto& each : output.warnings) {
        advice.push_back(
            {is_unsafe_timer(each) ? tone::bad : tone::warning, each.severity,
             fmt::format("{}, {}: {}; fix: {}", each.key, each.value, each.problem, each.fix)});
    }
    if (!advice.empty()) {
        page.add_heading("What to change");
        page.add_entries(advice);
    }
    page.add_heading(fmt::format("Advised timers for {} nodes", output.nodes));
    page.add_paragraph(fmt::format(
        "Computed from the latency, one way over the idle ring takes {} (99.9 %), at most {}. With "
        "these timers, a cluster on the ring alone survives volume stalls of {:.1f} s, and a dead "
        "node "
        "leaves the membership after {:.1f} s.",
        latency_text(static_cast<double>(output.one_way_us.p999)),
        latency_text(static_cast<double>(output.one_way_us.max)),
        output.timers.survived_stall_ms / 1000.0, output.timers.node_death_ms / 1000.0));
    page.add_code(advised_totem_text(output.timers, record.link));
}

void add_measure_results(html_page& page, const measure_record& record) {
    const auto& times = record.times;
    add_measure_verdict(page, record);
    page.add_key_figures(
        {{"Median read", latency_text(times.read.p50_us)},
         {"Median write", times.write ? latency_text(times.write->p50_us) : "-"},
         {"Slowest request",
          latency_text(std::max(times.read.max_us, times.write ? times.write->max_us : 0))},
         {"Advised token", fmt::format("{} ms", record.output.timers.token)}});
    add_volume_times(page, record);
    add_timer_advice(page, record);
    page.add_heading("Settings");
    page.add_facts(
        {{"Cluster", record.output.cluster_name},
         {"Volume UUID", format::to_string(times.volume.volume_uuid)},
         {"Slots", std::to_string(times.volume.geometry.slots)},
         {"Link of the ring", std::to_string(record.link)},
         {"Measured for", fmt::format("{:.1f} s; a short measurement can miss the longest stall",
                                      times.duration.count())}});
}

}  // namespace

std::string advised_totem_text(const control::suggested_timers& timers, unsigned link) {
    const auto interface = [](unsigned number, unsigned priority,
                              const control::link_timers& each) {
        return fmt::format(
            "    interface {{\n        linknumber: {}\n        knet_link_priority: {}\n"
            "        knet_ping_interval: {}\n        knet_ping_timeout: {}\n"
            "        knet_pong_count: {}\n    }}\n",
            number, priority, each.knet_ping_interval, each.knet_ping_timeout,
            each.knet_pong_count);
    };
    return fmt::format(
        "totem {{\n    link_mode: passive\n    token: {}\n"
        "    token_retransmits_before_loss_const: {}\n    join: {}\n{}{}}}\n",
        timers.token, timers.token_retransmits_before_loss_const, timers.join,
        interface(link == 0 ? 1 : 0, 10, timers.network), interface(link, 1, timers.ring));
}

std::string measure_page(const measure_record& record, const page_origin& origin,
                         const std::string& problem) {
    html_page page("Latency of volume " + record.output.volume, origin);
    if (problem.empty()) {
        add_measure_results(page, record);
    } else {
        page.add_verdict(tone::bad, "Not completed", {problem});
    }
    page.add_heading("Versions");
    page.add_facts(origin.versions);
    return page.html();
}

}  // namespace diskhb::cli
