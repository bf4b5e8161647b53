// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/command/findings.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "plugin/text/text.hpp"

namespace diskhb::cli {

using severity = finding::severity;

namespace {

std::ptrdiff_t count(std::span<const finding> diagnostics, severity how_bad) noexcept {
    return std::count_if(diagnostics.begin(), diagnostics.end(),
                         [&](const auto& each) { return each.how_bad == how_bad; });
}

}  // namespace

void finding_list::add(finding found) {
    found.text = printable(found.text);
    found.fix = printable(found.fix);
    found.subject = found.subject.empty() ? subject_ : printable(found.subject);
    if (!std::ranges::contains(list_, found.line(), &finding::line)) {
        list_.push_back(std::move(found));
    }
}

void finding_list::add(std::span<const finding> found) {
    std::ranges::for_each(found, [this](const finding& each) { add(each); });
}

std::vector<finding> finding_list::take() {
    std::stable_sort(list_.begin(), list_.end(), [](const auto& left, const auto& right) {
        return left.how_bad < right.how_bad;
    });
    return std::move(list_);
}

bool is_safe(std::span<const finding> diagnostics) noexcept {
    return count(diagnostics, severity::error) + count(diagnostics, severity::unknown) == 0;
}

control::check_output output_of(std::span<const finding> diagnostics) {
    control::check_output output;
    output.safe = is_safe(diagnostics);
    output.unknown = static_cast<std::uint64_t>(count(diagnostics, severity::unknown));
    for (const auto& each : diagnostics) {
        output.findings.push_back(
            {name_of(each.how_bad), each.line(), each.subject, name_of(each.level())});
    }
    return output;
}

std::string findings_text(std::span<const finding> found) {
    std::string text;
    for (const auto& each : found) {
        const auto name = fmt::format("{:<8}", name_of(each.how_bad));
        const bool is_bad = each.how_bad <= severity::unknown;
        text += in_colour(is_bad ? colour::bad : colour::bold, name) + each.line() + "\n";
    }
    return text;
}

std::string findings_text(std::span<const finding> diagnostics, const std::string& if_safe) {
    const auto text = findings_text(diagnostics);
    if (is_safe(diagnostics)) {
        return text + fmt::format("{}: {}\n", in_colour(colour::good, "safe"), if_safe);
    }
    std::vector<std::string> sums;
    if (const auto errors = count(diagnostics, severity::error); errors != 0) {
        sums.push_back(fmt::format("errors to fix: {}", errors));
    }
    if (const auto unknown = count(diagnostics, severity::unknown); unknown != 0) {
        sums.push_back(fmt::format("checks without a result: {}", unknown));
    }
    return text + fmt::format("{}\n", fmt::join(sums, ", "));
}

}  // namespace diskhb::cli
