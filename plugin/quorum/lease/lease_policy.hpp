// SPDX-License-Identifier: BSD-3-Clause
// Decides which node requests a grant, when and for which membership, and which nodes join a
// ballot, hand over their grant or wait (doc/design/quorum.md, "Which partition"). It only reads
// lease_safety and returns requests, so it cannot give the vote to two partitions; an unnecessary
// ballot only costs time. No I/O; not thread-safe.
#pragma once

#include <optional>
#include <variant>
#include <vector>

#include "plugin/quorum/lease/lease_safety.hpp"

namespace diskhb::quorumd {

// How this node responds to other nodes' ballots.
struct lease_concession {
    bool abandons_ballot = false;
    std::optional<slot_index> joins;                  // slot of the node whose ballot we join
    std::optional<std::uint64_t> withdraws_vote_for;  // epoch of the ballot that our vote blocks
};

struct ballot_is_wanted {};
struct grant_is_abandoned {};
struct grant_is_revoked {
    membership_id successor;
};
struct successor_is_named {
    membership_id ring;
};
using lease_decision = std::variant<std::monostate, ballot_is_wanted, grant_is_abandoned,
                                    grant_is_revoked, successor_is_named>;

class lease_policy {
  public:
    explicit lease_policy(const lease_options& options);

    lease_concession concede(const lease_safety& safety);
    // Decides whether to request, keep or give up a grant.
    lease_decision choose(const lease_safety& safety);
    // Whether to keep Corosync's sync phase waiting for our vote.
    bool waits_in_sync(const lease_safety& safety) const;

    void set_score(std::uint32_t score) noexcept { score_ = score; }

  private:
    void forget_outdated(const lease_safety& safety) noexcept;
    std::optional<std::uint64_t> check_concession_timeout(const lease_safety& safety,
                                                          slot_index slot);
    bool is_beaten(const lease_safety& safety) const;
    bool must_bid_higher(const lease_safety& safety);
    lease_decision choose_as_holder(const lease_safety& safety);
    lease_decision choose_after_holding(const lease_safety& safety);
    lease_decision choose_without_holder(const lease_safety& safety);
    lease_decision choose_beside(const lease_safety& safety, slot_index holder, unsigned rank);
    std::vector<partition> live_partitions(const lease_safety& safety) const;

    tie_breaker ties_;
    std::uint32_t score_;
    // The value of own_grant::endings().count for which the times below are valid.
    std::uint64_t endings_ = 0;
    membership_id ring_;  // the membership for which waiting_since_ns_ is valid
    std::uint64_t retry_ns_ = 0;
    std::uint64_t free_since_ns_ = 0;  // when we noticed that no grant was in force; 0 if one is
    // When another partition became better than ours; 0 if none is better.
    std::uint64_t better_since_ns_ = 0;
    // When a node became unable to join our claim, or to vote under our grant; 0 if all can.
    std::uint64_t outbid_since_ns_ = 0;
    std::uint64_t handing_since_ns_ = 0;  // when we released our grant, or named the successor
    // When our vote began to block a ballot; 0 if it blocks none.
    std::uint64_t waiting_since_ns_ = 0;
};

// Whether the node in `slot` is live: it has written a block within the last `drop`, and its
// newest block does not have the state `stopped`. For our own slot: whether our blocks are
// confirmed in time.
bool is_live(const lease_safety& safety, slot_index slot) noexcept;
// The holder of the newest grant among the other nodes, ignoring those
// that have been silent for `take`.
std::optional<slot_index> incumbent(const lease_safety& safety) noexcept;

}  // namespace diskhb::quorumd
