// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/layout.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "device/same_place.hpp"
#include "plugin/corosync/conf/link_roles.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/setup/config_edit.hpp"
#include "plugin/setup/ring_place.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {
namespace {

bool names_place(const word_list& paths, const std::string& path) {
    return std::ranges::any_of(
        paths, [&](const auto& each) { return each == path || device::is_same_place(each, path); });
}

// Its link is above the networks, because of equal links knet prefers the lowest.
wanted_ring further_ring(const plan_facts& input, std::vector<wanted_ring> taken,
                         const std::string& volume) {
    for (const auto& ring : input.config.rings) {
        taken.push_back({ring.interface, ring.link, {}});
    }
    wanted_ring ring{"dhb0", 0, volume};
    for (int number = 1; std::ranges::count(taken, ring.interface, &wanted_ring::interface) != 0;
         ++number) {
        ring.interface = fmt::format("dhb{}", number);
    }
    for (const unsigned link : corosync::network_links(input.conf, input.config.links())) {
        ring.link = std::max(ring.link, link + 1);
    }
    while (std::ranges::count(taken, ring.link, &wanted_ring::link) != 0) {
        ++ring.link;
    }
    if (ring.link >= corosync::link_count_max) {
        throw setup_error(
            exit_config,
            fmt::format("{}: has no free link above its networks for {}; name fewer volumes",
                        input.conf.path, volume));
    }
    return ring;
}

std::string ring_head(const wanted_ring& ring, const char* key = "volume") {
    return fmt::format("[[ring]]\ninterface = {}\nlink = {}\n{} = {}\n",
                       toml_string(ring.interface), ring.link, key, toml_string(ring.volume));
}

std::string peer_keys(const plan_facts& input) {
    constexpr std::uint16_t usual_port = corosync::default_port - 1;
    auto port = usual_port;
    // diskhbd refuses a peer_port that a link uses; see diskhb.toml(5).
    while (std::ranges::count(input.conf.links, port, &corosync::knet_link::port) != 0) {
        --port;
    }
    return (input.wish.without_peers ? "" : "peers = true\n") +
           (port == usual_port ? "" : fmt::format("peer_port = {}\n", port));
}

// Until the nodes have met, this one counts as a site of its own.
std::string site_keys(const plan_facts& input) {
    auto here = input.others.site;
    here.insert(input.node.value_or(input.conf.nodes.front()).node_id);
    std::set<std::uint32_t> there;
    for (const auto& node : input.conf.nodes) {
        if (!here.contains(node.node_id)) {
            there.insert(node.node_id);
        }
    }
    // Twice the way there and back, in steps that make the nodes agree. The arrays' lag is unknown.
    const auto& wish = input.wish;
    constexpr std::chrono::milliseconds step{500};
    const auto deadline =
        wish.has_target() ? (4 * input.volumes.usual_lag / step + 1) * step : 2 * step;
    return fmt::format(
        "shared_with = [{}]\n{}\nread_deadline_ms = {}\n[[ring.receive]]\nnodes = [{}]\nvolume = "
        "{}\n",
        fmt::join(here, ", "),
        wish.has_target() ? "copy = \"builtin\"\ncopy_target = " + toml_string(wish.copy_to)
                          : "copy = \"storage\"",
        deadline.count(), fmt::join(there, ", "), toml_string(wish.receive));
}

std::string first_config(const plan_facts& input, const std::vector<wanted_ring>& rings) {
    const bool has_sites = input.wish.has_sites();
    auto text = fmt::format("# See diskhb.toml(5). Keep this file the same on all nodes{}.\n{}{}{}",
                            has_sites ? " of a site" : "",
                            ring_head(rings.front(), has_sites ? "send_volume" : "volume"),
                            peer_keys(input), has_sites ? site_keys(input) : "");
    for (const auto& ring : std::span(rings).subspan(1)) {
        text += "\n" + ring_head(ring);
    }
    text += input.seal.is_used ? "\n[seal]\nrequired = true\n" : "";
    text += paths_section;
    if (input.conf.path != corosync_path_default) {
        text += fmt::format("\n[corosync]\nconf = {}\n", toml_string(input.conf.path));
    }
    return text;
}

void refuse_other_layout(const plan_facts& input) {
    const auto& [wish, config] = std::tie(input.wish, input.config);
    const auto* const ring = ring_on(config, wish.volume);
    const bool has_these_sites =
        ring != nullptr && names_place(ring->received, wish.receive) &&
        (wish.has_target() ? names_place(ring->written, wish.copy_to) : ring->written.size() == 1);
    if (wish.has_sites() && !has_these_sites) {
        throw setup_error(exit_config,
                          config.path +
                              ": has other volumes than --volume, --copy-to and --receive; correct "
                              "these, or run diskhb setup --remove --all --apply first");
    }
    if (!wish.quorum_volume.empty() && config.has_quorum &&
        !names_place(config.quorum_volumes, wish.quorum_volume)) {
        throw setup_error(
            exit_config,
            fmt::format("{}: the quorum disk is not on {}; remove it first with --quorum=none",
                        config.path, wish.quorum_volume));
    }
}

}  // namespace

word_list setup_wish::ring_volumes() const {
    auto all = more_volumes;
    all.insert(all.begin(), volume);
    return all;
}

word_list setup_wish::own_volumes() const {
    auto all = ring_volumes();
    if (!quorum_volume.empty()) {
        all.push_back(quorum_volume);
    }
    return all;
}

word_list setup_wish::all_volumes() const {
    auto all = own_volumes();
    if (has_sites()) {
        all.push_back(receive);
    }
    if (has_target()) {
        all.push_back(copy_to);
    }
    return all;
}

const configured_ring* ring_on(const host_config& config, const std::string& volume) {
    const auto found = std::ranges::find_if(config.rings, [&](const configured_ring& ring) {
        return !ring.written.empty() && names_place({ring.written.front()}, volume);
    });
    return found == config.rings.end() ? nullptr : &*found;
}

void refuse_quorum_change(const host_config& config, const std::string& volume) {
    if (config.has_quorum && config.quorum_volumes.empty()) {
        throw setup_error(exit_config, config.path +
                                           ": the quorum disk follows the rings; on all nodes, "
                                           "name its present volumes under [quorum] first");
    }
    if (names_place(config.quorum_volumes, volume)) {
        throw setup_error(exit_unsafe, volume +
                                           " is also a quorum volume; move the quorum disk first, "
                                           "as in /usr/share/doc/diskhb/storage.md");
    }
}

std::vector<wanted_ring> wanted_rings(const plan_facts& input) {
    if (input.wish.more_volumes.empty()) {
        return {{input.wish.interface, link_of_ring(input), input.wish.volume}};
    }
    const auto volumes = input.wish.ring_volumes();
    std::vector<const configured_ring*> unnamed;
    for (const auto& ring : input.config.rings) {
        if (ring.is_shared && !names_place(volumes, ring.written.front())) {
            unnamed.insert(unnamed.begin(), &ring);
        }
    }
    std::vector<wanted_ring> rings;
    for (const auto& volume : volumes) {
        const auto* ring = ring_on(input.config, volume);
        if (ring == nullptr && !unnamed.empty()) {
            ring = unnamed.back();
            unnamed.pop_back();
        }
        if (ring != nullptr) {
            refuse_network(input, ring->link, ring->interface);
            rings.push_back({ring->interface, ring->link, volume});
        } else if (rings.empty() && !input.config.text) {
            rings.push_back({input.wish.interface, link_of_ring(input), volume});
        } else {
            rings.push_back(further_ring(input, rings, volume));
        }
    }
    return rings;
}

std::string config_with(const plan_facts& input, const std::vector<wanted_ring>& rings) {
    const auto& config = input.config;
    if (!config.text) {
        return first_config(input, rings);
    }
    refuse_other_layout(input);
    auto text = *config.text;
    for (const auto& ring : rings) {
        if (rings.size() == 1 || ring_on(config, ring.volume) != nullptr) {
            continue;
        }
        const auto former = std::ranges::find(config.rings, ring.link, &configured_ring::link);
        if (former == config.rings.end()) {
            refuse_quorum_change(config, {});
            text += "\n" + ring_head(ring);
        } else {
            refuse_quorum_change(config, former->written.front());
            text = with_ring_volume(text, config.path, former - config.rings.begin(), ring.volume);
        }
    }
    return text;
}

std::vector<setup_action> format_actions(const plan_facts& input, const word_list& volumes) {
    const auto& wish = input.wish;
    std::vector<setup_action> actions;
    for (const auto& volume : volumes) {
        if (!input.volumes.uuid_of(volume).empty()) {
            continue;
        }
        actions.push_back(
            {{daemon::own_program(), "format", volume, "--cluster", input.conf.totem.cluster_name,
              "--slots", std::to_string(input.volumes.slots)}});
        if (input.seal.is_used) {
            actions.back().command.push_back("--key=" + input.config.key.file);
        }
    }
    if (!actions.empty() && !input.seal.authkey.empty()) {
        actions.front().file = input.config.key.file;
        actions.front().authkey = input.seal.authkey;
    }
    if (wish.has_target() && input.volumes.uuid_of(wish.copy_to).empty()) {
        actions.push_back(
            {{daemon::own_program(), "format", wish.copy_to, "--copy-of", wish.volume}});
    }
    return actions;
}

std::string format_text(const plan_facts& input, const setup_plan& plan) {
    word_list volumes(plan.format.size());
    std::ranges::transform(plan.format, volumes.begin(),
                           [](const auto& each) { return each.command.at(2); });
    return fmt::format(
        "format {}{}", input.seal.is_used ? "and seal " : "",
        fmt::join(volumes.empty() ? word_list{input.wish.volume} : volumes, " and "));
}

}  // namespace diskhb::cli
