// SPDX-License-Identifier: BSD-3-Clause
// corosync.conf, and the editor with which `diskhb setup` changes it.
#include <algorithm>
#include <filesystem>
#include <set>

#include "base/content_of.hpp"
#include "plugin/plan/conf_edit.hpp"
#include "plugin/setup/conf_agreement.hpp"
#include "support/source_path.hpp"
#include "target.hpp"

namespace diskhb::fuzz {
namespace {

using conf = corosync::corosync_conf;

// nullopt if `step` refuses the file, with a message that ends like this.
template <class Step>
auto unless_refused(const Step& step, std::string_view end = "run this again")
    -> std::optional<decltype(step())> {
    try {
        return step();
    } catch (const setup_error& error) {
        const std::string_view text = error.what();
        require(
            error.exit_code() == exit_config && text.starts_with("file:") && !text.contains('\n'),
            "a refusal is one line that names the file");
        require(text.ends_with(end), error.what());
        return std::nullopt;
    }
}

std::optional<conf> parsed(std::string_view text) {
    return unless_refused([&] { return corosync::parse_corosync_conf(text, "file"); }, "");
}

std::vector<buffer> sample_confs() {
    std::set<std::filesystem::path> paths;  // sorted, so that each run is the same
    for (const auto* const folder : {"tests/admin/corosync_confs", "ha-configs/examples"}) {
        for (const auto& entry :
             std::filesystem::recursive_directory_iterator(source_path(folder))) {
            paths.insert(entry.path());
        }
    }
    std::vector<buffer> all;
    for (const auto& path : paths) {
        if (path.extension() == ".conf" && content_of(path).contains("totem")) {
            all.push_back(copy_of(content_of(path)));
        }
    }
    return all;
}

}  // namespace

namespace corosync_conf {

void test(input bytes) {
    const auto text = text_of(bytes);
    const auto found = parsed(text);
    if (!found) {
        return;
    }
    require(found->nodes.size() <= corosync::node_count_max, "the nodes fit on a volume");
    for (const auto& node : found->nodes) {
        require(node.node_id != 0 && found->find_node(node.node_id) == &node, "ids are unique");
    }
    unsigned line = 0;
    for (const auto& item : found->items) {
        require(std::exchange(line, item.line) < item.line, "each item has a line of its own");
    }
    const auto again = parsed("# a comment\n" + std::string(text) + "\n");
    require(again && again->values() == found->values(), "comments and empty lines mean nothing");
}

std::vector<buffer> seeds() { return sample_confs(); }

}  // namespace corosync_conf

namespace conf_edit {

// Parses what the editor has made of `before`.
conf result_of(const std::string& text, const conf& before) {
    auto after = parsed(text);
    if (!after) {
        std::fputs(text.c_str(), stderr);
    }
    require(after.has_value(), "an edited file parses");
    const auto other = setup::foreign_difference(before, *after, {0, 1, 2, 3, 4, 5, 6, 7});
    // Without nodes, no ring appears that would explain its timers. The set-up refuses such a file.
    require(other.empty() || before.nodes.empty(),
            ("only the keys of the set-up change, and not " + other).c_str());
    return std::move(*after);
}

bool is_used(const conf& file, unsigned link) {
    return std::ranges::any_of(file.nodes,
                               [&](const auto& node) { return !node.ring_address[link].empty(); });
}

void check_removal(const std::string& text, const conf& with, unsigned link,
                   const cli::conf_record& record) {
    if (const auto rest =
            unless_refused([&] { return undone(text, with, {link}, true, record); })) {
        const auto after = result_of(*rest, with);
        require(!is_used(after, link) && !after.has_our_device(), "ring and device are gone");
    }
}

void check_setup(const std::string& text, const conf& before, unsigned link) {
    cli::conf_change change{link, {}, {link}, corosync::needed_timers(before, {900, 9000}), {}};
    for (const auto& node : before.nodes) {
        change.ring_addrs[node.node_id] = "10.9.1." + std::to_string(node.node_id);
    }
    if (before.values("quorum.device.").empty()) {
        change.device = {1, 5000, 15000};
    }
    const auto with = unless_refused([&] { return edited(text, before, change); });
    if (!with) {
        return;
    }
    const auto after = result_of(*with, before);
    for (const auto& node : after.nodes) {
        require(node.ring_address[link] == change.ring_addrs.at(node.node_id), "the ring is there");
    }
    for (const auto* const key : {"totem.token", "totem.join", "totem.consensus"}) {
        require(after.number(key) >= before.number(key), "no timeout is lowered");
    }
    require(after.number("totem.token").value_or(0) >= change.timers.token_ms, "the token lasts");
    if (change.device) {
        require(after.has_our_device(), "the device is there");
        require(!after.find("quorum.two_node") && !after.find("quorum.expected_votes"),
                "nothing is left that excludes a device");
    }
    check_removal(*with, after, link, {text, *with});
}

// An added line has the indent of its neighbour, which must leave room for it.
bool has_long_line(std::string_view text) {
    for (std::size_t at = 0, end = 0; at < text.size(); at = end + 1) {
        end = std::min(text.find('\n', at), text.size());
        if (end - at > 400) {
            return true;
        }
    }
    return false;
}

void test(input bytes) {
    const std::string text(text_of(bytes));
    const auto before = has_long_line(text) ? std::nullopt : parsed(text);
    if (!before) {
        return;
    }
    if (before->find("totem.config_version")) {
        if (const auto next = unless_refused([&] { return cli::with_version(text, "file", 77); })) {
            require(cli::version_of(result_of(*next, *before)) == 77, "the version is set");
        }
    }
    if (is_used(*before, 1)) {
        check_removal(text, *before, 1, {text, text});
    }
    if (const unsigned link = is_used(*before, 1) ? 3 : 1; !is_used(*before, link)) {
        check_setup(text, *before, link);
    }
}

std::vector<buffer> seeds() { return sample_confs(); }

}  // namespace conf_edit
}  // namespace diskhb::fuzz
