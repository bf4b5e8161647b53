// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/service_rules.hpp"

#include <fmt/format.h>
#include <regex.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/printable.hpp"
#include "plugin/health/cib.hpp"

namespace diskhb::cli {
namespace {

// Good nodes get this score. A negative one for the others would stop a service that has nowhere
// better to go.
constexpr long rule_score = 100'000;
constexpr long infinite_score = 1'000'000;

long score_of(const std::string& text) {
    return !text.ends_with("INFINITY") ? std::strtol(text.c_str(), nullptr, 10)
           : text.starts_with('-')     ? -infinite_score
                                       : infinite_score;
}

bool is_true(std::string text) {
    std::ranges::transform(text, text.begin(), [](unsigned char c) { return std::tolower(c); });
    return std::set<std::string>{"true", "on", "yes", "y", "1"}.contains(text);
}

class service_reader {
  public:
    service_reader(const std::string& cib, std::size_t nodes)
        : elements_(elements_of(cib)), nodes_(nodes) {
        for (const auto& each : elements_) {
            if (each.is("primitive")) {
                for (const auto& id : each.path) {
                    tops_[id] = each.path.front();
                }
            }
            if (each.is("primitive") && each["provider"] == "diskhb" && each["type"] == "ring" &&
                agent_.empty()) {
                agent_ = each["id"];
            }
        }
    }

    std::string value_in(const std::string& id, const char* name) const {
        const auto found = std::ranges::find_if(elements_, [&](const cib_element& each) {
            return each.is("nvpair") && each["name"] == name &&
                   std::ranges::count(each.path, id) != 0;
        });
        return found == elements_.end() ? std::string() : (*found)["value"];
    }
    bool must_follow() const { return is_true(value_in(agent_, "follow")); }

    // A clone runs on all nodes anyway.
    std::vector<cib_element> addresses() const {
        std::vector<cib_element> found;
        std::ranges::copy_if(elements_, std::back_inserter(found), [&](const cib_element& each) {
            if (!each.is("primitive")) {
                return false;
            }
            const auto type = each["type"] + element(each["template"])["type"];
            const auto top = element(each.path.front());
            return (type.starts_with("IPaddr") || type == "IPv6addr") &&
                   (top.is("primitive") || top.is("group"));
        });
        return found;
    }

    service read(const std::string& id) const {
        const auto prefix = value_in(agent_, "prefix");
        service found{id, (prefix.empty() ? "diskhb" : prefix) + "-cut-off"};
        const auto tied = tied_to(id);
        for (const auto& each : elements_) {
            take_option(each, tied, found);
            if (each.is("rsc_location")) {
                const auto placed = resources_in(each);
                if (std::ranges::find_first_of(placed, tied) != placed.end()) {
                    take_location(each, placed.contains(id), found);
                }
            }
        }
        for (const auto& node : found.banned) {
            const auto own = rule_id_prefix + id;
            const auto spares = [&](const cib_element& each) {
                return each.path.front() == own && each["value"] == node;
            };
            if (!element(own).tag.empty() && std::ranges::none_of(elements_, spares)) {
                found.defeat = fmt::format(
                    "{} outweighs its negative score on {}; make that score "
                    "-INFINITY",
                    own, node);
            }
        }
        return found;
    }

  private:
    cib_element element(const std::string& id) const {
        const auto found = std::ranges::find_if(
            elements_, [&](const cib_element& each) { return each.path.front() == id; });
        return found == elements_.end() ? cib_element() : *found;
    }

    // The resources at the top that a constraint names. It may use a set, a tag or a pattern.
    std::set<std::string> resources_in(const cib_element& constraint) const {
        std::vector<std::string> ids{constraint["rsc"], constraint["with-rsc"]};
        for (const auto& each : elements_) {
            if (each.is("resource_ref") && each.path.front() == constraint.path.front()) {
                ids.push_back(each["id"]);
            }
        }
        for (const auto& each : elements_) {
            if (each.is("obj_ref") && std::ranges::count(ids, each.path.front()) != 0) {
                ids.push_back(each["id"]);
            }
        }
        std::set<std::string> found;
        for (const auto& [id, top] : tops_) {
            if (std::ranges::count(ids, id) != 0 || matches(constraint["rsc-pattern"], top)) {
                found.insert(top);
            }
        }
        return found;
    }

    static bool matches(const std::string& pattern, const std::string& id) {
        const bool is_negated = pattern.starts_with('!');
        regex_t compiled;
        if (pattern.empty() ||
            regcomp(&compiled, pattern.substr(is_negated ? 1 : 0).c_str(), REG_EXTENDED) != 0) {
            return false;
        }
        const bool is_match = regexec(&compiled, id.c_str(), 0, nullptr, 0) == 0;
        regfree(&compiled);
        return is_match != is_negated;
    }

    // Scores pass along colocations, in both directions.
    std::set<std::string> tied_to(const std::string& id) const {
        std::set<std::string> tied{id};
        for (std::size_t before = 0; before != tied.size();) {
            before = tied.size();
            for (const auto& each : elements_) {
                auto named =
                    each.is("rsc_colocation") ? resources_in(each) : std::set<std::string>();
                if (std::ranges::find_first_of(named, tied) != named.end()) {
                    tied.merge(named);
                }
            }
        }
        return tied;
    }

    void take_option(const cib_element& each, const std::set<std::string>& tied,
                     service& found) const {
        const auto& top = each.path.front();
        const auto name = each["name"];
        if (tied.contains(top) &&
            (each.is("master") || (name == "promotable" && is_true(each["value"])))) {
            found.risk = fmt::format("it could promote a replica of {} that lags", top);
        } else if (name == "symmetric-cluster" && !is_true(each["value"])) {
            found.risk = "with symmetric-cluster=false, it would allow every node";
        } else if (name == "resource-stickiness") {
            // Each member of a group adds its stickiness.
            const bool is_default =
                !tops_.contains(top) && value_in(found.id, name.c_str()).empty();
            const auto members = std::ranges::count_if(elements_, [&](const cib_element& other) {
                return other.is("primitive") && other.path.front() == found.id;
            });
            if ((tied.contains(top) || is_default) &&
                std::min(score_of(each["value"]), infinite_score) * members >= rule_score) {
                found.defeat = outweighs("the stickiness " + each["id"], rule_score / members);
            }
        }
    }

    void take_location(const cib_element& location, bool is_own, service& found) const {
        const auto& id = location.path.front();
        bool is_about_network = false;
        std::set<long> scores{0};
        for (const auto& each : elements_) {
            if (each.path.front() == id) {
                // Of two nodes, both have lost the network. ocf:pacemaker:ping does the same job.
                const auto used = each["attribute"] + each["score-attribute"];
                is_about_network = is_about_network || used == found.attribute || used == "pingd" ||
                                   (used.ends_with("-network") && nodes_ > 2);
                // Such a rule prefers all nodes alike while their storage works.
                scores.insert(used.ends_with("-storage") ? -infinite_score
                                                         : score_of(each["score"]));
            }
        }
        const bool is_soft_ban = *scores.upper_bound(-infinite_score) < 0;
        if (is_about_network) {
            found.has_rule = found.has_rule || is_own;
        } else if (*scores.rbegin() >= rule_score && *scores.begin() > -infinite_score) {
            found.defeat = outweighs("the preference " + id, rule_score);
        } else if (is_soft_ban && !location["node"].empty()) {
            found.banned.push_back(location["node"]);
        } else if (is_soft_ban) {
            found.risk = fmt::format("it would outweigh the negative score of {}", id);
        }
    }

    static std::string outweighs(const std::string& what, long limit) {
        return fmt::format("{} keeps it on a node that has lost its network; lower that below {}",
                           what, limit);
    }

    const std::vector<cib_element> elements_;
    const std::size_t nodes_;
    std::map<std::string, std::string> tops_;  // of all resources
    std::string agent_;
};

}  // namespace

// "ne" also holds for a node without the attribute.
std::string service::rule_xml() const {
    const auto own = rule_id_prefix + id;
    auto xml = fmt::format(R"(<rsc_location id="{0}" rsc="{1}"><rule id="{0}.rule" score="{2}">)"
                           R"(<expression id="{0}.0" attribute="{3}" operation="ne" value="1"/>)",
                           own, id, rule_score, attribute);
    for (std::size_t index = 0; index < banned.size(); ++index) {
        xml +=
            fmt::format(R"(<expression id="{}.{}" attribute="#uname" operation="ne" value="{}"/>)",
                        own, index + 1, banned[index]);
    }
    return xml + "</rule></rsc_location>";
}

std::string service::rule_command(bool has_pcs) const {
    auto command =
        has_pcs ? fmt::format("pcs constraint location {1} rule constraint-id={0}{1} score={2}",
                              rule_id_prefix, id, rule_score)
                : fmt::format("crm configure location {0}{1} {1} rule {2}:", rule_id_prefix, id,
                              rule_score);
    command += fmt::format(" {} ne 1", attribute);
    for (const auto& node : banned) {
        command += " and '#uname' ne " + node;
    }
    return command;
}

service_facts services_in(
    const std::string& cib, std::size_t nodes,
    const std::function<bool(const std::string& ip, const std::string& nic)>& is_on_ports) {
    const service_reader reader(cib, nodes);
    service_facts facts{{}, reader.must_follow()};
    for (const auto& each : reader.addresses()) {
        const auto parameter = [&](const char* name) {
            const auto own = reader.value_in(each["id"], name);
            return own.empty() ? reader.value_in(each["template"], name) : own;
        };
        if (std::ranges::count(facts.services, each.path.front(), &service::id) == 0 &&
            is_on_ports(parameter("ip") + parameter("ipv6addr"), parameter("nic"))) {
            facts.services.push_back(reader.read(each.path.front()));
        }
    }
    return facts;
}

std::vector<std::string> nodes_without(const std::string& name, std::string_view state) {
    const auto attributes = state.substr(std::min(state.find("<node_attributes>"), state.size()));
    std::vector<std::string> found;
    for (const auto node : tags_of(state, "node")) {
        const auto is = [&](const char* what) { return attribute(node, what) == "true"; };
        const auto begin =
            attributes.find(fmt::format("<node name=\"{}\"", attribute(node, "name")));
        if (attribute(node, "type") == "member" && is("online") && !is("standby") &&
            !is("pending") && !is("shutdown") &&
            attributes.find('"' + name + '"', begin) >= attributes.find("</node>", begin)) {
            found.emplace_back(attribute(node, "name"));
        }
    }
    return found;
}

std::vector<finding> findings_of(const service& each, bool has_pcs) {
    std::vector<finding> found;
    const auto add = [&](const std::string& text, const std::string& fix) {
        found.push_back({finding::severity::advice, printable(text), printable(fix), "network"});
    };
    if (!each.has_rule) {
        add(fmt::format("the address {} stays on a node that has lost its network", each.id),
            (each.risk.empty() ? "to move it, run: "
                               : fmt::format("a rule moves it, but {}: ", each.risk)) +
                each.rule_command(has_pcs));
    }
    if (each.has_rule && !each.risk.empty()) {
        add(fmt::format("a rule moves the address {}, but {}", each.id, each.risk), "");
        found.back().how_bad = finding::severity::note;
    }
    if (!each.defeat.empty()) {
        add(fmt::format("the address {}: {}", each.id, each.defeat), "");
    }
    return found;
}

std::string with_rules(std::string cib, const std::vector<service>& services) {
    std::string rules;
    for (const service& each : services) {
        rules += each.lacks_rule() ? each.rule_xml() : "";
    }
    constexpr std::string_view none = "<constraints/>";
    if (const auto at = cib.find(none); at != std::string::npos && !rules.empty()) {
        return cib.replace(at, none.size(), "<constraints>" + rules + "</constraints>");
    }
    return cib.insert(std::min(cib.find("</constraints>"), cib.size()), rules);
}

std::string without_rules(std::string cib) {
    constexpr std::string_view end_tag = "</rsc_location>";
    for (const auto& each : elements_of(cib)) {
        if (each.is("rsc_location") && each["id"].starts_with(rule_id_prefix)) {
            const auto begin = cib.find("<" + each.tag);
            if (const auto end = cib.find(end_tag, begin); end != std::string::npos) {
                cib.erase(begin, end + end_tag.size() - begin);
            }
        }
    }
    return cib;
}

}  // namespace diskhb::cli
