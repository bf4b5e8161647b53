// SPDX-License-Identifier: BSD-3-Clause
// The set-up processes of all nodes, which take their steps together. They meet in the process
// group "diskhb-setup", where all of them see the same messages and departures in the same order.
// Until they have met, the team is this process alone. Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "control/record.hpp"
#include "diskhb/error.hpp"
#include "plugin/corosync/cpg.hpp"

namespace diskhb::setup {

// What a node says after a step. It never names a command or a file: the group is open to the
// daemons' user, and the set-up runs as root.
struct team_message {
    std::optional<std::string> request;  // only in the greeting
    unsigned step = 0;
    int exit_code = 0;
    std::string error;
    bool has_acted = false;
    bool has_pacemaker = false;
    std::string volume_uuid;
    std::vector<std::string> networks;
    std::vector<std::uint64_t> rank;
    std::string conf;
    bool drops_device = false;
    std::uint32_t key_id = 0;             // of the key that a new volume would get
    std::vector<std::string> uuids;       // of the volumes that the command names
    std::vector<std::string> ring_uuids;  // by link
    std::uint64_t log_bytes = 0;          // see site_view
    bool lacks_agents = false;
    std::vector<unsigned> former_rings;  // their links
    bool has_former_name = false;        // a volume has, so all daemons stop before the format
    std::uint32_t paths_digest = 0;      // of the named volumes, if all nodes must name the same
    std::string drawn_key;               // for new volumes; all take that of the lowest node
};
BOOST_DESCRIBE_STRUCT(team_message, (),
                      (request, step, exit_code, error, has_acted, has_pacemaker, volume_uuid,
                       networks, rank, conf, drops_device, key_id, uuids, ring_uuids, log_bytes,
                       lacks_agents, former_rings, has_former_name, paths_digest, drawn_key))

// A node has left in the middle of a step, so nobody knows what it has done.
class team_broken : public setup_error {
  public:
    explicit team_broken(const std::string& text) : setup_error(exit_failed, text) {}
};

class team {
  public:
    using requests =
        std::map<std::uint32_t, std::string>;  // by node id; empty until all have greeted

    // `names`: of all nodes.
    team(std::map<std::uint32_t, std::string> names, std::uint32_t own_id);

    // Returns true when all nodes are there with the same request. Unless this node `must` meet
    // them, it returns false if nobody is waiting. Meanwhile calls `on_wait`, which may throw,
    // about ten times a second. Throws setup_error.
    bool meet(const std::string& request, bool must,
              const std::function<void(const requests&)>& on_wait);

    // Sends this node's message for the next step, and returns those of all nodes. Throws
    // team_broken.
    std::map<std::uint32_t, team_message> exchange(team_message own);

  private:
    void take(const corosync::group_member& from, std::span<const std::byte> bytes);
    void persist(const std::function<corosync::error_code()>& call);
    void send(const team_message& message);
    void listen();

    const std::map<std::uint32_t, std::string> names_;
    const std::uint32_t own_id_;
    boost::asio::io_context loop_;
    corosync::cpg group_;
    corosync::error_code lost_;
    std::set<corosync::group_member> present_;
    std::string request_;
    bool must_greet_ = false;
    std::chrono::steady_clock::time_point changed_at_;         // the group
    std::map<corosync::group_member, std::string> greetings_;  // since the group has last changed
    std::set<corosync::group_member> members_;                 // empty until they have met
    unsigned step_ = 0;
    std::map<unsigned, std::map<std::uint32_t, team_message>> messages_;  // by step and node id
};

}  // namespace diskhb::setup
