// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peers/subnet_watch.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <utility>

namespace diskhb::traffic {

namespace {

constexpr unsigned steps_per_survey = 600;
constexpr unsigned steps_per_survey_in_doubt = 100;
constexpr unsigned steps_between_surveys = 5;

}  // namespace

subnet_watch::subnet_watch(const ringd::daemon_config& config, const std::string& record)
    : config_(config), filters_age_(steps_between_surveys) {
    remember(record);
    look_at_host();
    shared_.tell_all();
}

void subnet_watch::take_config() {
    scope_due_in_ = 0;
    look_at_host();
}

void subnet_watch::take_ring_probe(std::uint32_t from, const ringd::peer_probe& probe) {
    const auto pair = shared_.all().find(probe.source);
    if (!probe.is_reply && pair != shared_.all().end() && pair->second.node_id == from &&
        pair->second.source == probe.target) {
        shared_.take_probe(probe.source);
    }
}

subnet_actions subnet_watch::step(const sensor::snapshot& seen, const subnet_input& input,
                                  const std::set<std::uint32_t>& beating,
                                  const std::set<std::uint32_t>& doubted) {
    has_new_doubt_ |= doubted_.empty() && !doubted.empty();
    beating_ = beating;
    doubted_ = doubted;
    if (seen.own->tables && seen.own->tables != host_) {
        host_ = seen.own->tables;
        look_at_host();
    }
    subnet_actions todo;
    if (!host_) {
        return todo;
    }
    has_new_sources_ |= sources_.step();
    const bool had_unknown_tunnel = scope_ && !scope_->unknown_tunnel.empty();
    const bool had_scope = scope_.has_value();
    follow_scope(input, todo);
    if (!scope_) {
        follow_filters(input, todo);
        return todo;
    }
    if (own_.step(doubted.empty())) {
        look_at_host();
    }
    follow_probes(seen);
    guess_subnets(seen);
    const auto due = shared_.step(beating, doubted.empty());
    for (const std::uint32_t node_id : due.tell) {
        todo.lists.emplace_back(node_id, told_).second.asks = shared_.list_of(node_id) == nullptr;
    }
    ask_by_arp(due.ask_by_arp, input, todo);
    todo.record = new_record();
    todo.has_new_verdicts = !had_scope || had_unknown_tunnel == scope_->unknown_tunnel.empty();
    follow_filters(input, todo);
    return todo;
}

void subnet_watch::look_at_host() {
    shared_subnets::surroundings around;
    around.configured = {config_.cluster_addresses.begin(), config_.cluster_addresses.end()};
    std::set<net::ip_address> sources;
    for (const ringd::peer_path& path : config_.peers.paths) {
        if (path.origin == ringd::path_origin::configured) {
            sources.insert(path.source);
            around.configured.insert({path.source, path.address});
        }
    }
    if (host_ && scope_) {
        own_.take(*host_, sources, scope_->left_out);
    }
    follow_sources(sources);
    std::erase_if(interfaces_, [&](const auto& each) { return !sources.contains(each.first); });
    for (const auto& each : host_ ? host_->addresses : std::vector<net::interface_address>()) {
        around.local.insert(each.address);
        if (sources.contains(each.address)) {
            interfaces_[each.address] = each.interface;
        }
    }
    for (const own_subnet& each : own_.all()) {
        interfaces_[each.entry.address] = each.interface;
    }
    for (const corosync::conf_node& node : config_.nodes) {
        around.nodes.insert(node.node_id);
    }
    around.nodes.erase(config_.node_id);
    around.own = own_.all();
    shared_.take_own(std::move(around));
    if (const subnet_list list = own_.list(); std::exchange(told_, list) != list) {
        shared_.tell_all();
    }
}

// `all`: the configured ones.
void subnet_watch::follow_sources(std::set<net::ip_address> all) {
    if (!host_) {
        return;
    }
    std::set<net::ip_address> of_links;
    for (const ringd::peer_path& path : config_.peers.paths) {
        if (path.link) {
            of_links.insert(path.source);
        }
    }
    for (const own_subnet& each : own_.all()) {
        all.insert(each.entry.address);
    }
    sources_.take(*host_, all, of_links);
    has_new_sources_ = true;
}

void subnet_watch::follow_probes(const sensor::snapshot& seen) {
    for (const auto& [address, found] : seen.peers->addresses) {
        const auto pair = shared_.all().find(address);
        if (found.verdict.is_proven && pair != shared_.all().end() &&
            pair->second.source == found.path.source &&
            pair->second.node_id == found.path.node_id) {
            shared_.take_probe(address);
        }
    }
}

// A node without `peers` names no address, and reports a network only if it has clients. So any
// neighbour in a subnet may be that node.
void subnet_watch::guess_subnets(const sensor::snapshot& seen) {
    const bool has_mute_node = std::ranges::any_of(
        beating_, [&](std::uint32_t node_id) { return shared_.list_of(node_id) == nullptr; });
    if (!has_mute_node && guessed_.empty()) {
        return;
    }
    std::set<std::string> configured;
    for (const ringd::peer_path& path : config_.peers.paths) {
        if (path.origin == ringd::path_origin::configured && interfaces_.contains(path.source)) {
            configured.insert(interfaces_.at(path.source));
        }
    }
    const auto former = std::exchange(guessed_, {});
    for (const own_subnet& each : own_.all()) {
        if (each.is_inner || configured.contains(each.interface)) {
            continue;
        }
        const sensor::network_facts* const facts = seen.network(each.interface);
        const bool works = facts != nullptr && facts->has_carrier && !is_lost(facts->view.state) &&
                           (facts->is_lit_elsewhere || !facts->is_shared);
        const auto is_there = [&](const net::neighbour_entry& one) {
            return each.entry.subnet().contains(one.address);
        };
        if (former.contains(each.interface) ||
            (has_mute_node && works &&
             (facts->is_shared || std::ranges::any_of(host_->neighbours, is_there)))) {
            guessed_[each.interface] = !works;
        }
    }
}

void subnet_watch::ask_by_arp(const std::vector<net::ip_address>& addresses,
                              const subnet_input& input, subnet_actions& todo) {
    todo.uses_arp = std::ranges::any_of(
        shared_.all(), [](const auto& each) { return each.second.proof != subnet_proof::probe; });
    for (const auto& [index, who] : input.arp_answers) {
        shared_.take_arp(who.address, who.mac);
    }
    for (const net::ip_address& address : addresses) {
        const own_subnet* const own = own_at(shared_.all().at(address).source);
        if (own != nullptr && own->is_present && own->entry.mac != net::mac_address()) {
            todo.questions.push_back(
                {own->interface_index, {own->entry.address, own->entry.mac}, address});
        }
    }
}

// A fault takes away the routes that show the scope, so it only grows until all is well.
void subnet_watch::follow_scope(const subnet_input& input, subnet_actions& todo) {
    if (auto fresh = input.scope) {
        const bool is_well =
            doubted_.empty() && std::ranges::none_of(host_->links, [&](auto& each) {
                return scope_ && scope_->left_out.contains(each.name) &&
                       !host_->has_carrier(each.index);
            });
        if (scope_ && !is_well) {
            fresh->left_out.merge(std::set(scope_->left_out));
            fresh->unknown_tunnel = scope_->unknown_tunnel;
        }
        scope_ = std::move(fresh);
        look_at_host();
    }
    if (input.is_surveying_scope || (scope_due_in_ != 0 && --scope_due_in_ != 0)) {
        return;
    }
    // At a boot, the volume and the tunnel may come later than diskhbd.
    scope_due_in_ = beating_.empty() || !scope_ ? steps_per_survey / 10 : steps_per_survey;
    auto& links = todo.survey_scope.emplace();
    for (const ringd::peer_path& path : config_.peers.paths) {
        if (path.link) {
            links.insert(path.source);
        }
    }
}

void subnet_watch::follow_filters(const subnet_input& input, subnet_actions& todo) {
    if (input.filters) {
        filters_ = *input.filters;
        todo.has_new_verdicts = true;
    }
    const bool is_due =
        has_new_doubt_ || surveyed_ != config_.peers.paths ||
        filters_age_ >= (doubted_.empty() ? steps_per_survey : steps_per_survey_in_doubt);
    if (++filters_age_ < steps_between_surveys || !is_due || input.is_surveying_filters) {
        return;
    }
    filters_age_ = 0;
    has_new_doubt_ = false;
    surveyed_ = config_.peers.paths;
    auto& asked = todo.survey_filters.emplace();
    for (const ringd::peer_path& path : surveyed_) {
        if (const auto found = interfaces_.find(path.source); found != interfaces_.end()) {
            asked.push_back({path, found->second});
        }
    }
}

const std::vector<ringd::peer_path>& subnet_watch::paths() const {
    if (std::exchange(paths_revision_, shared_.revision()) == shared_.revision()) {
        return paths_;
    }
    paths_.clear();
    for (const auto& [address, pair] : shared_.all()) {
        paths_.push_back({pair.node_id, name_of(pair.node_id), pair.source, address, std::nullopt,
                          pair.proof == subnet_proof::probe ? ringd::path_origin::found
                                                            : ringd::path_origin::candidate});
    }
    return paths_;
}

filter_verdict subnet_watch::verdict_on(const ringd::peer_path& path) const {
    const auto found = filters_.find(path.address);
    if (path.origin == ringd::path_origin::configured) {
        return {"", found == filters_.end() ? "" : found->second.drops};
    }
    if (!scope_ || found == filters_.end()) {
        return {"diskhbd has not examined this host's storage and firewall yet"};
    }
    if (!scope_->unknown_tunnel.empty()) {
        return {fmt::format("it may lie under the tunnel {}, which holds a link of Corosync",
                            scope_->unknown_tunnel)};
    }
    return found->second;
}

std::vector<std::string> subnet_watch::uncovered(bool only_lost) const {
    std::vector<std::string> texts;
    for (const ringd::peer_path& path : paths()) {
        const shared_subnet& pair = shared_.all().at(path.address);
        if (pair.proof == subnet_proof::arp && beating_.contains(pair.node_id) &&
            (!only_lost || pair.is_silent())) {
            texts.push_back(fmt::format(
                "{}: no probe has passed; let both firewalls accept UDP port {} on that subnet",
                text_of(path), config_.peers.port));
        }
    }
    for (const std::uint32_t node_id : beating_) {
        add_uncovered_of(node_id, only_lost, texts);
    }
    return texts;
}

void subnet_watch::add_uncovered_of(std::uint32_t node_id, bool only_lost,
                                    std::vector<std::string>& texts) const {
    if (const subnet_list* const list = shared_.list_of(node_id)) {
        if ((list->is_incomplete || told_.is_incomplete) &&
            (!only_lost || doubted_.contains(node_id))) {
            texts.push_back(fmt::format("further subnets to node {}: a host has more than {}",
                                        node_id, subnets_most));
        }
        return;
    }
    for (const own_subnet& each : own_.all()) {
        const auto guessed = guessed_.find(each.interface);
        const bool is_paired = std::ranges::any_of(shared_.all(), [&](const auto& pair) {
            return pair.second.node_id == node_id && pair.second.source == each.entry.address;
        });
        if (guessed != guessed_.end() && !is_paired && (!only_lost || guessed->second)) {
            texts.push_back(
                fmt::format("{} to node {}: that node names no subnets; set peers = true there",
                            net::to_string(each.entry.subnet()), node_id));
        }
    }
}

std::string subnet_watch::text_of(const ringd::peer_path& path) const {
    const own_subnet* const own = own_at(path.source);
    return fmt::format(
        "{} to node {} ({}) at {}",
        own == nullptr ? net::to_string(path.source) : net::to_string(own->entry.subnet()),
        path.node_id, path.name.empty() ? "-" : path.name, net::to_string(path.address));
}

// Lines of "own ADDRESS BITS INTERFACE", of "probe|arp ADDRESS NODE SOURCE", and of own_sources.
void subnet_watch::remember(const std::string& record) {
    std::istringstream words(record);
    std::string kind;
    std::string first;
    std::string last;
    for (std::uint32_t number = 0; words >> kind >> first >> number >> last;) {
        const auto address = net::parse_ip_address(first);
        const auto source = net::parse_ip_address(last);
        if (!address || !address->is_routable_unicast()) {
            continue;
        }
        if (kind == "own") {
            own_.remember({*address, static_cast<std::uint8_t>(std::min(number, 255U))}, last);
        } else if (kind == "home") {
            sources_.remember_home(*address, last);
        } else if (kind == "gone") {
            sources_.remember_gone(*address);
        } else if (source && source->family == address->family) {
            shared_.remember(*address, {number, *source,
                                        kind == "probe" ? subnet_proof::probe : subnet_proof::arp});
        }
    }
}

std::optional<std::string> subnet_watch::new_record() {
    const bool has_new_pairs =
        std::exchange(written_revision_, shared_.revision()) != shared_.revision();
    if (!std::exchange(has_new_sources_, false) && !has_new_pairs) {
        return std::nullopt;
    }
    std::string text = sources_.record();
    for (const own_subnet& each : own_.all()) {
        text += fmt::format("own {} {} {}\n", net::to_string(each.entry.address),
                            each.entry.prefix_bits, each.interface);
    }
    for (const auto& [address, pair] : shared_.all()) {
        if (pair.proof != subnet_proof::none) {
            text +=
                fmt::format("{} {} {} {}\n", pair.proof == subnet_proof::probe ? "probe" : "arp",
                            net::to_string(address), pair.node_id, net::to_string(pair.source));
        }
    }
    return std::exchange(written_, text) == text ? std::nullopt : std::optional(text);
}

const own_subnet* subnet_watch::own_at(const net::ip_address& address) const {
    const auto found = std::ranges::find_if(
        own_.all(), [&](const own_subnet& each) { return each.entry.address == address; });
    return found == own_.all().end() ? nullptr : &*found;
}

std::string subnet_watch::name_of(std::uint32_t node_id) const {
    const auto found = std::ranges::find(config_.nodes, node_id, &corosync::conf_node::node_id);
    return found == config_.nodes.end() ? "" : found->name;
}

}  // namespace diskhb::traffic
