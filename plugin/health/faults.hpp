// SPDX-License-Identifier: BSD-3-Clause
// What does not work in a cluster now. This is decided only here: the status, the verdict and the
// guards of drill, maintenance and set-up select from one list. Pure functions; thread-safe.
#pragma once

#include "plugin/control/finding.hpp"
#include "plugin/health/group_message.hpp"
#include "plugin/history/event_text.hpp"

namespace diskhb::health {

// Causes come before their effects.
enum class fault_kind {
    absent,       // `node` is not a member
    no_quorum,    // on `node`
    broken_ring,  // a ring of `node` does not work
    blind,        // none does
    unheard,      // `node` reads no beats of `other`
    no_link,      // Corosync on `node` cannot use a ring to `other`
    no_network,   // nor a sound network
    lost_link,    // nor one of several rings
    late,         // `other` misses the read deadline of `node`
    no_vote,      // the quorum disk casts none for `node`
};

struct fault {
    fault_kind kind = fault_kind::absent;
    std::uint32_t node = 0;
    std::uint32_t other = 0;
    std::string problem{};  // of a ring; for lost_link its interface

    std::string text(const watch::node_names& names) const;
    auto operator<=>(const fault&) const = default;
};

class fault_list {
  public:
    void add(fault found) { faults_.insert(std::move(found)); }
    void add(std::uint32_t node, const drill::view& seen);

    bool has(fault_kind kind, std::uint32_t node, std::uint32_t other = 0) const;
    std::vector<fault> select(std::initializer_list<fault_kind> kinds) const;
    const std::set<fault>& all() const { return faults_; }

    // Whether two nodes are free of no_link, or of no_network. knet counts a link as connected only
    // while its pings are answered, so one of them can tell; the worse answer counts.
    answer reach(std::uint32_t one, std::uint32_t other, fault_kind loss) const;
    // Whether `node` would lose `other` with the network that joins them now.
    bool lacks_spare(std::uint32_t node, std::uint32_t other) const;

  private:
    std::set<fault> faults_;
    std::set<fault> excluded_;  // a view has ruled them out
};

}  // namespace diskhb::health
