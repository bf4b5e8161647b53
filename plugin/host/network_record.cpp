// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/network_record.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>
#include <sstream>

#include "base/clock.hpp"
#include "base/content_of.hpp"
#include "plugin/host/file.hpp"

namespace diskhb::daemon {

namespace {

constexpr const char* network_file = "diskhbd.network";

std::string record_path(const std::string& socket, const char* name) {
    return std::filesystem::path(socket).replace_filename(name);
}

std::chrono::seconds age_of(std::uint64_t written_ns) {
    return std::chrono::seconds((system_clock().now_ns() - written_ns) / std::nano::den);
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
    words >> record.closing_reason >> record.closed_for >> record.is_lasting;
    for (std::uint32_t node_id = 0; words >> node_id;) {
        record.closed.insert(node_id);
    }
    return is_valid ? record : network_record();
}

std::string write_network_record(const std::string& socket, const network_record& record) {
    return cli::write_record(
        record_path(socket, network_file),
        fmt::format("{:d} {:d} {:d} {:d} {:d} {} {} {:d} {:d} {} {} {:d} {}", record.is_cut_off,
                    record.takes_over, record.had_gateway, record.has_left, record.had_network,
                    record.alone_since_ns, system_clock().now_ns(), record.gives_up,
                    record.serves_nodes_alone, record.closing_reason, record.closed_for,
                    record.is_lasting, fmt::join(record.closed, " ")));
}

std::string roles_path(const std::string& socket) { return record_path(socket, "diskhbd.roles"); }

}  // namespace diskhb::daemon
