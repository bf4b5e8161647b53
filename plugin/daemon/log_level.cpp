// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/log_level.hpp"

#include <spdlog/logger.h>
#include <unistd.h>

#include "plugin/config/cluster_config.hpp"
#include "plugin/config/log_config.hpp"

namespace diskhb::daemon {
namespace {

bool keep_level(spdlog::logger& log, const setup_error& problem) {
    log.warn("the log level stays as it is: {}", problem.what());
    return false;
}

}  // namespace

bool take_log_level(spdlog::logger& log, const toml::table& root, const std::string& path) try {
    auto section = top_of(root, path).section("process");
    const bool is_debug = config::wants_debug_messages(section);
    if (is_debug == log.should_log(spdlog::level::debug)) {
        return false;
    }
    log.set_level(is_debug ? spdlog::level::debug : spdlog::level::info);
    log.info("the log level is now {}", is_debug ? "debug" : "info");
    return true;
} catch (const setup_error& problem) {
    return keep_level(log, problem);
}

bool read_log_level(spdlog::logger& log, const std::string& path) try {
    const bool exists = access(path.c_str(), F_OK) == 0;
    return take_log_level(log, parse_toml(exists ? read_text(path) : "", path), path);
} catch (const setup_error& problem) {
    return keep_level(log, problem);
}

}  // namespace diskhb::daemon
