// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/findings/cluster_check.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "plugin/command/findings.hpp"
#include "plugin/pacemaker/findings/stonith_check.hpp"
#include "plugin/status/findings/settings_check.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::status {
namespace {

finding decoded(const control::diagnostic_output& told) {
    using enum finding::severity;
    finding found{unknown, told.text, "", told.subject};
    for (const auto how_bad : {error, advice, note}) {
        found.how_bad = told.severity == name_of(how_bad) ? how_bad : found.how_bad;
    }
    return std::move(found).leaving(told.state ? level_named(*told.state) : protection::full);
}

// How the files of a node differ from ours.
std::vector<finding> differences_of(const std::string& name,
                                    const control::cluster_check_output& theirs,
                                    const control::cluster_check_output& own) {
    std::vector<finding> found;
    if (theirs.corosync_conf_digest != 0 && own.corosync_conf_digest != 0 &&
        theirs.corosync_conf_digest != own.corosync_conf_digest) {
        found.push_back({finding::severity::error,
                         fmt::format("corosync.conf on {} differs from that on this node", name),
                         "make them the same", "configuration"});
    }
    if (theirs.shared_keys && own.shared_keys && theirs.shared_keys != own.shared_keys &&
        theirs.keys_with_defaults.value_or(*theirs.shared_keys) !=
            own.keys_with_defaults.value_or(*own.shared_keys)) {
        found.push_back({finding::severity::error,
                         fmt::format("diskhb.toml on {} has {}, but here {}", name,
                                     *theirs.shared_keys, *own.shared_keys),
                         "make them the same", "configuration"});
    }
    if (theirs.config_lines && own.config_lines) {
        if (auto other = compare_with_node(name, *theirs.config_lines, *own.config_lines)) {
            found.push_back(std::move(*other));
        }
    }
    for (const auto& there : theirs.volumes) {
        const auto here = std::ranges::find(own.volumes, there.use, &control::named_volumes::use);
        if (here != own.volumes.end() && here->identity != there.identity) {
            found.push_back(
                {finding::severity::error,
                 fmt::format("after a reboot, {} would use {} ({}) for {}, but this node {} ({})",
                             name, there.paths, there.identity, there.use, here->paths,
                             here->identity),
                 "name the same in diskhb.toml, and map the same LUN", "storage"});
        }
    }
    return found;
}

// Each finding once, with the nodes that have it. Those of this node need no name.
class shared_findings {
  public:
    void add(std::uint32_t node_id, const finding& found) {
        // Advice has measured figures, which differ from node to node.
        auto key = found.text;
        std::erase_if(key, [&](char each) {
            return found.level() == protection::full && each >= '0' && each <= '9';
        });
        const auto same = std::ranges::find_if(entries_, [&](const entry& each) {
            return each.key == key && each.nodes.back() != node_id;
        });
        (same != entries_.end() ? *same : entries_.emplace_back(entry{key, found, {}}))
            .nodes.push_back(node_id);
    }

    std::vector<finding> named(const health::cluster_picture& picture) const {
        std::vector<finding> all;
        for (auto [key, found, nodes] : entries_) {
            const bool is_own = nodes.front() == picture.local_node_id;
            if (!is_own || (nodes.size() > 1 && found.level() != protection::full)) {
                std::ranges::sort(nodes);
                found.text = watch::names_of_nodes(nodes, picture.names) + ": " + found.text;
            }
            all.push_back(std::move(found));
        }
        return all;
    }

  private:
    struct entry {
        std::string key;
        finding found;
        std::vector<std::uint32_t> nodes;
    };
    std::vector<entry> entries_;
};

}  // namespace

cluster_check judge_all(const health::cluster_picture& picture, bool with_others) {
    std::vector<std::uint32_t> nodes{picture.local_node_id};
    for (const auto& [node_id, votes] : picture.votes.value_or(control::vote_count()).members) {
        if (with_others && node_id != picture.local_node_id) {
            nodes.push_back(node_id);
        }
    }
    cluster_check check{judge_cluster(picture), {}};
    shared_findings told;
    std::vector<finding> differences;
    std::vector<std::uint32_t> unchecked;
    for (const std::uint32_t node_id : nodes) {
        const auto note = picture.notes.find(node_id);
        const auto theirs = note == picture.notes.end() ? std::nullopt : note->second.check;
        if (!theirs) {
            unchecked.push_back(node_id);
            continue;
        }
        check.own = node_id == picture.local_node_id ? *theirs : check.own;
        for (const auto& each : theirs->findings) {
            told.add(node_id, decoded(each));
        }
        std::ranges::move(differences_of(picture.name(node_id), *theirs, check.own),
                          std::back_inserter(differences));
    }
    auto lasting = told.named(picture);
    std::ranges::move(differences, std::back_inserter(lasting));
    if (!unchecked.empty()) {
        lasting.push_back(
            {finding::severity::unknown,
             fmt::format("{} {} not checked", watch::names_of_nodes(unchecked, picture.names),
                         unchecked.size() == 1 ? "was" : "were"),
             "start or upgrade diskhb-watch there", "configuration"});
    }
    check.state.add(lasting);
    if (const auto off = std::ranges::find(lasting, pacemaker::fencing_subject, &finding::subject);
        off != lasting.end()) {
        check.state.fencing = off->line();
    }
    cli::finding_list all;
    all.add(check.state.findings);
    all.add(lasting);
    check.findings = all.take();
    return check;
}

control::cluster_check_output output_of(const cluster_check& check) {
    control::cluster_check_output output{cli::output_of(check.findings),
                                         name_of(check.state.level),
                                         check.state.reason,
                                         check.state.rows,
                                         check.own.corosync_conf_digest,
                                         check.own.volumes};
    output.safe = check.is_fine();
    return output;
}

std::string to_text(const cluster_check& check, bool with_notes) {
    auto shown = check.findings;
    std::erase_if(shown, [&](const finding& each) {
        return !with_notes && each.how_bad == finding::severity::note;
    });
    if (check.is_fine() || !cli::is_safe(shown)) {
        return cli::findings_text(shown, check.state.reason);
    }
    return cli::findings_text(shown) + headline(check.state);
}

std::pair<int, std::string> for_nagios(const cluster_check& check) {
    const auto level = check.state.level;
    const auto first =
        check.findings.empty() ? finding{finding::severity::note, ""} : check.findings.front();
    auto text = fmt::format("{}: {}", name_of(level), check.state.reason);
    int code = level == protection::none       ? 2
               : level <= protection::degraded ? 1
               : level == protection::unknown  ? 3
                                               : 0;
    // The daemons of a node in maintenance do not answer, which is no further error.
    if (level > protection::planned && first.how_bad == finding::severity::error) {
        code = 2;
        const auto& story = check.state.story;
        text = story.empty() || first.line() == story ? first.line()
                                                      : story + "; also, " + first.line();
    } else if (level == protection::unknown) {
        text = check.state.reason;
    }
    std::ranges::replace(text, '|', '/');  // that character begins the performance data
    constexpr std::array words = {"OK", "WARNING", "CRITICAL", "UNKNOWN"};
    return {code, fmt::format("DISKHB {} - {}\n", words[static_cast<std::size_t>(code)], text)};
}

}  // namespace diskhb::status
