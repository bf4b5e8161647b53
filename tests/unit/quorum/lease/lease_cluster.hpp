// SPDX-License-Identifier: BSD-3-Clause
// The leases of a few nodes on an in-memory volume, in virtual time, for tests. Corosync is
// simulated: the test decides which memberships it forms.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "format/features.hpp"
#include "plugin/quorum/lease/lease.hpp"

namespace diskhb::quorumd {

constexpr std::uint64_t ms = 1'000'000;
constexpr std::uint64_t io_ns = 10 * ms;
inline const format::uuid small_cluster_uuid{1};

class small_cluster {
  public:
    explicit small_cluster(unsigned nodes, const timings& times = {}, const electorate& voters = {})
        : geometry_(*format::make_geometry(4096, 16, 256 * 1024, 16 << 20)),
          table_(geometry_.table_bytes()),
          nodes_(nodes),
          times_(times),
          voters_(voters) {
        times_.detection = milliseconds(6600);
        times_ = complete(times_);
        for (unsigned index = 0; index < nodes; ++index) {
            start(index);
        }
    }

    const timings& times() const { return times_; }
    // All events that the leases have reported so far.
    const std::vector<lease_event>& events() const { return events_; }
    milliseconds now() const { return milliseconds(now_ns_ / ms); }
    lease& at(unsigned index) { return *nodes_[index].decides; }

    // Starts a daemon with a new incarnation, in the current ring of its Corosync.
    void start(unsigned index, const std::optional<kept_grant>& former = std::nullopt) {
        node& each = nodes_[index];
        lease_options options;
        options.slot = static_cast<slot_index>(index);
        options.node_id = options.slot + 1U;
        options.slots = geometry_.slots;
        options.incarnation = ++incarnations_;
        options.times = times_;
        options.former = former;
        options.statement.features = features_;
        const membership_id ring = each.ring;
        const slot_set members = each.members;
        each = {};
        each.decides = std::make_unique<lease>(options);
        each.reader = std::make_unique<table_reader>(geometry_, small_cluster_uuid);
        step(index, voters_);
        if (ring.known()) {
            notify_ring(index, ring, members, false);
        }
    }
    // Starts a daemon that cannot register its device yet, and so gets no report of its membership.
    void start_unconnected(unsigned index) {
        nodes_[index].ring = {};
        start(index);
    }
    // Tells a daemon that cannot register its device which membership its Corosync is in.
    void report_early_ring(unsigned index, const membership_id& ring) {
        step(index, early_ring_was_seen{ring});
    }
    void kill(unsigned index) { nodes_[index].decides.reset(); }
    // The grant that the daemon has kept for its next incarnation.
    std::optional<kept_grant>& kept(unsigned index) { return nodes_[index].kept; }
    // Restarts a killed daemon with the grant that it has kept. The daemon registers with Corosync,
    // and so learns its ring, only after it has written its first block.
    void restart(unsigned index) {
        const membership_id ring = std::exchange(nodes_[index].ring, {});
        const auto former = nodes_[index].kept;
        const slot_set members = nodes_[index].members;
        start(index, former);
        nodes_[index].ring = ring;
        nodes_[index].members = members;
        nodes_[index].registers = true;
    }
    // For the daemons that start from now on; 0 is a version without succession.
    void set_features(std::uint64_t features) { features_ = features; }
    void slow_disk(unsigned index, milliseconds io) { nodes_[index].latency_ns = to_ns(io); }
    void hang_disk(unsigned index, bool is_hung) { nodes_[index].disk_hangs = is_hung; }
    // The volume can be read, but refuses every write.
    void fail_writes(unsigned index, bool do_fail) { nodes_[index].writes_fail = do_fail; }
    // Whether the lease has allowed its daemon to register the device.
    bool can_write(unsigned index) const { return nodes_[index].can_write; }
    // Corosync stops answering just after a poll, so the next poll does not return.
    void hang_corosync(unsigned index) {
        nodes_[index].in_call_since_ns = local_ns(index) + to_ns(times_.device_timeout) / 2;
    }
    void resume_corosync(unsigned index) {
        nodes_[index].in_call_since_ns = 0;
        step(index, corosync_was_checked{});
    }
    // While the token is lost, votequorum accepts the quorum device's vote but does not recount the
    // votes.
    void lose_token(unsigned index, bool is_lost) { nodes_[index].token_is_lost = is_lost; }
    // Pauses the node like a virtual machine: nothing runs, and its clock stops.
    void pause(unsigned index) { nodes_[index].is_paused = true; }
    void resume(unsigned index) { nodes_[index].is_paused = false; }
    // The contents of the node's slot on the volume. overwrite() without bytes clears the slot.
    std::vector<std::byte> slot_bytes(unsigned index) const {
        const auto begin = table_.begin() + static_cast<std::ptrdiff_t>(index * block_bytes());
        return {begin, begin + static_cast<std::ptrdiff_t>(block_bytes())};
    }
    void overwrite(unsigned index, const std::vector<std::byte>& bytes) {
        std::fill_n(table_.begin() + static_cast<std::ptrdiff_t>(index * block_bytes()),
                    block_bytes(), std::byte{});
        std::copy(bytes.begin(), bytes.end(),
                  table_.begin() + static_cast<std::ptrdiff_t>(index * block_bytes()));
    }
    std::size_t reads(unsigned index) const { return nodes_[index].reads; }
    std::uint64_t local_ns(unsigned index) const { return now_ns_ - nodes_[index].stood_still_ns; }
    // Reports the node's membership again, as one that must not have the vote.
    void bar(unsigned index) {
        step(index, ring_has_changed{nodes_[index].ring, nodes_[index].members, false, true});
    }
    void stop(unsigned index) { step(index, stop_was_asked{}); }

    // Corosync forms a new membership of these nodes.
    void form_ring(const std::vector<unsigned>& members, bool is_waiting) {
        slot_set slots;
        for (const unsigned index : members) {
            slots.set(static_cast<slot_index>(index));
        }
        const membership_id ring{members.front() + 1U, ++rings_};
        for (const unsigned index : members) {
            nodes_[index].ring = ring;
            nodes_[index].members = slots;
            if (nodes_[index].decides) {
                notify_ring(index, ring, slots, is_waiting);
            }
        }
    }

    // The Corosync of these nodes begins to form a membership, which takes at least `consensus`.
    void begin_gather(const std::vector<unsigned>& members, milliseconds consensus) {
        for (const unsigned index : members) {
            step(index, gather_has_begun{local_ns(index) + to_ns(consensus)});
        }
    }
    // Corosync reports whether the membership of these nodes is quorate without the device.
    void count_votes(const std::vector<unsigned>& members, bool nodes_suffice) {
        for (const unsigned index : members) {
            step(index, votes_were_counted{nodes_[index].ring, nodes_suffice});
        }
    }

    // The daemons learn other slots for the members of the last membership.
    void repeat_ring(const std::vector<unsigned>& members) {
        --rings_;
        form_ring(members, false);
    }

    bool votes(unsigned index) const {
        return nodes_[index].decides &&
               nodes_[index].decides->vote().vote == format::vote_state::yes &&
               local_ns(index) < nodes_[index].decides->vote().valid_until_ns;
    }
    bool says_no(unsigned index) const {
        return nodes_[index].decides->vote().vote == format::vote_state::no;
    }

    void run(milliseconds duration) {
        run_until(duration, [] { return false; });
    }
    // Returns how long it took until the condition held, or nullopt if it did not hold within
    // `limit`.
    template <class Condition>
    std::optional<milliseconds> run_until(milliseconds limit, Condition holds) {
        const milliseconds begin = now();
        while (now() < begin + limit) {
            if (holds()) {
                return now() - begin;
            }
            tick();
        }
        return std::nullopt;
    }

    void step(unsigned index, const lease_input& input) {
        node& each = nodes_[index];
        const lease_actions& actions = each.decides->step(input, local_ns(index));
        each.kept = each.decides->kept();
        each.can_write = actions.can_write;
        events_.append_range(actions.events);
        if (!actions.writes.empty() || !actions.reads.empty()) {
            each.issued_ns = local_ns(index);
        }
        if (!actions.writes.empty()) {
            each.writing = each.decides->block();
        }
        each.reading = each.reading || !actions.reads.empty();
        each.wake_ns = actions.wake_ns;
    }

  private:
    std::size_t block_bytes() const { return geometry_.block_bytes; }

    struct node {
        std::unique_ptr<lease> decides;
        std::unique_ptr<table_reader> reader;
        std::optional<kept_grant> kept;
        membership_id ring;
        slot_set members;
        bool registers = false;
        bool disk_hangs = false;
        std::uint64_t latency_ns = io_ns;
        bool writes_fail = false;
        bool can_write = false;
        std::uint64_t in_call_since_ns = 0;  // not 0 while Corosync hangs
        bool token_is_lost = false;
        bool is_paused = false;
        std::uint64_t stood_still_ns = 0;
        std::size_t reads = 0;
        std::optional<format::quorum_block> writing;
        bool reading = false;
        std::uint64_t issued_ns = 0;
        std::uint64_t wake_ns = 0;
        std::uint64_t answered = 0;  // generation of the last vote that votequorum accepted
        bool is_counted = true;      // votequorum has also counted the vote that it last accepted
    };

    void notify_ring(unsigned index, const membership_id& ring, const slot_set& members,
                     bool is_waiting) {
        step(index, ring_has_changed{ring, members, is_waiting});
    }

    void tick() {
        now_ns_ += 5 * ms;
        for (unsigned index = 0; index < nodes_.size(); ++index) {
            node& each = nodes_[index];
            each.stood_still_ns += each.is_paused ? 5 * ms : 0;
            if (!each.decides || each.is_paused) {
                continue;
            }
            const bool is_done =
                !each.disk_hangs && local_ns(index) >= each.issued_ns + each.latency_ns;
            if (each.writing && is_done && each.writes_fail) {
                each.writing.reset();
                step(index, volume_was_written{0, false});
            } else if (each.writing && is_done) {
                const auto content = *std::exchange(each.writing, std::nullopt);
                const std::size_t at = (content.node_id - 1) * std::size_t{geometry_.block_bytes};
                format::encode_quorum(std::span(table_).subspan(at, geometry_.block_bytes),
                                      geometry_, small_cluster_uuid, content);
                step(index, volume_was_written{0, true});
            } else if (each.reading && is_done) {
                each.reading = false;
                ++each.reads;
                step(index, volume_was_read{0, each.issued_ns, each.reader->read(table_)});
            }
            if (local_ns(index) >= each.wake_ns) {
                step(index, time_has_passed{});
            }
            if (each.in_call_since_ns != 0) {
                if (local_ns(index) >= each.in_call_since_ns) {
                    step(index, corosync_was_checked{each.in_call_since_ns});
                }
                continue;
            }
            if (each.registers && each.decides->block().sequence != 0) {
                each.registers = false;
                notify_ring(index, each.ring, each.members, false);
            }
            const vote_order& vote = each.decides->vote();
            if (vote.generation != each.answered && vote.vote != format::vote_state::undecided) {
                each.answered = vote.generation;
                step(index, poll_was_accepted{vote.generation});
                each.is_counted = false;
            }
            if (!each.is_counted && !each.token_is_lost) {
                each.is_counted = true;
                step(index, withdrawal_took_effect{vote.generation, true});
            }
        }
    }

    format::geometry geometry_;
    std::vector<std::byte> table_;
    std::vector<node> nodes_;
    std::vector<lease_event> events_;
    timings times_;
    electorate voters_;
    std::uint64_t features_ = format::quorum_features();
    std::uint64_t now_ns_ = 1000 * ms;
    std::uint64_t incarnations_ = 0;
    std::uint64_t rings_ = 0;
};

}  // namespace diskhb::quorumd
