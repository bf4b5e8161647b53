// SPDX-License-Identifier: BSD-3-Clause
// One step of path_policy as it is saved, and the descriptions of all the plain values in it.
#pragma once

#include "plugin/paths/policy/path_policy.hpp"

namespace diskhb::net {

BOOST_DESCRIBE_ENUM(client_sign, none, possible, certain)
DISKHB_RECORDED_STRUCT(ip_address, family, bytes)

}  // namespace diskhb::net

namespace diskhb::rules {

BOOST_DESCRIBE_ENUM(network_state, no_carrier, silent, filtered, unknown, without_gateway, answers)
BOOST_DESCRIBE_ENUM(client_reach, lost, unknown, by_carrier, served)
BOOST_DESCRIBE_ENUM(ring_gate, open, arriving, suspended, closed)
BOOST_DESCRIBE_ENUM(node_role, unknown, sound, apart, cut_off, recovering)
BOOST_DESCRIBE_ENUM(manager_state, none, pacemaker_busy, pacemaker_settled, pacemaker_silent,
                    proxmox, pacemaker_unfenced, pacemaker_alone, proxmox_idle)

DISKHB_RECORDED_STRUCT(told_witness, address, proof, is_gateway)
DISKHB_RECORDED_STRUCT(network_key, id, name, has_default_route)
DISKHB_RECORDED_STRUCT(network_view, key, clients, state, answered_percent, witnesses)
DISKHB_RECORDED_STRUCT(split_report, reach, gate, has_uncarried_subnet, closes_at_deadline)
DISKHB_RECORDED_STRUCT(network_report, networks, qnetd, returns_in_s, split)
DISKHB_RECORDED_STRUCT(own_network, port, serves_nodes_alone, has_lost_other_network,
                       has_lost_qnetd, report, is_relayed, of_services, of_guests,
                       has_uncarried_subnet)

}  // namespace diskhb::rules

namespace diskhb::ringd {

struct path_step {
    static constexpr const char* policy_name = "path_policy";

    path_rules rules;
    path_input input;
    std::chrono::nanoseconds now{0};
    path_decision decision;
};

BOOST_DESCRIBE_ENUM(service_rule, unset, by_host, move, stay, close)
BOOST_DESCRIBE_ENUM(quorum_arbiter, none, disk, qdevice, qdevice_by_heuristics)
BOOST_DESCRIBE_ENUM(stand_back, no, partial, unsteady, time_limit)
BOOST_DESCRIBE_ENUM(ring_offer, unknown, yes, no)
BOOST_DESCRIBE_ENUM(port_state, unknown, no_carrier, gateway_lost, gateway_answers)
BOOST_DESCRIBE_ENUM(shortfall, none, no_carrier, silent, filtered, gateway, lossy, quorum_device)
BOOST_DESCRIBE_ENUM(split_verdict, whole, all_are_served, none_could_serve, unserved, no_evidence,
                    uncarried_subnet)
BOOST_DESCRIBE_ENUM(tie_rank, no_tie, unranked, better, worse)
BOOST_DESCRIBE_ENUM(closing_reason, none, time_limit, deadline, unserved, no_evidence,
                    uncarried_subnet, by_other)

DISKHB_RECORDED_STRUCT(path_rules, node_id, token, votes, on_ring_most, consensus, services,
                       cut_off_after, stop_deadline, arbiter, tie_winner)
DISKHB_RECORDED_STRUCT(vote_count, needed, of_device, has_device_vote, is_quorate)
DISKHB_RECORDED_STRUCT(path_entry, node_id, has_network, ring, stands_back, faulty, loss_percent,
                       is_reached)
DISKHB_RECORDED_STRUCT(path_view, has_device_vote, entries, acknowledges, port, takes_over,
                       is_newcomer, gives_up, has_lost_other_network, report)
DISKHB_RECORDED_STRUCT(peer_sight, node_id, silent_for, view, incarnation, is_ring_sound, up,
                       answering, faulty, loss_percent, lossy, unanswered_for, clean, fluent)
DISKHB_RECORDED_STRUCT(path_input, has_corosync, has_tap, votes, peers, network, is_drill, manager)
DISKHB_RECORDED_STRUCT(closing_cause, reason, node_id)
DISKHB_RECORDED_STRUCT(split_evidence, verdict, node_id, rank, could_others_go_on, lost, alone)
DISKHB_RECORDED_STRUCT(blame, is_cut_off, gives_up, is_apart, is_better, node_id, cause,
                       is_affected, roles, returns_in_s, reason)
DISKHB_RECORDED_STRUCT(gate_reasons, repair, arrival, evidence, limit)
DISKHB_RECORDED_STRUCT(peer_reasons, reach, offer, mute, duplicates)
DISKHB_RECORDED_STRUCT(peer_choice, stands_back, is_in_effect, is_theirs, gap, stall, steady_needed,
                       may_copy, avoided, their_loss_percent, gate, is_shut, cause, opens_in, muted,
                       reasons)
DISKHB_RECORDED_STRUCT(path_decision, view, peers, blamed, needs_evidence, do_others_close, split,
                       reasons, takeover)
DISKHB_RECORDED_STRUCT(path_step, rules, input, now, decision)

}  // namespace diskhb::ringd
