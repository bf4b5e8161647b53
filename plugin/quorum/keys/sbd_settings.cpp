// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/keys/sbd_settings.hpp"

#include <algorithm>
#include <array>
#include <boost/algorithm/string/case_conv.hpp>
#include <boost/endian/conversion.hpp>
#include <charconv>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string_view>

#include "base/content_of.hpp"

namespace diskhb::quorumd {
namespace {

using std::chrono::milliseconds;

// The last value of NAME=value in the settings, without quotes, as systemd reads such files.
std::optional<std::string> value_of(const std::string& settings, std::string_view name) {
    std::optional<std::string> value;
    std::istringstream lines(settings);
    for (std::string line; std::getline(lines, line);) {
        const auto equals = line.find('=');
        std::string key;
        std::istringstream(line.substr(0, equals)) >> key;
        if (equals != std::string::npos && key == name) {
            value = line.substr(equals + 1);
            std::erase_if(*value, [](char c) { return c == '"' || c == '\'' || c == '\r'; });
        }
    }
    return value;
}

bool is_sbd_used() {
    // SBD is used if it is running, or if systemd starts it together with Corosync.
    std::error_code ignored;
    return std::filesystem::exists("/run/sbd.pid", ignored) ||
           std::filesystem::exists("/etc/systemd/system/corosync.service.requires/sbd.service",
                                   ignored);
}

}  // namespace

milliseconds pacemaker_time(std::string text) {
    std::erase_if(text, [](char c) { return c == ' ' || c == '\t' || c == '\r'; });
    boost::to_lower(text);
    std::int64_t number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number);
    number = std::min<std::int64_t>(number, UINT32_MAX);
    const auto unit = std::min(text.size(), text.find_first_not_of("0123456789."));
    constexpr std::array<std::pair<std::string_view, std::int64_t>, 4> units_ms = {
        {{"ms", 1}, {"m", 60'000}, {"h", 3'600'000}, {"s", 1000}}};
    for (const auto& [name, factor] : units_ms) {
        if (text.compare(unit, name.size(), name) == 0) {
            return milliseconds(number * factor);
        }
    }
    return milliseconds(unit == text.size() ? number * 1000 : 0);
}

std::string sbd_settings() {
    if (!is_sbd_used()) {
        return {};
    }
    // Debian uses /etc/default/sbd; SUSE and Red Hat use /etc/sysconfig/sbd.
    const bool is_debian = std::ifstream("/etc/default/sbd").is_open();
    return "# sbd\n" + content_of(is_debian ? "/etc/default/sbd" : "/etc/sysconfig/sbd");
}

std::vector<std::string> sbd_devices(const std::string& settings) {
    std::vector<std::string> devices;
    std::istringstream names(value_of(settings, "SBD_DEVICE").value_or(""));
    for (std::string name; std::getline(names, name, ';');) {
        std::erase_if(name, [](char c) { return c == ' ' || c == '\t'; });
        if (!name.empty()) {
            devices.push_back(name);
        }
    }
    std::istringstream options(value_of(settings, "SBD_OPTS").value_or(""));
    for (std::string word; options >> word;) {
        if (word == "-d" && options >> word) {
            devices.push_back(word);
        } else if (word.starts_with("-d/")) {
            devices.push_back(word.substr(2));
        }
    }
    return devices;
}

std::optional<milliseconds> watchdog_of(const std::string& settings) {
    if (settings.empty() || !sbd_devices(settings).empty()) {
        return std::nullopt;
    }
    // SBD uses its default timeout if the variable is unset or empty.
    const std::string value = value_of(settings, "SBD_WATCHDOG_TIMEOUT").value_or("");
    const auto timeout = value.empty() ? milliseconds(5000) : pacemaker_time(value);
    return timeout == milliseconds(0) ? std::nullopt : std::optional(timeout);
}

std::optional<milliseconds> watchdog_in_header(std::span<const std::byte> sector) {
    constexpr std::string_view magic = "SBD_SBD_";
    constexpr std::size_t watchdog_offset = 16;  // after the magic, two bytes and sector_size
    constexpr std::size_t bytes = 4;             // big-endian
    if (sector.size() < watchdog_offset + bytes ||
        std::memcmp(sector.data(), magic.data(), magic.size()) != 0) {
        return std::nullopt;
    }
    return std::chrono::seconds(boost::endian::load_big_u32(
        reinterpret_cast<const unsigned char*>(&sector[watchdog_offset])));
}

}  // namespace diskhb::quorumd
