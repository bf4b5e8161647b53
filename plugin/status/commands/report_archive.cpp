// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/commands/report_archive.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/algorithm/hex.hpp>

#include "base/printable.hpp"

namespace diskhb::cli {
namespace {

constexpr std::size_t tar_block_bytes = 512;

// A name that fits into a tar header, and cannot lead out of its folder.
std::string member_name(const std::string& text) {
    auto name = printable(text.substr(0, 70));
    std::ranges::replace(name, '/', '_');
    return name.empty() || name.starts_with('.') ? fmt::format("_{}", name) : name;
}

// A regular file in the ustar format (POSIX, pax(1)).
std::string tar_member(const std::string& folder, const std::string& name,
                       const std::string& content, std::time_t at) {
    std::string member(tar_block_bytes, '\0');
    const auto put = [&](std::size_t offset, std::string_view field) {
        field.copy(&member[offset], field.size());
    };
    put(0, member_name(name));
    put(100, "0000600");  // mode
    put(108, "0000000");  // user
    put(116, "0000000");  // group
    put(124, fmt::format("{:011o}", content.size()));
    put(136, fmt::format("{:011o}", at));
    put(148, "        ");  // the checksum counts itself as blanks
    put(156, "0");         // type
    put(257, "ustar");
    put(263, "00");  // version
    put(345, folder);
    unsigned sum = 0;
    for (const char each : member) {
        sum += static_cast<unsigned char>(each);
    }
    put(148, fmt::format("{:07o}", sum));
    member += content;
    member.resize((member.size() + tar_block_bytes - 1) / tar_block_bytes * tar_block_bytes);
    return member;
}

std::optional<std::string> content_in(const control::report_part& part) {
    try {
        return part.hex ? boost::algorithm::unhex(*part.hex) : part.text;
    } catch (const boost::algorithm::hex_decode_error&) {
        return std::nullopt;
    }
}

}  // namespace

std::string parts_text(const control::report_node& node) {
    std::string text;
    for (const auto& part : node.parts) {
        text += fmt::format("==== {}: {}\n{}\n", part.name, part.source,
                            part.text.value_or(part.hex ? "binary; see the archive\n" : ""));
    }
    return text + missing_text({node});
}

std::string missing_text(const std::vector<control::report_node>& nodes) {
    std::string text;
    const auto add = [&](const std::string& what, const std::string& problem) {
        if (!problem.empty()) {
            text += printable(fmt::format("not collected: {}: {}", what, problem)) + "\n";
        }
    };
    for (const auto& node : nodes) {
        add(node.name, node.problem);
        for (const auto& part : node.parts) {
            add(node.name + "/" + part.name, part.problem);
        }
    }
    return text;
}

std::string report_archive(const std::string& folder,
                           const std::vector<control::report_node>& nodes, std::time_t at) {
    std::string archive;
    std::string summary;
    std::string last_outage;
    std::string sources;
    for (const auto& node : nodes) {
        for (const auto& part : node.parts) {
            const auto content = content_in(part);
            if (!content) {
                continue;
            }
            const auto headline = content->substr(0, content->find('\n'));
            if (part.name == "status.txt" && !content->empty()) {
                summary += printable(fmt::format("{} says: {}", node.name, headline)) + "\n";
            } else if (part.name == "history.txt" && !content->empty()) {
                last_outage = printable(fmt::format("the last outage, from {}/history.txt: {}",
                                                    node.name, headline)) +
                              "\n";
            }
            if (!content->empty() || part.problem.empty()) {
                sources +=
                    printable(fmt::format("{}/{}: {}", node.name, part.name, part.source)) + "\n";
                archive += tar_member(member_name(folder) + "/" + member_name(node.name), part.name,
                                      *content, at);
            }
        }
    }
    summary +=
        last_outage + missing_text(nodes) + "Next, read status.txt and check.txt of each node.\n";
    archive += tar_member(member_name(folder), "sources.txt", sources, at);
    archive += tar_member(member_name(folder), "summary.txt", summary, at);
    archive.append(2 * tar_block_bytes, '\0');
    return archive;
}

}  // namespace diskhb::cli
