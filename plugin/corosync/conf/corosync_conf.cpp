// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/conf/corosync_conf.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <cerrno>
#include <cstring>

#include "base/content_of.hpp"
#include "base/owned_fd.hpp"
#include "plugin/corosync/conf/conf_text.hpp"

namespace diskhb::corosync {

namespace {

// Defaults from exec/totemconfig.c.
constexpr std::uint32_t token_ms_default = 3000;
constexpr std::uint32_t token_coefficient_ms_default = 650;
constexpr std::uint32_t retransmits_before_loss_default = 4;
constexpr std::uint32_t join_ms_default = 50;
constexpr std::uint32_t pong_count_default = 2;

constexpr std::size_t file_bytes_max = 1 << 20;

// If a path occurs more than once, the last value wins, as in Corosync's map.
const conf_item* item_at(const corosync_conf& conf, std::string_view path) {
    const auto found =
        std::ranges::find(conf.items.rbegin(), conf.items.rend(), path, &conf_item::path);
    return found == conf.items.rend() ? nullptr : &*found;
}

// Returns `fallback` if the value is missing or 0: for most totem values, 0 means "not set".
std::uint32_t number_or(const corosync_conf& conf, std::string_view path, std::uint32_t fallback,
                        std::uint32_t maximum = UINT32_MAX) {
    const auto value = conf.number(path, maximum).value_or(0);
    return value == 0 ? fallback : value;
}

// Throws if the value is not one of the allowed words.
std::string word_or(const corosync_conf& conf, std::string_view path, std::string fallback,
                    std::initializer_list<std::string_view> allowed) {
    const auto* item = item_at(conf, path);
    if (item != nullptr && !std::ranges::contains(allowed, item->value)) {
        throw_conf_error(conf.path, item->line,
                         fmt::format("Value of key \"{}\" is \"{}\", expected one of: {}",
                                     item->path, item->value, fmt::join(allowed, ", ")));
    }
    return item == nullptr ? std::move(fallback) : item->value;
}

void read_nodes(corosync_conf& conf) {
    for (std::size_t index = 0; index < conf.nodes.size(); ++index) {
        auto& node = conf.nodes[index];
        const auto section = fmt::format("nodelist.node.{}.", index);
        node.name = conf.find(section + "name").value_or("");
        node.node_id = conf.number(section + "nodeid").value_or(0);
        node.votes = conf.number(section + "quorum_votes").value_or(1);
        for (std::size_t link = 0; link < link_count_max; ++link) {
            node.ring_address[link] =
                conf.find(fmt::format("{}ring{}_addr", section, link)).value_or("");
        }
    }
}

void check_nodes(const corosync_conf& conf) {
    const bool is_knet = conf.find("totem.transport").value_or("knet") == "knet";
    for (const auto& node : conf.nodes) {
        if (node.node_id == 0) {
            throw_conf_error(conf.path, node.line,
                             is_knet ? "Knet requires an explicit nodeid for this node"
                                     : "diskhb needs a nodeid for this node; add the one that "
                                       "corosync-quorumtool shows");
        }
        if (is_knet && node.node_id > node_id_max) {
            throw_conf_error(conf.path, node.line,
                             fmt::format("Knet requires nodeid to be less than {}, but {} was "
                                         "given",
                                         node_id_max + 1, node.node_id));
        }
        if (conf.find_node(node.node_id) != &node) {
            throw_conf_error(conf.path, node.line,
                             fmt::format("Nodeid {} appears twice", node.node_id));
        }
    }
}

net::ip_preference preference_of(const std::string& ip_version) {
    using enum net::ip_preference;
    return ip_version == "ipv4"     ? v4_only
           : ip_version == "ipv6"   ? v6_only
           : ip_version == "ipv4-6" ? v4_first
                                    : v6_first;
}

std::ptrdiff_t nodes_on(const corosync_conf& conf, std::size_t link) {
    return std::ranges::count_if(
        conf.nodes, [&](const conf_node& node) { return !node.ring_address[link].empty(); });
}

// The token timeout grows with the number of nodes that have an address on link 0
// (totem_volatile_config_read).
void read_token(const corosync_conf& conf, totem_values& totem) {
    totem.token_ms = number_or(conf, "totem.token", token_ms_default);
    totem.token_coefficient_ms =
        conf.number("totem.token_coefficient").value_or(token_coefficient_ms_default);
    const auto on_link_0 = static_cast<std::uint32_t>(nodes_on(conf, 0));
    if (on_link_0 > 2) {
        totem.token_ms += (on_link_0 - 2) * totem.token_coefficient_ms;
    }
}

totem_values read_totem(const corosync_conf& conf) {
    totem_values totem;
    totem.cluster_name = conf.find("totem.cluster_name").value_or("");
    totem.transport = word_or(conf, "totem.transport", "knet", {"knet", "udp", "udpu"});
    totem.link_mode = word_or(conf, "totem.link_mode", "passive", {"passive", "active", "rr"});
    totem.ip_version = preference_of(
        word_or(conf, "totem.ip_version", "ipv6-4", {"ipv4", "ipv6", "ipv6-4", "ipv4-6"}));
    read_token(conf, totem);
    totem.token_retransmits_before_loss = number_or(
        conf, "totem.token_retransmits_before_loss_const", retransmits_before_loss_default);
    const auto retransmit = totem.token_ms / (totem.token_retransmits_before_loss + 0.2);
    totem.token_retransmit_ms =
        number_or(conf, "totem.token_retransmit", static_cast<std::uint32_t>(retransmit));
    // Corosync subtracts 1000 / HZ, which is 10 ms.
    const auto hold = std::max(0.0, totem.token_retransmit_ms * 0.8 - 10);
    totem.hold_ms = number_or(conf, "totem.hold", static_cast<std::uint32_t>(hold));
    totem.join_ms = number_or(conf, "totem.join", join_ms_default);
    const auto consensus = std::min<double>(1.2 * totem.token_ms, UINT32_MAX);
    totem.consensus_ms = number_or(conf, "totem.consensus", static_cast<std::uint32_t>(consensus));
    totem.knet_mtu_bytes = number_or(conf, "totem.knet_mtu", 0);
    return totem;
}

knet_link read_link(const corosync_conf& conf, std::size_t number, std::uint32_t token_ms) {
    const auto key = [&](const char* name) {
        return fmt::format("totem.interface.{}.{}", number, name);
    };
    knet_link link;
    link.port = static_cast<std::uint16_t>(number_or(
        conf, key("mcastport"), default_port + static_cast<std::uint32_t>(number), 65535));
    // Corosync takes 0 for 1, so no link can rank below the default.
    link.priority = static_cast<std::uint8_t>(
        std::max(1U, number_or(conf, key("knet_link_priority"), 1, UINT8_MAX)));
    link.transport = word_or(conf, key("knet_transport"), "udp", {"udp", "sctp"});
    link.pong_count = number_or(conf, key("knet_pong_count"), pong_count_default);
    link.ping_timeout_ms = number_or(conf, key("knet_ping_timeout"), token_ms / link.pong_count);
    link.ping_interval_ms =
        number_or(conf, key("knet_ping_interval"),
                  static_cast<std::uint32_t>(token_ms / (std::uint64_t{link.pong_count} * 2)));
    link.timers_given = conf.find(key("knet_ping_timeout")) && conf.find(key("knet_ping_interval"));
    link.configured = !conf.values(key("")).empty() || nodes_on(conf, number) != 0;
    return link;
}

}  // namespace

void set_crypto(totem_values& totem, const std::map<std::string, std::string>& given,
                bool is_enforced) {
    const auto value_or = [&](const char* key, const char* otherwise) {
        const auto found = given.find(key);
        return found == given.end() ? std::string(otherwise) : found->second;
    };
    const bool is_on = value_or("totem.secauth", is_enforced ? "on" : "off") == "on";
    totem.crypto_cipher = value_or("totem.crypto_cipher", is_on ? "aes256" : "none");
    totem.crypto_hash = value_or("totem.crypto_hash", is_on ? "sha256" : "none");
}

// `corosync -v` prints this word among its features. The program is read instead of run, so that
// the daemons start no process for it.
bool is_encryption_enforced() {
    static const bool is_enforced = [] {
        auto program = content_of("/usr/local/sbin/corosync");
        program = program.empty() ? content_of("/usr/sbin/corosync") : program;
        return program.contains(" enforce_encryption");
    }();
    return is_enforced;
}

std::uint32_t totem_values::hash_bytes() const noexcept {
    constexpr std::pair<std::string_view, std::uint32_t> sizes[] = {
        {"md5", 16}, {"sha1", 20}, {"sha256", 32}, {"sha384", 48}, {"sha512", 64}};
    for (const auto& [name, bytes] : sizes) {
        if (name == crypto_hash) {
            return bytes;
        }
    }
    return 0;
}

std::optional<std::string> corosync_conf::find(std::string_view item_path) const {
    const auto* item = item_at(*this, item_path);
    return item == nullptr ? std::nullopt : std::optional(item->value);
}

std::optional<std::uint32_t> corosync_conf::number(std::string_view item_path,
                                                   std::uint32_t maximum) const {
    const auto* item = item_at(*this, item_path);
    return item == nullptr ? std::nullopt : std::optional(number_of(*item, path, maximum));
}

std::map<std::string, std::string> corosync_conf::values(std::string_view prefix) const {
    std::map<std::string, std::string> found;
    for (const auto& item : items) {
        if (item.path.starts_with(prefix) &&
            !(item.path.ends_with(".quorum_votes") && item.value == "1")) {
            found[item.path] = item.value;
        }
    }
    return found;
}

const conf_node* corosync_conf::find_node(std::uint32_t node_id) const noexcept {
    const auto found = std::ranges::find(nodes, node_id, &conf_node::node_id);
    return found == nodes.end() ? nullptr : &*found;
}

corosync_conf parse_corosync_conf(std::string_view text, const std::string& path,
                                  bool is_encryption_enforced) {
    auto conf = parse_conf_text(text, path);
    read_nodes(conf);
    check_nodes(conf);
    conf.totem = read_totem(conf);
    for (std::size_t number = 0; number < link_count_max; ++number) {
        conf.links[number] = read_link(conf, number, conf.totem.token_ms);
    }
    set_crypto(conf.totem, conf.values("totem."), is_encryption_enforced);
    return conf;
}

std::string read_config_file(const std::string& path, const char* if_missing) {
    // Without O_NONBLOCK, opening a pipe would wait for a writer.
    const owned_fd file(open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
    struct stat facts{};
    ssize_t size =
        file && fstat(file.get(), &facts) == 0 && fcntl(file.get(), F_SETFL, 0) == 0 ? 1 : -1;
    std::string text;
    for (std::array<char, 4096> part{}; size > 0 && text.size() <= file_bytes_max;) {
        size = TEMP_FAILURE_RETRY(read(file.get(), part.data(), part.size()));
        text.append(part.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
    }
    if (const int error = errno; size < 0) {
        throw setup_error(error == EACCES || error == EPERM ? exit_permission : exit_config,
                          fmt::format("{}: cannot be read: {}{}", path, std::strerror(error),
                                      error == ENOENT ? if_missing : ""));
    }
    if (text.size() > file_bytes_max) {
        throw setup_error(exit_config,
                          path + ": is larger than 1 MiB, the limit for a configuration file");
    }
    if (text.empty() && S_ISFIFO(facts.st_mode)) {
        throw setup_error(exit_config, path + ": is a pipe that nothing writes to; name a file");
    }
    if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff")) {
        throw setup_error(exit_config, path + ": is in UTF-16; save it as UTF-8");
    }
    return text;
}

corosync_conf read_corosync_conf(const std::string& path) {
    return parse_corosync_conf(
        read_config_file(path, "; diskhb reads the nodes and their addresses from it"), path,
        is_encryption_enforced());
}

std::string naming_master(std::string message) {
    const std::string master = proxmox_master_path;
    if (!message.contains(master)) {
        boost::replace_all(message, "/etc/corosync/corosync.conf:", master + ":");
        boost::replace_all(message, "in corosync.conf", "in " + master);
    }
    return message;
}

}  // namespace diskhb::corosync
