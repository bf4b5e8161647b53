// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/link_states.hpp"

#include <boost/asio/io_context.hpp>

#include "plugin/corosync/cfg.hpp"
#include "plugin/corosync/cmap.hpp"
#include "plugin/corosync/maintenance_group.hpp"

namespace diskhb::corosync {

result<link_report> read_link_states(cfg& links, const std::vector<std::uint32_t>& node_ids,
                                     const std::function<void()>& on_answer) {
    const auto local = links.local_node_id();
    if (!local) {
        return local.error();
    }
    if (on_answer) {
        on_answer();
    }
    link_report report;
    report.local_node_id = *local;
    for (const auto id : node_ids) {
        if (id == report.local_node_id) {
            continue;
        }
        auto node = links.links_to(id);
        if (on_answer) {
            on_answer();
        }
        if (node) {
            report.others.push_back(std::move(*node));
        } else if (node.error() != to_error(CS_ERR_FAILED_OPERATION)) {  // knet has no such node
            return node.error();
        }
    }
    return report;
}

std::map<unsigned, net::ip_address> link_report::local_addresses(unsigned skipped) const {
    std::map<unsigned, net::ip_address> found;
    for (const node_links& node : others) {
        for (unsigned link = 0; link < node.links.size(); ++link) {
            const std::string& text = node.links[link].local_address;  // may end with a zone
            const auto address = net::parse_ip_address(text.substr(0, text.find('%')));
            if (address && (skipped >> link & 1U) == 0) {
                found.emplace(link, *address);
            }
        }
    }
    return found;
}

result<link_report> read_link_states() {
    boost::asio::io_context never_run;
    cmap map(never_run, {});
    if (const auto error = map.connect(); error) {
        return error;
    }
    cfg links(never_run, {});
    if (const auto error = links.connect(); error) {
        return error;
    }
    const auto nodes = map.nodes();
    if (!nodes) {
        return nodes.error();
    }
    std::vector<std::uint32_t> ids;
    std::ranges::transform(*nodes, std::back_inserter(ids), &listed_node::node_id);
    auto report = read_link_states(links, ids);
    if (report) {
        report->in_maintenance = maintenance_group().nodes();
    }
    return report;
}

}  // namespace diskhb::corosync
