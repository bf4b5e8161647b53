// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/volume_survey.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "device/volume_format.hpp"
#include "diskhb/node_options.hpp"
#include "plugin/ring/setup/ring_place.hpp"
#include "plugin/ring/setup/wanted_rings.hpp"
#include "plugin/setup/former_name.hpp"
#include "plugin/setup/node_supply.hpp"
#include "plugin/setup/setup_placement.hpp"
#include "plugin/volume/device_identity.hpp"
#include "plugin/volume/tools/device_facts.hpp"
#include "plugin/volume/tools/key_maker.hpp"
#include "plugin/volume/tools/placement_reader.hpp"
#include "plugin/volume/tools/unknown_data.hpp"
#include "plugin/volume/tools/volume_access.hpp"
#include "plugin/volume/tools/volume_meter.hpp"

namespace diskhb::setup {
namespace {

void rule_out(plan::plan_facts& input, const std::string& volume, const std::string& why) {
    input.volumes.uuids.erase(volume);
    input.volumes.problems.try_emplace(volume, exit_volume, volume + ": " + why);
}

bool is_only_read(const plan::plan_facts& input, const std::string& volume) {
    return volume == input.wish.receive ||
           std::ranges::any_of(input.config.rings, [&](const cli::configured_ring& ring) {
               return std::ranges::contains(ring.received, volume);
           });
}

// Throws unless the volume is this cluster's own, and the command names it.
void accept_other_name(plan::plan_facts& input, const std::string& volume,
                       format::superblock found) {
    const auto source = volume::key_source(input.config.key.file, volume::authkey_of(input.conf));
    const auto seal = !found.is_sealed() ? seal_proof::unsealed
                      : source.empty() || cli::try_key(volume, found, {source})
                          ? seal_proof::other_key
                          : seal_proof::own_key;
    if (!is_of_former_name(input, volume, found.cluster_name, seal)) {
        throw foreign_error(input, volume, found.cluster_name, source);
    }
    if (!std::ranges::contains(input.wish.all_volumes(), volume)) {
        throw renamed_error(input, volume, found.cluster_name);
    }
    // A file system may leave a superblock in place, and --force would destroy it.
    if (const auto content = cli::known_content(volume, volume); !content.empty()) {
        rule_out(input, volume, "holds " + content + "; name an empty volume");
    } else {
        input.volumes.former.push_back(volume);
    }
}

// Unset if it is empty, or ruled out.
std::optional<format::superblock> look_at_volume(plan::plan_facts& input,
                                                 const std::string& volume) {
    const auto& name = input.conf.totem.cluster_name;
    device::path_source source(volume, device::path_source::access::read_only);
    auto opened = device::open_volume(source, "", cli::io_timeout, device::volume_use::reading);
    const auto error =
        opened ? std::nullopt : std::optional(device::volume_error(volume, opened.error()));
    if (error && (error->exit_code() == exit_permission || opened.error() == errc::format_1)) {
        throw setup_error(*error);
    }
    const bool has_own_name = opened && opened->superblock.cluster_name == name;
    if (opened && !has_own_name) {
        accept_other_name(input, volume, opened->superblock);
    }
    if (const auto unseen = cli::why_unseen(volume); !unseen.empty()) {
        rule_out(input, volume, unseen + "; map the volume to every node first");
    } else if (const auto why = is_only_read(input, volume) ? "" : cli::why_read_only(volume);
               !why.empty()) {
        rule_out(input, volume, "read-only (" + why + "), but every node must write to it");
    } else if (error && error->exit_code() == exit_volume) {
        input.volumes.problems.try_emplace(
            volume, exit_volume,
            fmt::format("{}; repair the storage, or name a new LUN with --volume", error->what()));
    } else if (has_own_name) {
        input.volumes.uuids[volume] = format::to_string(opened->superblock.volume_uuid);
        return opened->superblock;
    }
    return std::nullopt;
}

// Those of this node's file, of the other nodes' files, and of its daemon.
plan::word_list unnamed_volumes(const plan::plan_facts& input) {
    auto all = input.config.shared_volumes();
    for (const auto& ring : health::layout_in(input.config).rings) {
        // The copy target is far away, and only matters if the command names another.
        std::ranges::copy(input.wish.has_sites() ? ring.volumes() : ring.received,
                          std::back_inserter(all));
    }
    for (const auto& config : input.others.configs) {
        for (const auto& ring : config.rings) {
            all.insert(all.end(), ring.written.begin(),
                       ring.written.begin() + (ring.is_shared ? 1 : 0));
        }
    }
    for (const auto& [link, served] : input.running.rings) {
        all.push_back(served.ring.volume);
    }
    auto known = input.wish.all_volumes();
    std::erase_if(all, [&](const auto& each) {
        known.push_back(each);
        return std::ranges::count(known, each) > 1;
    });
    return all;
}

std::optional<format::superblock> look_at_unnamed(plan::plan_facts& input,
                                                  const std::string& volume) {
    // It would keep this process waiting too.
    if (std::ranges::any_of(input.running.rings, [&](const auto& each) {
            return each.second.ring.volume == volume &&
                   each.second.condition == health::ring_condition::stalled;
        })) {
        rule_out(input, volume,
                 "does not respond; repair the storage, or name a new LUN with --volume");
        return std::nullopt;
    }
    try {
        return look_at_volume(input, volume);
    } catch (const setup_error& problem) {
        if (input.wish.is_repair() && input.config.rings.size() <= 1 &&
            volume == input.leading_volume()) {
            throw;
        }
        input.volumes.problems.try_emplace(volume, problem);
        return std::nullopt;
    }
}

void rule_out_twins(plan::plan_facts& input) {
    const auto named = input.wish.own_volumes();
    plan::word_list earlier;
    // One new volume may replace a lost ring, but the others stay.
    if (input.wish.volumes.size() == 1 &&
        !plan::is_among(input.config.shared_volumes(), named.front())) {
        std::ranges::transform(health::layout_in(input.config).rings, std::back_inserter(earlier),
                               &health::ring_layout::volume);
        std::erase_if(earlier,
                      [&](const auto& each) { return !input.volumes.uuids.contains(each); });
    }
    const auto identity_of = [](const std::string& path) -> format::device_identity {
        return quorumd::identify_device(path).identity;
    };
    for (const auto& volume : named) {
        const auto uuid = input.volumes.uuid_of(volume);
        if (std::ranges::any_of(earlier, [&](const auto& other) {
                return uuid.empty() ? identity_of(volume).domain != 0 &&
                                          identity_of(volume) == identity_of(other)
                                    : uuid == input.volumes.uuid_of(other);
            })) {
            rule_out(input, volume,
                     "is another path to a volume that is named already, or a copy of it; name "
                     "each LUN once");
        }
        earlier.push_back(volume);
    }
}

// What `diskhb format` would make of an empty volume. Rules it out if that would refuse.
std::optional<format::geometry> try_format(plan::plan_facts& input, const std::string& volume) {
    const auto device = cli::open_device(volume, device::path_source::access::read_only);
    const auto block_bytes = std::max(format::block_bytes_min, device->block_bytes());
    const auto log_bytes =
        device::largest_ring_bytes(block_bytes, input.volumes.slots, device->size_bytes());
    const auto geometry = format::make_geometry(block_bytes, input.volumes.slots,
                                                log_bytes.value_or(0), device->size_bytes());
    if (!geometry) {
        rule_out(input, volume,
                 fmt::format("{} bytes are too few for {} slots; name a larger volume",
                             device->size_bytes(), input.volumes.slots));
        return std::nullopt;
    }
    auto content = cli::known_content(volume, volume);
    // The arrays may be copying to it.
    if (content.empty() && volume != input.wish.receive &&
        !plan::is_among(input.volumes.former, volume)) {
        content = cli::unknown_data(volume, *device, *geometry, false);
    }
    if (!content.empty()) {
        rule_out(input, volume, "holds " + content + "; name an empty volume");
    }
    return *geometry;
}

// The plan must refuse what `diskhb format` will, and that before any volume is written.
void rule_out_unformattable(plan::plan_facts& input, const formatted_volumes& formatted) {
    const auto& wish = input.wish;
    std::map<std::string, format::geometry> geometries;
    for (const auto& [volume, superblock] : formatted) {
        geometries[volume] = superblock.geometry;
    }
    for (const auto& volume : wish.all_volumes()) {
        if (!geometries.contains(volume) && !input.volumes.problems.contains(volume)) {
            geometries[volume] = try_format(input, volume).value_or(format::geometry());
        }
    }
    if (!wish.has_sites()) {
        return;
    }
    const auto& send = wish.volumes.front();
    // An empty send volume takes the geometry of its former copy.
    const bool is_restored =
        !input.volumes.uuids.contains(send) && input.volumes.uuids.contains(wish.copy_to);
    const auto& [original, copy] =
        is_restored ? std::tie(wish.copy_to, send) : std::tie(send, wish.copy_to);
    input.volumes.log_bytes = geometries[original].log_bytes;
    if (wish.has_target() && geometries[copy].volume_bytes < geometries[original].volume_bytes) {
        rule_out(input, copy, "is smaller than " + original + "; give all volumes the same size");
    }
}

// While all three are empty, only the distance tells the other site's volume from ours.
void rule_out_swapped(plan::plan_facts& input) {
    const auto& [wish, volumes] = std::tie(input.wish, input.volumes);
    if (!wish.has_target() || wish.seconds == 0 || !volumes.uuids.empty() ||
        !volumes.problems.empty()) {
        return;
    }
    const auto fastest_read_us = [](const std::string& path) {
        try {
            const auto read =
                cli::measure_volume({path, std::chrono::milliseconds(100), true, {}, true}).read;
            return read.distribution.empty() ? 0 : read.distribution.front().us;
        } catch (const setup_error&) {
            return 0.0;  // as one that is too small to measure
        }
    };
    const double near_us =
        std::max(fastest_read_us(wish.volumes.front()), fastest_read_us(wish.copy_to));
    const double receive_us = fastest_read_us(wish.receive);
    if (receive_us > 2 * near_us + 1000) {
        rule_out(input, wish.receive,
                 fmt::format(
                     "a read takes {:.1f} ms, but at most {:.1f} ms on --volume and --copy-to, so "
                     "--copy-to and --receive are swapped; correct them, or add --seconds 0",
                     receive_us / 1000, near_us / 1000));
    }
}

// lvs is slow, and a run surveys its volumes several times, so each is examined once.
void look_at_placements(plan::plan_facts& input, const formatted_volumes& formatted) {
    auto& volumes = input.volumes;
    auto paths = input.wish.all_volumes();
    for (const auto& each : formatted) {
        paths.push_back(each.first);
    }
    for (const auto& path : paths) {
        if (!volumes.problems.contains(path) && !volumes.placements.contains(path)) {
            auto& place = volumes.placements[path] = volume::placement_of(path);
            place.is_beside_sbd = std::ranges::any_of(
                input.host.sbd_devices,
                [&](const auto& device) { return volume::share_lun(path, device.path); });
        }
    }
    rule_out_unsafe(volumes);
}

// Tells a volume that was dropped before from a mistyped name.
void look_at_dropped(plan::plan_facts& input) {
    const auto& volume = input.wish.volumes.front();
    std::error_code ignored;
    if (!plan::is_among(input.config.shared_volumes(), volume) &&
        std::filesystem::exists(volume, ignored)) {
        look_at_volume(input, volume);
    }
}

struct way_times {
    std::uint64_t usual_us = 0;
    corosync::ring_times times;

    bool is_slow() const { return corosync::is_slow_volume(usual_us, times); }
};

way_times measure_way(const plan::setup_wish& wish, const health::ring_layout& ring) {
    const auto measure = [&](const std::string& path) {
        return cli::measure_volume(
            {path, std::chrono::seconds(wish.seconds), false, [](auto) { return true; }});
    };
    const auto near = measure(ring.volume);
    const auto far = ring.copy_target.empty() ? cli::volume_times() : measure(ring.copy_target);
    const auto one_way = [&](double cli::io_times::* which) {
        // The data is at the other site when half of the write's time has passed.
        const double write_us =
            near.write.value_or(near.read).*which + far.write.value_or(far.read).*which / 2;
        return corosync::one_way_us(
            static_cast<std::uint64_t>(write_us), static_cast<std::uint64_t>(near.read.*which),
            static_cast<std::uint64_t>(node_options().poll_idle / std::chrono::microseconds(1)));
    };
    return {one_way(&cli::io_times::p50_us),
            {one_way(&cli::io_times::p999_us), one_way(&cli::io_times::max_us)}};
}

}  // namespace

void survey_volumes(plan::plan_facts& input) {
    auto& volumes = input.volumes;
    volumes.uuids.clear();
    volumes.problems.clear();
    volumes.former.clear();
    if (input.wish.remove) {
        if (input.wish.drops_ring()) {
            look_at_dropped(input);
        }
        return;
    }
    const auto named = input.wish.all_volumes();
    formatted_volumes formatted;
    for (const auto& volume : named) {
        if (const auto found = look_at_volume(input, volume)) {
            formatted.emplace_back(volume, *found);
            if (formatted.front().second.is_sealed() != found->is_sealed()) {
                rule_out(input, volume,
                         "only some of the volumes are sealed; name an empty volume in the place "
                         "of the one that the cluster does not use yet");
            }
        } else if (!volumes.problems.contains(volume) && !plan::is_among(volumes.fresh, volume)) {
            volumes.fresh.push_back(volume);
        }
    }
    for (const auto& volume : unnamed_volumes(input)) {
        if (const auto found = look_at_unnamed(input, volume)) {
            formatted.emplace_back(volume, *found);
        }
    }
    look_at_placements(input, formatted);
    rule_out_twins(input);
    find_key(input, formatted);
    volumes.lacks_slots = false;
    look_at_slots(input);
    rule_out_unformattable(input, formatted);
    rule_out_swapped(input);
}

void measure_for_plan(plan::plan_facts& input) {
    const auto works = [&](const auto& volume) { return input.volumes.uuids.contains(volume); };
    if (input.wish.seconds == 0 || !std::ranges::all_of(input.wish.all_volumes(), works)) {
        return;
    }
    for (const auto& ring : ring::wanted_rings(input)) {
        if (ring::is_used(input.conf, ring.link) || !works(ring.volume)) {
            continue;
        }
        // One bad moment must not change the owner's timers for good.
        constexpr int measurements_most = 3;
        auto found = measure_way(input.wish, ring);
        for (int count = 1; count < measurements_most && found.is_slow(); ++count) {
            found = measure_way(input.wish, ring);
        }
        const std::chrono::microseconds lag(found.usual_us);
        if (!input.volumes.measured ||
            std::pair(found.is_slow(), lag) >
                std::pair(input.volumes.is_slow, input.volumes.usual_lag)) {
            input.volumes.measured = found.times;
            input.volumes.usual_lag = lag;
            input.volumes.is_slow = found.is_slow();
        }
    }
}

}  // namespace diskhb::setup
