// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/firewall/chain_reader.hpp"

#include <arpa/inet.h>  // must come before linux/netfilter.h
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/nfnetlink.h>

#include <algorithm>
#include <cstring>
#include <set>

namespace diskhb::firewall {
namespace {

using attribute_list = std::vector<const nlattr*>;

// Each is read at every step of a fault.
constexpr std::size_t chains_followed_most = 32;
// Two of them must fit into a request.
constexpr std::size_t chain_name_bytes_most = 90;

int collect_attribute(const nlattr* attribute, void* list) {
    static_cast<attribute_list*>(list)->push_back(attribute);
    return MNL_CB_OK;
}

attribute_list attributes_of(const nlmsghdr& message) {
    attribute_list all;
    mnl_attr_parse(&message, sizeof(nfgenmsg), collect_attribute, &all);
    return all;
}

// All these take a missing attribute for an empty one.
attribute_list attributes_in(const nlattr* nest) {
    attribute_list all;
    if (nest != nullptr) {
        mnl_attr_parse_nested(nest, collect_attribute, &all);
    }
    return all;
}

const nlattr* attribute_at(const attribute_list& all, std::uint16_t type) {
    const auto found = std::ranges::find(all, type, mnl_attr_get_type);
    return found == all.end() ? nullptr : *found;
}

std::string attribute_text(const nlattr* attribute) {
    if (attribute == nullptr) {
        return {};
    }
    const char* const first = mnl_attr_get_str(attribute);
    return {first, strnlen(first, mnl_attr_get_payload_len(attribute))};
}

std::optional<std::uint32_t> attribute_number(const attribute_list& all, std::uint16_t type) {
    const nlattr* const found = attribute_at(all, type);
    if (found == nullptr || mnl_attr_get_payload_len(found) != sizeof(std::uint32_t)) {
        return std::nullopt;
    }
    return ntohl(mnl_attr_get_u32(found));
}

hooked_chain chain_in(const nlmsghdr& message) {
    const auto all = attributes_of(message);
    const auto hook = attributes_in(attribute_at(all, NFTA_CHAIN_HOOK));
    hooked_chain chain{attribute_text(attribute_at(all, NFTA_CHAIN_TABLE)),
                       attribute_text(attribute_at(all, NFTA_CHAIN_NAME)),
                       attribute_text(attribute_at(all, NFTA_CHAIN_TYPE)),
                       static_cast<const nfgenmsg*>(mnl_nlmsg_get_payload(&message))->nfgen_family,
                       attribute_number(all, NFTA_CHAIN_POLICY) == std::uint32_t{NF_DROP},
                       attribute_number(all, NFTA_CHAIN_USE) != 0U,
                       attribute_number(hook, NFTA_HOOK_HOOKNUM),
                       {}};
    auto devices = attributes_in(attribute_at(hook, NFTA_HOOK_DEVS));
    devices.push_back(attribute_at(hook, NFTA_HOOK_DEV));
    std::erase(devices, nullptr);
    std::ranges::transform(devices, std::back_inserter(chain.devices), attribute_text);
    return chain;
}

struct rule_effect {
    bool may_drop = false;
    std::string leads_to{};  // a chain
};

struct rule_expression {
    std::string name;
    attribute_list data;

    bool loads_interface() const {
        const auto key = attribute_number(data, NFTA_META_KEY);
        return name == "meta" &&
               (key == std::uint32_t{NFT_META_IIFNAME} || key == std::uint32_t{NFT_META_OIFNAME});
    }

    // A name without its NUL is a prefix.
    bool fits_none_of(const std::vector<std::string>& interfaces) const {
        const nlattr* const value =
            attribute_at(attributes_in(attribute_at(data, NFTA_CMP_DATA)), NFTA_DATA_VALUE);
        if (name != "cmp" || value == nullptr ||
            attribute_number(data, NFTA_CMP_OP) != std::uint32_t{NFT_CMP_EQ}) {
            return false;
        }
        const std::string wanted = attribute_text(value);
        const bool is_prefix = wanted.size() == mnl_attr_get_payload_len(value);
        return std::ranges::none_of(interfaces, [&](const std::string& each) {
            return is_prefix ? each.starts_with(wanted) : each == wanted;
        });
    }

    rule_effect verdict() const {
        const auto found = attributes_in(attribute_at(
            attributes_in(attribute_at(data, NFTA_IMMEDIATE_DATA)), NFTA_DATA_VERDICT));
        const auto code = static_cast<std::int32_t>(
            attribute_number(found, NFTA_VERDICT_CODE).value_or(NF_ACCEPT));
        return {code >= 0 && code != NF_ACCEPT,
                attribute_text(attribute_at(found, NFTA_VERDICT_CHAIN))};
    }

    // What is not known here may drop.
    rule_effect effect() const {
        static const std::set<std::string> matches{"meta",    "cmp",   "payload",   "bitwise", "ct",
                                                   "counter", "match", "byteorder", "exthdr",  "rt",
                                                   "range",   "log",   "limit"};
        static const std::set<std::string> targets{"CHECKSUM", "TCPMSS", "MARK", "CONNMARK",
                                                   "DSCP",     "TOS",    "LOG",  "CLASSIFY"};
        if (name == "immediate") {
            return verdict();
        }
        if (name == "target") {
            return {!targets.contains(attribute_text(attribute_at(data, NFTA_TARGET_NAME)))};
        }
        if (name == "lookup") {
            return {attribute_number(data, NFTA_LOOKUP_DREG) == std::uint32_t{NFT_REG_VERDICT}};
        }
        return {!matches.contains(name)};
    }
};

rule_effect effect_of(const nlmsghdr& rule, const std::vector<std::string>& interfaces) {
    bool has_interface = false;
    for (const nlattr* const each :
         attributes_in(attribute_at(attributes_of(rule), NFTA_RULE_EXPRESSIONS))) {
        const auto parts = attributes_in(each);
        const rule_expression step{attribute_text(attribute_at(parts, NFTA_EXPR_NAME)),
                                   attributes_in(attribute_at(parts, NFTA_EXPR_DATA))};
        if (has_interface && step.fits_none_of(interfaces)) {
            break;
        }
        if (auto found = step.effect(); found.may_drop || !found.leads_to.empty()) {
            return found;
        }
        has_interface = step.loads_interface();
    }
    return {};
}

}  // namespace

// A listing fails while a set is renewed.
bool chain_reader::dump(const netfilter_socket::request& asked, const std::function<void()>& begin,
                        const std::function<void(const nlmsghdr&)>& on_entry) {
    for (int attempt = 0; attempt < 8; ++attempt) {
        begin();
        if (kernel_.send(asked) == 0 && kernel_.count_replies(on_entry) >= 0) {
            return true;
        }
    }
    return false;
}

std::optional<std::vector<hooked_chain>> chain_reader::chains() {
    std::vector<hooked_chain> all;
    const auto take = [&](const nlmsghdr& message) {
        if (hooked_chain chain = chain_in(message); chain.hook) {
            all.push_back(std::move(chain));
        }
    };
    const netfilter_socket::request asked{NFNL_SUBSYS_NFTABLES, NFT_MSG_GETCHAIN, NLM_F_DUMP};
    const auto begin = [&] { all.clear(); };
    return dump(asked, begin, take) ? std::optional(all) : std::nullopt;
}

bool chain_reader::may_drop(const hooked_chain& chain, const std::vector<std::string>& interfaces) {
    if (chain.drops_by_policy || !chain.has_rules) {
        return chain.drops_by_policy;
    }
    std::vector<std::string> names{chain.name};
    bool is_found = false;
    const auto take = [&](const nlmsghdr& rule) {
        const rule_effect found = effect_of(rule, interfaces);
        is_found |= found.may_drop;
        if (!found.leads_to.empty() && !std::ranges::contains(names, found.leads_to)) {
            names.push_back(found.leads_to);
        }
    };
    for (std::size_t next = 0; next < names.size() && !is_found; ++next) {
        const auto select = [&chain, name = names[next]](nlmsghdr* message) {
            mnl_attr_put_strz(message, NFTA_RULE_TABLE, chain.table.c_str());
            mnl_attr_put_strz(message, NFTA_RULE_CHAIN, name.c_str());
        };
        if (next == chains_followed_most ||
            std::max(chain.table.size(), names[next].size()) > chain_name_bytes_most ||
            !dump(
                {NFNL_SUBSYS_NFTABLES, NFT_MSG_GETRULE, NLM_F_DUMP, chain.family, 0, select}, [] {},
                take)) {
            return true;
        }
    }
    return is_found;
}

}  // namespace diskhb::firewall
