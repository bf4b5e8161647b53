// SPDX-License-Identifier: BSD-3-Clause
// Writes samples in the text format of Prometheus. Not thread-safe.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "diskhb/statistics.hpp"
#include "plugin/text/reply_text.hpp"

namespace diskhb::text {

inline std::string escaped_label(const std::string& value) {
    std::string text;
    for (const char c : value) {
        if (c == '\\' || c == '"') {
            text += '\\';
        }
        text += c == '\n' ? std::string("\\n") : std::string(1, c);
    }
    return text;
}

// The name and the lines of each metric, in the order of their first samples. The format requires
// that all samples of a metric stand together.
using metric_families = control::named<std::string>;

// Adds samples whose names have the same prefix, and which have the same labels.
struct sampler {
    metric_families& families;
    std::string prefix;
    std::string labels{};

    sampler about(const std::string& subject) const {
        return {families, "diskhb_" + subject + "_", labels};
    }
    sampler with(const char* key, const std::string& value) const {
        return {families, prefix,
                fmt::format("{}{}{}=\"{}\"", labels, labels.empty() ? "" : ",", key,
                            escaped_label(value))};
    }
    sampler with_node(const auto& node) const {
        return with("node", std::to_string(node.node)).with("name", node.name);
    }

    void add(const std::string& name, const char* type, const std::string& help,
             double value) const {
        const auto full = prefix + name;
        auto family = std::ranges::find(families, full, &metric_families::value_type::first);
        if (family == families.end()) {
            family = families.emplace(
                family, full, fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", full, help, type));
        }
        // fmt prints numbers in the shortest exact form.
        family->second +=
            fmt::format("{}{} {}\n", full, labels.empty() ? "" : "{" + labels + "}", value);
    }
    void gauge(const std::string& name, const std::string& help, auto value) const {
        add(name, "gauge", help, static_cast<double>(value));
    }
    void total(const std::string& name, const std::string& help, std::uint64_t count) const {
        add(name + "_total", "counter", help, static_cast<double>(count));
    }
    void seconds(const std::string& name, const char* help, std::optional<double> ms) const {
        if (ms) {
            gauge(name + "_seconds", help, *ms / 1000);
        }
    }
    void latency(const std::string& name, const char* help, auto us_p50,
                 std::optional<double> us_p99 = {}) const {
        with("quantile", "0.5")
            .add(name + "_seconds", "summary", help, static_cast<double>(us_p50) / 1e6);
        if (us_p99) {
            with("quantile", "0.99").add(name + "_seconds", "summary", help, *us_p99 / 1e6);
        }
    }
    void label(const char* name, const char* what, const char* key, const std::string& text) const {
        with(key, text).gauge(
            name, fmt::format("{}, in the label {}; the value is always 1.", what, key), 1);
    }
    // One sample for each of `all`, in a label with the name of the metric.
    void choice(const char* name, const char* help, std::initializer_list<const char*> all,
                const std::string& current) const {
        for (const char* const each : all) {
            with(name, each).gauge(name, help, current == each);
        }
    }
    void volume_state(const char* help, const auto& volume) const {
        using enum ring_state;
        choice("state", help,
               {ring_state_name(waiting_for_volume), ring_state_name(watching_slot),
                ring_state_name(running), "silent", ring_state_name(volume_lost),
                ring_state_name(refused), ring_state_name(stopped)},
               cli::volume_state_text(volume.state, volume.io_pending_ms));
    }
    // A sample only if the device has failed. A name such as EIO says more than the number.
    void io_error(int io_errno) const {
        if (io_errno > 0) {
            const char* const known = strerrorname_np(io_errno);
            label("io_error", "Error from the failing device", "error",
                  known != nullptr ? known : std::to_string(io_errno));
        }
    }
};

}  // namespace diskhb::text
