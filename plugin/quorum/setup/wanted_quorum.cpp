// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/setup/wanted_quorum.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "plugin/plan/config_edit.hpp"
#include "plugin/quorum/setup/setup_quorum.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::quorumd {
namespace {

// The other nodes, or a daemon that still runs, know what the file has lost.
health::quorum_layout new_quorum(const plan::plan_facts& input, const ring::ring_list& rings) {
    const auto& wish = input.wish;
    if (const auto* const theirs = input.common_config(); theirs != nullptr && theirs->has_quorum) {
        return health::layout_in(*theirs).quorum.value_or(health::quorum_layout());
    }
    if (const auto voting = health::state_of({}, {}, input.cluster, {}).voting) {
        return *voting;
    }
    if (wish.quorum_volume.empty() && !rings.empty() &&
        !ring::leading_ring(input, rings).received.empty()) {
        throw setup_error(
            exit_usage,
            "a quorum disk cannot use copies; name a volume at a third site with --quorum-volume");
    }
    health::quorum_layout quorum;
    if (input.conf.find("quorum.device.votes") == "1" && input.conf.nodes.size() > 2) {
        quorum.mode = "tie-breaker";
    }
    quorum.mode = wish.quorum_mode.empty() ? quorum.mode : wish.quorum_mode;
    quorum.volumes = {wish.quorum_volume.empty() ? input.leading_volume() : wish.quorum_volume};
    return quorum;
}

}  // namespace

void edit_quorum(const plan::plan_facts& input, health::layout& wanted) {
    const auto& wish = input.wish;
    auto& quorum = wanted.quorum;
    if (quorum && !wish.quorum_volume.empty() &&
        !plan::is_among(quorum->volumes, wish.quorum_volume)) {
        throw setup_error(
            exit_config,
            fmt::format("{}: the quorum disk is not on {}; remove it first with --quorum=none",
                        input.config.path, wish.quorum_volume));
    }
    wanted.has_device = cli::wants_device(input);
    if (!wanted.has_device && (wish.without_quorum || wish.is_repair())) {
        quorum.reset();
    } else if (quorum) {
        quorum->mode = wish.quorum_mode.empty() ? quorum->mode : wish.quorum_mode;
    } else if (wanted.has_device) {
        quorum = new_quorum(input, wanted.rings);
    }
}

std::string with_quorum(const plan::plan_facts& input, const std::string& text,
                        const health::layout& written, const health::layout& target) {
    const auto& path = input.config.path;
    if (!target.quorum) {
        return written.quorum ? plan::without_quorum_tables(text, path) : text;
    }
    const auto& [mode, volumes] = *target.quorum;
    if (written.quorum) {
        return mode == written.quorum->mode ? text
                                            : plan::with_key(text, path, "quorum", "mode", mode);
    }
    if (const auto* const theirs = input.common_config(); theirs != nullptr && theirs->has_quorum) {
        return text + "\n" + plan::quorum_tables(theirs->text.value_or(""));
    }
    plan::word_list quoted(volumes.size());
    std::ranges::transform(volumes, quoted.begin(),
                           [](const auto& each) { return cli::toml_string(each); });
    return fmt::format("{}{}\n[quorum]\nmode = {}\nvolumes = [{}]\n", text,
                       text.ends_with('\n') ? "" : "\n", cli::toml_string(mode),
                       fmt::join(quoted, ", "));
}

}  // namespace diskhb::quorumd
