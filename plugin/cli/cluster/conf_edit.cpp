// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/cluster/conf_edit.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <sstream>
#include <vector>

namespace diskhb::cli {

namespace {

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
        auto& place = lines_.at(item.line - 1);
        place.after += indent_of(item) + line + carriage_return_ + "\n";
    }
    void replace(const corosync::conf_item& item, const std::string& line) {
        lines_.at(item.line - 1).text = indent_of(item) + line + carriage_return_;
    }
    void remove(const corosync::conf_item& item) { lines_.at(item.line - 1).is_removed = true; }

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

void add_interface(line_editor& file, const corosync::conf_item& after, unsigned link,
                   unsigned priority, std::uint32_t interval_ms, std::uint32_t timeout_ms,
                   std::uint32_t pong_count) {
    if (file.has_any(fmt::format("totem.interface.{}.", link))) {
        return;
    }
    file.add_after(after, "interface {");
    for (const auto& [key, value] : {std::pair<const char*, std::uint32_t>("linknumber", link),
                                     {"knet_link_priority", priority},
                                     {"knet_ping_interval", interval_ms},
                                     {"knet_ping_timeout", timeout_ms},
                                     {"knet_pong_count", pong_count}}) {
        file.add_after(after, fmt::format("    {}: {}", key, value));
    }
    file.add_after(after, "}");
}

// Sets `key` in the totem section to at least `value`. Keeps a higher value that is already in the
// file.
void raise(line_editor& file, const corosync::conf_item& after, const std::string& key,
           std::uint32_t value) {
    const auto* const given = file.find("totem." + key);
    if (given == nullptr) {
        file.add_after(after, fmt::format("{}: {}", key, value));
        return;
    }
    std::uint32_t present = 0;
    const auto& text = given->value;
    (void)std::from_chars(text.data(), text.data() + text.size(), present);
    if (present < value) {
        file.replace(*given, fmt::format("{}: {}", key, value));
    }
}

void add_device(line_editor& file, const device_values& device) {
    const auto& provider = file.place_in("quorum");
    // Corosync rejects these options together with a quorum device (exec/votequorum.c), except
    // expected_votes. That one is removed because it omits the device's votes; without it, Corosync
    // computes the total itself.
    for (const auto* const key :
         {"two_node", "auto_tie_breaker", "last_man_standing", "last_man_standing_window",
          "allow_downscale", "expected_votes"}) {
        if (const auto* const given = file.find(fmt::format("quorum.{}", key)); given != nullptr) {
            file.remove(*given);
        }
    }
    file.add_after(provider, "device {");
    file.add_after(provider, "    model: disk");
    file.add_after(provider, fmt::format("    votes: {}", device.votes));
    file.add_after(provider, fmt::format("    timeout: {}", device.timeout_ms));
    file.add_after(provider, fmt::format("    sync_timeout: {}", device.sync_timeout_ms));
    file.add_after(provider, "}");
}

}  // namespace

std::uint32_t needed_consensus_ms(const corosync::corosync_conf& conf, std::uint32_t token_ms) {
    const auto more_nodes = std::max<std::size_t>(conf.nodes.size(), 2) - 2;
    const auto effective_ms = std::max<std::uint64_t>(
        token_ms + more_nodes * conf.totem.token_coefficient_ms, conf.totem.token_ms);
    return static_cast<std::uint32_t>((effective_ms * 6 + 4) / 5);
}

std::string edited(std::string_view text, const corosync::corosync_conf& conf,
                   const conf_change& change) {
    line_editor file(text, conf);
    if (change.ring_link) {
        const auto* const name = file.find("totem.cluster_name");
        const auto* const place = name != nullptr ? name : &file.place_in("totem");
        const auto& timers = change.timers;
        add_addresses(file, conf, change);
        raise(file, *place, "token", timers.token_ms);
        // Corosync calculates the consensus timeout, unless the file sets it.
        if (file.find("totem.consensus") != nullptr) {
            raise(file, *place, "consensus", needed_consensus_ms(conf, timers.token_ms));
        }
        raise(file, *place, "token_retransmits_before_loss_const",
              timers.token_retransmits_before_loss);
        raise(file, *place, "join", timers.join_ms);
        // The other links are networks. If one already has an interface section, add_interface()
        // changes nothing.
        for (unsigned link = 0; link < conf.links.size(); ++link) {
            if (conf.links[link].configured) {
                add_interface(file, *place, link, 10, timers.network_ping_interval_ms,
                              timers.network_ping_timeout_ms, timers.pong_count);
            }
        }
        add_interface(file, *place, *change.ring_link, 1, timers.ring_ping_interval_ms,
                      timers.ring_ping_timeout_ms, timers.pong_count);
    }
    if (change.device) {
        add_device(file, *change.device);
    }
    return file.text();
}

}  // namespace diskhb::cli
