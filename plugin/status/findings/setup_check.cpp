// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/findings/setup_check.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/crc32c.hpp"
#include "plugin/corosync/conf/iops_advice.hpp"
#include "plugin/corosync/conf/link_roles.hpp"
#include "plugin/corosync/conf/timer_advice.hpp"
#include "plugin/drill/findings/drill_check.hpp"
#include "plugin/pacemaker/findings/warnings.hpp"
#include "plugin/status/findings/protection.hpp"
#include "plugin/status/findings/reboot_check.hpp"
#include "plugin/status/findings/watchdog_check.hpp"
#include "plugin/volume/findings/seal_check.hpp"

namespace diskhb::cli {

using severity = finding::severity;

namespace {

// If an array is lost for longer than this, its I/O should fail instead of waiting.
constexpr std::uint32_t last_path_ms_max = 30'000;

class setup_checker {
  public:
    explicit setup_checker(const setup_check_facts& input) : input_(input) {}

    std::vector<finding> make() {
        found_.turn_to("configuration");
        found_.add(status::check_reboot(input_));
        check_watchdog();
        found_.add(input_.of_host);
        if (!input_.ring_links.empty()) {
            check_corosync_conf();
        }
        for (const auto link : input_.ring_links) {
            check_link(link);
        }
        found_.add(slow_links(input_.conf, input_.ring_links, input_.avoids_faulty_network));
        found_.turn_to("storage");
        check_volumes();
        check_unseen_volumes();
        found_.add(input_.status ? volume::unsealed_rings(*input_.status) : std::vector<finding>());
        for (const auto& volume : input_.paths) {
            check_paths(volume);
            check_loop_device(volume);
        }
        check_iops();
        found_.turn_to("ring");
        check_scheduling();
        found_.turn_to("network");
        for (const auto& each : status::needs_of(input_.users)) {
            found_.add(each.found);
        }
        check_choice_of_paths();
        finding_list all;
        all.turn_to("configuration");
        all.add(input_.of_local_files);
        for (finding each : found_.take()) {
            if (input_.has_master) {
                each.text = corosync::naming_master(each.text);
                each.fix = corosync::naming_master(each.fix);
            }
            all.add(each);
        }
        return all.take();
    }

  private:
    void add(severity how_bad, const std::string& text) { found_.add(how_bad, text); }

    void check_corosync_conf() {
        const auto& totem = input_.conf.totem;
        const auto& path = input_.conf.path;
        if (totem.transport != "knet") {
            add(severity::error,
                fmt::format("{}: totem.transport is {}: only knet supports more than one link",
                            path, totem.transport));
        }
        if (totem.link_mode != "passive") {
            add(severity::error, fmt::format("{}: totem.link_mode is {}: with a ring it must be "
                                             "passive; change it while the cluster is stopped",
                                             path, totem.link_mode));
        }
        const auto is_sealed = [](const auto& ring) { return ring.seal_key_id.value_or(0) != 0; };
        if (!totem.encrypted() && (rings().empty() || !std::ranges::all_of(rings(), is_sealed))) {
            add(severity::advice,
                fmt::format("{}: crypto_cipher and crypto_hash are none: any host that can write "
                            "to the volume can impersonate any node; set aes256 and sha256 while "
                            "the cluster is stopped",
                            path));
        }
    }

    void check_link(unsigned link) {
        const auto& conf = input_.conf;
        if (link >= conf.links.size() || !conf.links[link].configured) {
            return;  // a gap
        }
        if (corosync::network_links(conf, input_.ring_links).empty()) {
            add(severity::error,
                fmt::format("{}: the ring is the only link; add a link over the network",
                            conf.path));
        }
        check_timers(link);
    }

    std::span<const control::ring_status> rings() const {
        return input_.status ? std::span(input_.status->rings)
                             : std::span<const control::ring_status>();
    }

    corosync::timers advice_for(const corosync::ring_times& times) const {
        const auto nodes =
            static_cast<unsigned>(std::max<std::size_t>(input_.conf.nodes.size(), 2));
        const auto advised = corosync::advise_timers(times, nodes);
        return input_.has_master ? corosync::within_watchdog(advised, nodes, input_.conf.totem)
                                 : advised;
    }

    // The file counts after the next reload, and the running Corosync until then.
    void check_watchdog() {
        const auto paths = input_.status ? input_.status->paths : std::nullopt;
        const bool has_ha_guests = paths && paths->services && paths->services->has_ha_guests;
        const auto running = input_.in_force.value_or(control::values_in_force());
        const auto found = status::check_watchdog(std::max(corosync::stop_ms_of(input_.conf.totem),
                                                           running.token_ms + running.consensus_ms),
                                                  has_ha_guests);
        if (found && (has_ha_guests || input_.has_master)) {
            found_.add(*found);
        }
    }

    // The slowest I/O comes and goes with the load, so it gives only a note. If diskhbd is not
    // responding, assumes a fast volume.
    void check_timers(unsigned link) {
        const auto ring = std::ranges::find(rings(), link, &control::ring_status::link);
        const auto seen = ring == rings().end() ? control::ring_status() : *ring;
        if (ring != rings().end() &&
            (seen.write_latency_us_p50 == 0 || seen.read_latency_us_p50 == 0)) {
            add(severity::unknown, fmt::format("{}: the latency of its volume is not known "
                                               "yet, so the timers cannot be checked",
                                               seen.interface));
        }
        std::set<std::string> keys;
        for (const bool is_usual : {true, false}) {
            const auto us = corosync::one_way_us(
                static_cast<std::uint64_t>(is_usual ? seen.write_latency_us_p50
                                                    : seen.write_latency_us_p99),
                static_cast<std::uint64_t>(is_usual ? seen.read_latency_us_p50
                                                    : seen.read_latency_us_p99),
                ring == rings().end() ? 0 : input_.poll_idle_us);
            const auto advised = advice_for({us, us});
            const auto sample = is_usual ? ""
                                         : fmt::format(
                                               " (by the slowest 1 % of the recent I/O, {} ms one "
                                               "way; confirm that with diskhb measure)",
                                               us / 1000);
            for (const auto& each :
                 corosync::check_timers(input_.conf, link, {us, us}, advised, input_.ring_links)) {
                // On Proxmox VE, a longer token only brings the watchdog nearer.
                const bool is_idle = input_.has_master && each.subject == "totem.token" &&
                                     each.how_bad != severity::error;
                // check_corosync_conf() reports the cipher.
                if ((keys.insert(each.subject).second || is_usual) && !is_idle &&
                    each.subject != "totem.crypto_cipher") {
                    add_timer(each, sample);
                }
            }
        }
    }

    // The set-up keeps the owner's timers of totem if they are safe, so longer ones are no advice.
    // With copies, the ring takes over before knet has noticed anything, whatever the token is.
    void add_timer(const finding& each, const std::string& sample) {
        const bool has_copies =
            limits_of(input_.conf, input_.ring_links, input_.avoids_faulty_network).has_copies;
        bool is_note = !sample.empty();
        if (each.subject == "totem.token" || each.subject == "totem.consensus") {
            is_note |= has_copies || each.how_bad != severity::error;
        } else if (each.subject == "totem.join") {
            is_note |= has_copies && each.how_bad != severity::error;
        }
        const bool is_mended = each.subject.ends_with("knet_link_priority");
        add(is_note ? severity::note : each.how_bad,
            fmt::format("{} = {}: {}{}; {}", each.subject, each.value, each.text, sample,
                        is_mended ? run_setup_text : "fix in corosync.conf: " + each.fix));
    }

    void check_volumes() {
        for (const auto& volume : input_.read_only) {
            add(severity::error,
                fmt::format("{}, but this node must write to it: map it read-write on this host "
                            "(blockdev --setrw, or at the array)",
                            volume));
        }
        for (const auto& volume : input_.closed) {
            add(severity::error, volume);
        }
    }

    void check_iops() {
        const auto needs = corosync::iops_needed(
            static_cast<unsigned>(std::max<std::size_t>(input_.conf.nodes.size(), 2)),
            input_.conf.has_our_device());
        for (const auto& ring : rings()) {
            if (ring.read_latency_us_p50 == 0 || ring.write_latency_us_p50 == 0) {
                continue;
            }
            const auto given =
                corosync::iops_given(ring.read_latency_us_p50, ring.write_latency_us_p50);
            add(given < needs.spare ? severity::advice : severity::note,
                fmt::format("{}: {}", ring.volume, corosync::iops_text(needs, given, ' ')));
        }
    }

    void check_unseen_volumes() {
        for (const auto& volume : input_.unseen) {
            add(severity::unknown,
                fmt::format("{}: cannot check whether this node can use it", volume));
        }
    }

    // A link tolerates a silence of its ping timeout minus one interval, because the last pong may
    // already be one interval old when the silence begins.
    void check_paths(const ring_volume_paths& volume) {
        const auto* const worst = volume::worst_of(volume.paths);
        if (worst == nullptr) {
            add(severity::note, fmt::format("{}: path timeouts were not checked, because this host "
                                            "shows no iSCSI, FC or NVMe over Fabrics path to it; "
                                            "for a virtual disk, check them on the hypervisor",
                                            volume.volume));
            return;
        }
        if (volume.link >= input_.conf.links.size()) {
            return;
        }
        const auto& link = input_.conf.links[volume.link];
        const auto borne_ms =
            link.ping_timeout_ms - std::min(link.ping_interval_ms, link.ping_timeout_ms);
        const auto what = fmt::format("{}: a lost path can block its I/O for up to {}",
                                      volume.volume, to_text(*worst));
        if (!worst->is_known) {
            // Report an unknown timeout as advice, which does not make the cluster unsafe: not
            // every driver exposes its timeouts, and even a long timeout is only reported as
            // advice.
            add(severity::advice,
                fmt::format("{}; see /usr/share/doc/diskhb/storage.md for the timeouts to set",
                            what));
        } else if (!worst->longest_ms || *worst->longest_ms > borne_ms) {
            add(severity::advice,
                fmt::format(
                    "{}; link {} tolerates a stall of only {:.1f} s (knet_ping_timeout minus one "
                    "interval): after that the ring is down, and so is the cluster if the network "
                    "is lost; see /usr/share/doc/diskhb/storage.md for shorter timeouts",
                    what, volume.link, borne_ms / 1000.0));
        } else {
            add(severity::note, fmt::format("{}; link {} tolerates a stall of {:.1f} s", what,
                                            volume.link, borne_ms / 1000.0));
        }
        if (volume.paths.size() == 1) {
            add(severity::note,
                fmt::format("{}: has only one path; if that path fails, the volume is lost",
                            volume.volume));
        }
        check_last_path(volume);
        check_login(volume);
    }

    // Reports a long wait after the loss of all paths: while I/O waits for a lost array, diskhbd
    // cannot reopen the volume.
    void check_last_path(const ring_volume_paths& volume) {
        for (const auto& path : volume.paths) {
            const bool is_native = path.transport.starts_with("NVMe") && path.is_shared;
            if (is_native && (!path.last_path_ms || *path.last_path_ms > last_path_ms_max)) {
                add(severity::advice,
                    fmt::format(
                        "{}: when all paths are lost, its I/O waits for {} before it fails; "
                        "set fast_io_fail_tmo for {} (see "
                        "/usr/share/doc/diskhb/storage.md)",
                        volume.volume,
                        path.last_path_ms ? fmt::format("{} s", *path.last_path_ms / 1000)
                                          : std::string("an unlimited time"),
                        path.device));
                return;
            }
        }
    }

    // The kernel's workers for a loop device are ordinary threads, whatever priority diskhbd has.
    // Only a note: another service, such as a storage of Proxmox, may log in to the same target.
    void check_login(const ring_volume_paths& volume) {
        if (std::ranges::contains(volume.paths, std::string("iSCSI"),
                                  &volume::path_silence::transport)) {
            add(severity::note,
                fmt::format("{}: the iSCSI login at boot was not checked; it needs node.startup = "
                            "automatic for this target",
                            volume.volume));
        }
    }

    void check_loop_device(const ring_volume_paths& volume) {
        const auto& conf = input_.conf;
        if (!volume.is_loop || !conf.is_realtime() || volume.link >= conf.links.size()) {
            return;
        }
        const auto advised = corosync::advise_timers({}, 2);
        const bool is_unsafe =
            conf.totem.token_ms < advised.token_ms ||
            conf.links[volume.link].ping_timeout_ms < advised.ring_ping_timeout_ms;
        add(is_unsafe ? severity::error : severity::advice,
            fmt::format(
                "link {} uses the loop device {}, whose I/O can stall for seconds while a client "
                "floods Corosync; use a shared disk{}",
                volume.link, volume.volume,
                is_unsafe ? fmt::format(", or at least set totem.token to {} and this link's "
                                        "knet_ping_timeout to {}",
                                        advised.token_ms, advised.ring_ping_timeout_ms)
                          : ""));
        const auto ttl_ms = corosync::loop_ttl_ms(conf.links[volume.link]);
        for (const auto& ring : rings()) {
            if (ring.link == volume.link && ring.ttl_ms < ttl_ms) {
                add(severity::advice,
                    fmt::format(
                        "{}: ttl_ms is {}, so stalls of the loop device {} can take link {} "
                        "down; set ttl_ms = {} in diskhb.toml, and restart diskhbd",
                        ring.interface, ring.ttl_ms, volume.volume, volume.link, ttl_ms));
            }
        }
    }

    void check_scheduling() {
        for (const auto& ring : rings()) {
            if (input_.conf.is_realtime() && ring.realtime == false) {
                add(severity::advice,
                    fmt::format("{}: Corosync has real-time priority, but this ring does not, so a "
                                "client that floods Corosync can stall it; give the node at least "
                                "two CPUs, and see realtime in diskhb.toml(5)",
                                ring.interface));
            }
        }
    }

    void check_choice_of_paths() {
        if (!input_.status || !input_.status->paths) {
            return;
        }
        const auto& paths = *input_.status->paths;
        for (const auto& problem : paths.problems) {
            if (!std::ranges::contains(paths.failures, problem)) {
                add(severity::advice, "paths: " + problem);
            }
        }
        if (!paths.avoid_faulty_network) {
            found_.add(pacemaker::faulty_network_warning());
        }
        check_former_timeouts(paths.avoid_faulty_network);
    }

    // Versions up to 0.2.0 wrote these values, for a quicker switch.
    void check_former_timeouts(bool has_copies) {
        for (const unsigned number : corosync::network_links(input_.conf, input_.ring_links)) {
            const std::uint32_t timeout_ms = input_.conf.links[number].ping_timeout_ms;
            const std::uint32_t default_ms = input_.conf.totem.token_ms / 2;
            if ((timeout_ms == 800 || timeout_ms == 1200) && timeout_ms < default_ms) {
                add(has_copies ? severity::advice : severity::note,
                    fmt::format("link {} has knet_ping_timeout {} ms, so it never comes back while "
                                "it is slower than that; with avoid_faulty_network, set it to {} "
                                "and knet_ping_interval to 200 in corosync.conf",
                                number, timeout_ms, default_ms));
            }
        }
    }

    const setup_check_facts& input_;
    finding_list found_;
};

}  // namespace

health::cluster_picture picture_of(const setup_check_facts& input) {
    auto picture = input.cluster;
    health::add_own_sight(picture, {input.status, input.status_problem, input.status_absence},
                          input.links.value_or(corosync::link_report()), input.ring_links);
    return picture;
}

std::vector<finding> slow_links(const corosync::corosync_conf& conf,
                                const std::vector<unsigned>& ring_links,
                                bool avoids_faulty_network) {
    if (ring_links.empty() || limits_of(conf, ring_links, avoids_faulty_network).leave_room()) {
        return {};
    }
    const auto timers = corosync::needed_timers(conf, {});
    std::vector<std::string> links;
    for (const auto link : corosync::network_links(conf, ring_links)) {
        links.push_back(
            fmt::format("link {} has knet_ping_timeout {} ms and knet_ping_interval {} ms", link,
                        conf.links[link].ping_timeout_ms, conf.links[link].ping_interval_ms));
    }
    return {
        {severity::advice, fmt::format("{}: too slow for a drill", fmt::join(links, "; ")),
         fmt::format("set them to {} and {} in corosync.conf{}{}", timers.network_ping_timeout_ms,
                     timers.network_ping_interval_ms,
                     timers.token_ms == 0 ? "" : fmt::format(", and token to {}", timers.token_ms),
                     avoids_faulty_network ? "" : "; set avoid_faulty_network in diskhb.toml")}};
}

control::cluster_check_output check_node(const setup_check_facts& input) {
    crc32c sum;
    for (const auto& [path, value] : input.conf.values()) {
        const auto line = fmt::format("{}: {}\n", path, value);
        sum.update(std::as_bytes(std::span(line)));
    }
    control::cluster_check_output output{
        output_of(setup_checker(input).make()), "", "", {}, sum.value()};
    output.shared_keys = input.shared_keys;
    output.keys_with_defaults = input.keys_with_defaults;
    output.config_lines = input.config_lines;
    output.volumes = input.volumes;
    return output;
}

std::vector<finding> check_setup(const setup_check_facts& input) {
    finding_list all;
    all.add(status::judge_cluster(picture_of(input)).findings);
    all.add(setup_checker(input).make());
    return all.take();
}

}  // namespace diskhb::cli
