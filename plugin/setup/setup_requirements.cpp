// SPDX-License-Identifier: BSD-3-Clause
// What a cluster must offer before setup_plan.hpp can add a ring to it.
#include <fmt/format.h>

#include "diskhb/error.hpp"
#include "plugin/setup/setup_plan.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::setup {

void refuse_unfit(const corosync::corosync_conf& conf) {
    if (conf.totem.transport != "knet") {
        throw setup_error(
            exit_config, fmt::format("{}: totem.transport is {}; a ring needs knet, which supports "
                                     "more than one link; change it while the cluster is stopped",
                                     conf.path, printable(conf.totem.transport)));
    }
    if (conf.totem.link_mode != "passive") {
        throw setup_error(exit_config,
                          fmt::format("{}: totem.link_mode is {}; with a ring it must be passive, "
                                      "otherwise the network waits for the disk",
                                      conf.path, printable(conf.totem.link_mode)));
    }
    if (conf.totem.cluster_name.empty()) {
        throw setup_error(
            exit_config, fmt::format("{}: has no totem.cluster_name, by which diskhb recognises "
                                     "its volume; add it on all nodes while the cluster is stopped",
                                     conf.path));
    }
    for (const auto& node : conf.nodes) {
        if (node.name.empty()) {
            throw setup_error(exit_config,
                              fmt::format("{}:{}: node {} has no name; Corosync requires one if "
                                          "there is more than one link",
                                          conf.path, node.line, node.node_id));
        }
    }
}

}  // namespace diskhb::setup
