// SPDX-License-Identifier: BSD-3-Clause
// The faults of a run.
#include <algorithm>
#include <array>

#include "simulation_run.hpp"

namespace diskhb::sim {

void simulation::add_intruder() {
    test::sim_intruder::options chosen;
    chosen.geometry = ring_.content().geometry;
    chosen.volume_uuid = ring_.content().volume_uuid;
    chosen.nodes = static_cast<format::slot_index>(plan_.nodes);
    chosen.longest_ns = 3 * second;
    chosen.forge = [this](format::slot_index, format::slot_index slot, std::span<std::byte> block,
                          const format::sealer& as) { forge(slot, block, as); };
    intruder_.emplace(ring_.volume(), std::move(chosen), random_.next());
    next_intrusion_ns_ = ring_.now_ns() + second;
}

// Replaces the inline frames by one that nobody has sent. The intruder is granted the knowledge of
// the real block, so that nothing but the seal tells the two apart.
void simulation::forge(format::slot_index slot, std::span<std::byte> block,
                       const format::sealer& as) {
    const format::geometry& geometry = ring_.content().geometry;
    const format::sealer volume(ring_.content());
    const auto real = format::decode_table(block, geometry, volume, slot);
    if (!real) {
        return;
    }
    std::vector<format::acknowledgement> acks;
    for (format::slot_index each = 0; each < geometry.slots; ++each) {
        acks.push_back(format::acknowledgement_of(*real, each));
    }
    const std::array<std::byte, 100> payload{};
    std::vector<std::byte> frames(format::frame_bytes(payload.size()));
    std::size_t used = 0;
    format::append_frame(
        frames, used, {format::every_slot, format::frame_kind::datagram, real->clock_ns, payload});
    format::table_header header = *real;
    header.head_sequence += real->inline_count;
    format::encode_table(block, geometry, as, header, acks, frames, 1, {}, slot);
}

void simulation::make_trouble() {
    const std::uint64_t now_ns = ring_.now_ns();
    next_trouble_ns_ = now_ns + 1 + random_.below(2 * plan_.trouble_every_ns);
    for (auto& each : nodes_) {  // releases single I/Os that hang
        if (random_.chance(0.5)) {
            each->port().release_hanging(10 * ms);
        }
    }
    if (plan_.troubles.empty()) {
        return;
    }
    virtual_node& target = *nodes_[random_.below(nodes_.size())];
    if (target.is_up()) {
        befall(plan_.troubles[random_.below(plan_.troubles.size())], target);
    }
}

void simulation::befall(fault which, virtual_node& target) {
    const std::uint64_t now_ns = ring_.now_ns();
    const std::size_t index = target.id() - 1;
    const bool stands_still = target.frozen_until_ns() > now_ns || standstills_left_ == 0;
    // These faults change the content of the volume, so they are skipped while a foreign volume is
    // in its place.
    constexpr std::array<fault, 4> of_content = {fault::rollback, fault::old_block,
                                                 fault::volume_formatted, fault::volume_replaced};
    if ((which == fault::standstill && stands_still) ||
        (foreign_.is_there() && std::ranges::contains(of_content, which))) {
        return;
    }
    count(which);
    switch (which) {
        case fault::crash:
            count(fault::crash_mid_write, target.crash() ? 1 : 0);
            break;
        case fault::farewell:
            target.stop();
            break;
        case fault::freeze:
            target.freeze_until(now_ns +
                                random_.below(random_.chance(0.5) ? 3 * second : 100 * ms));
            break;
        case fault::rollback:
            ring_.volume().restore(snapshot_);
            snapshot_ = ring_.volume().snapshot();
            break;
        case fault::port_hang:
            target.port().set_hanging(true);
            heals_ns_[index] = now_ns + random_.below(2 * second);
            break;
        case fault::volume_loss:
            target.port().set_open_error(ENODEV);
            target.port().set_rate(test::sim_fault::read_error, 1);
            target.port().set_rate(test::sim_fault::write_error, 1);
            heals_ns_[index] = now_ns + random_.below(2 * second);
            break;
        case fault::volume_formatted:
        case fault::volume_replaced:
            foreign_.begin(which == fault::volume_formatted ? foreign_content::formatted
                                                            : foreign_content::other,
                           nodes_);
            put_back_ns_ = now_ns + random_.below(random_.chance(0.3) ? 2 * second : 200 * ms);
            break;
        default:
            befall_time_or_place(which, target);
            break;
    }
    if (!foreign_.is_there() && random_.chance(0.3)) {
        ring_.volume().settle();
        snapshot_ = ring_.volume().snapshot();
    }
}

void simulation::befall_time_or_place(fault which, virtual_node& target) {
    switch (which) {
        case fault::standstill:
            stand_still(target);
            break;
        case fault::clock_jump:
            target.jump_clock(random_.below(random_.chance(0.5) ? 100 * ms : 60 * second));
            break;
        case fault::node_list: {
            // The node restarts with a different list of peers: one peer is missing, or the list is
            // complete again.
            auto peers = peers_of(target.id());
            if (target.peer_ids().size() == peers.size() && peers.size() > 1) {
                peers.erase(peers.begin() +
                            static_cast<std::ptrdiff_t>(random_.below(peers.size())));
            }
            target.set_peers(peers);
            target.stop();
            break;
        }
        default: {
            const auto& geometry = ring_.content().geometry;
            const auto slot = static_cast<format::slot_index>(target.id() - 1);
            const auto at = static_cast<std::ptrdiff_t>(geometry.table_offset(slot));
            std::copy_n(snapshot_.begin() + at, geometry.block_bytes, ring_.block(slot).begin());
            break;
        }
    }
}

// Pauses the node and its clock for 1 s to 10 min; short pauses are more likely.
void simulation::stand_still(virtual_node& target) {
    const std::uint64_t now_ns = ring_.now_ns();
    std::uint64_t lasts_ns = second;
    while (lasts_ns < 300 * second && random_.chance(0.7)) {
        lasts_ns *= 2;
    }
    lasts_ns = std::min(lasts_ns + random_.below(lasts_ns), 600 * second);
    const std::uint64_t ends_ns = now_ns + lasts_ns;
    target.stand_still_until(ends_ns);
    --standstills_left_;
    faults_end_ns_ = std::max(faults_end_ns_, ends_ns + second);
    if (lasts_ns > 2 * second) {
        rest_begins_ns_ = now_ns + random_.below(500 * ms);
        rest_ends_ns_ = ends_ns - random_.below(second);
    }
}

void simulation::rest_others() {
    rest_begins_ns_ = test::sim_never_ns;
    next_trouble_ns_ = std::max(next_trouble_ns_, rest_ends_ns_);
    for (auto& each : nodes_) {
        each->freeze_until(std::max(each->frozen_until_ns(), rest_ends_ns_));
    }
}

}  // namespace diskhb::sim
