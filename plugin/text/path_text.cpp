// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/text/path_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "plugin/text/reply_text.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::text {

namespace {

std::string services_text(const control::services_status& services) {
    if (services.closes.value_or(false)) {
        const auto doubt = services.no_evidence.value_or("");
        return fmt::format("the ring closes in a split, unless a failover would help no client{}{}",
                           doubt.empty() ? "" : "; this node could not show that: ", doubt);
    }
    if (services.rule == "close" || services.rule == "move") {
        return "the ring stays open in a split, since there are no HA guests to recover";
    }
    // Hosts without Corosync have "auto".
    return "services stay if this node is cut off: " +
           (services.rule == "auto" ? services.reason : "diskhb.toml says so");
}

}  // namespace

std::span<const control::node_path_status> node_paths(const control::ring_daemon_status& status) {
    return status.paths ? std::span(status.paths->nodes)
                        : std::span<const control::node_path_status>();
}

bool is_closed(const control::node_path_status& path) {
    return path.ring_stands_back && path.cause == "closed";
}

std::string choice_text(const control::node_path_status& path) {
    const auto who = path.name.empty() ? fmt::format("node {}", path.node) : path.name;
    if (path.ring_stands_back) {
        return fmt::format("the ring {} {}: {}",
                           is_closed(path) ? "is closed to" : "stands back from", who, path.detail);
    }
    if (path.avoided_links.empty()) {
        return {};
    }
    return fmt::format("the ring makes up for link {} to {}: {}",
                       fmt::join(path.avoided_links, ", "), who, path.detail);
}

std::string choices_text(std::span<const control::node_path_status> paths) {
    std::vector<std::string> texts;
    for (const auto& path : paths) {
        if (auto text = choice_text(path); !text.empty()) {
            texts.push_back(std::move(text));
        }
    }
    if (texts.size() < 2) {
        return texts.empty() ? std::string() : texts.front();
    }
    return fmt::format("{} (and {} more in diskhb status -v)", texts.front(), texts.size() - 1);
}

std::string forecast_table(const std::optional<control::ring_daemon_status>& status) {
    if (!status || !status->paths || !status->paths->services) {
        return {};
    }
    const auto rows =
        status->paths->services->forecast.value_or(std::vector<control::forecast_row>());
    std::size_t width = 0;
    for (const auto& row : rows) {
        width = std::max(width, row.fault.size());
    }
    std::string text = rows.empty() ? "" : "What happens if\n";
    for (const auto& row : rows) {
        text += fmt::format("  {:{}}  {}: {}\n", row.fault, width,
                            row.moves_nothing ? "nothing moves" : "as without diskhb", row.reason);
    }
    return text;
}

std::string path_lines(const control::paths_status& paths) {
    auto text = fmt::format("\n{}: Corosync's way to the other nodes; avoid_faulty_network is {}\n",
                            cli::in_colour(cli::colour::bold, "paths"),
                            paths.avoid_faulty_network ? "on" : "off");
    for (const auto& path : paths.nodes) {
        text += fmt::format("  node {}: {}", cli::node_text(path.node, path.name),
                            path.way == "unknown"
                                ? "(not known)"
                                : cli::state_text(path.way, path.way == "network", 0));
        if (path.changes != 0) {
            text += fmt::format(", {} change{}", path.changes, path.changes == 1 ? "" : "s");
        }
        const auto choice = choice_text(path);
        text += choice.empty()
                    ? "\n"
                    : fmt::format("\n    {}\n", cli::in_colour(cli::colour::bad, choice));
    }
    if (paths.cut_off) {
        text +=
            fmt::format("  {}\n", cli::in_colour(cli::colour::bad, "this node counts as cut off"));
    }
    if (paths.services && !paths.services->rule.empty()) {
        text += fmt::format("  {}\n", services_text(*paths.services));
    }
    for (const auto& problem : paths.problems) {
        text += fmt::format("  {}\n", cli::in_colour(cli::colour::bad, problem));
    }
    return text;
}

}  // namespace diskhb::text
