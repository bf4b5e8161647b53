// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/commands/secret_filter.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <sstream>

#include "plugin/pacemaker/cib/xml.hpp"
#include "plugin/status/commands/message_pattern.hpp"

namespace diskhb::cli {
namespace {

constexpr auto no_secret = std::string_view::npos;
constexpr std::string_view between_words = " \t\r\n,\"'\\[]";
constexpr const char* removal_mark = " (removed)";

// No part of a name tells that a value is public, since anybody can define cluster-password.
constexpr const char* public_names =
    " cluster-infrastructure cluster-name cluster-recheck-interval dc-deadtime dc-version "
    "fencing-action fencing-enabled fencing-timeout fencing-watchdog-timeout have-watchdog "
    "is-managed maintenance maintenance-mode no-quorum-policy node-health-strategy "
    "priority-fencing-delay requires resource-stickiness standby stonith-action stonith-enabled "
    "stonith-max-attempts stonith-timeout stonith-watchdog-timeout target-role ";

// Removes the first word from the text, and returns it.
std::string_view take_word(std::string_view& text) {
    text.remove_prefix(std::min(text.size(), text.find_first_not_of(between_words)));
    const auto word = text.substr(0, text.find_first_of(between_words));
    text.remove_prefix(word.size());
    return word;
}

bool is_secret_name(std::string_view name) {
    return name == "key" || name.ends_with("_key") || name.starts_with("exec_") ||
           name.find("passw") != no_secret || name.find("secret") != no_secret;
}

// Finds the value in "key: VALUE", "password = VALUE" and cmap's "totem.key (str) = VALUE".
std::size_t find_secret_value(std::string_view line) {
    std::string name;
    for (std::size_t at = 0; at < line.size(); ++at) {
        const auto each = static_cast<unsigned char>(line[at]);
        if (std::isalnum(each) != 0 || each == '_') {
            name += static_cast<char>(std::tolower(each));
        } else if (is_secret_name(name)) {
            const auto sign = line.find_first_of(":=", at);
            return sign == no_secret ? no_secret : sign + 1;
        } else {
            name.clear();
        }
    }
    return no_secret;
}

// diskhb quotes the last line of a hook or a copy command after the way in which it has ended.
std::string without_quoted_output(std::string_view line) {
    auto cut = no_secret;
    for (const std::string_view end :
         {"exit status #:", "terminated by signal #:", "killed after # ms:"}) {
        const auto words = end.substr(0, end.find('#'));
        for (auto at = line.find(words); at < cut; at = line.find(words, at + 1)) {
            if (const auto length = status::match_start(end, line.substr(at))) {
                cut = at + *length;
            }
        }
    }
    if (cut == no_secret) {
        return std::string(line);
    }
    // A string of JSON stays one.
    const bool is_json = status::match_start(" \"", line).has_value();
    return fmt::format("{}{}{}{}", line.substr(0, cut), removal_mark, is_json ? "\"" : "",
                       is_json && line.ends_with(',') ? "," : "");
}

}  // namespace

std::string secret_filter::add_command(std::string_view command) {
    std::string program(take_word(command));
    if (const auto argument = take_word(command); !argument.empty()) {
        commands_.emplace_back(program, argument);
        program += removal_mark;
    }
    return program.starts_with('/') ? program : removal_mark;  // it may be NAME=SECRET
}

std::size_t secret_filter::find_arguments(std::string_view line) const {
    auto first = no_secret;
    for (const auto& [program, argument] : commands_) {
        for (auto at = line.find(program); at != no_secret; at = line.find(program, at + 1)) {
            auto rest = line.substr(at + program.size());
            if (take_word(rest).starts_with(argument)) {
                first = std::min(first, at + program.size());
            }
        }
    }
    return first;
}

std::string secret_filter::apply(std::string_view text) const {
    std::string clean;
    for (std::size_t at = 0; at < text.size();) {
        const auto whole = text.substr(at, text.find('\n', at) - at);
        const auto line = without_quoted_output(whole);
        const auto secret = std::min(find_secret_value(line), find_arguments(line));
        clean += line.substr(0, secret);
        clean += secret == no_secret ? "" : removal_mark;
        clean += text.substr(at + whole.size(), 1);
        at += whole.size() + 1;
    }
    return clean;
}

std::string secret_filter::apply_to_cib(const std::string& cib) const {
    // A rule may compare with a secret, unless the attribute is Pacemaker's own or ours.
    const auto hidden = fmt::format(
        "//*[not(self::nvpair[contains('{}',concat(' ',@name,' '))] or "
        "self::expression[starts-with(@attribute,'#') or starts-with(@attribute,'diskhb-') or "
        "@attribute='pingd'])]/@value"
        "|//@description|//@options|//@run-command"
        "|//comment()|//processing-instruction()|//text()[normalize-space()]",
        public_names);
    std::istringstream rest(pacemaker::xml_node(cib).text_without(hidden, "(removed)"));
    // A line that is cut would be no XML, so each attribute is filtered by itself.
    std::string clean;
    bool is_value = false;
    for (std::string part; std::getline(rest, part, '"'); is_value = !is_value) {
        clean += is_value ? fmt::format("\"{}\"", apply(part)) : part;
    }
    return clean;
}

}  // namespace diskhb::cli
