// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/firewall/firewall_rule.hpp"

#include <strings.h>

#include <algorithm>
#include <cctype>
#include <iomanip>
#include <map>
#include <optional>
#include <span>
#include <sstream>
#include <utility>

#include "plugin/net/ip_prefix.hpp"

namespace diskhb::daemon {
namespace {

bool is_one_of(const std::string& word, std::initializer_list<const char*> wanted) {
    return std::ranges::contains(wanted, word);
}

std::vector<std::string> elements_of(const std::string& set) {
    std::vector<std::string> elements;
    std::istringstream stream(set);
    for (std::string each; std::getline(stream >> std::ws, each, ',');) {
        std::erase(each, '"');
        elements.push_back(each.substr(0, each.find_last_not_of(" \t") + 1));
    }
    return elements;
}

packet_field field_named(const std::string& word) {
    using enum packet_field;
    static const std::map<packet_field, std::vector<std::string>> names = {
        {input_interface, {"iif", "iifname", "-i"}},
        {output_interface, {"oif", "oifname", "-o"}},
        {family, {"nfproto"}},
        {source, {"saddr", "-s", "--src-range"}},
        {destination, {"daddr", "-d", "--dst-range"}},
        {destination_type, {"--dst-type"}},
        {protocol, {"l4proto", "protocol", "nexthdr", "-p"}},
        {port, {"dport", "--dport", "--dports", "--ports"}},
        {source_port, {"sport", "--sport", "--sports"}},
        {link_type, {"pkttype", "--pkt-type"}},
        {state, {"state", "status", "--state", "--ctstate"}}};
    const auto found = std::ranges::find_if(
        names, [&](const auto& each) { return std::ranges::contains(each.second, word); });
    return found == names.end() ? unknown : found->first;
}

class rule_parser {
  public:
    explicit rule_parser(std::span<const std::string> words) : rest_(words) {}

    firewall_rule parse() && {
        while (!rest_.empty() && rule_.action == rule_action::none) {
            if (const auto word = take(); !take_action(word) && !skip(word)) {
                take_condition(word);
            }
        }
        return std::move(rule_);
    }

  private:
    std::string take() {
        return rest_.empty() ? "" : std::exchange(rest_, rest_.subspan(1)).front();
    }
    bool take_if(std::initializer_list<const char*> wanted) {
        return !rest_.empty() && is_one_of(rest_.front(), wanted) && !take().empty();
    }

    bool take_action(const std::string& first) {
        const bool has_target = is_one_of(first, {"jump", "goto", "-j", "-g"});
        const auto word = has_target ? take() : first;
        if (is_one_of(word, {"accept", "ACCEPT"})) {
            rule_.action = rule_action::accept;
        } else if (is_one_of(word, {"drop", "reject", "DROP", "REJECT"})) {
            rule_.action = rule_action::drop;
        } else if (is_one_of(word, {"snat", "SNAT", "masquerade", "MASQUERADE"})) {
            // To masquerade is to take the interface's own address.
            rule_.action = rule_action::accept;
            while (take_if({"ip", "ip6", "prefix", "to", "--to-source"})) {
            }
            rule_.new_source = is_one_of(word, {"snat", "SNAT"}) ? take() : "";
        } else if (is_one_of(word, {"return", "RETURN"})) {
            rule_.action = rule_action::leave;
        } else if (is_one_of(word, {"zone", "notrack", "CT", "NOTRACK"})) {
            rule_.changes_tracking = true;
        } else if (has_target) {
            rule_.action =
                is_one_of(first, {"goto", "-g"}) ? rule_action::go_to : rule_action::jump;
            rule_.target = word;
        } else {
            return false;
        }
        return true;
    }

    // Words that every packet passes. A rate limit counts as not reached.
    bool skip(const std::string& word) {
        if (is_one_of(word, {"comment", "--comment", "name", "prefix", "level", "group", "snaplen",
                             "queue-threshold", "flags"})) {
            take_if({"tcp", "ip"});  // "log flags ip options"
            take();
            return true;
        }
        return std::isdigit(static_cast<unsigned char>(word[0])) != 0 ||
               is_one_of(word, {"meta", "th", "ct", "set", "counter", "packets", "bytes", "log",
                                "limit", "rate", "burst", "--limit", "--limit-burst"});
    }

    void take_condition(const std::string& word) {
        if (word == "--tcp-flags" || (word == "!" && take_if({"--tcp-flags"}))) {
            take();  // the mask
            add_tcp_flags(take(), word == "!");
        } else if (word == "tcp" && take_if({"flags"})) {
            take_tcp_flags();
        } else if (word == "-m") {
            take_module();
        } else if (word == "fib") {
            take_route_lookup();
        } else if (word == "!") {
            take_values(field_named(take()), true);
        } else if (is_one_of(word, {"ip", "ip6"})) {
            rule_.conditions.push_back({packet_field::family, {word == "ip" ? "ipv4" : "ipv6"}});
        } else if (is_one_of(word, {"tcp", "udp", "sctp", "icmp", "icmpv6", "igmp", "esp", "ah"})) {
            rule_.conditions.push_back({packet_field::protocol, {word}});
        } else if (word == ".") {  // a concatenation: the set that follows is not for one field
            take_if({"meta", "ip", "ip6", "tcp", "udp", "sctp", "th", "ct"});
            take();
        } else {
            take_values(field_named(word), false);
        }
    }

    void take_values(packet_field field, bool is_negated) {
        auto& added = rule_.conditions.emplace_back();
        is_negated = take_if({"!="}) || is_negated;
        if (field != packet_field::unknown && !rest_.empty() &&
            rest_.front().find_first_of("@<>&.!") != 0) {
            added = {field, elements_of(take()), is_negated};
        }
    }

    // "!= syn / fin,syn,rst,ack", "& (fin | syn | rst | ack) == syn"
    void take_tcp_flags() {
        rule_.conditions.push_back({packet_field::protocol, {"tcp"}});
        if (take_if({"&"})) {
            const auto is_comparison = [](const auto& word) { return word.ends_with('='); };
            rest_ = {std::ranges::find_if(rest_, is_comparison), rest_.end()};
        }
        const bool is_negated = !take_if({"=="}) && take_if({"!="});
        add_tcp_flags(take(), is_negated);
        if (take_if({"/"})) {
            take();
        }
    }

    void add_tcp_flags(const std::string& flags, bool is_negated) {
        const auto field =
            is_one_of(flags, {"syn", "SYN"}) ? packet_field::state : packet_field::unknown;
        rule_.conditions.push_back({field, {"new"}, is_negated});
    }

    void take_module() {
        if (take() != "rpfilter") {
            return;
        }
        const bool is_loose = take_if({"--loose"});
        take_if({"--validmark"});
        take_if({"--accept-local"});
        rule_.conditions.push_back(
            {packet_field::reverse_path, {is_loose ? "loose" : "strict"}, take_if({"--invert"})});
    }

    // "fib daddr type local", "fib saddr . mark . iif oif missing"
    void take_route_lookup() {
        const auto key = take();
        bool is_strict = false;
        while (take_if({"."})) {
            is_strict |= take() == "iif";
        }
        const bool is_type = take() == "type";
        if (is_type && key == "daddr" && is_strict) {  // the strong host model has the same effect
            take_values(packet_field::reverse_path, false);
            return;
        }
        if (is_type || key != "saddr") {
            take_values(key == "daddr" ? packet_field::destination_type : packet_field::unknown,
                        false);
            return;
        }
        const bool is_negated = take_if({"!="});
        rule_.conditions.push_back({packet_field::reverse_path,
                                    {is_strict ? "strict" : "loose"},
                                    is_negated != is_one_of(take(), {"missing", "0"})});
    }

    std::span<const std::string> rest_;
    firewall_rule rule_;
};

// A name that ends with * (nft) or + (iptables) matches all names that begin with the rest.
bool includes_interface(const std::string& value, const std::string& interface) {
    const bool is_pattern = value.ends_with('*') || value.ends_with('+');
    return is_pattern ? interface.starts_with(value.substr(0, value.size() - 1))
                      : value == interface;
}

// An address, a prefix, or FIRST-LAST.
std::optional<bool> includes_address(const std::string& value, const net::ip_address& address) {
    if (address.family == net::ip_family::none) {
        return std::nullopt;
    }
    if (const auto prefix = net::parse_ip_prefix(value)) {
        return prefix->contains(address);
    }
    const auto first = net::parse_ip_address(value.substr(0, value.find('-')));
    const auto last = net::parse_ip_address(value.substr(value.find('-') + 1));
    return first && last ? std::optional(*first <= address && address <= *last) : std::nullopt;
}

// A port, or a range as nft (-) or iptables (:) prints it.
bool includes_port(const std::string& value, unsigned port) {
    char* end = nullptr;
    const auto first = std::strtoul(value.c_str(), &end, 10);
    return first <= port && port <= (*end == 0 ? first : std::strtoul(end + 1, nullptr, 10));
}

// nullopt: unknown.
std::optional<bool> has_value(const firewall_packet& packet, packet_field field,
                              const std::string& value) {
    using enum packet_field;
    const auto is = [&](const char* text) { return strcasecmp(value.c_str(), text) == 0; };
    const auto unless = [](bool is_unknown, bool result) {
        return is_unknown ? std::nullopt : std::optional(result);
    };
    switch (field) {
        case input_interface:
            return !packet.is_outgoing() && includes_interface(value, packet.interface);
        case output_interface:
            return unless(packet.direction == packet_direction::forwarded,
                          packet.is_outgoing() && includes_interface(value, packet.interface));
        case family:
            return is(packet.family == net::ip_family::v6 ? "ipv6" : "ipv4");
        case source:
        case destination:
            return includes_address(
                value, (field == source) == packet.is_outgoing() ? packet.local : packet.remote);
        case destination_type:
            return is(packet.direction == packet_direction::incoming ? "local" : "unicast");
        case protocol:
            return unless(packet.protocol.empty(), is(packet.protocol.c_str()));
        case port:
            return unless(packet.port == 0, includes_port(value, packet.port));
        case source_port:
            return includes_port(value, ephemeral_port);
        case link_type:
            return is("host") || is("unicast");
        case state:
            return is(packet.is_established ? "established" : "new");
        case reverse_path:
            return is("loose") || (packet.has_reverse_path && (is("strict") || is("local")));
        case unknown:
            break;
    }
    return std::nullopt;
}

std::optional<bool> is_met(const firewall_condition& condition, const firewall_packet& packet) {
    bool is_known = !condition.values.empty();
    for (const auto& value : condition.values) {
        // An element of a set may have a comment or a counter.
        const auto found = has_value(packet, condition.field, value.substr(0, value.find(' ')));
        if (found.value_or(false)) {
            return !condition.is_negated;
        }
        is_known &= found.has_value();
    }
    return is_known ? std::optional(condition.is_negated) : std::nullopt;
}

}  // namespace

bool firewall_rule::matches(const firewall_packet& packet) const {
    const bool may_favor = action == rule_action::accept && new_source.empty() &&
                           std::ranges::any_of(conditions, [](const auto& each) {
                               return each.field == packet_field::input_interface ||
                                      each.field == packet_field::output_interface;
                           });
    return std::ranges::all_of(
        conditions, [&](const auto& each) { return is_met(each, packet).value_or(may_favor); });
}

std::vector<std::string> firewall_words(const std::string& line) {
    std::vector<std::string> words;
    std::istringstream stream(line);
    for (std::string word; stream >> std::quoted(word);) {
        if (word == "{" && !stream.eof()) {
            std::getline(stream, word, '}');
        }
        std::erase(word, ';');
        words.push_back(word);
    }
    return words;
}

std::vector<firewall_rule> parse_firewall_rules(const std::vector<std::string>& words) {
    const auto map = std::ranges::find(words, "vmap");
    if (words.end() - map < 2) {
        return {rule_parser(words).parse()};
    }
    std::vector<firewall_rule> rules;
    for (const auto& element : elements_of(map[1])) {  // "KEY : ACTION"
        std::vector<std::string> expanded(words.begin(), map);
        std::ranges::remove_copy(firewall_words(element), std::back_inserter(expanded), ":");
        rules.push_back(rule_parser(expanded).parse());
    }
    return rules;
}

}  // namespace diskhb::daemon
