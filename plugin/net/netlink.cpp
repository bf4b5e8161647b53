// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/netlink.hpp"

#include <fmt/format.h>
#include <libmnl/libmnl.h>
#include <linux/fib_rules.h>
#include <linux/if_addr.h>
#include <linux/if_ether.h>
#include <linux/if_link.h>
#include <linux/netconf.h>
#include <linux/pkt_sched.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/time.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>

#include "plugin/net/ip_address.hpp"
#include "plugin/net/netlink_reply.hpp"
#include "plugin/net/netlink_thread.hpp"

namespace diskhb::net {

namespace {

// From linux/pkt_cls.h, which is not valid C++ in Linux 6.12.0.
constexpr std::uint16_t tca_bpf_fd = 6;
constexpr std::uint16_t tca_bpf_flags = 8;
constexpr std::uint32_t tca_bpf_flag_act_direct = 1;

// From linux/if_bridge.h, which cannot be included together with netinet/in.h in all versions.
struct bridge_vlan_message {
    std::uint8_t family;
    std::array<std::uint8_t, 3> reserved;
    std::uint32_t index;
};
struct bridge_vlan_entry {
    std::uint16_t flags;
    std::uint16_t vlan_id;
};
constexpr std::uint16_t bridge_vlandb_entry = 1;
constexpr std::uint16_t bridge_vlandb_entry_info = 1;
constexpr std::uint16_t bridge_vlan_info_pvid = 2;

// The kernel makes no part of a dump larger.
constexpr std::size_t message_bytes_max = 32768;
constexpr timeval answer_timeout{2, 0};
// IFF_LOWER_UP in linux/if.h, which cannot be included together with net/if.h.
constexpr unsigned flag_lower_up = 1U << 16;
// IPV4_DEVCONF_RP_FILTER in linux/ip.h, which cannot be included together with netinet/ip.h.
constexpr std::uint16_t setting_rp_filter = 8;

constexpr std::size_t attributes_max = 128;

// A request under construction.
class request {
  public:
    request(std::uint16_t type, std::uint16_t flags) : header_(mnl_nlmsg_put_header(buffer_)) {
        header_->nlmsg_type = type;
        header_->nlmsg_flags = static_cast<std::uint16_t>(NLM_F_REQUEST | flags);
    }
    template <class Header>
    Header& fixed() {
        return *static_cast<Header*>(mnl_nlmsg_put_extra_header(header_, sizeof(Header)));
    }
    void put(std::uint16_t type, std::uint32_t value) { mnl_attr_put_u32(header_, type, value); }
    void put(std::uint16_t type, const std::string& text) {
        mnl_attr_put_strz(header_, type, text.c_str());
    }
    void put(std::uint16_t type, const void* bytes, std::size_t size) {
        mnl_attr_put(header_, type, size, bytes);
    }
    void put(std::uint16_t type, const ip_address& address) {
        put(type, address.bytes.data(), address.size_bytes());
    }
    nlmsghdr& header() { return *header_; }

  private:
    alignas(nlmsghdr) char buffer_[1024];
    nlmsghdr* header_;
};

// The attributes after a fixed header, indexed by type. The message must outlive this object.
struct attribute_table {
    std::array<const nlattr*, attributes_max> by_type{};

    static int collect(const nlattr* attribute, void* self) {
        const auto type = mnl_attr_get_type(attribute);
        if (type < attributes_max) {
            static_cast<attribute_table*>(self)->by_type[type] = attribute;
        }
        return MNL_CB_OK;
    }
    template <class Header>
    static attribute_table of(const nlmsghdr& message) {
        attribute_table table;
        mnl_attr_parse(&message, sizeof(Header), &attribute_table::collect, &table);
        return table;
    }
    // Empty if there is no such attribute.
    static attribute_table inside(const nlattr* nest) {
        attribute_table table;
        if (nest != nullptr) {
            mnl_attr_parse_nested(nest, &attribute_table::collect, &table);
        }
        return table;
    }
    // All zeros if the attribute is missing or too short.
    template <class Value>
    Value value(std::size_t type) const {
        Value found{};
        if (by_type[type] != nullptr && mnl_attr_get_payload_len(by_type[type]) >= sizeof found) {
            std::memcpy(&found, mnl_attr_get_payload(by_type[type]), sizeof found);
        }
        return found;
    }
    std::uint32_t number(std::size_t type) const { return value<std::uint32_t>(type); }
    std::optional<mac_address> mac(std::size_t type) const {
        const bool fits =
            by_type[type] != nullptr && mnl_attr_get_payload_len(by_type[type]) == ETH_ALEN;
        return fits ? std::optional(value<mac_address>(type)) : std::nullopt;
    }
    std::string text(std::size_t type) const {
        const auto* attribute = by_type[type];
        if (attribute == nullptr) {
            return {};
        }
        const auto* first = static_cast<const char*>(mnl_attr_get_payload(attribute));
        return {first, strnlen(first, mnl_attr_get_payload_len(attribute))};
    }
    std::optional<ip_address> address(std::size_t type) const {
        const auto* attribute = by_type[type];
        if (attribute == nullptr) {
            return std::nullopt;
        }
        const auto found =
            make_ip_address({static_cast<const std::uint8_t*>(mnl_attr_get_payload(attribute)),
                             mnl_attr_get_payload_len(attribute)});
        return found.family == ip_family::none ? std::nullopt : std::optional(found);
    }
};

template <class Header>
const Header& fixed_part(const nlmsghdr& message) {
    return *static_cast<const Header*>(mnl_nlmsg_get_payload(&message));
}

std::uint8_t family_of(const ip_address& address) {
    return address.family == ip_family::v4 ? AF_INET : AF_INET6;
}

mnl_socket* open_route_socket() {
    mnl_socket* const made = mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC);
    if (made == nullptr) {
        return nullptr;
    }
    if (mnl_socket_bind(made, 0, MNL_SOCKET_AUTOPID) < 0) {
        const int error = errno;
        mnl_socket_close(made);
        errno = error;
        return nullptr;
    }
    // Ask the kernel to filter dumps. The handlers filter them as well, in case the kernel cannot.
    int on = 1;
    (void)mnl_socket_setsockopt(made, NETLINK_GET_STRICT_CHK, &on, sizeof on);
    (void)setsockopt(mnl_socket_get_fd(made), SOL_SOCKET, SO_RCVTIMEO, &answer_timeout,
                     sizeof answer_timeout);
    return made;
}

netlink_thread::message copy_of(const nlmsghdr& message) {
    const auto* const bytes = reinterpret_cast<const char*>(&message);
    return {bytes, bytes + message.nlmsg_len};
}

ifinfomsg& fill_link(request& message, int index) {
    auto& fixed = message.fixed<ifinfomsg>();
    fixed.ifi_family = AF_UNSPEC;
    fixed.ifi_index = index;
    return fixed;
}

// Unset without a unicast MAC address.
std::optional<neighbour_entry> neighbour_of(const nlmsghdr& answer) {
    const auto& fixed = fixed_part<ndmsg>(answer);
    const auto attributes = attribute_table::of<ndmsg>(answer);
    const auto mac = attributes.mac(NDA_LLADDR);
    if (!mac || mac->front() % 2 != 0) {
        return std::nullopt;
    }
    return neighbour_entry{fixed.ndm_ifindex, attributes.address(NDA_DST).value_or(ip_address()),
                           *mac, attributes.number(NDA_CACHEINFO),
                           (fixed.ndm_flags & NTF_SELF) != 0};
}

int take_untagged_vlan(const nlattr* entry, void* found) {
    if (mnl_attr_get_type(entry) != bridge_vlandb_entry) {
        return MNL_CB_OK;
    }
    const auto vlan =
        attribute_table::inside(entry).value<bridge_vlan_entry>(bridge_vlandb_entry_info);
    if ((vlan.flags & bridge_vlan_info_pvid) != 0) {
        *static_cast<std::uint16_t*>(found) = vlan.vlan_id;
    }
    return MNL_CB_OK;
}

link_info link_of(const nlmsghdr& answer) {
    const auto& fixed = fixed_part<ifinfomsg>(answer);
    const auto attributes = attribute_table::of<ifinfomsg>(answer);
    link_info link;
    link.index = fixed.ifi_index;
    link.up = (fixed.ifi_flags & IFF_UP) != 0;
    link.has_carrier = (fixed.ifi_flags & flag_lower_up) != 0;
    link.mtu_bytes = attributes.number(IFLA_MTU);
    link.queue_packets = attributes.number(IFLA_TXQLEN);
    if (const auto* nested = attributes.by_type[IFLA_LINKINFO]; nested != nullptr) {
        const auto about = attribute_table::inside(nested);
        const auto settings = attribute_table::inside(about.by_type[IFLA_INFO_DATA]);
        link.kind = about.text(IFLA_INFO_KIND);
        link.vlan_id = link.kind == "vlan" ? settings.value<std::uint16_t>(IFLA_VLAN_ID) : 0;
        link.filters_vlans =
            link.kind == "bridge" && settings.value<std::uint8_t>(IFLA_BR_VLAN_FILTERING) != 0;
    }
    const auto xdp = attribute_table::inside(attributes.by_type[IFLA_XDP]);
    link.has_xdp = xdp.value<std::uint8_t>(IFLA_XDP_ATTACHED) != XDP_ATTACHED_NONE;
    if (const auto* counts = attributes.by_type[IFLA_STATS]; counts != nullptr) {
        rtnl_link_stats all{};
        std::memcpy(&all, mnl_attr_get_payload(counts),
                    std::min<std::size_t>(sizeof all, mnl_attr_get_payload_len(counts)));
        link.moved_bytes = all.rx_bytes + all.tx_bytes;
    }
    link.name = attributes.text(IFLA_IFNAME);
    if ((fixed.ifi_flags & (IFF_NOARP | IFF_LOOPBACK)) == 0) {
        link.mac = attributes.mac(IFLA_ADDRESS);
    }
    link.master = static_cast<int>(attributes.number(IFLA_MASTER));
    if (attributes.by_type[IFLA_LINK_NETNSID] == nullptr) {
        link.parent = static_cast<int>(attributes.number(IFLA_LINK));
    }
    return link;
}

ifaddrmsg& fill_address(request& message, int index, const ip_address& address, std::uint8_t bits) {
    auto& fixed = message.fixed<ifaddrmsg>();
    fixed = {family_of(address), bits, 0, 0, static_cast<std::uint32_t>(index)};
    message.put(IFA_LOCAL, address);
    return fixed;
}

// Begins a request about the route to one address.
rtmsg& fill_host(request& message, const ip_address& destination) {
    auto& fixed = message.fixed<rtmsg>();
    fixed.rtm_family = family_of(destination);
    fixed.rtm_dst_len = destination.host_prefix_bits();
    message.put(RTA_DST, destination);
    return fixed;
}

void fill_route(request& message, const host_route& route) {
    auto& fixed = fill_host(message, route.destination);
    fixed.rtm_table = RT_TABLE_MAIN;
    fixed.rtm_protocol = route_protocol;
    fixed.rtm_type = route.guard ? RTN_UNREACHABLE : RTN_UNICAST;
    const bool link_scope = !route.guard && fixed.rtm_family == AF_INET;
    fixed.rtm_scope = link_scope ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE;
    if (route.guard) {
        message.put(RTA_PRIORITY, guard_metric);
    } else {
        message.put(RTA_OIF, static_cast<std::uint32_t>(route.interface_index));
    }
}

bool is_our_rule(const attribute_table& attributes) {
    return attributes.value<std::uint8_t>(FRA_PROTOCOL) == carried_protocol;
}

void fill_route(request& message, const prefix_route& route) {
    const auto& destination = route.destination;
    auto& fixed = message.fixed<rtmsg>();
    fixed.rtm_family = family_of(destination.address);
    fixed.rtm_dst_len = destination.bits;
    fixed.rtm_protocol = carried_protocol;
    fixed.rtm_type = RTN_UNICAST;
    const bool is_link = !route.gateway && fixed.rtm_family == AF_INET;
    fixed.rtm_scope = is_link ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE;
    if (destination.bits != 0) {
        message.put(RTA_DST, destination.address);
    }
    message.put(RTA_TABLE, route.table_id == 0 ? std::uint32_t{RT_TABLE_MAIN} : route.table_id);
    message.put(RTA_OIF, static_cast<std::uint32_t>(route.interface_index));
    if (route.gateway) {
        message.put(RTA_GATEWAY, *route.gateway);
        // The route to the gateway itself may have gone with the carrier.
        if (route.table_id == spare_port_table_id && !route.gateway->is_link_local()) {
            fixed.rtm_flags = RTNH_F_ONLINK;
        }
    }
    if (route.metric != 0) {
        message.put(RTA_PRIORITY, route.metric);
    }
}

prefix_route route_of(const nlmsghdr& answer) {
    const auto& fixed = fixed_part<rtmsg>(answer);
    const auto attributes = attribute_table::of<rtmsg>(answer);
    prefix_route route;
    route.destination.address.family = fixed.rtm_family == AF_INET ? ip_family::v4 : ip_family::v6;
    if (const auto destination = attributes.address(RTA_DST); destination) {
        route.destination.address = *destination;
    }
    route.destination.bits = fixed.rtm_dst_len;
    route.gateway = attributes.address(RTA_GATEWAY);
    route.source = attributes.address(RTA_PREFSRC);
    route.interface_index = static_cast<int>(attributes.number(RTA_OIF));
    route.metric = attributes.number(RTA_PRIORITY);
    const auto table = attributes.number(RTA_TABLE);
    route.table_id = table == RT_TABLE_MAIN ? 0 : table;
    return route;
}

// Whether the answer is a unicast route of this family that diskhbd has not made.
bool is_foreign_route(const nlmsghdr& answer, int family) {
    const auto& fixed = fixed_part<rtmsg>(answer);
    return answer.nlmsg_type == RTM_NEWROUTE && fixed.rtm_type == RTN_UNICAST &&
           fixed.rtm_family == family && fixed.rtm_protocol != carried_protocol &&
           (fixed.rtm_flags & RTM_F_CLONED) == 0;
}

void take_next_hops(const nlmsghdr& answer, const std::function<void(const prefix_route&)>& take) {
    prefix_route route = route_of(answer);
    if (route.gateway || (route.destination.bits == 0 && route.interface_index != 0)) {
        take(route);
    }
    const auto* const hops = attribute_table::of<rtmsg>(answer).by_type[RTA_MULTIPATH];
    if (hops == nullptr) {
        return;
    }
    std::span rest(static_cast<const char*>(mnl_attr_get_payload(hops)),
                   mnl_attr_get_payload_len(hops));
    for (rtnexthop hop{}; rest.size() >= sizeof hop; rest = rest.subspan(hop.rtnh_len)) {
        std::memcpy(&hop, rest.data(), sizeof hop);
        if (hop.rtnh_len < sizeof hop || hop.rtnh_len > rest.size()) {
            return;
        }
        attribute_table inner;
        mnl_attr_parse_payload(rest.data() + sizeof hop, hop.rtnh_len - sizeof hop,
                               &attribute_table::collect, &inner);
        route.interface_index = hop.rtnh_ifindex;
        route.gateway = inner.address(RTA_GATEWAY);
        take(route);
    }
}

void fill_rule(request& message, const routing_rule& rule) {
    using action = routing_rule::action;
    auto& fixed = message.fixed<fib_rule_hdr>();
    fixed.family = rule.family == ip_family::v4 ? AF_INET : AF_INET6;
    fixed.action = FR_ACT_NOP;
    message.put(FRA_PRIORITY, rule.priority);
    message.put(FRA_PROTOCOL, &carried_protocol, sizeof carried_protocol);
    if (rule.what == action::skip) {
        fixed.action = FR_ACT_GOTO;
        message.put(FRA_GOTO, peer_priority_last);
    } else if (rule.what != action::none) {
        fixed.action = FR_ACT_TO_TBL;
        message.put(FRA_TABLE, rule.what == action::prefer_main ? std::uint32_t{RT_TABLE_MAIN}
                                                                : rule.table_id);
        if (rule.what != action::look_up_all) {
            message.put(FRA_IIFNAME, std::string("lo"));
        }
    }
    if (rule.destination) {
        fixed.dst_len = rule.destination->host_prefix_bits();
        message.put(FRA_DST, *rule.destination);
    }
    if (rule.source) {
        fixed.src_len = rule.source->bits;
        message.put(FRA_SRC, rule.source->address);
    }
    if (rule.mark) {
        message.put(FRA_FWMARK, *rule.mark);
        message.put(FRA_FWMASK, peer_mark_mask);
    }
    if (rule.protocol != 0) {
        message.put(FRA_IP_PROTO, &rule.protocol, sizeof rule.protocol);
    }
    for (const auto& [type, ports] : {std::pair(FRA_DPORT_RANGE, rule.destination_ports),
                                      std::pair(FRA_SPORT_RANGE, rule.source_ports)}) {
        if (const fib_rule_port_range range{ports.first, ports.second}; range.start != 0) {
            message.put(type, &range, sizeof range);
        }
    }
}

}  // namespace

netlink::netlink() : socket_(open_route_socket()) {
    if (socket_ == nullptr) {
        throw setup_error(exit_failed,
                          fmt::format("cannot open a netlink socket: {}", std::strerror(errno)));
    }
    buffer_.resize(message_bytes_max);
}

netlink::~netlink() { mnl_socket_close(socket_); }

void netlink::limit_waiting(std::chrono::milliseconds request, std::chrono::milliseconds total) {
    of_thread_ = std::make_shared<netlink>();
    const auto exchange = [own = of_thread_](netlink_thread::message message) {
        netlink_thread::reply reply;
        reply.error = own->talk_on_this_thread(
            *reinterpret_cast<nlmsghdr*>(message.data()),
            [&](const nlmsghdr& answer) { reply.messages.push_back(copy_of(answer)); });
        return reply;
    };
    thread_ = std::make_unique<netlink_thread>(exchange, netlink_thread::limits{request, total});
}

void netlink::recover() {
    if (thread_) {
        thread_->recover();
    }
}

std::optional<std::chrono::nanoseconds> netlink::stall() const {
    const auto waited = thread_ ? thread_->stall() : std::nullopt;
    if (!waited) {
        return std::nullopt;
    }
    return std::min(*waited, std::chrono::steady_clock::now() - of_thread_->heard_at_.load());
}

int netlink::talk(nlmsghdr& message, const message_handler& handler) {
    if (!thread_) {
        return talk_on_this_thread(message, handler);
    }
    const auto reply = thread_->ask(copy_of(message));
    for (const auto& each : reply.messages) {
        handler(*reinterpret_cast<const nlmsghdr*>(each.data()));
    }
    return reply.error;
}

int netlink::talk_on_this_thread(nlmsghdr& message, const message_handler& handler) {
    const bool is_dump = (message.nlmsg_flags & NLM_F_DUMP) == NLM_F_DUMP;
    if (!is_dump) {
        message.nlmsg_flags |= NLM_F_ACK;
    }
    message.nlmsg_seq = ++sequence_;
    if (mnl_socket_sendto(socket_, &message, message.nlmsg_len) < 0) {
        return errno;
    }
    const int error = read_reply(handler);
    // The kernel refuses another dump on a socket that has not read the last one to its end.
    if (mnl_socket* const fresh = is_dump && error != 0 ? open_route_socket() : nullptr) {
        mnl_socket_close(std::exchange(socket_, fresh));
    }
    return error;
}

int netlink::read_reply(const message_handler& handler) {
    for (;;) {
        const auto size = mnl_socket_recvfrom(socket_, buffer_.data(), buffer_.size());
        if (size < 0) {
            return errno == EAGAIN ? ETIMEDOUT : errno;
        }
        heard_at_ = std::chrono::steady_clock::now();
        const auto part = std::span(buffer_).first(static_cast<std::size_t>(size));
        if (const auto end = take_reply_part(part, sequence_, handler)) {
            return *end;
        }
    }
}

int netlink::dump(nlmsghdr& message, const message_handler& handler) {
    constexpr int attempts = 8;
    int error = EINTR;
    for (int attempt = 0; attempt < attempts && error == EINTR; ++attempt) {
        std::vector<netlink_thread::message> answers;
        error = talk(message, [&](const nlmsghdr& answer) { answers.push_back(copy_of(answer)); });
        if (error == 0) {
            for (const auto& answer : answers) {
                handler(*reinterpret_cast<const nlmsghdr*>(answer.data()));
            }
            break;
        }
    }
    return error;
}

int netlink::find_link(const std::string& name, link_info& found) {
    request message(RTM_GETLINK, 0);
    message.fixed<ifinfomsg>().ifi_family = AF_UNSPEC;
    message.put(IFLA_IFNAME, name);
    return talk(message.header(), [&](const nlmsghdr& answer) { found = link_of(answer); });
}

std::vector<link_info> netlink::links() {
    std::vector<link_info> found;
    (void)read_links(found);
    return found;
}

int netlink::read_links(std::vector<link_info>& found) {
    found.clear();
    request message(RTM_GETLINK, NLM_F_DUMP);
    fill_link(message, 0);
    // A shorter dump is less often interrupted.
    message.put(IFLA_EXT_MASK, std::uint32_t{RTEXT_FILTER_SKIP_STATS});
    return dump(message.header(),
                [&](const nlmsghdr& answer) { found.push_back(link_of(answer)); });
}

int netlink::set_link(int index, const link_options& settings) {
    request message(RTM_NEWLINK, 0);
    auto& fixed = fill_link(message, index);
    if (settings.up) {
        fixed.ifi_change = IFF_UP;
        fixed.ifi_flags = *settings.up ? unsigned{IFF_UP} : 0U;
    }
    if (settings.mtu_bytes) {
        message.put(IFLA_MTU, *settings.mtu_bytes);
    }
    if (settings.queue_packets) {
        message.put(IFLA_TXQLEN, *settings.queue_packets);
    }
    return talk(message.header());
}

int netlink::disable_address_generation(int index) {
    request message(RTM_NEWLINK, 0);
    fill_link(message, index);
    auto* outer = mnl_attr_nest_start(&message.header(), IFLA_AF_SPEC);
    auto* inner = mnl_attr_nest_start(&message.header(), AF_INET6);
    mnl_attr_put_u8(&message.header(), IFLA_INET6_ADDR_GEN_MODE, IN6_ADDR_GEN_MODE_NONE);
    mnl_attr_nest_end(&message.header(), inner);
    mnl_attr_nest_end(&message.header(), outer);
    return talk(message.header());
}

int netlink::loosen_reverse_path_filter(int index) {
    constexpr std::uint32_t loose = 2;
    // Writing even the same value announces a change of the link to all programs.
    request query(RTM_GETNETCONF, 0);
    query.fixed<netconfmsg>().ncm_family = AF_INET;
    query.put(NETCONFA_IFINDEX, static_cast<std::uint32_t>(index));
    std::uint32_t present = 0;
    (void)talk(query.header(), [&](const nlmsghdr& answer) {
        present = attribute_table::of<netconfmsg>(answer).number(NETCONFA_RP_FILTER);
    });
    if (present == loose) {
        return 0;
    }
    request message(RTM_NEWLINK, 0);
    fill_link(message, index);
    auto* outer = mnl_attr_nest_start(&message.header(), IFLA_AF_SPEC);
    auto* family = mnl_attr_nest_start(&message.header(), AF_INET);
    auto* settings = mnl_attr_nest_start(&message.header(), IFLA_INET_CONF);
    message.put(setting_rp_filter, loose);
    mnl_attr_nest_end(&message.header(), settings);
    mnl_attr_nest_end(&message.header(), family);
    mnl_attr_nest_end(&message.header(), outer);
    return talk(message.header());
}

std::vector<interface_address> netlink::addresses() {
    std::vector<interface_address> found;
    (void)read_addresses(found);
    for (interface_address& each : found) {
        std::array<char, IF_NAMESIZE> name{};
        if (if_indextoname(static_cast<unsigned>(each.interface_index), name.data()) != nullptr) {
            each.interface = name.data();
        }
    }
    std::erase_if(found, [](const interface_address& each) { return each.interface.empty(); });
    return found;
}

int netlink::read_addresses(std::vector<interface_address>& found) {
    found.clear();
    request message(RTM_GETADDR, NLM_F_DUMP);
    message.fixed<ifaddrmsg>();
    const auto add = [&](const nlmsghdr& answer) {
        if (answer.nlmsg_type != RTM_NEWADDR) {
            return;
        }
        const auto& fixed = fixed_part<ifaddrmsg>(answer);
        const auto attributes = attribute_table::of<ifaddrmsg>(answer);
        auto address = attributes.address(IFA_LOCAL);
        if (!address) {
            address = attributes.address(IFA_ADDRESS);
        }
        if (address) {
            const bool expires = (fixed.ifa_flags & IFA_F_PERMANENT) == 0;
            const bool is_v6 = fixed.ifa_family == AF_INET6;
            // DHCPv6 leases single addresses, and router advertisements give prefixes.
            const bool is_leased =
                expires && (!is_v6 || fixed.ifa_prefixlen == address->host_prefix_bits());
            found.push_back({static_cast<int>(fixed.ifa_index), "", *address, fixed.ifa_prefixlen,
                             is_v6 && expires, (fixed.ifa_flags & IFA_F_TENTATIVE) != 0,
                             is_leased});
        }
    };
    return dump(message.header(), add);
}

int netlink::add_address(int index, const ip_address& address) {
    request message(RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL);
    fill_address(message, index, address, address.host_prefix_bits()).ifa_scope =
        address.is_loopback() ? RT_SCOPE_HOST : RT_SCOPE_UNIVERSE;
    message.put(IFA_ADDRESS, address);
    if (address.family != ip_family::v4) {
        // Skip duplicate address detection: no other host has this address, and it
        // must be usable immediately.
        message.put(IFA_FLAGS, std::uint32_t{IFA_F_NODAD});
    }
    return talk(message.header());
}

int netlink::remove_address(int index, const ip_address& address, std::uint8_t prefix_bits) {
    request message(RTM_DELADDR, 0);
    fill_address(message, index, address, prefix_bits);
    return talk(message.header());
}

int netlink::add_route(const host_route& route, const ip_address& source) {
    request message(RTM_NEWROUTE, NLM_F_CREATE | NLM_F_EXCL);
    fill_route(message, route);
    if (!route.guard) {
        message.put(RTA_PREFSRC, source);
    }
    return talk(message.header());
}

int netlink::remove_route(const host_route& route) {
    request message(RTM_DELROUTE, 0);
    fill_route(message, route);
    return talk(message.header());
}

void netlink::for_each_route(std::uint8_t protocol, const message_handler& handler) {
    for (const std::uint8_t family : {std::uint8_t{AF_INET}, std::uint8_t{AF_INET6}}) {
        request message(RTM_GETROUTE, NLM_F_DUMP);
        auto& filter = message.fixed<rtmsg>();
        filter.rtm_family = family;
        filter.rtm_protocol = protocol;
        dump(message.header(), [&](const nlmsghdr& answer) {
            if (answer.nlmsg_type == RTM_NEWROUTE &&
                fixed_part<rtmsg>(answer).rtm_protocol == protocol) {
                handler(answer);
            }
        });
    }
}

std::vector<host_route> netlink::own_routes() {
    std::vector<host_route> found;
    for_each_route(route_protocol, [&](const nlmsghdr& answer) {
        const auto& fixed = fixed_part<rtmsg>(answer);
        const auto attributes = attribute_table::of<rtmsg>(answer);
        const auto destination = attributes.address(RTA_DST);
        if (fixed.rtm_table == RT_TABLE_MAIN && destination &&
            fixed.rtm_dst_len == destination->host_prefix_bits()) {
            found.push_back({*destination, fixed.rtm_type == RTN_UNREACHABLE,
                             static_cast<int>(attributes.number(RTA_OIF))});
        }
    });
    return found;
}

qdisc_info netlink::root_qdisc(int index) {
    request message(RTM_GETQDISC, NLM_F_DUMP);
    message.fixed<tcmsg>().tcm_family = AF_UNSPEC;
    qdisc_info found;
    dump(message.header(), [&](const nlmsghdr& answer) {
        const auto& fixed = fixed_part<tcmsg>(answer);
        if (answer.nlmsg_type != RTM_NEWQDISC || fixed.tcm_ifindex != index ||
            fixed.tcm_parent != TC_H_ROOT) {
            return;
        }
        const auto attributes = attribute_table::of<tcmsg>(answer);
        found.kind = attributes.text(TCA_KIND);
        if (found.kind == "pfifo") {
            found.limit_packets = attributes.value<tc_fifo_qopt>(TCA_OPTIONS).limit;
        }
    });
    return found;
}

std::map<int, std::string> netlink::ingress_qdiscs() {
    request message(RTM_GETQDISC, NLM_F_DUMP);
    message.fixed<tcmsg>();
    std::map<int, std::string> found;
    dump(message.header(), [&](const nlmsghdr& answer) {
        if (const auto& fixed = fixed_part<tcmsg>(answer); fixed.tcm_parent == TC_H_INGRESS) {
            found[fixed.tcm_ifindex] = attribute_table::of<tcmsg>(answer).text(TCA_KIND);
        }
    });
    return found;
}

int netlink::add_ingress_program(int index, int program_fd) {
    constexpr std::uint32_t handle = TC_H_MAJ(TC_H_INGRESS);
    request qdisc(RTM_NEWQDISC, NLM_F_CREATE | NLM_F_EXCL);
    qdisc.fixed<tcmsg>() = {AF_UNSPEC, 0, 0, index, handle, TC_H_INGRESS, 0};
    qdisc.put(TCA_KIND, std::string("ingress"));
    if (const int error = talk(qdisc.header()); error != 0) {
        return error;
    }
    request filter(RTM_NEWTFILTER, NLM_F_CREATE | NLM_F_EXCL);
    filter.fixed<tcmsg>() = {AF_UNSPEC, 0, 0, index, 0, handle, htons(ETH_P_ALL)};
    filter.put(TCA_KIND, std::string("bpf"));
    auto* const options = mnl_attr_nest_start(&filter.header(), TCA_OPTIONS);
    filter.put(tca_bpf_fd, static_cast<std::uint32_t>(program_fd));
    filter.put(tca_bpf_flags, tca_bpf_flag_act_direct);
    mnl_attr_nest_end(&filter.header(), options);
    return talk(filter.header());
}

int netlink::set_pfifo(int index, std::uint32_t limit_packets) {
    request message(RTM_NEWQDISC, NLM_F_CREATE | NLM_F_REPLACE);
    auto& fixed = message.fixed<tcmsg>();
    fixed.tcm_family = AF_UNSPEC;
    fixed.tcm_ifindex = index;
    fixed.tcm_parent = TC_H_ROOT;
    message.put(TCA_KIND, std::string("pfifo"));
    const tc_fifo_qopt fifo{limit_packets};
    message.put(TCA_OPTIONS, &fifo, sizeof fifo);
    return talk(message.header());
}

// --- What [[route]] and `peers` need. References: ip-rule(8), linux/fib_rules.h.

// According to fib_table_insert in net/ipv4/fib_trie.c, a route added without NLM_F_EXCL,
// NLM_F_REPLACE and NLM_F_APPEND is inserted before others with the same prefix and metric.
int netlink::add_prefix_route(const prefix_route& route) {
    request message(RTM_NEWROUTE, NLM_F_CREATE);
    fill_route(message, route);
    if (route.source) {
        message.put(RTA_PREFSRC, *route.source);
    }
    if (route.mtu_bytes != 0) {
        auto* metrics = mnl_attr_nest_start(&message.header(), RTA_METRICS);
        message.put(RTAX_MTU, route.mtu_bytes);
        mnl_attr_nest_end(&message.header(), metrics);
    }
    return talk(message.header());
}

int netlink::remove_prefix_route(const prefix_route& route) {
    request message(RTM_DELROUTE, 0);
    fill_route(message, route);
    return talk(message.header());
}

std::vector<prefix_route> netlink::prefix_routes() {
    std::vector<prefix_route> found;
    for_each_route(carried_protocol,
                   [&](const nlmsghdr& answer) { found.push_back(route_of(answer)); });
    return found;
}

std::vector<prefix_route> netlink::foreign_routes(ip_family family) {
    std::vector<prefix_route> found;
    request message(RTM_GETROUTE, NLM_F_DUMP);
    const std::uint8_t wanted = family == ip_family::v4 ? AF_INET : AF_INET6;
    message.fixed<rtmsg>().rtm_family = wanted;
    dump(message.header(), [&](const nlmsghdr& answer) {
        if (is_foreign_route(answer, wanted)) {
            if (auto route = route_of(answer); route.table_id == 0) {
                found.push_back(std::move(route));
            }
        }
    });
    return found;
}

int netlink::read_gateway_routes(const std::function<void(const prefix_route&)>& take) {
    for (const int family : {AF_INET, AF_INET6}) {
        request message(RTM_GETROUTE, NLM_F_DUMP);
        message.fixed<rtmsg>().rtm_family = static_cast<std::uint8_t>(family);
        const int error = talk(message.header(), [&](const nlmsghdr& answer) {
            if (is_foreign_route(answer, family)) {
                take_next_hops(answer, take);
            }
        });
        // A kernel without IPv6 may say so.
        if (error != 0 && error != EOPNOTSUPP && error != EAFNOSUPPORT) {
            return error;
        }
    }
    return 0;
}

int netlink::read_neighbours(ip_family family, std::vector<neighbour_entry>& found) {
    request message(RTM_GETNEIGH, NLM_F_DUMP);
    message.fixed<ndmsg>().ndm_family = family_of({family});
    return dump(message.header(), [&](const nlmsghdr& answer) {
        if (const auto entry = neighbour_of(answer)) {
            found.push_back(*entry);
        }
    });
}

int netlink::read_further_macs(int index, std::vector<neighbour_entry>& found) {
    request message(RTM_GETNEIGH, NLM_F_DUMP);
    auto& filter = message.fixed<ndmsg>();
    filter.ndm_family = AF_BRIDGE;
    filter.ndm_ifindex = index;
    return dump(message.header(), [&](const nlmsghdr& answer) {
        if (const auto entry = neighbour_of(answer);
            entry && entry->is_self && entry->interface_index == index) {
            found.push_back(*entry);
        }
    });
}

int netlink::find_bridge_entry(int bridge_index, const mac_address& mac, std::uint16_t vlan_id,
                               neighbour_entry& found) {
    request message(RTM_GETNEIGH, 0);
    message.fixed<ndmsg>().ndm_family = AF_BRIDGE;
    message.put(NDA_MASTER, static_cast<std::uint32_t>(bridge_index));
    message.put(NDA_LLADDR, mac.data(), mac.size());
    if (vlan_id != 0) {
        message.put(NDA_VLAN, &vlan_id, sizeof vlan_id);
    }
    return talk(message.header(), [&](const nlmsghdr& answer) {
        found = neighbour_of(answer).value_or(neighbour_entry());
    });
}

int netlink::find_untagged_vlan(int bridge_index, std::uint16_t& found) {
    found = 0;
    request message(RTM_GETVLAN, NLM_F_DUMP);
    message.fixed<bridge_vlan_message>() = {
        AF_BRIDGE, {}, static_cast<std::uint32_t>(bridge_index)};
    return dump(message.header(), [&](const nlmsghdr& answer) {
        mnl_attr_parse(&answer, sizeof(bridge_vlan_message), &take_untagged_vlan, &found);
    });
}

std::vector<ip_address> netlink::unresolved_neighbours(int index) {
    std::vector<ip_address> found;
    request message(RTM_GETNEIGH, NLM_F_DUMP);
    message.fixed<ndmsg>();
    dump(message.header(), [&](const nlmsghdr& answer) {
        const auto& fixed = fixed_part<ndmsg>(answer);
        const auto address = attribute_table::of<ndmsg>(answer).address(NDA_DST);
        if (address && fixed.ndm_ifindex == index && fixed.ndm_state == NUD_INCOMPLETE) {
            found.push_back(*address);
        }
    });
    return found;
}

int netlink::remove_neighbour(int index, const ip_address& address) {
    request message(RTM_DELNEIGH, 0);
    auto& fixed = message.fixed<ndmsg>();
    fixed.ndm_family = family_of(address);
    fixed.ndm_ifindex = index;
    message.put(NDA_DST, address);
    return talk(message.header());
}

void netlink::for_each_rule(const message_handler& handler) {
    for (const std::uint8_t family : {std::uint8_t{AF_INET}, std::uint8_t{AF_INET6}}) {
        request message(RTM_GETRULE, NLM_F_DUMP);
        message.fixed<fib_rule_hdr>().family = family;
        dump(message.header(), handler);
    }
}

int netlink::add_rule(const routing_rule& rule) {
    request message(RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL);
    fill_rule(message, rule);
    return talk(message.header());
}

int netlink::remove_rule(const routing_rule& rule) {
    request message(RTM_DELRULE, 0);
    fill_rule(message, rule);
    return talk(message.header());
}

// The kernel removes the first rule that has the given attributes (rule_find in
// net/core/fib_rules.c). So this also removes the rules of other versions of diskhbd.
void netlink::remove_own_rules() {
    std::vector<std::pair<fib_rule_hdr, std::uint32_t>> found;
    for_each_rule([&](const nlmsghdr& answer) {
        const auto attributes = attribute_table::of<fib_rule_hdr>(answer);
        if (answer.nlmsg_type == RTM_NEWRULE && is_our_rule(attributes)) {
            found.emplace_back(fixed_part<fib_rule_hdr>(answer), attributes.number(FRA_PRIORITY));
        }
    });
    std::ranges::stable_partition(
        found, [](const auto& each) { return each.first.action == FR_ACT_TO_TBL; });
    for (const auto& [rule, priority] : found) {
        request message(RTM_DELRULE, 0);
        auto& fixed = message.fixed<fib_rule_hdr>();
        fixed.family = rule.family;
        fixed.action = rule.action == FR_ACT_TO_TBL ? FR_ACT_TO_TBL : FR_ACT_UNSPEC;
        message.put(FRA_PRIORITY, priority);
        message.put(FRA_PROTOCOL, &carried_protocol, sizeof carried_protocol);
        (void)talk(message.header());
    }
}

bool netlink::has_foreign_peer_rules() {
    bool is_found = false;
    for_each_rule([&](const nlmsghdr& answer) {
        const auto attributes = attribute_table::of<fib_rule_hdr>(answer);
        const auto priority = attributes.number(FRA_PRIORITY);
        is_found = is_found ||
                   (!is_our_rule(attributes) && priority != 0 && priority <= peer_priority_last);
    });
    return is_found;
}

int netlink::find_way(const ip_address& destination, way_to& found,
                      const std::optional<ip_address>& tcp_source) {
    request message(RTM_GETROUTE, 0);
    auto& fixed = fill_host(message, destination);
    if (tcp_source) {
        const std::uint8_t protocol = IPPROTO_TCP;
        const std::uint16_t any_port = htons(1);
        fixed.rtm_src_len = tcp_source->host_prefix_bits();
        message.put(RTA_SRC, *tcp_source);
        message.put(RTA_IP_PROTO, &protocol, sizeof protocol);
        message.put(RTA_DPORT, &any_port, sizeof any_port);
    }
    return talk(message.header(), [&](const nlmsghdr& answer) {
        const auto attributes = attribute_table::of<rtmsg>(answer);
        found.interface_index = static_cast<int>(attributes.number(RTA_OIF));
        found.source = attributes.address(RTA_PREFSRC);
        found.gateway = attributes.address(RTA_GATEWAY);
        found.on_link = fixed_part<rtmsg>(answer).rtm_type == RTN_UNICAST &&
                        attributes.by_type[RTA_GATEWAY] == nullptr;
    });
}

int netlink::find_entry(const ip_address& destination, route_entry& found) {
    request message(RTM_GETROUTE, 0);
    fill_host(message, destination).rtm_flags = RTM_F_FIB_MATCH;
    return talk(message.header(), [&](const nlmsghdr& answer) {
        const auto& entry = fixed_part<rtmsg>(answer);
        found.prefix_bits = entry.rtm_dst_len;
        found.is_unicast = entry.rtm_type == RTN_UNICAST;
        found.is_ours = entry.rtm_protocol == carried_protocol;
    });
}

}  // namespace diskhb::net
