// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/path/port_watch.hpp"

#include <linux/rtnetlink.h>
#include <sys/socket.h>

namespace diskhb::ringd {

namespace {

// Three inquiries stay below the ten ARP packets a second that switches may allow.
constexpr unsigned steps_per_question = 4;
// Routes can change all the time, so their events are not followed.
constexpr unsigned steps_per_port_reading = 100;

owned_fd link_events() {
    owned_fd made(socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE));
    const sockaddr_nl groups{AF_NETLINK, 0, 0,
                             RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR};
    (void)bind(made.get(), reinterpret_cast<const sockaddr*>(&groups), sizeof groups);
    return made;
}

}  // namespace

port_watch::port_watch(const daemon_config& config, net::netlink& kernel, bool served_nodes_alone)
    : config_(config), kernel_(kernel), events_(link_events()) {
    report_.reason = "Corosync has not named its networks yet";
    if (served_nodes_alone) {
        report_ = {{}, net::port_users::nodes_alone, "clients use another network"};
    }
}

port_report port_watch::step(const std::set<net::ip_address>& own, bool is_in_doubt) {
    ++steps_;
    const bool is_new_doubt = !std::exchange(was_in_doubt_, is_in_doubt) && is_in_doubt;
    if (has_news() || own != own_ || !is_current_ || is_new_doubt || is_reading_due_ ||
        steps_ % steps_per_port_reading == 0) {
        own_ = own;
        read_host(is_in_doubt);
    }
    answers_ = socket_.answers();
    std::erase_if(asked_at_,
                  [&](const auto& each) { return steps_ - each.second >= steps_per_question; });
    for (inquiry* const each : {&gateway_, &other_network_, &qnetd_}) {
        inquire(*each, is_in_doubt);
    }

    own_network& found = report_.network;
    if (!has_carrier_) {
        found.port = port_state::no_carrier;
        gateway_ = {gateway_.witnesses};
    } else if (gateway_.is_lost()) {
        found.port = port_state::gateway_lost;
    } else {
        found.port = gateway_.has_answered ? port_state::gateway_answers : port_state::unknown;
    }
    found.serves_nodes_alone = report_.users == net::port_users::nodes_alone;
    found.has_lost_other_network =
        found.serves_nodes_alone && (other_network_.is_lost() || !has_other_carriers_);
    found.has_lost_qnetd = qnetd_.is_lost();
    return report_;
}

bool port_watch::has_news() {
    bool has_any = false;
    char ignored = 0;
    while (recv(events_.get(), &ignored, 1, 0) >= 0 || errno == ENOBUFS) {
        has_any = true;
    }
    return has_any;
}

void port_watch::read_host(bool is_in_doubt) {
    // `peers` keeps an address there that a network manager has taken away with the carrier.
    std::set<std::string> ours;
    for (const ring_config& ring : config_.rings) {
        ours.insert({ring.interface, ring.route_interface});
    }
    const bool is_needed = !own_.empty() || !config_.peers.ring.empty() || !config_.routes.empty();
    auto host = is_needed ? net::read_host_network(kernel_, ours) : std::nullopt;
    is_current_ = host.has_value();
    is_reading_due_ = false;
    if (host) {
        host_ = std::move(*host);
        ++readings_;
    }
    if (!is_current_ || own_.empty()) {
        has_carrier_ = true;
        return;
    }
    has_carrier_ = std::ranges::any_of(
        own_, [&](const auto& each) { return host_.has_carrier(host_.with_address(each)); });
    net::network_use use = net::judge_network_use(host_, own_, addresses_of_nodes());
    // A fault takes routes, addresses and neighbours away, so what was known before it stands.
    const bool is_faulty = is_in_doubt || !has_carrier_;
    if (!is_faulty || use.users == net::port_users::clients ||
        report_.users == net::port_users::unknown) {
        report_.users = use.users;
        report_.reason = use.reason;
    }
    if (report_.users != net::port_users::nodes_alone) {
        use.other_witnesses.clear();
    }
    has_other_carriers_ = use.has_other_carriers;
    gateway_.take(std::move(use.witnesses), is_faulty);
    other_network_.take(std::move(use.other_witnesses), is_faulty);
    qnetd_.take(way_to_qnetd(), is_faulty);
}

std::vector<net::witness> port_watch::way_to_qnetd() {
    const auto& qnetd = config_.paths.qnetd;
    net::way_to way;
    if (!qnetd || kernel_.find_way(*qnetd, way) != 0) {
        return {};
    }
    const auto hop = host_.witness_at(way.interface_index, way.gateway.value_or(*qnetd));
    return hop ? std::vector{*hop} : std::vector<net::witness>();
}

void port_watch::inquiry::take(std::vector<net::witness> fresh, bool is_faulty) {
    if (!fresh.empty() && (!is_faulty || witnesses.empty() || is_lost())) {
        witnesses = std::move(fresh);
    } else if (!is_faulty) {
        *this = {};
    }
}

std::set<net::ip_address> port_watch::addresses_of_nodes() const {
    std::set all(config_.cluster_addresses.begin(), config_.cluster_addresses.end());
    for (const peer_path& path : config_.peers.paths) {
        all.insert({path.source, path.address});
    }
    return all;
}

bool port_watch::ask(const net::witness& whom) {
    const std::pair key(whom.interface_index, whom.address);
    if (!asked_at_.contains(key) && socket_.ask(whom)) {
        asked_at_[key] = steps_;
    }
    return asked_at_.contains(key);
}

unsigned port_watch::hosts_asked_by_arp() const {
    return static_cast<unsigned>(std::ranges::count(
        asked_at_, net::ip_family::v4, [](const auto& each) { return each.first.second.family; }));
}

bool port_watch::has_answer_from(const std::vector<net::witness>& any) const {
    return std::ranges::any_of(answers_, [&](const net::station& each) {
        const auto asked = std::ranges::find(any, each.address, &net::witness::address);
        return asked != any.end() && !host_.is_local(asked->interface_index, each.mac);
    });
}

void port_watch::inquire(inquiry& whom, bool is_in_doubt) {
    if (has_answer_from(whom.witnesses)) {
        whom.unanswered = 0;
        whom.has_answered = true;
    }
    const bool is_open = !whom.is_lost() && (whom.unanswered != 0 || !whom.has_answered);
    if (whom.witnesses.empty() ||
        steps_ % (is_in_doubt || is_open ? steps_per_question : steps_per_port_reading) != 0) {
        return;
    }
    if (whom.unanswered != 0) {
        ++whom.turn;
    }
    if (ask(whom.witnesses[whom.turn % whom.witnesses.size()]) && !whom.is_lost()) {
        ++whom.unanswered;
    }
}

}  // namespace diskhb::ringd
