// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/cluster_config.hpp"

#include <fmt/format.h>
#include <sched.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <boost/algorithm/string/trim.hpp>
#include <filesystem>
#include <sstream>

#include "base/printable.hpp"
#include "plugin/config/host_list.hpp"
#include "plugin/config/suggestion.hpp"

namespace diskhb::daemon {

namespace {

// sun_path has 108 bytes, one of them for the final NUL (unix(7)).
constexpr std::size_t socket_path_bytes_max = 107;
constexpr std::size_t key_parts_max = 32;

// The library names neither the key nor the usual causes. Leaves out the value, which may be
// secret.
std::string syntax_error_text(std::string_view text, const toml::parse_error& error) {
    std::istringstream lines{std::string(text)};
    std::string line;
    for (auto number = error.source().begin.line; number != 0; --number) {
        std::getline(lines, line);
    }
    std::string reason(error.description());
    const auto equals = std::min(line.find_first_of("=\"'"), line.size());
    const auto value = line[equals] == '=' ? boost::trim_copy(line.substr(equals + 1)) : "";
    const auto is_in_line = [&](const char* quote) { return line.contains(quote); };
    if (std::ranges::any_of(std::array{"“", "”", "„", "‘", "’"}, is_in_line)) {
        reason += "; replace typographic quotes by straight quotes (\")";
    } else if (!value.empty() && value.find_first_of("\"'{0123456789") != 0) {
        reason += "; write text in straight quotes (\"), and a switch as true or false";
    }
    return value.empty() ? reason : boost::trim_copy(line.substr(0, equals)) + ": " + reason;
}

bool had_seal_record(unsigned link) {
    static const auto records = [] {
        std::array<bool, corosync::link_count_max> found{};
        for (unsigned each = 0; each < found.size(); ++each) {
            found.at(each) = has_seal_record(each);
        }
        return found;
    }();
    return link < records.size() && records.at(link);
}

}  // namespace

std::string seal_record_path(unsigned link) {
    return fmt::format("/var/lib/diskhb/sealed-link-{}", link);
}

bool has_seal_record(unsigned link) { return access(seal_record_path(link).c_str(), F_OK) == 0; }

bool is_loop_device(const std::string& path) {
    struct stat facts{};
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
    return {&corosync::read_corosync_conf,
            &corosync::read_host_identity,
            &net::resolve,
            static_cast<unsigned>(processors),
            is_loop_device,
            had_seal_record};
}

std::string read_text(const std::string& path) {
    return corosync::read_config_file(path, path == config_path_default ? not_set_up_text : "");
}

void refuse_deep_keys(std::string_view text, const std::string& path) {
    std::size_t parts = 1;
    std::string_view end;  // of the string or comment that is being skipped
    for (std::size_t at = 0; at < text.size(); ++at) {
        const auto rest = text.substr(at);
        const auto repeats = std::min(rest.substr(0, 5).find_first_not_of(rest[0]),
                                      std::min<std::size_t>(rest.size(), 5));
        if ((rest[0] == '\n' && end.size() < 3) || (end.empty() && rest[0] == ',')) {
            parts = 1;
            end = {};
        } else if (!end.empty() && rest.starts_with(end)) {
            at += end.size() == 3 ? repeats - 1 : 0;  // the string itself may end in two quotes
            end = {};
        } else if (!end.empty()) {
            const bool is_escape = end[0] == '"' && rest[0] == '\\';
            at += static_cast<std::size_t>(is_escape);
        } else if (rest[0] == '"' || rest[0] == '\'' || rest[0] == '#') {
            end = rest[0] == '#' ? "\n" : rest.substr(0, repeats < 3 ? 1 : 3);
            at += end.size() - 1;
        } else if (text[at] == '.' && ++parts > key_parts_max) {
            throw setup_error(
                exit_config,
                fmt::format("{}:{}: a key may have at most {} parts", path,
                            std::ranges::count(text.substr(0, at), '\n') + 1, key_parts_max));
        }
    }
}

toml::table parse_toml(std::string_view text, const std::string& path) {
    refuse_deep_keys(text, path);
    toml::table root;
    try {
        root = toml::parse(text, path);
    } catch (const toml::parse_error& error) {
        throw setup_error(exit_config,
                          fmt::format("{}:{}:{}: {}", path, error.source().begin.line,
                                      error.source().begin.column, syntax_error_text(text, error)));
    }
    const std::vector<std::string> known = {"corosync", "control", "process", "ring",   "route",
                                            "quorum",   "paths",   "seal",    "cluster"};
    for (const auto& [key, node] : root) {
        if (!std::ranges::contains(known, key.str())) {
            top_of(root, path)
                .fail(key,
                      "is not a valid table; valid tables are [corosync], [cluster], [control], "
                      "[process], "
                      "[paths], [seal], [[ring]], [[route]] and [quorum]" +
                          config::suggestion(key, known));
        }
    }
    return root;
}

std::string corosync_path_in(const toml::table& root, const std::string& path) {
    auto section = top_of(root, path).section("corosync");
    auto conf_path = section.text("conf").value_or("/etc/corosync/corosync.conf");
    section.refuse_unknown_keys();
    return config::has_host_list(root) ? path : conf_path;
}

std::string key_file_of(const std::string& path) {
    return std::filesystem::path(path).replace_filename("key").string();
}

volume_key key_in(const toml::table& root, const std::string& path, bool was_sealed) {
    auto section = top_of(root, path).section("seal");
    const bool is_required = section.boolean("required", was_sealed);
    section.refuse_unknown_keys();
    return {key_file_of(path), "", !is_required};
}

bool were_rings_sealed(const toml::table& root, const link_question& was_sealed) {
    std::size_t at = 0;
    while (root["ring"][at] && was_sealed(root["ring"][at]["link"].value_or(0U))) {
        ++at;
    }
    return at != 0 && !root["ring"][at];
}

corosync::corosync_conf read_cluster(const toml::table& root, const std::string& path,
                                     const host_questions& host) {
    const auto conf_path = corosync_path_in(root, path);
    auto conf = config::has_host_list(root) ? config::host_list_in(root, path)
                                            : host.corosync_conf(conf_path);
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
                        "its IP addresses matches the name or the first address of a node there",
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

void refuse_invisible(const std::string& path, const std::vector<std::string>& volumes) {
    for (const auto& volume : volumes) {
        const char* const what = volume.ends_with(' ')       ? "ends with a blank"
                                 : volume.contains("\u00a0") ? "has a no-break space"
                                 : printable(volume) != volume
                                     ? "has a tab or another invisible character, shown as ?"
                                     : nullptr;
        if (what != nullptr && access(volume.c_str(), F_OK) != 0) {
            throw setup_error(
                exit_config,
                fmt::format("{}: the volume \"{}\" is missing, and its path {}; remove that", path,
                            printable(volume), what));
        }
    }
}

std::string for_this_host(const std::string& message) {
    return access(corosync::proxmox_master_path, F_OK) == 0 ? corosync::naming_master(message)
                                                            : message;
}

}  // namespace diskhb::daemon
