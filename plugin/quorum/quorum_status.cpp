// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/quorum_status.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "format/features.hpp"
#include "format/superblock.hpp"
#include "plugin/control/quorum_status.hpp"
#include "plugin/daemon/control_reply.hpp"
#include "plugin/daemon/feature_report.hpp"
#include "plugin/quorum/lease/block_names.hpp"
#include "plugin/quorum/quorum_log.hpp"

namespace diskhb::quorumd {

BOOST_DESCRIBE_ENUM(volume_relation, unstated, same, outdated, changed, other);
BOOST_DESCRIBE_ENUM(vote_basis, none, grant, count, word);

namespace {

using json = nlohmann::ordered_json;
using format::grant_state;
using format::quorum_block;
using format::quorum_state;
using format::vote_state;

std::uint64_t to_ms(std::uint64_t value_ns) { return value_ns / 1'000'000; }
std::uint64_t to_us(std::uint64_t value_ns) { return value_ns / 1'000; }
std::uint64_t since(std::uint64_t time_ns, std::uint64_t now_ns) {
    return now_ns > time_ns ? now_ns - time_ns : 0;
}
control::nullable<std::uint64_t> ago_ms(const std::optional<std::uint64_t>& ago_ns) {
    return ago_ns ? control::nullable<std::uint64_t>(to_ms(*ago_ns)) : std::nullopt;
}

const char* phase_text(format::volume_set_phase phase) {
    return phase == format::volume_set_phase::not_stated ? "not stated" : name_of(phase);
}

const char* agreement_state(const volume_agreement& agreement) {
    using reason = volume_objection::reason;
    const reason why = agreement.objection().why;
    if (why == reason::none) {
        return "agreed";
    }
    const bool passes = why == reason::unknown_volumes || why == reason::devices_not_seen;
    return passes ? "waiting" : "refused";
}

control::quorum_volume_set volume_set_of(const lease& state, const quorum_snapshot& snapshot) {
    const volume_agreement& agreement = state.volumes();
    const format::volume_set& ours = agreement.statement();
    control::quorum_volume_set status;
    status.state = agreement_state(agreement);
    status.reason = describe(agreement.objection(), state);
    status.phase = phase_text(ours.phase);
    status.generation = ours.generation;
    status.digest = fmt::format("{:016x}", ours.digest);
    for (std::size_t index = 0; index < ours.count; ++index) {
        status.uuids.push_back(format::to_string(ours.uuids[index]));
    }
    status.change_waits_for = nodes_of(state.change_waits_for(), state.slots());
    status.warnings = agreement_warnings(state);
    status.warnings.append_range(snapshot.slot_warnings);
    return status;
}

// The vote of the disk: the one ordered by the lease, or "no" once a "yes" has expired.
vote_state effective_vote(const lease& state, std::uint64_t now_ns) {
    const vote_order& order = state.vote();
    return order.vote == vote_state::yes && now_ns >= order.valid_until_ns
               ? vote_state::no
               : state.rules().disk_vote();
}

control::quorum_vote vote_of(const lease& state, const quorum_snapshot& snapshot) {
    const vote_order& order = state.vote();
    const vote_state said = effective_vote(state, snapshot.now_ns);
    const bool is_yes = said == vote_state::yes;
    return {name_of(said),
            to_ms(since(snapshot.vote_since_ns, snapshot.now_ns)),
            is_yes ? to_ms(order.valid_until_ns - snapshot.now_ns) : 0,
            ring_text(order.ring),
            is_yes ? state.block().vote_epoch : 0,
            format::name_of(snapshot.now_ns < order.valid_until_ns ? state.rules().basis()
                                                                   : vote_basis::none)};
}

// The newest block read from the slot; for this node's own slot, the last block that this node
// created. nullptr if there is none.
const quorum_block* block_of(const lease& state, slot_index slot) {
    if (state.slots().node_of(slot) == state.block().node_id) {
        return state.block().sequence != 0 ? &state.block() : nullptr;
    }
    return state.seen(slot).newest();
}

control::nullable<control::quorum_grant> grant_of(const lease& state,
                                                  const quorum_snapshot& snapshot) {
    const auto holder = state.holder(snapshot.now_ns);
    const quorum_block* const block = holder ? block_of(state, *holder) : nullptr;
    if (block == nullptr || block->granting != grant_state::granted) {
        return std::nullopt;
    }
    const bool is_ours = block == &state.block();
    const std::uint64_t until_ns = is_ours ? snapshot.now_ns : block->clock_ns;
    control::quorum_grant status;
    status.holder = block->node_id;
    status.ring = ring_text(block->value.ring);
    status.members = nodes_of(block->value.members, state.slots());
    status.epoch = block->value.epoch;
    if (block->granted_at_ns != 0) {
        status.held_for_ms = to_ms(since(block->granted_at_ns, until_ns));
    }
    status.age_ms = is_ours ? 0 : to_ms(since(state.seen(*holder).sighted_ns(), snapshot.now_ns));
    status.renewals = block->renewal;
    status.kept = snapshot.keeps_grants && is_ours && state.kept().has_value();
    return status;
}

control::quorum_corosync corosync_of(const corosync_snapshot& snapshot) {
    return {snapshot.is_connected,    snapshot.is_registered, snapshot.is_quorate,
            ring_text(snapshot.ring), snapshot.members,       to_ms(snapshot.in_call_ns),
            snapshot.polls,           snapshot.polls_refused, snapshot.expected_votes};
}

control::quorum_volume status_of(const volume_snapshot& volume) {
    control::quorum_volume status;
    status.path = volume.path;
    status.set = volume.set;
    status.state = volume.state;
    status.error = volume.error;
    status.io_errno = volume.io_errno;
    status.last_write_ago_ms = ago_ms(volume.last_write_ago_ns);
    status.last_read_ago_ms = ago_ms(volume.last_read_ago_ns);
    status.io_pending_ms = to_ms(volume.io_pending_ns);
    status.write_latency_us_p50 = to_us(volume.write_latency_ns_p50);
    status.write_latency_us_max = to_us(volume.write_latency_ns_max);
    status.read_latency_us_p50 = to_us(volume.read_latency_ns_p50);
    status.read_latency_us_max = to_us(volume.read_latency_ns_max);
    status.writes = volume.writes;
    status.reads = volume.reads;
    status.times_lost = volume.times_lost;
    status.blocks_rejected = volume.blocks_rejected;
    return status;
}

// Returns the state in the node's newest block if that says `stopped` or its blocks go on; else
// "silent", or "unknown" if there is no block, or only a first one that is still recent.
const char* node_state(const quorum_config& config, const lease& state, const quorum_block* block,
                       slot_index slot, std::uint64_t now_ns) {
    if (block == nullptr) {
        return "unknown";
    }
    const neighbour& seen = state.seen(slot);
    const std::uint64_t drop_ns = to_ns(config.times.drop);
    if (block == &state.block() || block->state == quorum_state::stopped ||
        seen.is_alive(now_ns, drop_ns)) {
        return name_of(block->state);
    }
    const bool is_new = seen.alive_ns() == 0 && since(seen.written_ns(), now_ns) <= drop_ns;
    return is_new ? "unknown" : "silent";
}

control::quorum_node status_of(const quorum_config& config, const lease& state,
                               const cluster_node& node, std::uint64_t now_ns) {
    const auto slot = state.slots().slot_of(node.node_id);
    const auto own_slot = state.slots().slot_of(config.node_id);
    const quorum_block* const block = block_of(state, slot);
    const bool is_ours = slot == own_slot;
    quorum_block shown = block != nullptr ? *block : quorum_block();
    if (is_ours) {
        // Show this node's current state: while I/O hangs on all volumes, this node creates no new
        // block, and its last block is out of date.
        shown.vote = effective_vote(state, now_ns);
        shown.ready = state.is_ready(now_ns);
        if (shown.granting == grant_state::granted && state.holder(now_ns) != own_slot) {
            shown.granting = grant_state::none;
        }
    }
    control::quorum_node status;
    status.node = node.node_id;
    status.name = node.name;
    status.state = node_state(config, state, block, slot, now_ns);
    status.ring = ring_text(shown.ring);
    status.members = nodes_of(shown.ring_members, state.slots());
    status.vote = name_of(shown.vote);
    status.score = shown.score;
    status.heuristics = name_of(shown.heuristics);
    status.ready = shown.ready;
    status.starting_for_ms = status.state == "starting" ? shown.starting_ms : 0;
    status.granting = name_of(shown.granting);
    if (block != nullptr) {
        status.seen_ago_ms = is_ours ? 0 : to_ms(since(state.seen(slot).sighted_ns(), now_ns));
        status.hears_us =
            is_ours || shown.echoes[own_slot].incarnation == state.block().incarnation;
    }
    status.volume_set = {is_ours ? "same" : format::name_of(state.volumes().relation(slot)),
                         phase_text(shown.volumes.phase), shown.volumes.generation,
                         fmt::format("{:016x}", shown.volumes.digest)};
    daemon::set_statement(status, shown.statement.program_version, shown.statement.features);
    return status;
}

// The program versions and features that the other nodes report in their blocks.
std::vector<format::feature_voice> voices_of(const quorum_config& config, const lease& state,
                                             std::uint64_t now_ns) {
    std::vector<format::feature_voice> voices;
    for (const auto& node : config.nodes) {
        const slot_index slot = state.slots().slot_of(node.node_id);
        const quorum_block* const block = block_of(state, slot);
        if (block == nullptr || node.node_id == config.node_id) {
            continue;
        }
        const std::string_view shown = node_state(config, state, block, slot, now_ns);
        voices.push_back({node.node_id, shown != "silent" && shown != "stopped",
                          block->statement.program_version, block->statement.features});
    }
    return voices;
}

quorum_request parse_change_request(const json& object) {
    const auto step = object.value("step", json());
    quorum_request request{quorum_verb::volumes, {}};
    if (step == "finish" || step == "take-back") {
        request.step = step == "finish" ? change_step::finish : change_step::take_back;
        return request;
    }
    if (step != "begin") {
        return {quorum_verb::invalid, "\"step\" must be begin, finish or take-back"};
    }
    const auto volumes = object.value("new_volumes", json::array());
    const auto is_path = [](const json& each) {
        const auto path = each.is_string() ? each.get<std::string>() : "";
        return path.starts_with('/') && !path.contains('\0');
    };
    if (!volumes.is_array() || !std::all_of(volumes.begin(), volumes.end(), is_path)) {
        return {quorum_verb::invalid, "\"new_volumes\" must be a list of absolute paths"};
    }
    volumes.get_to(request.volumes);
    const std::set<std::string> distinct(request.volumes.begin(), request.volumes.end());
    const auto count = request.volumes.size();
    if (distinct.size() != count || (count != 1 && count != 3 && count != 5)) {
        return {quorum_verb::invalid, "\"new_volumes\" must be 1, 3 or 5 different paths"};
    }
    return request;
}

quorum_request parse_override_request(const json& object) {
    const auto ids = object.value("powered_off", json());
    const auto is_id = [](const json& each) {
        return each.is_number_unsigned() && each.get<std::uint64_t>() <= UINT32_MAX;
    };
    if (!ids.is_array() || ids.empty() || !std::all_of(ids.begin(), ids.end(), is_id)) {
        return {quorum_verb::invalid, "\"powered_off\" must be a list of node ids"};
    }
    quorum_request request{quorum_verb::override_word, {}};
    ids.get_to(request.powered_off);
    return request;
}

}  // namespace

quorum_request parse_quorum_request(std::string_view line) {
    const auto object = control::parse_json(line);
    if (!object.is_object()) {
        return {quorum_verb::invalid, "a request must be one JSON object on one line"};
    }
    const auto verb = object.find("verb");
    if (verb == object.end() || !verb->is_string()) {
        return {quorum_verb::invalid, "\"verb\" is missing"};
    }
    if (*verb == "status") {
        return {quorum_verb::status, {}};
    }
    if (*verb == "version") {
        return {quorum_verb::version, {}};
    }
    if (*verb == "volumes") {
        return parse_change_request(object);
    }
    if (*verb == "override") {
        return parse_override_request(object);
    }
    return {quorum_verb::invalid,
            "unknown verb; valid verbs are status, version, volumes and override"};
}

std::string quorum_status_reply(const quorum_config& config, const lease& state,
                                const quorum_snapshot& snapshot) {
    const std::chrono::nanoseconds uptime(since(snapshot.started_ns, snapshot.now_ns));
    control::quorum_daemon_status status;
    daemon::identify(status, config, uptime);
    daemon::set_features(status, state.block().statement.features,
                         voices_of(config, state, snapshot.now_ns));
    status.mode = name_of(config.how);
    status.device_votes = config.device.votes;
    status.score = config.score;
    status.incarnation = fmt::format("{:016x}", snapshot.incarnation);
    status.state = name_of(state.state());
    status.ready = state.is_ready(snapshot.now_ns);
    status.vote = vote_of(state, snapshot);
    status.grant = grant_of(state, snapshot);
    status.corosync = corosync_of(snapshot.corosync);
    for (const auto& volume : snapshot.volumes) {
        status.volumes.push_back(status_of(volume));
    }
    for (const auto& node : config.nodes) {
        status.nodes.push_back(status_of(config, state, node, snapshot.now_ns));
    }
    status.volume_set = volume_set_of(state, snapshot);
    const lease_safety& rules = state.rules();
    status.succession = {nodes_of(rules.record().heirs, state.slots()),
                         nodes_of(rules.awaited(), state.slots()), rules.word().holds()};
    status.timings = status_of(config.times);
    const lease_counters& counters = state.counters();
    status.faults = {counters.blocks_disappeared, counters.clock_standstills,
                     counters.grants_overruled};
    status.missing_safeguards = snapshot.missing_safeguards;
    return control::json_text(control::as_json(status));
}

}  // namespace diskhb::quorumd
