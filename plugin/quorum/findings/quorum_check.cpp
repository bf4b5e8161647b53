// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/findings/quorum_check.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "plugin/quorum/lease/volume_relation.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/findings/seal_check.hpp"
#include "plugin/volume/storage_facts.hpp"

namespace diskhb::cli {

using severity = finding::severity;

namespace {

class checker {
  public:
    explicit checker(const quorum_check_facts& input) : input_(input) {}

    std::vector<finding> make() {
        found_.add(quorumd::check(input_.config));
        for (const auto& device : input_.sbd_devices) {
            sbd_check(device);
        }
        restart_check();
        death_check();
        late_death_check();
        wait_for_all_check();
        volume_checks();
        return found_.take();
    }

  private:
    void add(severity how_bad, const std::string& text) { found_.add(how_bad, text); }

    // diskhb-quorumd cannot make this check, because only root can read an SBD device.
    void sbd_check(const health::sbd_device_facts& device) {
        const auto sync_timeout = input_.config.times.sync_timeout;
        if (!device.watchdog) {
            add(severity::unknown,
                fmt::format(
                    "cannot compare SBD's watchdog timeout with quorum.device.sync_timeout: {}",
                    device.error));
        } else if (device.watchdog->count() != 0 && sync_timeout > *device.watchdog) {
            const auto needed_s = std::chrono::ceil<std::chrono::seconds>(sync_timeout).count();
            add(severity::error,
                fmt::format(
                    "quorum.device.sync_timeout = {0} ms is longer than the watchdog timeout on "
                    "SBD's device ({1} ms), which overrides SBD_WATCHDOG_TIMEOUT: SBD would "
                    "distrust Corosync's quorum; lower sync_timeout, or stop the cluster, run sbd "
                    "-d {2} -1 {3} -4 {4} create, and set stonith-timeout (or fencing-timeout) to "
                    "more than {4} s{5}",
                    sync_timeout.count(), device.watchdog->count(), device.path, needed_s,
                    2 * needed_s,
                    input_.config.nodes.size() == 2 ? "; two nodes can do without a quorum disk, "
                                                      "see /usr/share/doc/diskhb/quorum-disk.md"
                                                    : ""));
        }
    }

    // If diskhb-quorumd hangs, Corosync waits for it in the sync phase, and meanwhile considers its
    // partition quorate. So systemd must restart the daemon before another partition can get the
    // vote (doc/design/timeouts.md, "The daemon is frozen").
    void restart_check() {
        const auto& times = input_.config.times;
        if (times.take < unit_restart + times.drop) {
            add(severity::advice,
                fmt::format("take = {} ms is shorter than WatchdogSec + RestartSec of the packaged "
                            "diskhb-quorumd.service ({} ms) + drop {} ms: a daemon that hangs "
                            "during a membership change is restarted too late; raise "
                            "quorum.device.timeout, or lower WatchdogSec",
                            times.take.count(), unit_restart.count(), times.drop.count()));
        }
    }

    // After a death in a full membership, the survivors wait for `take` only if the device's
    // timeout is too long (doc/design/quorum.md, "A death in a full membership"). Corosync's sync
    // phase must then last that long, or a majority loses a quorum that it has without a device.
    void death_check() {
        const auto& config = input_.config;
        const auto longest = quorumd::device_timeout_max(config.times);
        if (config.times.device_timeout <= longest) {
            return;
        }
        const auto needed = quorumd::sync_timeout_min(config.times);
        const auto remedy =
            longest >= std::chrono::seconds(1)
                ? fmt::format("lower quorum.device.timeout to {} ms", longest.count() / 100 * 100)
                : std::string(
                      "raise totem.token (on Proxmox VE, token + consensus must stay within 45 s), "
                      "or lower drop_ms");
        if (config.times.sync_timeout < needed &&
            quorumd::majority_needs_device(config.how, config.nodes.size())) {
            add(severity::error,
                fmt::format("quorum.device.timeout = {} ms and sync_timeout = {} ms: when one node "
                            "dies, all others lose quorum for a while; {}, or raise sync_timeout "
                            "to {} ms",
                            config.times.device_timeout.count(), config.times.sync_timeout.count(),
                            remedy, needed.count()));
        } else {
            add(severity::note,
                fmt::format("quorum.device.timeout = {} ms: after a death, the cluster waits for "
                            "take ({} ms), although Corosync reports it after {} ms; to avoid "
                            "that, {}",
                            config.times.device_timeout.count(), config.times.take.count(),
                            config.times.detection.count(), remedy));
        }
    }

    void late_death_check() {
        const auto& config = input_.config;
        const auto ample = quorumd::sync_timeout_ample(config.times);
        if (config.times.sync_timeout < ample &&
            quorumd::majority_needs_device(config.how, config.nodes.size())) {
            add(severity::note,
                fmt::format("quorum.device.sync_timeout = {} ms: if a node dies or loses the "
                            "volumes while the membership changes, the majority lacks quorum for "
                            "a moment; to avoid that, raise it to {} ms{}",
                            config.times.sync_timeout.count(), ample.count(),
                            config.times.watchdog ? ", and SBD's watchdog timeout with it" : ""));
        }
    }

    // With wait_for_all, a node that loses quorum even briefly waits again for all nodes and the
    // device (exec/votequorum.c, are_we_quorate).
    void wait_for_all_check() {
        const auto given = input_.conf.find("quorum.wait_for_all").value_or("");
        if (input_.config.how == quorumd::mode::tie_breaker && input_.config.nodes.size() > 2) {
            return;
        }
        if (given == "1") {
            add(severity::advice,
                "quorum.wait_for_all = 1: a node that loses quorum briefly, for example until a "
                "dead node's vote expires, then waits for all nodes, so the last surviving node "
                "stays without quorum; remove this setting unless you need it");
        } else {
            add(severity::note,
                "quorum.wait_for_all is not set: a node that ran last, starts alone and reaches "
                "the volume "
                "becomes quorate, and Pacemaker then fences the nodes that it has not seen");
        }
    }

    void volume_checks() {
        for (const auto& volume : input_.volumes) {
            volume_check(volume);
        }
        same_volume_check();
        same_set_check();
        const bool alone = input_.config.volumes.size() == 1;
        if (alone && input_.config.how == quorumd::mode::last_man_standing) {
            add(severity::note,
                fmt::format(
                    "only one volume: while it is lost, the device has no vote and quorum needs "
                    "all {} nodes; with three volumes, it would tolerate the loss of one",
                    input_.config.nodes.size()));
        }
    }

    void volume_check(const quorum_volume_facts& volume) {
        if (!volume.error.empty()) {
            add(severity::error, volume.error);
            return;
        }
        slots_check(volume);
        if (std::ranges::contains(input_.ring_volumes, volume.path)) {
            add(severity::note, fmt::format("{}: also carries a ring: a node that loses this "
                                            "volume loses both the ring and the quorum device",
                                            volume.path));
        }
        if (!volume.content.is_sealed()) {
            const auto found = volume::unsealed(volume.path, "forge votes", severity::note);
            add(found.how_bad, found.line());
        }
        if (!volume.device.refusal.empty()) {
            add(severity::error, fmt::format("{}: {}", volume.path, volume.device.refusal));
        }
        paths_check(volume);
        for (const auto& slot : volume.slots) {
            if (slot.error) {
                unreadable_block_check(volume, slot);
            } else if (slot.block.state != format::quorum_state::stopped) {
                block_check(volume, slot);
            }
        }
    }

    // Each node needs a slot, and the same one on all volumes.
    void slots_check(const quorum_volume_facts& volume) {
        const auto& first = *std::ranges::find(input_.volumes, "", &quorum_volume_facts::error);
        for (const auto& node : input_.config.nodes) {
            const auto slot = volume.owners.slot_of(node.node_id);
            const auto other = first.owners.slot_of(node.node_id);
            if (slot == format::no_slot) {
                add(severity::error,
                    volume.path + ": " + format::no_slot_text(volume.owners, node.node_id));
            } else if (other != format::no_slot && other != slot) {
                add(severity::error,
                    fmt::format("{}: node {} has slot {} here, but slot {} on {}; a node needs the "
                                "same slot on all quorum volumes: see 'diskhb slot list'",
                                volume.path, node.node_id, slot, other, first.path));
            }
        }
    }

    void paths_check(const quorum_volume_facts& volume) {
        const auto* const worst = volume::worst_of(volume.paths);
        const auto drop_ms = static_cast<std::uint64_t>(input_.config.times.drop.count());
        if (worst != nullptr && (!worst->longest_ms || *worst->longest_ms >= drop_ms)) {
            add(severity::advice,
                fmt::format("{}: a lost path can block its I/O for up to {}; a vote that depends "
                            "on this volume ends after drop = {} ms; see "
                            "/usr/share/doc/diskhb/storage.md for shorter timeouts",
                            volume.path, volume::to_text(*worst), drop_ms));
        }
    }

    // Reports a damaged quorum block, if its slot belongs to a node of the cluster.
    void unreadable_block_check(const quorum_volume_facts& volume,
                                const volume::quorum_slot_report& slot) {
        const auto& nodes = input_.config.nodes;
        const bool is_listed = std::any_of(nodes.begin(), nodes.end(), [&](const auto& node) {
            return node.node_id == slot.node_id();
        });
        if (is_listed && slot.error != errc::empty_block) {
            add(severity::unknown,
                fmt::format("{}: node {}'s block cannot be read ({}), so its device, volumes "
                            "and timeouts cannot be compared; check again",
                            volume.path, slot.node_id(), volume::block_state_text(slot.error)));
        }
    }

    // Checks that the node in `slot` uses the same device and the same timeouts as this node. A
    // different linger is safe, because each node waits for the longest one, so it is only reported
    // as advice.
    void block_check(const quorum_volume_facts& volume, const volume::quorum_slot_report& slot) {
        if (volume.device.identity.contradicts(slot.block.device)) {
            add(severity::error,
                fmt::format("{}: node {} writes to a different device ({:016x}) than this one "
                            "({:016x}, {}); all nodes must use the same device, not a copy, and "
                            "see it under the same WWID or serial",
                            volume.path, slot.node_id(), slot.block.device.value,
                            volume.device.identity.value, volume.device.identity.text));
        }
        const auto ours = quorumd::linger(input_.config.times).count();
        if (slot.block.linger_ms != ours &&
            slot.block.linger_ms != quorumd::lone_linger(input_.config.times).count()) {
            add(severity::advice,
                fmt::format("{}: node {}'s vote may outlive its block by {} ms, but drop, "
                            "quorum.device.timeout, token and consensus result in {} ms on this "
                            "node; use the same corosync.conf and diskhb.toml on all nodes",
                            volume.path, slot.node_id(), slot.block.linger_ms, ours));
        }
    }

    // Compares the volumes and the mode of all nodes, as diskhb-quorumd does when it starts. One
    // read cannot show whether a node is alive, so this check also reports nodes that have died.
    void same_set_check() {
        std::vector<format::uuid> uuids;
        for (const auto& volume : input_.volumes) {
            if (!volume.error.empty()) {
                return;
            }
            uuids.push_back(volume.content.volume_uuid);
        }
        const auto digest = quorumd::volume_digest(input_.config.how, uuids);
        std::set<unsigned> reported;
        for (const auto& volume : input_.volumes) {
            for (const auto& slot : volume.slots) {
                const auto& stated = slot.block.volumes;
                const bool differs = !slot.error && quorumd::is_stated(stated) &&
                                     stated.digest != digest && stated.other != digest &&
                                     slot.block.state != format::quorum_state::stopped;
                if (differs && reported.insert(slot.node_id()).second) {
                    add(severity::error,
                        fmt::format(
                            "{}: node {} uses different volumes or a different mode: "
                            "diskhb-quorumd will not start on this node while that node is alive; "
                            "set the same 'volumes' and 'mode' in [quorum] on all nodes",
                            volume.path, slot.node_id()));
                }
            }
        }
    }

    void same_volume_check() {
        const auto& all = input_.volumes;
        for (auto one = all.begin(); one != all.end(); ++one) {
            for (auto other = one + 1; other != all.end(); ++other) {
                if (one->error.empty() && other->error.empty() &&
                    one->content.volume_uuid == other->content.volume_uuid) {
                    add(severity::error,
                        fmt::format("{} and {} are the same volume, or one is a copy of the other "
                                    "(uuid {}); format each one separately",
                                    one->path, other->path,
                                    format::to_string(one->content.volume_uuid)));
                }
            }
        }
    }

    const quorum_check_facts& input_;
    finding_list found_;
};

}  // namespace

std::vector<finding> check_quorum(const quorum_check_facts& input) { return checker(input).make(); }

control::quorum_check_output output_of(const quorum_check_facts& input,
                                       std::span<const finding> diagnostics) {
    const auto& config = input.config;
    control::quorum_check_output output;
    static_cast<control::check_output&>(output) = output_of(diagnostics);
    output.config = printable(config.path);
    output.corosync_conf = printable(config.corosync_conf_path);
    output.cluster_name = printable(config.cluster_name);
    output.node = config.node_id;
    output.nodes = config.nodes.size();
    output.mode = quorumd::name_of(config.how);
    output.device_votes = config.device.votes;
    output.timings = quorumd::status_of(config.times);
    return output;
}

std::string to_text(const quorum_check_facts& input, std::span<const finding> diagnostics) {
    return findings_text(
        diagnostics,
        fmt::format("mode {} with {} nodes and {} device votes; after a node dies, another "
                    "partition gets the vote within {} ms",
                    quorumd::name_of(input.config.how), input.config.nodes.size(),
                    input.config.device.votes, quorumd::recovery_max(input.config.times).count()));
}

}  // namespace diskhb::cli
