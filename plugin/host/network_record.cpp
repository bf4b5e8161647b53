// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/network_record.hpp"

#include <fmt/core.h>

#include <filesystem>
#include <sstream>

#include "base/clock.hpp"
#include "base/content_of.hpp"
#include "plugin/host/file.hpp"

namespace diskhb::daemon {

namespace {

constexpr const char* network_file = "diskhbd.network";
constexpr const char* pacemaker_file = "pacemaker.state";
// Longer than the calls to a Pacemaker that is slow.
constexpr std::chrono::seconds pacemaker_lifetime{20};

std::string record_path(const std::string& socket, const char* name) {
    return std::filesystem::path(socket).replace_filename(name);
}

std::chrono::seconds age_of(std::uint64_t written_ns) {
    return std::chrono::seconds((system_clock().now_ns() - written_ns) / std::nano::den);
}

std::string delete_record(const std::string& path) {
    std::error_code error;
    std::filesystem::remove(path, error);
    return error ? fmt::format("{}: {}", path, error.message()) : "";
}

}  // namespace

network_record read_network_record(const std::string& socket) {
    network_record record;
    std::uint64_t written_ns = 0;
    std::istringstream words(content_of(record_path(socket, network_file)));
    words >> record.is_cut_off >> record.takes_over >> record.had_gateway >> record.has_left >>
        record.had_network >> record.alone_since_ns >> written_ns;
    const bool is_valid =
        words && record.alone_since_ns >= 0 && age_of(written_ns) < network_record::lifetime;
    words >> record.gives_up >> record.serves_nodes_alone;  // version 0.3.0 writes neither
    return is_valid ? record : network_record();
}

std::string write_network_record(const std::string& socket, const network_record& record) {
    return cli::write_record(
        record_path(socket, network_file),
        fmt::format("{:d} {:d} {:d} {:d} {:d} {} {} {:d} {:d}", record.is_cut_off,
                    record.takes_over, record.had_gateway, record.has_left, record.had_network,
                    record.alone_since_ns, system_clock().now_ns(), record.gives_up,
                    record.serves_nodes_alone));
}

std::string roles_path(const std::string& socket) { return record_path(socket, "diskhbd.roles"); }

std::optional<rules::node_roles> read_roles(const std::string& socket) {
    using rules::node_role;
    rules::node_roles seen;
    std::uint64_t written_ns = 0;
    std::uint32_t deadline_s = 0;
    std::istringstream words(content_of(roles_path(socket)));
    if (!(words >> written_ns >> seen.own_id >> deadline_s)) {
        return std::nullopt;
    }
    seen.deadline = std::chrono::seconds(deadline_s);
    for (std::uint32_t node_id = 0, role = 0;
         words >> node_id >> role && role <= static_cast<unsigned>(node_role::recovering);) {
        seen.roles[node_id] = static_cast<node_role>(role);
    }
    if (const auto age = age_of(written_ns); age >= 2 * roles_renewal) {
        const bool lasts = gives_up(seen.of(seen.own_id)) && age < network_record::lifetime;
        seen.roles = {{seen.own_id, lasts ? node_role::recovering : node_role::apart}};
    }
    return seen;
}

std::string write_roles(const std::string& socket, const std::optional<rules::node_roles>& seen) {
    const auto path = roles_path(socket);
    if (!seen) {
        return delete_record(path);
    }
    auto line =
        fmt::format("{} {} {}", system_clock().now_ns(), seen->own_id, seen->deadline.count());
    for (const auto& [node_id, role] : seen->roles) {
        line += fmt::format(" {} {}", node_id, static_cast<unsigned>(role));
    }
    return cli::write_record(path, line);
}

rules::manager_state read_pacemaker_state(const std::string& socket) {
    using enum rules::manager_state;
    std::uint64_t written_ns = 0;
    unsigned state = 0;
    std::istringstream words(content_of(record_path(socket, pacemaker_file)));
    if (!(words >> written_ns >> state)) {
        return none;
    }
    if (age_of(written_ns) >= pacemaker_lifetime) {
        return pacemaker_silent;
    }
    return state == static_cast<unsigned>(pacemaker_settled) ? pacemaker_settled : pacemaker_busy;
}

std::string write_pacemaker_state(const std::string& socket, rules::manager_state state) {
    const auto path = record_path(socket, pacemaker_file);
    if (state == rules::manager_state::none) {
        return delete_record(path);
    }
    return cli::write_record(
        path, fmt::format("{} {}", system_clock().now_ns(), static_cast<unsigned>(state)));
}

}  // namespace diskhb::daemon
