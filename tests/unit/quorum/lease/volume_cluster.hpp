// SPDX-License-Identifier: BSD-3-Clause
// The leases of several nodes on in-memory volumes, for tests that change the set of quorum
// volumes, node by node, while the nodes vote.
#pragma once

#include <gtest/gtest.h>

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "plugin/quorum/lease/lease.hpp"

namespace diskhb::quorumd {

using format::quorum_block;
using format::uuid;
using format::volume_set_phase;
using format::vote_state;

inline constexpr std::uint64_t one_ms = 1'000'000;
inline constexpr slot_index slots = 4;
inline constexpr slot_index nodes = 3;  // at first; the last slot is for a node that joins later

struct memory_volume {
    explicit memory_volume(std::uint8_t number) : id{number} {}
    uuid id;
    bool is_lost = false;
    bool tears = false;  // each write fails, and destroys the block
    std::array<std::optional<quorum_block>, slots> table;
};

class volume_cluster : public testing::Test {
  protected:
    struct node {
        std::unique_ptr<lease> logic;
        std::map<unsigned, memory_volume*> volumes;  // the node's volumes, by index
        // The requests in flight, by volume index; true for a write, false for a read.
        std::map<unsigned, bool> pending;
        std::uint64_t incarnation = 0;
        bool must_end = false;
        std::vector<lease_event> events;
        bool is_silent = false;  // paused: run() leaves this node out
    };
    using volume_list = std::vector<memory_volume*>;
    // What a daemon stores for its next incarnation.
    struct stored_state {
        std::optional<kept_grant> grant;
        volume_mismatch mismatch;
    };

    // Starts a daemon. `in_force` and `to_come` correspond to `volumes` and `new_volumes` in the
    // daemon's configuration.
    void start(slot_index slot, const volume_list& in_force, const volume_list& to_come = {},
               const stored_state& stored = {}) {
        node& each = nodes_[slot];
        each = {};
        lease_options options;
        options.slot = slot;
        options.node_id = options.slot + 1U;
        options.slots = slots;
        options.incarnation = each.incarnation = ++incarnations_;
        options.times = times_;
        options.how = mode::last_man_standing;
        options.former = stored.grant;
        options.mismatch = stored.mismatch;
        options.volumes = static_cast<unsigned>(in_force.size());
        for (memory_volume* const volume : in_force) {
            each.volumes[static_cast<unsigned>(each.volumes.size())] = volume;
        }
        options.new_volumes = to_come.empty() ? 0 : add(each, to_come);
        each.logic = std::make_unique<lease>(options);
        step(slot, ring_has_changed{ring_, members_, false});
        step(slot, devices_were_counted{ring_, members_});
    }
    void start_all(const volume_list& volumes) {
        for (slot_index slot = 0; slot < nodes; ++slot) {
            members_.set(slot);
        }
        for (slot_index slot = 0; slot < nodes; ++slot) {
            start(slot, volumes);
        }
        run(milliseconds(20000));
        ASSERT_TRUE(all_vote());
    }
    // Adds the volumes to the node. Volumes that the node already has keep their index.
    volume_mask add(node& each, const volume_list& volumes) {
        volume_mask mask = 0;
        for (memory_volume* const volume : volumes) {
            unsigned index = 0;
            const volume_mask in_use = each.logic ? each.logic->volumes_in_use() : 0;
            while (each.volumes.contains(index) && each.volumes[index] != volume &&
                   (!each.logic || has_volume(in_use | mask, index))) {
                ++index;
            }
            each.volumes[index] = volume;
            mask |= 1U << index;
        }
        return mask;
    }
    void begin_change(slot_index slot, const volume_list& to_come) {
        const volume_mask mask = add(nodes_[slot], to_come);
        step(slot, change_was_begun{mask});
    }
    void begin_change_on_all(const volume_list& to_come) {
        for (slot_index slot = 0; slot < nodes; ++slot) {
            begin_change(slot, to_come);
        }
        run(milliseconds(5000));
    }
    void finish(slot_index slot) { step(slot, change_was_finished{}); }
    void take_back(slot_index slot) { step(slot, change_was_taken_back{}); }

    void run(milliseconds duration) {
        for (int passed = 0; passed < duration.count(); passed += 5) {
            now_ns_ += 5 * one_ms;
            for (slot_index slot = 0; slot < slots; ++slot) {
                if (nodes_[slot].logic && !nodes_[slot].is_silent) {
                    run_node(slot);
                }
            }
            if (watches_votes_ && !all_vote()) {
                ADD_FAILURE() << "no vote at " << now_ns_ / one_ms << " ms";
                watches_votes_ = false;
            }
        }
    }
    bool votes(slot_index slot) const {
        const auto& logic = nodes_[slot].logic;
        return logic && logic->vote().vote == vote_state::yes &&
               now_ns_ < logic->vote().valid_until_ns;
    }
    // Resumes a paused node, and checks that its daemon exits without voting again.
    void expect_to_end_without_a_vote(slot_index slot) {
        nodes_[slot].is_silent = false;
        for (int round = 0; round < 1000; ++round) {
            run(milliseconds(5));
            EXPECT_FALSE(votes(slot));
        }
        EXPECT_TRUE(nodes_[slot].must_end);
    }
    bool all_vote() const {
        for (slot_index slot = 0; slot < slots; ++slot) {
            if (nodes_[slot].logic && !votes(slot)) {
                return false;
            }
        }
        return true;
    }
    volume_set_phase phase(slot_index slot) const {
        return nodes_[slot].logic->volumes().statement().phase;
    }
    // Whether the node uses exactly these volumes and is not changing them.
    bool is_on(slot_index slot, const volume_list& volumes) const {
        const node& each = nodes_[slot];
        std::set<memory_volume*> in_use;
        for (const auto& [index, volume] : each.volumes) {
            if (has_volume(each.logic->volumes_in_use(), index)) {
                in_use.insert(volume);
            }
        }
        return phase(slot) == volume_set_phase::stable &&
               in_use == std::set<memory_volume*>(volumes.begin(), volumes.end());
    }
    bool all_are_on(const volume_list& volumes) const {
        for (slot_index slot = 0; slot < slots; ++slot) {
            if (nodes_[slot].logic && !is_on(slot, volumes)) {
                return false;
            }
        }
        return true;
    }
    void kill(slot_index slot) { nodes_[slot].logic.reset(); }
    stored_state stored_by(slot_index slot) const {
        return {nodes_[slot].logic->kept(), nodes_[slot].logic->volumes().mismatch()};
    }
    // Puts the node into a ring of its own.
    void part(slot_index slot) { change_ring({slot}); }
    void change_ring(std::initializer_list<slot_index> members) {
        ring_.sequence += 4;
        members_ = {};
        for (const slot_index slot : members) {
            members_.set(slot);
        }
        for (const slot_index slot : members) {
            if (!nodes_[slot].logic) {
                continue;
            }
            step(slot, ring_has_changed{ring_, members_, false});
            step(slot, devices_were_counted{ring_, members_});
        }
    }

    memory_volume a{1}, b{2}, c{3}, d{4};
    std::array<node, slots> nodes_;
    bool watches_votes_ = false;
    // Pairs of a node and a volume that the node cannot reach.
    std::set<std::pair<slot_index, memory_volume*>> cut_;

  private:
    void run_node(slot_index slot) {
        node& each = nodes_[slot];
        const auto pending = std::exchange(each.pending, {});
        for (const auto& [index, is_write] : pending) {
            memory_volume& volume = *each.volumes.at(index);
            const bool is_lost = volume.is_lost || cut_.contains({slot, &volume});
            if (is_write) {
                if (volume.tears) {
                    volume.table[slot].reset();
                } else if (!is_lost) {
                    volume.table[slot] = each.logic->block();
                }
                step(slot, volume_was_written{index, !is_lost && !volume.tears});
                continue;
            }
            std::array<sighting, slots> table;
            for (slot_index other = 0; other < slots; ++other) {
                const auto& block = volume.table[other];
                table[other] = block ? sighting{sighting::kind::intact,
                                                {block->incarnation, block->sequence},
                                                &*block}
                                     : sighting{};
            }
            step(slot, volume_was_read{index, now_ns_ - 5 * one_ms,
                                       is_lost ? std::span<const sighting>() : table, volume.id});
        }
        step(slot, time_has_passed{});
        if (each.logic->vote().vote != vote_state::undecided) {
            step(slot, poll_was_accepted{each.logic->vote().generation});
        }
    }
    void step(slot_index slot, const lease_input& input) {
        node& each = nodes_[slot];
        const lease_actions& actions = each.logic->step(input, now_ns_);
        for (const unsigned index : actions.writes) {
            each.pending[index] = true;
        }
        for (const unsigned index : actions.reads) {
            each.pending[index] = false;
        }
        each.events.append_range(actions.events);
        each.must_end = each.must_end || actions.must_end;
    }

    timings times_ = complete(timings{});
    std::uint64_t now_ns_ = 1000 * one_ms;
    std::uint64_t incarnations_ = 100;
    membership_id ring_{1, 8};
    slot_set members_;
};

}  // namespace diskhb::quorumd
