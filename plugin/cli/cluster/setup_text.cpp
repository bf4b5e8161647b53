// SPDX-License-Identifier: BSD-3-Clause
// The steps of setup_plan.hpp as shell commands.
#include <fmt/format.h>

#include "plugin/cli/cluster/setup_plan.hpp"

namespace diskhb::cli {

std::vector<std::string> push_command(cluster_shell shell) {
    if (shell == cluster_shell::pcs) {
        return {"pcs", "cluster", "sync", "corosync"};
    }
    return {"crm", "corosync", "push"};
}

std::vector<std::string> reload_command(cluster_shell shell) {
    if (shell == cluster_shell::pcs) {
        return {"pcs", "cluster", "reload", "corosync"};
    }
    return {"crm", "corosync", "reload"};
}

std::string quoted(const std::string& word) {
    constexpr const char* plain =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_@%+=:,./-";
    if (!word.empty() && word.find_first_not_of(plain) == std::string::npos) {
        return word;
    }
    std::string text = fmt::format("{}", '\'');
    for (const char c : word) {
        if (c == '\'') {
            text += "'\\''";
        } else {
            text += c;
        }
    }
    text += '\'';
    return text;
}

std::string command_line(const setup_step& step) {
    std::string line;
    for (const auto& word : step.command) {
        line += fmt::format("{}{}", line.empty() ? "" : " ", quoted(word));
    }
    return line;
}

std::string to_text(const setup_plan& plan) {
    std::string text;
    unsigned number = 0;
    for (const auto& step : plan.steps) {
        text += fmt::format("# {}. {}\n", ++number, step.what);
        if (!step.file.empty()) {
            text += fmt::format("cat > {} <<'END'\n{}{}END\n", quoted(step.file), step.content,
                                step.content.ends_with('\n') ? "" : "\n");
        }
        if (const auto line = command_line(step); !line.empty()) {
            // Comment out a manual step, so that it does not run when the whole text is pasted into
            // a terminal.
            text += fmt::format("{}{}\n", step.by_hand ? "#   " : "", line);
        }
        text += "\n";
    }
    return text;
}

}  // namespace diskhb::cli
