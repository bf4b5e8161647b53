// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/plan/conf_edit.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <sstream>
#include <vector>

#include "base/printable.hpp"
#include "plugin/corosync/conf/conf_text.hpp"
#include "plugin/corosync/conf/link_roles.hpp"

namespace diskhb::cli {

namespace {

using corosync::line_kind;

// Edits corosync.conf line by line: replaces and removes lines, and inserts text after them. Lines
// are numbered from 1, as in conf_item. Keeps the line endings of the file (LF or CRLF).
class line_editor {
  public:
    line_editor(std::string_view text, const corosync::corosync_conf& conf) : conf_(conf) {
        std::istringstream stream{std::string(text)};
        for (std::string line; std::getline(stream, line);) {
            lines_.push_back({line, {}, false});
        }
        if (!lines_.empty() && lines_.front().text.ends_with('\r')) {
            carriage_return_ = "\r";
        }
    }

    const corosync::conf_item* find(std::string_view path) const {
        const auto found = std::find_if(conf_.items.rbegin(), conf_.items.rend(),
                                        [&](const auto& item) { return item.path == path; });
        return found == conf_.items.rend() ? nullptr : &*found;
    }
    // An item directly in the section (not in a subsection), after which more items can be
    // inserted.
    const corosync::conf_item& place_in(const std::string& section) const {
        const auto prefix = section + ".";
        const auto found = std::ranges::find_if(conf_.items, [&](const auto& item) {
            return item.path.starts_with(prefix) &&
                   item.path.find('.', prefix.size()) == std::string::npos;
        });
        if (found == conf_.items.end()) {
            throw setup_error(exit_config, fmt::format("{}: has no {} section to edit; add it on "
                                                       "all nodes, then run this again",
                                                       conf_.path, section));
        }
        return *found;
    }
    bool has_any(std::string_view prefix) const {
        return std::any_of(conf_.items.begin(), conf_.items.end(),
                           [&](const auto& item) { return item.path.starts_with(prefix); });
    }
    void add_after(const corosync::conf_item& item, const std::string& line) {
        auto& place = lines_.at(index_of(item));
        place.after += indent_of(item) + line + carriage_return_ + "\n";
    }
    void replace(const corosync::conf_item& item, const std::string& line) {
        lines_.at(index_of(item)).text = indent_of(item) + line + carriage_return_;
    }
    // Also removes earlier values of the key, which would count again.
    void remove(const corosync::conf_item& item) {
        for (const auto& each : conf_.items) {
            lines_.at(each.line - 1).is_removed |= each.path == item.path;
        }
    }
    std::uint32_t number_of(const corosync::conf_item& item) const {
        return corosync::number_of(item, conf_.path, UINT32_MAX);
    }
    // Removes each section that has an item with this prefix, including its subsections.
    void remove_sections(std::string_view prefix) {
        for (const auto& item : conf_.items) {
            if (item.path.starts_with(prefix)) {
                remove_section_around(index_of(item));
            }
        }
    }

    std::string text() const {
        std::string all;
        for (const auto& line : lines_) {
            all += (line.is_removed ? "" : line.text + "\n") + line.after;
        }
        return all;
    }

  private:
    struct edited_line {
        std::string text;
        std::string after;
        bool is_removed = false;
    };
    // 1 if the line opens a section, -1 if it closes one, otherwise 0.
    int depth_change(std::size_t index) const {
        const auto kind = corosync::kind_of_line(lines_.at(index).text);
        return kind == line_kind::opening ? 1 : kind == line_kind::closing ? -1 : 0;
    }
    // The line of an item that shows where its section is. A key with a dot stands outside the
    // section that it belongs to.
    std::size_t index_of(const corosync::conf_item& item) const {
        const auto& line = lines_.at(item.line - 1).text;
        if (line.find('.') < line.find(':')) {
            corosync::throw_conf_error(
                conf_.path, item.line,
                fmt::format("the key of {} has a dot; write it in a section instead, on all "
                            "nodes, then run this again",
                            printable(item.path)));
        }
        return item.line - 1;
    }
    void remove_section_around(std::size_t index) {
        for (int depth = 0; depth < 1;) {
            depth += depth_change(--index);
        }
        int depth = 0;
        do {
            depth += depth_change(index);
            lines_.at(index++).is_removed = true;
        } while (depth > 0);
    }
    std::string indent_of(const corosync::conf_item& item) const {
        const auto& line = lines_.at(item.line - 1).text;
        return line.substr(0, line.find_first_not_of(" \t"));
    }

    const corosync::corosync_conf& conf_;
    std::vector<edited_line> lines_;
    std::string carriage_return_;
};

void add_addresses(line_editor& file, const corosync::corosync_conf& conf,
                   const conf_change& change) {
    for (std::size_t index = 0; index < conf.nodes.size(); ++index) {
        const auto address = change.ring_addrs.find(conf.nodes[index].node_id);
        if (address == change.ring_addrs.end()) {
            continue;
        }
        const auto section = fmt::format("nodelist.node.{}", index);
        const corosync::conf_item* last = nullptr;
        for (std::size_t link = 0; link < corosync::link_count_max; ++link) {
            const auto* const given = file.find(fmt::format("{}.ring{}_addr", section, link));
            if (last == nullptr || (given != nullptr && given->line > last->line)) {
                last = given;
            }
        }
        file.add_after(last != nullptr ? *last : file.place_in(section),
                       fmt::format("ring{}_addr: {}", *change.ring_link, address->second));
    }
}

// An interval of 0 leaves all timers to Corosync.
void add_interface(line_editor& file, const corosync::conf_item& after, unsigned link,
                   unsigned priority, std::uint32_t interval_ms, std::uint32_t timeout_ms,
                   std::uint32_t pong_count) {
    if (const auto section = fmt::format("totem.interface.{}", link); file.has_any(section + ".")) {
        // Corosync takes the two timers only together.
        if (interval_ms != 0 && !file.has_any(section + ".knet_ping_interval") &&
            !file.has_any(section + ".knet_ping_timeout")) {
            file.add_after(file.place_in(section),
                           fmt::format("knet_ping_interval: {}", interval_ms));
            file.add_after(file.place_in(section),
                           fmt::format("knet_ping_timeout: {}", timeout_ms));
        }
        return;
    }
    file.add_after(after, "interface {");
    for (const auto& [key, value] : {std::pair<const char*, std::uint32_t>("linknumber", link),
                                     {"knet_link_priority", priority},
                                     {"knet_ping_interval", interval_ms},
                                     {"knet_ping_timeout", timeout_ms},
                                     {"knet_pong_count", pong_count}}) {
        if (interval_ms != 0 || !std::string_view(key).starts_with("knet_p")) {
            file.add_after(after, fmt::format("    {}: {}", key, value));
        }
    }
    file.add_after(after, "}");
}

const corosync::conf_item& place_in_totem(const line_editor& file) {
    const auto* const name = file.find("totem.cluster_name");
    return name != nullptr ? *name : file.place_in("totem");
}

// Keeps the timers of a link that has chosen them. If any link has an interface section, the
// priorities stay, and so does the order of the networks.
void add_network_timers(line_editor& file, const corosync::corosync_conf& conf,
                        const conf_change& change) {
    const auto& timers = change.timers;
    const bool has_sections = file.has_any("totem.interface.");
    for (unsigned link = 0; link < conf.links.size(); ++link) {
        if (conf.links[link].configured && !std::ranges::contains(change.other_rings, link)) {
            add_interface(
                file, place_in_totem(file), link, has_sections ? conf.links[link].priority : 10,
                timers.network_ping_interval_ms,
                std::max(timers.network_ping_timeout_ms, conf.links[link].ping_timeout_ms),
                timers.pong_count);
        }
    }
}

// Sets `key` in the totem section to at least `value`, unless that is 0. Keeps a higher value that
// is already in the file.
void raise(line_editor& file, const corosync::conf_item& after, const std::string& key,
           std::uint32_t value) {
    const auto* const given = file.find("totem." + key);
    if (value == 0) {
        return;
    }
    if (given == nullptr) {
        file.add_after(after, fmt::format("{}: {}", key, value));
        return;
    }
    if (file.number_of(*given) < value) {
        file.replace(*given, fmt::format("{}: {}", key, value));
    }
}

void add_device(line_editor& file, const device_values& device) {
    const auto& provider = file.place_in("quorum");
    for (const auto* const key : keys_without_device) {
        if (const auto* const given = file.find(fmt::format("quorum.{}", key)); given != nullptr) {
            file.remove(*given);
        }
    }
    file.add_after(provider, "device {");
    file.add_after(provider, "    model: disk");
    if (device.votes != 0) {
        file.add_after(provider, fmt::format("    votes: {}", device.votes));
    }
    file.add_after(provider, fmt::format("    timeout: {}", device.timeout_ms));
    file.add_after(provider, fmt::format("    sync_timeout: {}", device.sync_timeout_ms));
    file.add_after(provider, "}");
}

// The consensus timeout that the cluster needs once totem.token is at least token_ms: 1.2 times the
// effective token timeout (corosync.conf(5)).
std::uint32_t needed_consensus_ms(const corosync::corosync_conf& conf, std::uint32_t token_ms) {
    const auto more_nodes = std::max<std::size_t>(conf.nodes.size(), 2) - 2;
    const auto effective_ms = std::max<std::uint64_t>(
        token_ms + more_nodes * conf.totem.token_coefficient_ms, conf.totem.token_ms);
    return static_cast<std::uint32_t>((effective_ms * 6 + 4) / 5);
}

std::set<std::string> comments_of(std::string_view text) {
    std::set<std::string> comments;
    std::istringstream stream{std::string(text)};
    for (std::string line; std::getline(stream, line);) {
        if (corosync::kind_of_line(line) == line_kind::comment) {
            comments.insert(line);
        }
    }
    return comments;
}

std::map<std::string, std::string> without_version(const corosync::corosync_conf& conf) {
    auto values = conf.values();
    values.erase("totem.config_version");
    return values;
}

struct conf_versions {
    corosync::corosync_conf before;
    corosync::corosync_conf with;
    corosync::corosync_conf now;

    bool is_as_set_up(const std::string& path) const { return now.find(path) == with.find(path); }
    bool has_same_size() const { return now.nodes.size() == before.nodes.size(); }
};

conf_versions versions_of(const corosync::corosync_conf& conf, const conf_record& record) {
    const auto name = fmt::format("a backup of {}", conf.path);
    return {corosync::parse_corosync_conf(record.before, name),
            corosync::parse_corosync_conf(record.with, name), conf};
}

void restore_totem(line_editor& file, const conf_versions& versions) {
    std::vector<std::string> keys = {"token", "token_retransmits_before_loss_const", "join"};
    // The former consensus timeout only suits the former token timeout.
    if (versions.now.totem.token_ms == versions.with.totem.token_ms) {
        keys.emplace_back("consensus");
    }
    for (const auto& key : keys) {
        const auto path = fmt::format("totem.{}", key);
        const auto* const given = file.find(path);
        const auto former = versions.before.find(path);
        if (given == nullptr || former == given->value || !versions.is_as_set_up(path)) {
            continue;
        }
        if (former) {
            file.replace(*given, fmt::format("{}: {}", key, *former));
        } else {
            file.remove(*given);
        }
    }
}

// Removes the sections and timers that setup has added for the networks. If any network was changed
// later, all sections stay, because their priorities are relative to each other.
void restore_networks(line_editor& file, const conf_versions& versions,
                      const std::vector<unsigned>& ring_links) {
    std::vector<std::string> added;
    for (const unsigned link : corosync::network_links(versions.now, ring_links)) {
        const auto prefix = fmt::format("totem.interface.{}.", link);
        if (versions.now.values(prefix) != versions.with.values(prefix)) {
            return;
        }
        added.push_back(prefix);
    }
    for (const auto& prefix : added) {
        if (versions.before.values(prefix).empty()) {
            file.remove_sections(prefix);
        }
        for (const auto& item : versions.now.items) {
            if (item.path.starts_with(prefix) && !versions.before.find(item.path)) {
                file.remove(item);
            }
        }
    }
}

void remove_device(line_editor& file, const conf_versions& versions) {
    file.remove_sections("quorum.device.");
    // An expected_votes beside a device includes the votes of the device.
    if (const auto* const expected = file.find("quorum.expected_votes")) {
        file.remove(*expected);
    }
    // With a different number of nodes, two_node or expected_votes could give two partitions
    // quorum.
    if (!versions.has_same_size() || versions.before.has_our_device()) {
        return;
    }
    for (const auto* const key : keys_without_device) {
        const auto path = fmt::format("quorum.{}", key);
        if (const auto former = versions.before.find(path); former && !versions.now.find(path)) {
            file.add_after(file.place_in("quorum"), fmt::format("{}: {}", key, *former));
        }
    }
}

}  // namespace

std::string edited(std::string_view text, const corosync::corosync_conf& conf,
                   const conf_change& change) {
    line_editor file(text, conf);
    if (change.ring_link) {
        const auto* const place = &place_in_totem(file);
        const auto& timers = change.timers;
        add_addresses(file, conf, change);
        raise(file, *place, "token", timers.token_ms);
        // Corosync calculates the consensus timeout, unless the file sets it.
        if (file.find("totem.consensus") != nullptr && timers.join_ms != 0) {
            raise(file, *place, "consensus", needed_consensus_ms(conf, timers.token_ms));
        }
        raise(file, *place, "token_retransmits_before_loss_const",
              timers.token_retransmits_before_loss);
        raise(file, *place, "join", timers.join_ms);
        add_network_timers(file, conf, change);
        add_interface(file, *place, *change.ring_link, 1, timers.ring_ping_interval_ms,
                      timers.ring_ping_timeout_ms, timers.pong_count);
    }
    if (change.device) {
        add_device(file, *change.device);
    }
    return file.text();
}

std::uint64_t version_of(const corosync::corosync_conf& conf) {
    return std::strtoull(conf.find("totem.config_version").value_or("0").c_str(), nullptr, 10);
}

std::string with_version(std::string_view text, const std::string& path, std::uint64_t version) {
    const auto conf = corosync::parse_corosync_conf(text, path);
    line_editor file(text, conf);
    const auto* const given = file.find("totem.config_version");
    if (given == nullptr) {
        return std::string(text);
    }
    file.replace(*given, fmt::format("config_version: {}", version));
    return file.text();
}

std::string with_value(std::string_view text, const std::string& path, const std::string& key,
                       const std::optional<std::string>& value) {
    // Between two edits, the nodes may differ in their links.
    const auto conf = corosync::parse_conf_text(text, path);
    line_editor file(text, conf);
    const auto section = key.substr(0, key.rfind('.'));
    const auto line = key.substr(section.size() + 1) + ": " + value.value_or("");
    const auto* const given = file.find(key);
    if (given != nullptr && value) {
        file.replace(*given, line);
    } else if (given != nullptr) {
        conf.values(section + ".").size() == 1 ? file.remove_sections(key) : file.remove(*given);
    } else if (value && file.has_any(section + ".")) {
        file.add_after(file.place_in(section), line);
    } else if (value) {
        const bool is_link = section.starts_with("totem.interface.");
        const auto& place = is_link ? place_in_totem(file) : file.place_in("quorum");
        file.add_after(place, is_link ? "interface {" : "device {");
        if (is_link && !key.ends_with(".linknumber")) {
            file.add_after(place, fmt::format("    linknumber: {}", section.back()));
        }
        file.add_after(place, "    " + line);
        file.add_after(place, "}");
    }
    return file.text();
}

std::string without_device(std::string_view text, const corosync::corosync_conf& conf,
                           const conf_record& record) {
    line_editor file(text, conf);
    remove_device(file, versions_of(conf, record));
    return file.text();
}

std::string undone(std::string_view text, const corosync::corosync_conf& conf,
                   const std::vector<unsigned>& ring_links, bool with_device,
                   const conf_record& record) {
    const auto versions = versions_of(conf, record);
    line_editor file(text, conf);
    for (const auto link : ring_links) {
        file.remove_sections(fmt::format("totem.interface.{}.", link));
        const auto address = fmt::format(".ring{}_addr", link);
        for (const auto& item : conf.items) {
            if (item.path.starts_with("nodelist.") && item.path.ends_with(address)) {
                file.remove(item);
            }
        }
    }
    restore_totem(file, versions);
    restore_networks(file, versions, ring_links);
    if (with_device && conf.has_our_device()) {
        remove_device(file, versions);
    }
    // pcs rewrites the layout and drops comments. The former text has them.
    const auto rest = file.text();
    const bool is_as_before = without_version(corosync::parse_corosync_conf(rest, conf.path)) ==
                                  without_version(versions.before) &&
                              std::ranges::includes(comments_of(record.before), comments_of(rest));
    return is_as_before ? record.before : rest;
}

}  // namespace diskhb::cli
