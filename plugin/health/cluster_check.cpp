// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/cluster_check.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "plugin/health/findings.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {

bool cluster_check::is_fine() const { return state.level == protection::full && is_safe(findings); }

void add_other_nodes(cluster_check& check, const cluster_picture& picture) {
    using enum finding::severity;
    finding_list all;
    all.add(check.findings);
    for (const auto& [node_id, votes] : picture.votes.value_or(vote_count()).members) {
        const auto name = picture.name(node_id);
        const auto note = picture.notes.find(node_id);
        const auto theirs = note == picture.notes.end() ? std::nullopt : note->second.check;
        if (node_id == picture.local_node_id) {
            continue;
        }
        if (!theirs) {
            all.add({unknown, name + " was not checked",
                     "start or upgrade diskhb-watch there, or run diskhb check --local there",
                     "configuration"});
            continue;
        }
        if (theirs->corosync_conf_digest != 0 && check.conf_digest != 0 &&
            theirs->corosync_conf_digest != check.conf_digest) {
            all.add({error, fmt::format("corosync.conf on {} differs from that on this node", name),
                     "make them the same", "configuration"});
        }
        for (const auto& each : theirs->findings) {
            const bool is_new = std::ranges::count(check.findings, each.text, &finding::line) == 0;
            for (const auto how_bad : {error, unknown, advice}) {
                if (is_new && each.severity == name_of(how_bad)) {
                    all.add({how_bad, name + ": " + each.text, "", each.subject});
                }
            }
        }
    }
    check.findings = all.take();
}

control::cluster_check_output output_of(const cluster_check& check) {
    control::cluster_check_output output{output_of(check.findings), name_of(check.state.level),
                                         check.state.reason, check.state.rows, check.conf_digest};
    output.safe = check.is_fine();
    return output;
}

std::string to_text(const cluster_check& check) {
    if (check.is_fine() || !is_safe(check.findings)) {
        return findings_text(check.findings, check.state.reason);
    }
    return findings_text(check.findings) + headline(check.state);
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
        text = first.line();
    } else if (code == 0 && first.how_bad == finding::severity::unknown) {
        code = 3;
        text = first.line();
    }
    std::ranges::replace(text, '|', '/');  // that character begins the performance data
    constexpr std::array words = {"OK", "WARNING", "CRITICAL", "UNKNOWN"};
    return {code, fmt::format("DISKHB {} - {}\n", words[static_cast<std::size_t>(code)], text)};
}

}  // namespace diskhb::cli
