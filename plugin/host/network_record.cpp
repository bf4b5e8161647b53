// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/network_record.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>
#include <sstream>

#include "base/clock.hpp"
#include "base/content_of.hpp"
#include "plugin/host/file.hpp"

namespace diskhb::host {

namespace {

std::string record_path(const std::string& socket) {
    return std::filesystem::path(socket).replace_filename("diskhbd.network");
}

std::chrono::seconds age_of(std::uint64_t written_ns) {
    return std::chrono::seconds((system_clock().now_ns() - written_ns) / std::nano::den);
}

}  // namespace

// The words keep their places, since programs of version 0.6.0 use the file during an upgrade.
network_record read_network_record(const std::string& socket) {
    network_record record;
    std::uint64_t written_ns = 0;
    std::string unused;
    std::istringstream words(content_of(record_path(socket)));
    words >> record.is_cut_off >> record.takes_over >> unused >> unused >> record.had_network >>
        unused >> written_ns >> unused >> record.serves_nodes_alone >> record.closing_reason >>
        record.closed_for >> unused;
    const bool is_valid = words && age_of(written_ns) < network_record::lifetime;
    for (std::uint32_t node_id = 0; words >> node_id;) {
        record.closed.insert(node_id);
    }
    words.clear();
    words >> unused;
    for (std::string name, address; words >> name >> address;) {
        record.strangers[name] = address;
    }
    return is_valid ? record : network_record();
}

std::string write_network_record(const std::string& socket, const network_record& record) {
    std::string strangers;
    for (const auto& [name, address] : record.strangers) {
        strangers += fmt::format(" {} {}", name, address);
    }
    return cli::write_record(
        record_path(socket),
        fmt::format("{:d} {:d} 0 0 {:d} 0 {} 0 {:d} {} {} {:d} {} seen{}", record.is_cut_off,
                    record.takes_over, record.had_network, system_clock().now_ns(),
                    record.serves_nodes_alone, record.closing_reason, record.closed_for,
                    !record.closed.empty(), fmt::join(record.closed, " "), strangers));
}

}  // namespace diskhb::host
