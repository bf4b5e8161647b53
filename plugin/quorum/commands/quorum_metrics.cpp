// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/commands/quorum_metrics.hpp"

namespace diskhb::quorumd {
namespace {

void add_quorum_volume(const text::sampler& out, const control::quorum_volume& volume) {
    const auto pending_ms = static_cast<double>(volume.io_pending_ms);
    out.gauge("ok", "Whether the quorum volume can be read and written.",
              cli::volume_state_text(volume.state, pending_ms) == "ok");
    out.io_error(volume.io_errno);
    out.seconds("io_pending", "Age of the pending I/O on the quorum volume.", pending_ms);
    out.latency("write_latency", "Latency of writes to the quorum volume.",
                volume.write_latency_us_p50);
    out.latency("read_latency", "Latency of reads from the quorum volume.",
                volume.read_latency_us_p50);
    out.total("writes", "Writes to the quorum volume.", volume.writes);
    out.total("reads", "Reads from the quorum volume.", volume.reads);
    out.total("losses", "Number of times the quorum volume was lost.", volume.times_lost);
    out.total("blocks_rejected",
              "Rejected blocks that are intact, but belong to another volume, slot or version, "
              "are forged, or have a field out of range.",
              volume.blocks_rejected);
}

}  // namespace

void add_quorum_metrics(const text::sampler& out, const control::quorum_daemon_status& status) {
    const auto& corosync = status.corosync;
    out.gauge("ready", "Whether this node's blocks are reaching the volumes in time.",
              status.ready);
    out.gauge("vote", "Whether the device votes for this node.", status.vote.state == "yes");
    out.seconds("vote_valid", "Time until the vote expires if no further block is read.",
                status.vote.valid_for_ms);
    out.gauge("grant_holder", "Id of the node that holds the grant; 0 for none.",
              status.grant ? status.grant->holder : 0);
    out.gauge("registered", "Whether the device is registered with Corosync.", corosync.registered);
    out.gauge("quorate", "Whether Corosync reports that this node is quorate.", corosync.quorate);
    out.total("polls", "Polls of the quorum device that Corosync has accepted.", corosync.polls);
    out.total(
        "polls_refused",
        "Polls of the quorum device that Corosync has refused because its membership had changed.",
        corosync.polls_refused);
    for (const auto& volume : status.volumes) {
        add_quorum_volume(out.about("quorum_volume").with("volume", volume.path), volume);
    }
    for (const auto& node : status.nodes) {
        const auto of_node = out.about("quorum_node").with_node(node);
        of_node.gauge("running", "Whether the node's quorum daemon is alive on the volumes.",
                      node.state == "running");
        of_node.gauge("vote", "Whether the device votes for the node.", node.vote == "yes");
    }
}

}  // namespace diskhb::quorumd
