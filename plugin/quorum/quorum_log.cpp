// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/quorum_log.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "format/superblock.hpp"
#include "plugin/quorum/quorum_status.hpp"
#include "plugin/quorum/volume/mismatch_file.hpp"

namespace diskhb::quorumd {

namespace {

using format::grant_state;
using format::vote_state;

std::string ring_words(const membership_id& ring) {
    return ring.known() ? "ring " + ring_text(ring) : std::string("no ring");
}

std::string node_words(const slot_set& members, const lease& state) {
    const auto nodes = nodes_of(members, state.slots());
    return fmt::format("{} {}", nodes.size() == 1 ? "node" : "nodes", fmt::join(nodes, ", "));
}

// Describes which node holds the grant, and for which nodes.
std::string grant_words(const lease& state, std::uint64_t now_ns) {
    const auto holder = state.holder(now_ns);
    if (!holder) {
        return "no node holds a grant";
    }
    const bool is_ours = state.slots().node_of(*holder) == state.block().node_id;
    const auto* const block = is_ours ? &state.block() : state.seen(*holder).newest();
    if (block == nullptr || block->granting != grant_state::granted) {
        return fmt::format("node {} holds the grant", state.slots().node_of(*holder));
    }
    return fmt::format(
        "{} the grant for {} ({}), epoch {}",
        is_ours ? "this node holds" : fmt::format("node {} holds", state.slots().node_of(*holder)),
        ring_words(block->value.ring), node_words(block->value.members, state), block->value.epoch);
}

std::string why_no_vote(const lease& state, std::uint64_t now_ns) {
    if (auto objection = describe(state.volumes().objection(), state); !objection.empty()) {
        return objection;
    }
    if (state.corosync_hangs()) {
        return "Corosync does not answer";
    }
    if (!state.vote().ring.known()) {
        return "Corosync has no membership";
    }
    if (state.state() == format::quorum_state::stopped) {
        return "stopping";
    }
    if (!state.is_ready(now_ns)) {
        return "this node's blocks are not reaching a majority of the volumes in time";
    }
    const lease_safety& rules = state.rules();
    if (rules.voters().loses_by_count(rules.corosync().members())) {
        return "the nodes that are not members could have quorum without the disk";
    }
    if (const slot_set awaited = rules.awaited(); !awaited.empty()) {
        return fmt::format("waits for {}, which ran last", node_words(awaited, state));
    }
    const auto holder = state.holder(now_ns);
    const auto* const block = holder ? state.seen(*holder).newest() : nullptr;
    if (block != nullptr && state.slots().node_of(*holder) != state.block().node_id &&
        block->value.ring == state.vote().ring) {
        return fmt::format("no renewal of node {}'s grant was seen in time",
                           state.slots().node_of(*holder));
    }
    return grant_words(state, now_ns);
}

std::string basis_words(const lease& state, std::uint64_t now_ns) {
    const vote_basis basis = state.rules().basis();
    return basis == vote_basis::count  ? "more than half of the nodes are members"
           : basis == vote_basis::word ? "by the administrator's override, without the volumes"
                                       : grant_words(state, now_ns);
}

std::string withdrawn_words(const lease& state, std::uint64_t now_ns) {
    const vote_order& order = state.vote();
    return order.vote == vote_state::undecided
               ? fmt::format("vote withdrawn: the membership has changed to {}; no decision yet",
                             ring_words(order.ring))
               : fmt::format("vote withdrawn in {}: {}", ring_words(order.ring),
                             why_no_vote(state, now_ns));
}

// Formats the mode and uuids of a volume set, for comparison with the output of `diskhb info`.
std::string volume_words(const format::volume_set& volumes) {
    std::string text = fmt::format("{} ", volumes.mode == 2 ? "tie-breaker" : "last-man-standing");
    for (std::size_t index = 0; index < volumes.count && index < volumes.uuids.size(); ++index) {
        text +=
            fmt::format("{}{}", index == 0 ? "on " : ", ", format::to_string(volumes.uuids[index]));
    }
    return text;
}

std::string stated_by(const lease& state, slot_index slot) {
    const auto* const block = state.seen(slot).newest();
    return block == nullptr ? std::string("nothing") : volume_words(block->volumes);
}

log_line describe_start(const lease& state) {
    const bool is_damaged = state.block().accepted == format::ballot_number_max;
    const char* after = "a clean stop";
    if (is_damaged) {
        after =
            "a crash that damaged this node's block: a membership change may have to wait until "
            "take_ms has passed";
    } else if (state.state() == format::quorum_state::starting) {
        after =
            "an unclean stop: this node can vote, but requests no grant until take_ms has passed";
    }
    return {is_damaged,
            fmt::format("no other daemon is writing to this node's slot: joining after {}", after)};
}

}  // namespace

std::string describe(const volume_objection& objection, const lease& state) {
    using reason = volume_objection::reason;
    const unsigned node_id = state.slots().node_of(objection.slot);
    switch (objection.why) {
        case reason::none:
            return {};
        case reason::unknown_volumes:
            return "some quorum volumes have not been read yet, and no node reports which volumes "
                   "are in use";
        case reason::other_volumes:
            return fmt::format(
                "node {} uses different volumes or a different mode ({}) than this node ({}): two "
                "partitions could have the vote; set 'volumes' and 'mode' in [quorum] to the same "
                "values on all nodes ('diskhb quorum volumes' changes the volumes of a running "
                "cluster)",
                node_id, stated_by(state, objection.slot),
                volume_words(state.volumes().statement()));
        case reason::changed_volumes:
            return fmt::format(
                "node {} reports that the cluster has changed its quorum volumes from those on "
                "this node ({}) to others ({}): set 'volumes' in [quorum] to the new ones",
                node_id, volume_words(state.volumes().statement()),
                volume_words(state.volumes().highest(objection.slot)));
        case reason::devices_not_seen:
            return "Corosync has not yet reported which members have a quorum device";
        case reason::device_elsewhere:
            return fmt::format(
                "node {} has a quorum device, but is not writing new blocks to this node's quorum "
                "volumes ({}): it may be using other volumes, or may be unable to reach these; "
                "compare 'volumes' in [quorum] on both nodes",
                node_id, volume_words(state.volumes().statement()));
        case reason::differed_before:
            return fmt::format(
                "node {0} used other volumes when they last met, and may be voting with those; "
                "this "
                "node has {1}; set the same 'volumes' in [quorum] on both nodes; if node {0} "
                "is off, delete {2} and restart diskhb-quorumd",
                node_id, volume_words(state.volumes().statement()), mismatch_path);
    }
    return {};
}

std::vector<std::string> agreement_warnings(const lease& state) {
    std::vector<std::string> lines;
    const volume_agreement& agreement = state.volumes();
    for (slot_index slot = 0; slot < format::slots_max; ++slot) {
        if (agreement.without_device().test(slot)) {
            lines.push_back(
                fmt::format("node {} has no active quorum device", state.slots().node_of(slot)));
        }
    }
    if (const auto foreign = agreement.foreign_volume()) {
        lines.push_back(
            fmt::format("volume number {} of 'volumes' in [quorum] is not in the set that the "
                        "nodes use, so it does not count",
                        *foreign + 1));
    }
    return lines;
}

log_line describe(lease_event event, const lease& state, std::uint64_t now_ns) {
    const vote_order& order = state.vote();
    switch (event) {
        case lease_event::joined_table:
            return describe_start(state);
        case lease_event::ballot_started:
            return {false, fmt::format("requesting the grant for {}", ring_words(order.ring))};
        case lease_event::ballot_lost:
            return {false,
                    "ballot abandoned: another ballot is higher, the ring has changed, or this "
                    "node's blocks did not reach the volumes in time"};
        case lease_event::grant_obtained:
            return {false, fmt::format("grant obtained for {}, ballot {}", ring_words(order.ring),
                                       state.block().joined.number)};
        case lease_event::grant_continued:
            return {false,
                    fmt::format("continuing the previous incarnation's grant for {}, ballot {}",
                                ring_words(order.ring), state.block().joined.number)};
        case lease_event::grant_lost:
            // If a later grant or a stopped clock is the cause, a separate message reports it.
            return {true, state.is_ready(now_ns)
                              ? "grant lost"
                              : "grant lost: this node's blocks are not reaching a majority of the "
                                "volumes in time; check this node's storage"};
        case lease_event::grant_revoked:
            return {false, "grant released"};
        case lease_event::vote_cast:
            return {false, fmt::format("voting yes in {}: {}", ring_words(order.ring),
                                       basis_words(state, now_ns))};
        case lease_event::vote_withdrawn:
            return {order.vote == vote_state::no, withdrawn_words(state, now_ns)};
        case lease_event::said_no_in_time:
            return {
                true,
                fmt::format("no decision by the end of Corosync's sync phase; voting no in {}: {}",
                            ring_words(order.ring), why_no_vote(state, now_ns))};
        case lease_event::block_disappeared:
            return {
                true,
                "a block written by this node has disappeared from a volume: it was overwritten, "
                "or the device lost a write; earlier blocks on that volume no longer count"};
        case lease_event::clock_stood_still:
            return {true,
                    "this node's clock stood still, as other nodes' blocks show: its grant and "
                    "vote have ended; check whether this machine was paused"};
        case lease_event::grant_overruled:
            return {true,
                    "another partition received a later grant: this node's grant and vote have "
                    "ended; if this machine was not paused, its clock is wrong"};
        case lease_event::volumes_joint:
            return {false,
                    "volumes: a majority of the old and a majority of the new volumes are now "
                    "required"};
        case lease_event::volumes_leaving:
            return {false, "volumes: all active nodes are taking part in the change; finishing it"};
        case lease_event::volumes_changed:
            return {false, fmt::format("volumes: changed to {} (generation {})",
                                       volume_words(state.volumes().statement()),
                                       state.volumes().statement().generation)};
        case lease_event::corosync_hangs:
            return {true,
                    "Corosync has not answered for quorum.device.timeout: this node leaves grant "
                    "and vote to the other nodes; find out why it hangs, or fence this node"};
        case lease_event::corosync_answers:
            return {false, "Corosync answers again"};
        case lease_event::override_ended:
            return {false, "the override has ended; " + summary(state, now_ns)};
    }
    return {true, "unknown event"};
}

std::string summary(const lease& state, std::uint64_t now_ns) {
    const vote_order& order = state.vote();
    switch (order.vote) {
        case vote_state::yes:
            return fmt::format("voting yes in {}; {}", ring_words(order.ring),
                               basis_words(state, now_ns));
        case vote_state::undecided:
            return fmt::format("no decision yet in {}", ring_words(order.ring));
        case vote_state::no:
            break;
    }
    return fmt::format("no vote: {}", why_no_vote(state, now_ns));
}

}  // namespace diskhb::quorumd
