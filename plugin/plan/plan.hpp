// SPDX-License-Identifier: BSD-3-Clause
// A plan of the set-up, to which each capability adds its actions and its words. Plain values.
#pragma once

#include <memory>

#include "plugin/plan/plan_facts.hpp"

namespace diskhb::plan {

// Runs a command, or writes a file.
struct setup_action {
    word_list command;
    bool may_fail = false;
    std::string file{};
    std::string content{};
    std::string authkey{};   // `file` is a key file that is made from this, before any command
    bool is_key = false;     // `content` is that of a key file
    word_list is_done_if{};  // succeeds if `command` has failed only because another node was first
};

// What a node waits for before a step.
enum class precondition {
    none,
    voting,       // the daemons of all nodes vote, although Corosync may not count them yet
    ready,        // its daemons hear all nodes, and vote
    protecting,   // the running Corosync uses ring and vote on all nodes
    independent,  // the cluster needs neither a ring nor the vote
    released,     // the running Corosync no longer has what is removed
};

struct setup_step {
    std::string what;
    std::vector<setup_action> actions{};  // none if this node has nothing to do
    precondition needs = precondition::none;
    bool is_for_one = false;   // one node acts for all
    bool is_commit = false;    // from here on, a failure is not undone
    bool is_for_site = false;  // with is_for_one: one for each send volume
};

struct setup_plan {
    health::layout wanted;
    unsigned link = 0;                 // of the ring that stands for the command
    bool places_nodes = false;         // only the team can tell the site of some node
    std::string request;               // nodes act together only if this is the same
    bool needs_all = false;            // the other nodes must take the same steps at the same time
    std::vector<setup_action> stop;    // on all nodes, before the format
    std::vector<setup_action> format;  // comes before the measurement, and so before the steps
    std::vector<setup_step> steps;
    std::vector<setup_action> undo;
    std::string new_conf;             // corosync.conf afterwards
    std::string new_config;           // diskhb.toml afterwards
    std::vector<std::uint64_t> rank;  // all nodes take the new_conf with the highest
    word_list price;
    word_list notes;
    std::string firewall_command;
    std::vector<setup_error> obstacles;      // why the steps must not be taken now
    std::shared_ptr<const setup_plan> next;  // set if these steps only take the device out

    bool changes_anything() const;
};

}  // namespace diskhb::plan
