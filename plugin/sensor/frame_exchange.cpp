// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/frame_exchange.hpp"

#include "plugin/net/netlink_reply.hpp"

namespace diskhb::sensor {

void frame_exchange::send(int interface_index, std::uint32_t call_sign,
                          const net::host_network* host) {
    idle_steps_ = 0;
    if (!arp_) {
        arp_.emplace();
    }
    if (host != nullptr && host->untagged_vlans.contains(interface_index) &&
        !trunks_.contains(interface_index) && !open_trunk(interface_index, *host)) {
        return;  // so no node has a proof
    }
    frames_.send(interface_index, call_sign);
    if (const auto found = trunks_.find(interface_index); found != trunks_.end()) {
        trunk& own = found->second;
        own.idle_steps = 0;
        // Each VLAN gets a frame at each step, also after a proof. The other node needs 14 of 20
        // steps, and must notice a loss in 4, since Corosync's timers begin only then.
        for (const std::uint16_t vlan_id : own.hearing.called()) {
            if (vlan_id != own.own_vlan_id) {
                own.socket.send({vlan_id, call_sign});
            }
        }
    }
}

// With several NICs, a frame could arrive by one that the spanning tree blocks.
bool frame_exchange::open_trunk(int bridge_index, const net::host_network& host) {
    const std::set<int> outward = host.stack_of(bridge_index);
    std::vector<int> nics;
    std::set<std::uint16_t> of_guests;
    for (const net::link_info& port : host.links) {
        if (port.master != bridge_index) {
            continue;
        }
        std::uint16_t vlan_id = 0;
        if (outward.contains(port.index)) {
            nics.push_back(port.index);
        } else if (net::unless_gone(kernel_.find_untagged_vlan(port.index, vlan_id)) != 0) {
            return false;
        } else if (vlan_id != 0) {
            of_guests.insert(vlan_id);
        }
    }
    if (nics.size() == 1) {
        trunks_.emplace(bridge_index,
                        trunk{net::trunk_socket(nics.front()), vlan_hearing(of_guests),
                              host.untagged_vlans.at(bridge_index)});
    }
    return true;
}

std::vector<answer> frame_exchange::answers() {
    std::erase_if(trunks_,
                  [](const auto& each) { return each.second.idle_steps > idle_steps_most; });
    std::vector<answer> all;
    if (arp_ && ++idle_steps_ > idle_steps_most) {
        arp_.reset();
    } else if (arp_) {
        for (const auto& [index, who] : arp_->askers()) {
            all.push_back({question_kind::overheard, index, who.address, 0, who.mac});
        }
    }
    for (const auto& [index, call_sign] : frames_.heard()) {
        const auto found = trunks_.find(index);
        if (found == trunks_.end() ||
            found->second.hearing.take({found->second.own_vlan_id, call_sign})) {
            all.push_back({question_kind::frame, index, {}, call_sign});
        }
    }
    for (auto& [index, each] : trunks_) {
        ++each.idle_steps;
        for (const net::vlan_call call : each.socket.heard()) {
            if (each.hearing.take(call)) {
                all.push_back({question_kind::frame, index, {}, call.call_sign});
            }
        }
    }
    return all;
}

}  // namespace diskhb::sensor
