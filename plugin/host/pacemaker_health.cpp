// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/pacemaker_health.hpp"

#include <fmt/format.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <string_view>
#include <utility>
#include <vector>

#include "plugin/host/xml_tags.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {

namespace {

constexpr std::size_t output_bytes_max = 8 << 20;
constexpr int timeout_s = 5;

// Exit codes of the shell and timeout(1), and CRM_EX_DISCONNECT from crm_mon(8).
constexpr int not_installed = 127;
constexpr int out_of_time = 124;
constexpr int killed = 137;
constexpr int not_connected = 102;

}  // namespace

std::string problem_in(const std::string& crm_mon_xml) {
    std::vector<std::string> problems;
    for (const auto& tag : tags_of(crm_mon_xml, "resource")) {
        for (const auto& [state, words] :
             {std::pair("failed", "has failed"), std::pair("blocked", "is blocked")}) {
            if (attribute(tag, state) == "true") {
                problems.push_back(
                    fmt::format("resource {} {}", printable(attribute(tag, "id")), words));
            }
        }
    }
    for (const auto& tag : tags_of(crm_mon_xml, "node")) {
        if (attribute(tag, "unclean") == "true") {
            problems.push_back(
                fmt::format("node {} is waiting to be fenced", printable(attribute(tag, "name"))));
        }
    }
    std::sort(problems.begin(), problems.end());
    problems.erase(std::unique(problems.begin(), problems.end()), problems.end());
    return fmt::format("{}", fmt::join(problems, ", "));
}

pacemaker_health health_of(int exit_code, const std::string& crm_mon_xml) {
    switch (exit_code) {
        case 0:
            break;
        case not_installed:
            return {answer::yes, "is not installed here"};
        case not_connected:
            return {answer::yes, "is not running here"};
        case out_of_time:
        case killed:
            return {answer::unknown,
                    fmt::format(
                        "crm_mon did not respond within {} s: cannot check for failed resources",
                        timeout_s)};
        default:
            return {answer::unknown,
                    fmt::format("crm_mon exited with code {}: cannot check for failed resources",
                                exit_code)};
    }
    if (crm_mon_xml.find("<summary>") == std::string::npos) {
        return {answer::unknown, "crm_mon printed no status: cannot check for failed resources"};
    }
    const auto problem = problem_in(crm_mon_xml);
    return problem.empty()
               ? pacemaker_health{answer::yes, "no failed resources"}
               : pacemaker_health{
                     answer::no,
                     problem +
                         "; fix this before a drill (crm_resource --cleanup clears old failures)"};
}

pacemaker_health ask_pacemaker_health() {
    const auto command = fmt::format(
        "exec timeout -k 1 {} crm_mon --one-shot --output-as=xml 2>/dev/null", timeout_s);
    std::FILE* const pipe = popen(command.c_str(), "re");
    if (pipe == nullptr) {
        return {answer::unknown, "crm_mon could not be started"};
    }
    std::string xml;
    std::array<char, 4096> buffer{};
    std::size_t count = 0;
    while (xml.size() < output_bytes_max &&
           (count = std::fread(buffer.data(), 1, buffer.size(), pipe)) > 0) {
        xml.append(buffer.data(), count);
    }
    const int status = pclose(pipe);
    return health_of(WIFEXITED(status) ? WEXITSTATUS(status) : killed, xml);
}

}  // namespace diskhb::cli
