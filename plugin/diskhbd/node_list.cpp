// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/diskhbd/node_list.hpp"
#include "plugin/config/host_list.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <sstream>

namespace diskhb::ringd {

namespace {

using corosync::conf_node;

const conf_node* find(const std::vector<conf_node>& nodes, std::uint32_t node_id) {
    const auto found = std::ranges::find(nodes, node_id, &conf_node::node_id);
    return found == nodes.end() ? nullptr : &*found;
}

std::string ids_text(const std::vector<std::uint32_t>& ids, const char* what) {
    return ids.empty() ? std::string()
                       : fmt::format("{} {} {} {}", ids.size() == 1 ? "node" : "nodes",
                                     fmt::join(ids, ", "), ids.size() == 1 ? "was" : "were", what);
}

// Whether both configurations have the same rings on the same node, so that only peers can differ.
bool has_same_rings(const daemon_config& one, const daemon_config& other) {
    const auto is_same = [](const ring_config& left, const ring_config& right) {
        const auto& here = left.roles.receive_from;
        const auto& there = right.roles.receive_from;
        return left.interface == right.interface && left.link == right.link &&
               left.address == right.address && left.volume == right.volume &&
               std::equal(here.begin(), here.end(), there.begin(), there.end(),
                          [](const auto& a, const auto& b) { return a.path == b.path; });
    };
    return one.cluster_name == other.cluster_name && one.node_id == other.node_id &&
           std::equal(one.rings.begin(), one.rings.end(), other.rings.begin(), other.rings.end(),
                      is_same);
}

// The lines of `text` that are not in `other`, without their indent.
std::vector<std::string> own_lines(const std::string& text, const std::string& other) {
    std::vector<std::string> found;
    std::string rest = '\n' + other;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        if (const auto at = rest.find('\n' + line + '\n'); at != std::string::npos) {
            rest.erase(at, line.size() + 1);  // two rings can have equal lines
        } else {
            found.push_back(line.erase(0, line.find_first_not_of(' ')));
        }
    }
    return found;
}

// How two unequal results of describe() differ. One key can change several lines.
std::string difference_text(const std::string& running, const std::string& configured) {
    std::vector<std::string> parts;
    const auto add = [&](const char* side, const std::vector<std::string>& lines) {
        if (!lines.empty()) {
            parts.push_back(fmt::format("{}: \"{}\"", side, fmt::join(lines, "\", \"")));
        }
    };
    add("old", own_lines(running, configured));
    add("new", own_lines(configured, running));
    return parts.empty() ? "the order of the settings differs"
                         : fmt::to_string(fmt::join(parts, "; "));
}

// Returns `fresh`, but keeps the times of `running` that depend on the number of nodes, unless
// their keys have changed: the TTL (through the token timeout), and the values that it limits.
// They only tune the ring, so new values can wait for the next start.
daemon_config with_derived_times_of(const daemon_config& running, daemon_config fresh) {
    for (std::size_t index = 0; index < fresh.rings.size() && index < running.rings.size();
         ++index) {
        auto& engine = fresh.rings[index].engine;
        const auto& in_use = running.rings[index].engine;
        if (fresh.rings[index].given_times == running.rings[index].given_times) {
            engine.ttl = in_use.ttl;
            engine.beat_interval = in_use.beat_interval;
            engine.flush_deadline = in_use.flush_deadline;
            if (in_use.poll_spare > in_use.poll_idle) {
                engine.poll_idle = in_use.poll_idle;
            }
            engine.poll_spare = in_use.poll_spare;
            engine.poll_slowest = in_use.poll_slowest;
        }
    }
    return fresh;
}

// The name service may fail with the network. An address for `peers` therefore stays as long as its
// entries in the nodelist do, even if their names no longer resolve.
daemon_config with_resolved_paths_of(const daemon_config& running, daemon_config fresh) {
    if (fresh.peers.ring.empty() && !fresh.paths.avoids_faulty_network) {
        return fresh;
    }
    auto& paths = fresh.peers.paths;
    const auto is_unchanged = [&](std::uint32_t node_id, unsigned link) {
        const auto* const now = find(fresh.nodes, node_id);
        return now != nullptr &&
               now->ring_address[link] == find(running.nodes, node_id)->ring_address[link];
    };
    for (std::size_t index = 0; index < running.peers.paths.size(); ++index) {
        const auto& old = running.peers.paths[index];
        const auto replaces = [&](const peer_path& each) {
            return each.address == old.address ||
                   (each.node_id == old.node_id && each.link == old.link);
        };
        if (old.link && is_unchanged(old.node_id, *old.link) &&
            is_unchanged(running.node_id, *old.link) && std::ranges::none_of(paths, replaces)) {
            paths.insert(paths.begin() + std::min(std::ptrdiff_t(index), std::ssize(paths)), old);
        }
    }
    return fresh;
}

}  // namespace

node_list_difference compare_nodes(const std::vector<conf_node>& before,
                                   const std::vector<conf_node>& now) {
    node_list_difference difference;
    for (const auto& node : now) {
        const auto* const known = find(before, node.node_id);
        if (known == nullptr) {
            difference.added.push_back(node.node_id);
        } else if (known->name != node.name || known->ring_address != node.ring_address) {
            difference.changed.push_back(node.node_id);
        }
    }
    for (const auto& node : before) {
        if (find(now, node.node_id) == nullptr) {
            difference.removed.push_back(node.node_id);
        }
    }
    for (auto* ids : {&difference.added, &difference.removed, &difference.changed}) {
        std::sort(ids->begin(), ids->end());
    }
    return difference;
}

std::string to_text(const node_list_difference& difference) {
    std::string text;
    for (const auto& part :
         {ids_text(difference.added, "added"), ids_text(difference.removed, "removed"),
          ids_text(difference.changed, "given a new name or address")}) {
        text += part.empty() ? "" : (text.empty() ? "" : ", ") + part;
    }
    return text;
}

bool is_in_force(const std::vector<conf_node>& nodes, const corosync::link_report& running) {
    const auto fits = [&](std::uint32_t node_id, const corosync::node_links& other,
                          std::string corosync::link_state::* end) {
        const auto is_written = [&](const std::string& written, const corosync::link_state& link) {
            const auto address = net::parse_ip_address(written);
            return link.enabled == !written.empty() &&
                   (!address || address == net::parse_ip_address(link.*end));
        };
        const auto* const node = find(nodes, node_id);
        return node != nullptr && std::ranges::equal(node->ring_address, other.links, is_written);
    };
    return nodes.size() == running.others.size() + 1 &&
           find(nodes, running.local_node_id) != nullptr &&
           std::ranges::all_of(running.others, [&](const corosync::node_links& other) {
               return fits(other.node_id, other, &corosync::link_state::peer_address) &&
                      fits(running.local_node_id, other, &corosync::link_state::local_address);
           });
}

void set_nodes(ring_config& ring, const ring_config& from) {
    ring.peers = from.peers;
    ring.engine.peers = from.engine.peers;
    ring.engine.receive_from = from.engine.receive_from;
    ring.roles.receive_from = from.roles.receive_from;
}

node_list_change take_nodes(const daemon_config& running, const daemon_config& read) {
    const auto fresh = with_resolved_paths_of(running, read);
    node_list_change change{running, {}, {}};
    if (has_same_rings(running, fresh)) {
        auto& next = change.config;
        next.nodes = fresh.nodes;
        next.network = fresh.network;
        next.cluster_addresses = fresh.cluster_addresses;
        next.unresolved = fresh.unresolved;
        next.paths = fresh.paths;
        next.settings = config::after_reload(running.settings, fresh.settings);
        change.has_read_paths = true;
        if (next.peers.ring == fresh.peers.ring && next.peers.port == fresh.peers.port) {
            next.peers = fresh.peers;
            next.peers.relays = running.peers.relays;
        }
        for (std::size_t index = 0; index < next.rings.size(); ++index) {
            set_nodes(next.rings[index], fresh.rings[index]);
        }
        change.nodes = compare_nodes(running.nodes, fresh.nodes);
    }
    const auto before = describe(change.config);
    const auto after = describe(with_derived_times_of(running, fresh));
    if (before != after) {
        change.needs_restart = difference_text(before, after);
    }
    return change;
}

node_list_watch::file_state node_list_watch::look_at_file() const {
    struct stat found{};
    if (stat(path_.c_str(), &found) != 0) {
        return {};
    }
    return {found.st_mtim.tv_sec * 1'000'000'000 + found.st_mtim.tv_nsec, found.st_ino,
            found.st_size};
}

const node_list_watch::report& node_list_watch::look(const std::vector<conf_node>& in_use) {
    const auto state = look_at_file();
    if (seen_ != state) {
        seen_ = state;
        report_.error.clear();
        try {
            nodes_ = config::read_node_file(path_).nodes;
        } catch (const setup_error& problem) {
            report_.error = problem.what();
        }
    }
    report_.difference =
        report_.error.empty() ? compare_nodes(in_use, nodes_) : node_list_difference();
    return report_;
}

std::string to_text(const node_list_watch::report& report, const std::string& path) {
    if (!report.error.empty()) {
        return fmt::format("cannot compare the nodes in use with corosync.conf: {}", report.error);
    }
    if (report.difference.empty()) {
        return {};
    }
    return fmt::format(
        "{} in {}, but diskhbd still uses the old node list: run {} if "
        "that file is right",
        to_text(report.difference), path,
        path.ends_with(".toml") ? "systemctl reload diskhbd" : "corosync-cfgtool -R");
}

}  // namespace diskhb::ringd
