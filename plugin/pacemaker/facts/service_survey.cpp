// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/facts/service_survey.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <sstream>

#include "base/content_of.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/pacemaker/cib/xml.hpp"
#include "plugin/pacemaker/findings/cib.hpp"

namespace diskhb::pacemaker {
namespace {

std::set<std::string> actions_in(const std::string& simulation) {
    std::set<std::string> actions;
    std::istringstream lines(
        simulation.substr(std::min(simulation.find("Transition Summary"), simulation.size())));
    for (std::string line; std::getline(lines, line);) {
        std::istringstream words(line);
        const std::vector<std::string> all{std::istream_iterator<std::string>(words), {}};
        if (all.size() > 1 && all.front() == "*") {
            actions.insert(fmt::format("{}", fmt::join(std::span(all).subspan(1), " ")));
        }
    }
    return actions;
}

// They count on whichever node they are now.
void add_virtual_ips(const std::string& cib, net::host_network& host) {
    const auto present = host.addresses;
    for (const std::string& text : xml_node(cib).values(
             "//primitive[starts-with(@type,'IPaddr')]/*/nvpair[@name='ip']/@value")) {
        const auto address = net::parse_ip_address(text).value_or(net::ip_address());
        const auto beside = std::ranges::find_if(present, [&](const auto& each) {
            return net::network_of(each.address, each.prefix_bits).contains(address);
        });
        if (beside != present.end() && host.with_address(address).empty()) {
            host.addresses.push_back(
                {beside->interface_index, beside->interface, address, beside->prefix_bits});
        }
    }
}

}  // namespace

net::network_use survey_network_use(const cli::host_config& config,
                                    const corosync::link_report& links, const std::string& cib) {
    net::netlink kernel;
    kernel.limit_waiting(std::chrono::seconds(2), std::chrono::seconds(4));
    unsigned rings = 0;
    for (const unsigned link : config.links()) {
        rings |= 1U << link;
    }
    auto host = net::read_host_network(kernel, {}).value_or(net::host_network());
    add_virtual_ips(cib, host);
    return net::use_of(net::networks_of(host, links.local_addresses(rings), {}));
}

bool is_pacemaker_running() { return content_of("/proc/net/unix").contains(" @pacemakerd"); }

std::string effect_of_deleting_rules(const std::string& cib) {
    const xml_node root(cib);
    if (!root.has(former_rules_xpath)) {
        return {};
    }
    const auto changed = root.text_without(former_rules_xpath);
    const std::vector<std::string> words{"env", "LC_ALL=C", "crm_simulate", "--xml-pipe", "--run"};
    const auto runs =
        daemon::run_programs({{words, cib}, {words, changed}}, std::chrono::seconds(60));
    for (const auto& run : runs) {
        if (!run.problem.empty()) {
            return "crm_simulate cannot tell: " + run.problem;
        }
    }
    std::vector<std::string> added;
    std::ranges::set_difference(actions_in(runs[1].output), actions_in(runs[0].output),
                                std::back_inserter(added));
    return fmt::format("{}", fmt::join(added, "; "));
}

}  // namespace diskhb::pacemaker
