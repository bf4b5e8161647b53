// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/cluster_config.hpp"

#include <fmt/format.h>
#include <sched.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>

namespace diskhb::daemon {

namespace {

// sun_path has 108 bytes, one of them for the final NUL (unix(7)).
constexpr std::size_t socket_path_bytes_max = 107;
constexpr std::array<std::string_view, 7> known_tables = {"corosync", "control", "process", "ring",
                                                          "route",    "quorum",  "paths"};

}  // namespace

bool is_loop_device(const std::string& path) {
    struct stat facts {};
    if (stat(path.c_str(), &facts) != 0 || !S_ISBLK(facts.st_mode)) {
        return false;
    }
    // A partition has another major number, but its name begins with that of its device.
    const auto link =
        fmt::format("/sys/dev/block/{}:{}", major(facts.st_rdev), minor(facts.st_rdev));
    std::error_code ignored;
    return std::filesystem::read_symlink(link, ignored).filename().string().starts_with("loop");
}

host_questions real_host() {
    cpu_set_t allowed;
    // The call fails only if the host has more processors than the set can hold.
    const int processors =
        sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed) : CPU_SETSIZE;
    return {&corosync::read_corosync_conf, &corosync::read_host_identity, &net::resolve,
            static_cast<unsigned>(processors)};
}

std::string read_text(const std::string& path) {
    errno = 0;
    std::ifstream file(path, std::ios::binary);
    std::string text;
    if (file) {
        text.assign(std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>());
    }
    if (!file || file.bad()) {
        const int error = errno == 0 ? EIO : errno;
        const bool is_new = error == ENOENT && path == config_path_default;
        throw setup_error(error == EACCES || error == EPERM ? exit_permission : exit_config,
                          fmt::format("{}: cannot be read: {}{}", path, std::strerror(error),
                                      is_new ? not_set_up_text : ""));
    }
    return text;
}

toml::table parse_toml(std::string_view text, const std::string& path) {
    toml::table root;
    try {
        root = toml::parse(text, path);
    } catch (const toml::parse_error& error) {
        throw setup_error(exit_config,
                          fmt::format("{}:{}:{}: {}", path, error.source().begin.line,
                                      error.source().begin.column, error.description()));
    }
    for (const auto& [key, node] : root) {
        const auto name = key.str();
        if (std::find(known_tables.begin(), known_tables.end(), name) == known_tables.end()) {
            toml_section(root, "diskhb.toml", path)
                .fail(name,
                      "is not a valid table; valid tables are [corosync], [control], [process], "
                      "[paths], [[ring]], [[route]] and [quorum]");
        }
    }
    return root;
}

const toml::table& sub_table(const toml::table& root, const std::string& path,
                             std::string_view key) {
    static const toml::table empty;
    const auto* node = root.get(key);
    if (node == nullptr) {
        return empty;
    }
    if (!node->is_table()) {
        toml_section(root, "diskhb.toml", path)
            .fail(key, fmt::format("must be a table: [{}]", key));
    }
    return *node->as_table();
}

std::string corosync_path_in(const toml::table& root, const std::string& path) {
    toml_section section(sub_table(root, path, "corosync"), "[corosync]", path);
    auto conf_path = section.text("conf").value_or("/etc/corosync/corosync.conf");
    section.refuse_unknown_keys();
    return conf_path;
}

corosync::corosync_conf read_cluster(const toml::table& root, const std::string& path,
                                     const host_questions& host) {
    const auto conf_path = corosync_path_in(root, path);
    auto conf = host.corosync_conf(conf_path);
    if (conf.totem.cluster_name.empty()) {
        throw setup_error(
            exit_config,
            fmt::format(
                "{}: totem.cluster_name is missing; diskhb identifies its volumes by this name",
                conf_path));
    }
    if (conf.nodes.empty()) {
        throw setup_error(exit_config, fmt::format("{}: nodelist is missing or empty", conf_path));
    }
    return conf;
}

const corosync::conf_node& local_node(const corosync::corosync_conf& conf,
                                      const host_questions& host) {
    const auto identity = host.identity();
    const auto* node = corosync::find_local_node(conf, identity);
    if (node == nullptr) {
        throw not_yet(
            fmt::format("{}: this host is not in the nodelist: neither its name '{}' nor any of "
                        "its IP addresses matches a name or ring0_addr there",
                        conf.path, identity.node_name));
    }
    return *node;
}

std::string read_socket(toml_section& section, const char* fallback) {
    const auto path = section.text("socket").value_or(fallback);
    if (path.front() != '/' || path.size() > socket_path_bytes_max) {
        section.fail("socket", fmt::format("must be an absolute path of at most {} bytes",
                                           socket_path_bytes_max));
    }
    return path;
}

}  // namespace diskhb::daemon
