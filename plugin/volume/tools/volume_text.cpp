// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/tools/volume_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <charconv>
#include <ctime>

#include "format/features.hpp"
#include "format/program_version.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {

namespace {

control::nullable<std::string> version_if_any(std::uint64_t version) {
    return version == 0 ? control::nullable<std::string>() : format::version_text(version);
}

std::string statement_text(const format::node_statement& statement) {
    if (statement.program_version == 0) {
        return "reports no version";
    }
    const auto names = format::feature_names(statement.features);
    std::string text =
        fmt::format("diskhb {}, features: {}", format::version_text(statement.program_version),
                    names.empty() ? std::string("none") : fmt::format("{}", fmt::join(names, " ")));
    const auto interval = [&](const char* what, std::uint32_t interval_us) {
        if (interval_us != 0) {
            text += fmt::format(", {} every {} ms", what, interval_us / 1000.0);
        }
    };
    interval("writes", statement.write_interval_us);
    interval("reads", statement.poll_interval_us);
    return text;
}

}  // namespace

control::superblock_output output_of(const format::superblock& content) {
    const auto& geometry = content.geometry;
    return {printable(content.cluster_name),
            format::to_string(content.volume_uuid),
            time_text(content.formatted_at_s),
            content.version,
            geometry.block_bytes,
            geometry.slots,
            geometry.log_bytes,
            geometry.volume_bytes,
            version_if_any(content.program_version),
            bits_text(content.compatible_features),
            bits_text(content.read_only_features),
            bits_text(content.incompatible_features),
            content.seal_kind,
            content.seal_key_id,
            content.unknown_records};
}

control::statement_output output_of(const format::node_statement& statement) {
    return {version_if_any(statement.program_version), bits_text(statement.features),
            statement.write_interval_us, statement.poll_interval_us, bits_text(statement.digest)};
}

std::string statement_lines(const format::node_statement& statement,
                            std::uint32_t unknown_records) {
    auto text = "    " + statement_text(statement) + "\n";
    if (unknown_records > 0) {
        text += fmt::format("    {} records of types unknown to this version of diskhb\n",
                            unknown_records);
    }
    return text;
}

std::string no_block_line(std::uint32_t node_id, const boost::system::error_code& error) {
    return fmt::format("node {:<3}  {}\n", node_id,
                       !error                       ? "reserved, never seen"
                       : error == errc::empty_block ? "never seen"
                       : error == errc::key_missing
                           ? "intact, and sealed"
                           : in_colour(colour::bad, volume::block_state_text(error)));
}

std::string unused_slots_line(std::size_t count) {
    return count == 0 ? "" : fmt::format("{} slots never used\n", count);
}

std::string incarnation_text(std::uint64_t incarnation) { return bits_text(incarnation); }

std::string bits_text(std::uint64_t bits) { return fmt::format("{:016x}", bits); }

std::string time_text(std::uint64_t seconds) {
    const auto when = static_cast<std::time_t>(seconds);
    std::tm parts{};
    if (gmtime_r(&when, &parts) == nullptr) {
        return "unknown";
    }
    std::array<char, 64> text{};
    const std::size_t length =
        std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%SZ", &parts);
    return {text.data(), length};
}

std::uint32_t node_named(const std::string& word,
                         const std::map<std::uint32_t, std::string>& names) {
    for (const auto& [node_id, name] : names) {
        if (name == word && !name.empty()) {
            return node_id;
        }
    }
    std::uint32_t id = 0;
    const char* const end = word.data() + word.size();
    return std::from_chars(word.data(), end, id).ptr == end ? id : 0;
}

}  // namespace diskhb::cli
