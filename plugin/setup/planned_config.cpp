// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/setup_plan.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstring>

#include "plugin/config/peer_config.hpp"
#include "plugin/pacemaker/findings/service_check.hpp"
#include "plugin/plan/config_edit.hpp"
#include "plugin/quorum/setup/wanted_quorum.hpp"
#include "plugin/setup/wanted_layout.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::setup {
namespace {

const char* volume_key_of(const health::ring_layout& ring) {
    return ring.is_shared ? "volume" : "send_volume";
}

std::string toml_list(const auto& items) { return fmt::format("[{}]", fmt::join(items, ", ")); }

// A machine in a cloud has one limit for all its disks, of little over 3,000 IOPS if it is small.
std::string ring_head(const plan::plan_facts& input, const health::ring_layout& ring) {
    const auto place = input.volumes.placements.find(ring.volume);
    const bool is_in_cloud = place != input.volumes.placements.end() && place->second.is_in_cloud;
    return fmt::format("[[ring]]\ninterface = {}\nlink = {}\n{} = {}\n{}",
                       cli::toml_string(ring.interface), ring.link, volume_key_of(ring),
                       cli::toml_string(ring.volume), is_in_cloud ? "max_iops = 500\n" : "");
}

std::string peer_keys(const plan::plan_facts& input) {
    const auto port = ringd::free_peer_port(input.conf);
    return fmt::format("peers = {}\n", !input.wish.without_peers) +
           (port == ringd::peer_port_default ? "" : fmt::format("peer_port = {}\n", port));
}

std::string site_keys(const plan::plan_facts& input, const health::ring_layout& ring) {
    if (!ring.sites) {
        return {};
    }
    // Twice the way there and back, in steps that make the nodes agree. The arrays' lag is unknown.
    constexpr std::chrono::milliseconds step{500};
    const bool copies = !ring.copy_target.empty();
    const auto deadline = copies ? (4 * input.volumes.usual_lag / step + 1) * step : 2 * step;
    return fmt::format(
        "shared_with = {}\n{}\nread_deadline_ms = {}\n[[ring.receive]]\nnodes = {}\nvolume = {}\n",
        toml_list(ring.sites->here),
        copies ? "copy = \"builtin\"\ncopy_target = " + cli::toml_string(ring.copy_target)
               : "copy = \"storage\"",
        deadline.count(), toml_list(ring.sites->there), cli::toml_string(ring.received.front()));
}

std::string first_config(const plan::plan_facts& input, const ring::ring_list& rings) {
    const auto& first = rings.front();
    auto text = fmt::format("# See diskhb.toml(5). Keep this file the same on all nodes{}.\n{}{}{}",
                            first.sites ? " of a site" : "", ring_head(input, first),
                            peer_keys(input), site_keys(input, first));
    for (const auto& ring : std::span(rings).subspan(1)) {
        text += "\n" + ring_head(input, ring);
    }
    text += input.seal.is_used ? "\n[seal]\nrequired = true\n" : "";
    text += plan::paths_section;
    if (input.conf.path != cli::corosync_path_default) {
        text += fmt::format("\n[corosync]\nconf = {}\n", cli::toml_string(input.conf.path));
    }
    return text;
}

// The quorum disk must keep its volumes when a ring comes, or leaves this volume.
void refuse_quorum_change(const cli::host_config& config, const std::string& volume) {
    if (config.has_quorum && config.quorum_volumes.empty()) {
        throw setup_error(exit_config, config.path +
                                           ": the quorum disk follows the rings; on all nodes, "
                                           "name its present volumes under [quorum] first");
    }
    if (plan::is_among(config.quorum_volumes, volume)) {
        throw setup_error(
            exit_unsafe,
            volume +
                " is also a quorum volume; take the quorum disk out with "
                "--quorum=none, or move it first as in /usr/share/doc/diskhb/quorum-disk.md");
    }
}

std::string with_ring(const plan::plan_facts& input, std::string text, std::ptrdiff_t index,
                      const health::ring_layout& written, const health::ring_layout& ring) {
    const auto set = [&](bool differs, const std::string& key, const std::string& value) {
        text = differs ? plan::with_ring_key(text, input.config.path, index, key, value) : text;
    };
    if (ring.volume != written.volume) {
        refuse_quorum_change(input.config, written.volume);
    }
    set(ring.volume != written.volume, volume_key_of(ring), cli::toml_string(ring.volume));
    set(ring.copy_target != written.copy_target, "copy_target", cli::toml_string(ring.copy_target));
    if (ring.sites && written.sites) {
        // The list need not name this node.
        auto here = written.sites->here;
        here.insert(input.node.value_or(input.conf.nodes.front()).node_id);
        set(ring.sites->here != (input.is_config_borrowed ? written.sites->here : here),
            "shared_with", toml_list(ring.sites->here));
        set(ring.sites->there != written.sites->there, "receive.nodes",
            toml_list(ring.sites->there));
        set(ring.received != written.received, "receive.volume",
            cli::toml_string(ring.received.front()));
    }
    return text;
}

std::string with_rings(const plan::plan_facts& input, std::string text,
                       const health::layout& written, const health::layout& target) {
    for (auto index = std::ssize(written.rings) - 1; index >= 0; --index) {
        const auto& former = written.rings.begin()[index];
        if (const auto* const ring = target.ring(former.link)) {
            text = with_ring(input, text, index, former, *ring);
        } else {
            refuse_quorum_change(input.config, former.volume);
            text = plan::without_ring(text, input.config.path, index);
        }
    }
    for (const auto& ring : target.rings) {
        if (written.ring(ring.link) == nullptr) {
            refuse_quorum_change(input.config, {});
            text += "\n" + ring_head(input, ring);
        }
    }
    return text;
}

std::string with_choice_of_agents(const plan::plan_facts& input, std::string text) {
    const auto at = text.find(pacemaker::no_agents_line);
    if (at == std::string::npos && pacemaker::has_declined_agents(input)) {
        text += std::string(text.ends_with('\n') ? "" : "\n") + pacemaker::no_agents_line;
    } else if (at != std::string::npos && !input.wish.remove &&
               !pacemaker::has_declined_agents(input)) {
        text.erase(at, std::strlen(pacemaker::no_agents_line));
    }
    return text;
}

}  // namespace

std::string planned_config(const plan::plan_facts& input, const health::layout& target) {
    const auto& config = input.config;
    if (target.is_empty()) {
        return {};
    }
    if (!config.text && target.rings.empty()) {
        throw setup_error(
            exit_config,
            config.path + " is missing; run diskhb setup --apply without --quorum first");
    }
    const auto written = health::layout_in(config);
    auto text = config.text ? with_rings(input, *config.text, written, target)
                            : first_config(input, target.rings);
    if (config.text && !config.root.contains("paths") && ring::is_first_setup(input)) {
        text += plan::paths_section;
    }
    if (target.service_rule != written.service_rule) {
        text = plan::with_key(text, config.path, "paths", "services", target.service_rule);
    }
    // Only together with the value that they stand for.
    if (!input.wish.remove && target.service_rule == pacemaker::planned_service_rule(input)) {
        for (const auto& key : pacemaker::idle_keys_in(config)) {
            text = plan::without_key(text, config.path, "paths", key);
        }
    }
    if (target.has_relay != written.has_relay) {
        text = plan::with_flag(text, config.path, "paths", "relay", target.has_relay);
    }
    return with_choice_of_agents(input, quorumd::with_quorum(input, text, written, target));
}

}  // namespace diskhb::setup
