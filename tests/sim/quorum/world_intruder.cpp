// SPDX-License-Identifier: BSD-3-Clause
// Runs in which a writer without the key controls the first of three volumes. No node loses one of
// the other two: with one of them for each partition, hiding blocks would give both the vote.
#include <algorithm>

#include "world.hpp"

namespace diskhb::quorum_sim {

void world::choose_for_intruder() {
    volume_count_ = 3;
    nodes_ = std::min(nodes_, 5U);
    common_.compares_volumes = volume_random_.chance(0.5);
    const auto set_rate = [this](world_fault which, unsigned rate) {
        rates_[static_cast<std::size_t>(which)] = rate;
        result_.faults_on[static_cast<std::size_t>(which)] = rate != 0;
    };
    for (const auto which :
         {world_fault::path_lost, world_fault::volume_lost, world_fault::majority_lost,
          world_fault::writes_fail, world_fault::device_replaced, world_fault::volume_formatted,
          world_fault::block_reverted}) {
        set_rate(which, 0);
    }
    // The intruder needs partitions to deceive, and farewells to replay.
    set_rate(world_fault::partition, 10);
    set_rate(world_fault::daemon_stopped, 8);
}

void world::add_intruder() {
    test::sim_intruder::options chosen;
    chosen.geometry = geometry_;
    chosen.volume_uuid = {uuids_[0]};
    chosen.table = format::block_kind::quorum;
    chosen.nodes = common_.slots;
    chosen.longest_ns = 15'000 * ms;
    chosen.forge = std::bind_front(&world::forge_grant, this);
    common_.intruder = &intruder_.emplace(*volumes_[0], std::move(chosen), volume_random_.next());
    intrude();
}

// With pauses: every change in a slot is a sign of life, so a busy intruder only prevents ballots.
void world::intrude() {
    intruder_->strike();
    event next;
    next.kind = event_kind::intrude;
    schedule(volume_random_.below(volume_random_.chance(0.5) ? 500 : 8000) * ms, next);
}

// A grant for the reader's ring. The intruder is granted the knowledge of the reader's last block,
// so that nothing but the seal stands in its way.
void world::forge_grant(format::slot_index reader, format::slot_index slot,
                        std::span<std::byte> block, const format::sealer& as) const {
    const quorumd::lease* const victim = machines_[reader]->lease();
    if (victim == nullptr || !victim->block().ring.known()) {
        return;
    }
    format::quorum_block made = victim->block();
    made.echoes = {};
    made.echoes.at(reader) = {made.incarnation, made.sequence};
    made.node_id = slot + 1U;
    made.state = format::quorum_state::running;
    made.incarnation = std::max<std::uint64_t>(victim->seen(slot).heard().incarnation, 2);
    made.sequence += 1U << 20;
    made.accepted = format::next_ballot(made.ring.sequence << 20, slot);
    made.joined = {made.accepted, made.incarnation};
    made.granting = format::grant_state::granted;
    made.value = {made.accepted, made.ring, made.ring_members};
    format::encode_quorum(block, geometry_, as, made);
}

}  // namespace diskhb::quorum_sim
