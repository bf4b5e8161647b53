// SPDX-License-Identifier: BSD-3-Clause
// One step of path_policy as it is saved, and the descriptions of all the plain values in it.
#pragma once

#include "plugin/paths/policy/path_policy.hpp"

namespace diskhb::config {
BOOST_DESCRIBE_ENUM(service_rule, unset, move, stay, close)
BOOST_DESCRIBE_ENUM(proxmox_state, none, with_ha_guests, idle)
BOOST_DESCRIBE_ENUM(quorum_arbiter, none, disk, qdevice)
DISKHB_RECORDED_STRUCT(path_rules, node_id, token, votes, consensus, services, arbiter, tie_winner)
DISKHB_RECORDED_STRUCT(vote_count, needed, of_device, has_device_vote, is_quorate, may_be_ignored)
}  // namespace diskhb::config

namespace diskhb::notes {
BOOST_DESCRIBE_ENUM(network_state, no_carrier, silent, filtered, unknown, without_gateway, answers)
BOOST_DESCRIBE_ENUM(standing, unknown, hears, relayed, no_carrier, silent, lossy)
BOOST_DESCRIBE_ENUM(ring_gate, open, arriving, suspended, closed)
DISKHB_RECORDED_STRUCT(told_witness, address, proof, is_gateway)
DISKHB_RECORDED_STRUCT(network_key, id, name, has_default_route)
DISKHB_RECORDED_STRUCT(network_view, key, clients, state, answered_percent, witnesses, stands,
                       has_storage, own_address, loses_addresses)
DISKHB_RECORDED_STRUCT(split_report, gate, has_uncarried_subnet, call_sign, of_rest)
DISKHB_RECORDED_STRUCT(network_report, networks, qnetd, split)
BOOST_DESCRIBE_ENUM(stand_back, no, partial, unsteady, time_limit)
BOOST_DESCRIBE_ENUM(ring_offer, unknown, yes, no)
BOOST_DESCRIBE_ENUM(port_state, unknown, no_carrier, gateway_lost, gateway_answers)
DISKHB_RECORDED_STRUCT(path_entry, node_id, has_network, ring, stands_back, faulty, loss_percent,
                       is_reached)
DISKHB_RECORDED_STRUCT(path_view, has_device_vote, entries, acknowledges, port, takes_over,
                       is_newcomer, has_lost_other_network, report)
}  // namespace diskhb::notes

namespace diskhb::sensor {
DISKHB_RECORDED_STRUCT(network_contact, is_lit, is_fit, is_silent, is_relayed, heard, lossy)
DISKHB_RECORDED_STRUCT(own_network, port, serves_nodes_alone, has_lost_other_network, report,
                       contacts, call_sign, has_uncarried_subnet)
}  // namespace diskhb::sensor

namespace diskhb::net {

BOOST_DESCRIBE_ENUM(client_sign, none, possible, certain)
DISKHB_RECORDED_STRUCT(ip_address, family, bytes)

}  // namespace diskhb::net

namespace diskhb::paths {

struct path_step {
    static constexpr const char* policy_name = "path_policy";

    config::path_rules rules;
    path_input input;
    std::chrono::nanoseconds now{0};
    path_decision decision;
};

BOOST_DESCRIBE_ENUM(shortfall, none, no_carrier, silent, filtered, gateway, lossy, quorum_device)
BOOST_DESCRIBE_ENUM(split_verdict, whole, nodes_are_alike, none_has_quorum, unserved, no_evidence,
                    uncarried_subnet)
BOOST_DESCRIBE_ENUM(gate_state, open, absent, held, suspended, closed)
BOOST_DESCRIBE_ENUM(tie_rank, no_tie, unranked, better, worse)
BOOST_DESCRIBE_ENUM(closing_reason, none, unserved, no_evidence, uncarried_subnet, by_other)

DISKHB_RECORDED_STRUCT(peer_sight, node_id, silent_for, view, incarnation, is_ring_sound, up,
                       answering, faulty, loss_percent, lossy, unanswered_for, clean, fluent)
DISKHB_RECORDED_STRUCT(path_input, has_corosync, has_tap, votes, peers, network, is_drill, proxmox)
DISKHB_RECORDED_STRUCT(closing_cause, reason, node_id)
DISKHB_RECORDED_STRUCT(partition_map, verdict, node_id, rank, could_others_go_on)
DISKHB_RECORDED_STRUCT(blame, is_cut_off, is_apart, node_id, cause)
DISKHB_RECORDED_STRUCT(peer_reasons, reach, is, offer, mute, duplicates)
DISKHB_RECORDED_STRUCT(peer_choice, stands_back, is_in_effect, is_theirs, gap, stall, steady_needed,
                       may_copy, avoided, their_loss_percent, gate, is_shut, holds_back, keeps_link,
                       is_apart, cause, opens_in, muted, drops_token, reasons)
DISKHB_RECORDED_STRUCT(path_decision, view, peers, blamed, needs_evidence, split, arrival, takeover)
DISKHB_RECORDED_STRUCT(path_step, rules, input, now, decision)

}  // namespace diskhb::paths
