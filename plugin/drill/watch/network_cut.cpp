// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/drill/watch/network_cut.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <charconv>
#include <cstring>
#include <fstream>
#include <set>
#include <utility>

#include "base/owned_fd.hpp"
#include "plugin/host/child_process.hpp"
#include "plugin/net/packet.hpp"
#include "plugin/net/udp_packet.hpp"

namespace diskhb::drill {

namespace asio = boost::asio;

namespace {

constexpr const char* table = "inet diskhb_drill";
constexpr unsigned tun_link_type = 65534;  // ARPHRD_NONE in linux/if_arp.h

bool is_ipv6(const std::string& address) { return address.contains(':'); }

// Corosync appends the zone to each IPv6 address, as in 2001:db8::1%2. nft knows no zones.
std::string without_zone(const std::string& address) {
    return address.substr(0, address.find('%'));
}

// The address pairs of one IP version as elements of an nft set, each with its timeout.
std::string elements_of(const std::vector<knet_path>& paths, bool is_v6,
                        std::chrono::milliseconds hold) {
    std::set<std::string> elements;
    for (const auto& path : paths) {
        if (is_ipv6(path.peer_address) == is_v6) {
            for (const auto& other : {path.peer_address, path.local_address}) {
                elements.insert(fmt::format("{} . {} . {} timeout {}ms", other, path.local_address,
                                            path.port, hold.count()));
            }
        }
    }
    return fmt::format("{}", fmt::join(elements, ", "));
}

// Drops TCP to and from the ends of the paths, whatever its other address is: a client may have a
// floating one.
std::string tcp_rules(const std::vector<knet_path>& paths, std::chrono::milliseconds hold) {
    std::string script;
    for (const bool is_v6 : {false, true}) {
        std::set<std::string> ends;
        for (const auto& path : paths) {
            for (const auto& address : {path.local_address, path.peer_address}) {
                if (is_ipv6(address) == is_v6) {
                    ends.insert(fmt::format("{} . {}", address, path.port));
                }
            }
        }
        if (ends.empty()) {
            continue;
        }
        const auto name = is_v6 ? "ends6" : "ends4";
        script += fmt::format(
            "add set {0} {1} {{ type {2} . inet_service; flags timeout; timeout {3}ms; }}\n"
            "add element {0} {1} {{ {4} }}\n",
            table, name, is_v6 ? "ipv6_addr" : "ipv4_addr", hold.count(), fmt::join(ends, ", "));
        for (const char* const hook : {"input", "output"}) {
            for (const char side : {'s', 'd'}) {
                script +=
                    fmt::format("add rule {0} {1} {2} {3}addr . tcp {3}port @{4} counter drop\n",
                                table, hook, is_v6 ? "ip6" : "ip", side, name);
            }
        }
    }
    return script;
}

// The probes and receipts of diskhbd are small too, and begin with "dh".
std::string ping_rules(unsigned spared) {
    constexpr unsigned udp_header_bytes = 8;
    const auto match = spared == pings_by_type
                           ? "meta l4proto udp @th,72,8 > 128"
                           : fmt::format("udp length <= {}", spared + udp_header_bytes);
    return fmt::format(
        "insert rule {0} input {1} @th,64,16 != 0x6468 accept\n"
        "insert rule {0} output {1} @th,64,16 != 0x6468 accept\n",
        table, match);
}

// Whether CAP_NET_ADMIN is effective (proc(5), /proc/PID/status).
bool may_change_network() {
    constexpr unsigned cap_net_admin = 12;
    std::ifstream file("/proc/self/status");
    for (std::string word; file >> word;) {
        if (word == "CapEff:") {
            std::uint64_t effective = 0;
            file >> std::hex >> effective;
            return (effective >> cap_net_admin & 1) != 0;
        }
    }
    return false;
}

// Whether both addresses are numeric and of the same family. No other text may get into the nft
// script.
bool is_usable(const knet_path& path) {
    const auto local = net::parse_ip_address(path.local_address);
    const auto peer = net::parse_ip_address(path.peer_address);
    return local && peer && path.port != 0 && local->family == peer->family;
}

}  // namespace

std::vector<knet_path> network_paths(const corosync::link_report& report,
                                     const corosync::corosync_conf& conf,
                                     const std::vector<unsigned>& ring_links) {
    std::vector<knet_path> paths;
    for (const auto& node : report.others) {
        for (unsigned link = 0; link < node.links.size(); ++link) {
            const auto& each = node.links[link];
            if (each.enabled && !std::ranges::contains(ring_links, link)) {
                paths.push_back({without_zone(each.local_address), without_zone(each.peer_address),
                                 conf.links[link].port});
            }
        }
    }
    return paths;
}

unsigned pings_of(const corosync::corosync_conf& conf) {
    if (conf.totem.crypto_cipher == "none") {
        return pings_by_type;
    }
    return static_cast<unsigned>(net::ping_bytes_most({0, true, true, conf.totem.hash_bytes()}));
}

std::string cut_script(const std::vector<knet_path>& paths, std::chrono::milliseconds hold,
                       unsigned spared) {
    std::string script = fmt::format("add table {0}\ndelete table {0}\nadd table {0}\n", table);
    for (const bool is_v6 : {false, true}) {
        const auto name = is_v6 ? "pairs6" : "pairs4";
        const auto elements = elements_of(paths, is_v6, hold);
        script += fmt::format(
            "add set {} {} {{ type {} . {} . inet_service; flags timeout; timeout {}ms; }}\n",
            table, name, is_v6 ? "ipv6_addr" : "ipv4_addr", is_v6 ? "ipv6_addr" : "ipv4_addr",
            hold.count());
        if (!elements.empty()) {
            script += fmt::format("add element {} {} {{ {} }}\n", table, name, elements);
        }
    }
    for (const std::string hook : {"input", "output"}) {
        const bool is_input = hook == "input";
        const auto peer = is_input ? "saddr" : "daddr";
        const auto local = is_input ? "daddr" : "saddr";
        script += fmt::format(
            "add chain {0} {1} {{ type {6} hook {1} priority -300; policy accept; }}\n"
            "add rule {0} {1} meta {4} {5} meta l4proto tcp accept\n"
            "add rule {0} {1} meta l4proto {{ udp, sctp }} ip {2} . ip {3} . th dport @pairs4 "
            "counter drop\n"
            "add rule {0} {1} meta l4proto {{ udp, sctp }} ip6 {2} . ip6 {3} . th dport "
            "@pairs6 "
            "counter drop\n",
            table, hook, peer, local, is_input ? "iiftype" : "oiftype", tun_link_type,
            is_input ? "filter" : "route");
    }
    for (const auto& [ip, pairs] : {std::pair("ip", "pairs4"), std::pair("ip6", "pairs6")}) {
        script += fmt::format(
            "insert rule {0} output {1} daddr . {1} saddr . udp dport @{2} "
            "{1} daddr set {1} saddr accept\n",
            table, ip, pairs);
    }
    script += tcp_rules(paths, hold);
    if (spared != 0) {
        script += ping_rules(spared);
    }
    // diskhbd's test of the firewall on the ring arrives from a pair of addresses that is cut.
    script += fmt::format("insert rule {} input meta iiftype {} udp sport {} accept\n", table,
                          tun_link_type, net::injected_source_port);
    return script;
}

std::string why_not_able_to_cut(const std::vector<knet_path>& paths) {
    if (paths.empty()) {
        return "knet has no addresses on the network: see corosync-cfgtool -n";
    }
    if (const auto odd = std::ranges::find_if_not(paths, is_usable); odd != paths.end()) {
        return fmt::format(
            "the path from '{}' to '{}', port {}, cannot be cut: see corosync-cfgtool -n",
            odd->local_address, odd->peer_address, odd->port);
    }
    if (!may_change_network()) {
        return "diskhb watch cannot cut the network without CAP_NET_ADMIN";
    }
    return nft_program().empty() ? "nft (package nftables) is not installed" : "";
}

network_cut::network_cut(asio::io_context& loop, std::vector<std::string> guard, handlers call)
    : loop_(loop),
      guard_(std::move(guard)),
      handlers_(std::move(call)),
      said_(loop_),
      rope_(loop_),
      alive_(std::make_shared<int>()) {}

network_cut::~network_cut() { release(); }

void network_cut::cut(const std::vector<knet_path>& paths, std::chrono::milliseconds hold,
                      unsigned spared) {
    auto words = guard_;
    words.push_back(std::to_string(std::min(hold, hold_max).count()));
    for (const auto& path : paths) {
        words.insert(words.end(),
                     {path.local_address, path.peer_address, std::to_string(path.port)});
    }
    if (spared != 0) {
        words.push_back(std::to_string(spared));
    }
    std::array<int, 2> in{-1, -1};
    std::array<int, 2> out{-1, -1};
    const bool has_pipes = pipe2(in.data(), O_CLOEXEC) == 0 && pipe2(out.data(), O_CLOEXEC) == 0;
    std::array ends{owned_fd(in[0]), owned_fd(in[1]), owned_fd(out[0]), owned_fd(out[1])};
    // In its own session, the guard survives Ctrl-C and a terminal hangup.
    pid_ = has_pipes ? daemon::spawn(words, {in[0], out[1], -1}, {}, true) : -1;
    if (pid_ < 0) {
        handlers_.on_cut(std::strerror(errno), std::chrono::steady_clock::now());
        return;
    }
    rope_.assign(ends[1].release());
    said_.assign(ends[2].release());
    read();
}

void network_cut::release() {
    boost::system::error_code ignored;
    rope_.close(ignored);
}

void network_cut::read() {
    said_.async_read_some(asio::buffer(buffer_),
                          [this, alive = std::weak_ptr<int>(alive_)](
                              const boost::system::error_code& error, std::size_t bytes) {
                              if (alive.expired()) {
                                  return;
                              }
                              if (!error) {
                                  take(bytes);
                                  read();
                                  return;
                              }
                              // The guard has exited: reap it.
                              (void)waitpid(std::exchange(pid_, 0), nullptr, 0);
                              if (!has_cut_) {
                                  handlers_.on_cut("the guard process exited: " + words_,
                                                   std::chrono::steady_clock::now());
                              } else if (!is_back_) {
                                  handlers_.on_back(false);
                              }
                          });
}

void network_cut::take(std::size_t bytes) {
    words_.append(buffer_.data(), bytes);
    for (auto end = words_.find('\n'); end != std::string::npos; end = words_.find('\n')) {
        const auto line = words_.substr(0, end);
        words_.erase(0, end + 1);
        if (line.starts_with("cut ")) {
            has_cut_ = true;
            std::int64_t began_ns = 0;
            (void)std::from_chars(line.data() + 4, line.data() + line.size(), began_ns);
            handlers_.on_cut("", watch::steady_time(std::chrono::nanoseconds(began_ns)));
        } else if (line == "gone") {
            handlers_.on_cut(
                "another program, such as a firewall reload, has removed the nftables table inet "
                "diskhb_drill; prevent that and repeat the drill",
                std::chrono::steady_clock::now());
        } else if (line == "back") {
            is_back_ = true;
            handlers_.on_back(true);
        } else if (!has_cut_) {
            words_ = line;  // an error message; reported once the guard has exited
            return;
        }
    }
}

}  // namespace diskhb::drill
