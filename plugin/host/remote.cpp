// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/remote.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace diskhb::cli {

void remote_node::throw_if_failed() const {
    if (result.problem.empty()) {
        return;
    }
    constexpr std::string_view mark = ": diskhb: ";
    const auto at = result.problem.find(mark);
    const bool is_ours = at != std::string::npos && result.exit_code <= exit_unsafe;
    throw setup_error(
        is_ours ? result.exit_code.value_or(exit_failed) : exit_failed,
        fmt::format("{}: {}", name, result.problem.substr(is_ours ? at + mark.size() : 0)));
}

std::vector<remote_node> other_nodes(const corosync::corosync_conf& conf) {
    const auto* const own = corosync::find_local_node(conf, corosync::read_host_identity());
    std::vector<remote_node> nodes;
    for (const auto& node : conf.nodes) {
        std::vector<std::string> hosts{node.name};
        std::ranges::remove_copy(node.ring_address, std::back_inserter(hosts), node.name);
        std::erase(hosts, "");
        if (&node != own && !hosts.empty()) {
            nodes.push_back({hosts.front(), hosts});
        }
    }
    return nodes;
}

void run_on(std::vector<remote_node>& nodes, std::vector<std::string> arguments,
            std::chrono::seconds timeout) {
    arguments.insert(arguments.begin(), daemon::own_program());
    std::vector<remote_node*> left;
    for (auto& node : nodes) {
        left.push_back(&node);
    }
    for (std::size_t attempt = 0; !left.empty() && daemon::has_program("ssh"); ++attempt) {
        std::vector<daemon::program_call> calls;
        for (const auto* const node : left) {
            calls.push_back({{"ssh", "-T", "-oBatchMode=yes",
                              fmt::format("-oConnectTimeout={}", ssh_timeout.count()), "--",
                              node->hosts[attempt], daemon::command_line(arguments)}});
        }
        auto results = daemon::run_programs(calls, timeout + ssh_timeout);
        for (std::size_t index = 0; index < left.size(); ++index) {
            auto& node = *left[index];
            std::swap(node.result, results[index]);
            if (node.is_reached()) {
                std::swap(node.hosts.front(), node.hosts[attempt]);
            } else if (attempt != 0) {
                node.result = results[index];  // the failure with the name says most
            }
        }
        std::erase_if(left, [&](const remote_node* node) {
            return node->is_reached() || node->hosts.size() == attempt + 1;
        });
    }
}

}  // namespace diskhb::cli
