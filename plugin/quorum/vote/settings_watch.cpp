// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/vote/settings_watch.hpp"

#include <fmt/format.h>

#include <utility>

#include "plugin/daemon/main_loop.hpp"

namespace diskhb::quorumd {

using corosync::error_code;

namespace {

constexpr const char* nodelist_prefix = "nodelist.";
// The totem settings in force, see cmap_keys(7).
constexpr const char* totem_prefix = "runtime.config.totem.";
// Corosync updates the keys of its settings one by one. Wait this long after a change, so that all
// keys are updated.
constexpr milliseconds settings_pause{200};

bool is_unset(const error_code& error) { return error == corosync::to_error(CS_ERR_NOT_EXIST); }

// Reads a duration in milliseconds; returns `otherwise` if the key is not set.
result<milliseconds> duration_in(corosync::cmap& map, const char* prefix, const char* key,
                                 milliseconds otherwise) {
    const result<std::uint64_t> value = map.number(fmt::format("{}{}", prefix, key));
    if (value) {
        return milliseconds(*value);
    }
    return is_unset(value.error()) ? result<milliseconds>(otherwise) : value.error();
}

}  // namespace

result<device_options> read_device_options(corosync::cmap& map, std::uint32_t votes) {
    device_options settings;
    settings.votes = votes;
    result<std::string> model = map.text(fmt::format("{}model", device_prefix));
    if (model) {
        settings.model = std::move(*model);
    } else if (!is_unset(model.error())) {
        return model.error();
    }
    const auto take = [&](const char* prefix, const char* key, milliseconds& into) {
        const result<milliseconds> found = duration_in(map, prefix, key, into);
        into = found ? *found : into;
        return found ? error_code() : found.error();
    };
    milliseconds token{0};
    for (const error_code& error : {take(device_prefix, "timeout", settings.timeout),
                                    take(device_prefix, "sync_timeout", settings.sync_timeout),
                                    take(totem_prefix, "token", token),
                                    take(totem_prefix, "consensus", settings.consensus)}) {
        if (error) {
            return error;
        }
    }
    settings.detection = token + settings.consensus;
    return settings;
}

settings_watch::settings_watch(boost::asio::io_context& context, listener on_settings)
    : on_settings_(std::move(on_settings)),
      timer_(context),
      cmap_(context, {[this](const std::string&) { read_after(settings_pause); }, {}}),
      votequorum_(context, {}) {
    read_after({});
}

void settings_watch::read_after(milliseconds pause) {
    daemon::run_after(timer_, pause, [this] {
        if (const result<device_options> settings = read()) {
            on_settings_(*settings);
        } else {
            read_after(settings_pause);  // the vote thread reports a lost connection
        }
    });
}

result<device_options> settings_watch::read() {
    if (!is_tracking_) {
        error_code error = votequorum_.connect();
        error = error ? error : cmap_.connect();
        for (const char* const prefix : {device_prefix, nodelist_prefix, totem_prefix}) {
            error = error ? error : cmap_.track(prefix);
        }
        if (error) {
            return error;
        }
        is_tracking_ = true;
    }
    const auto info = votequorum_.info();
    if (!info) {
        return info.error();
    }
    return read_device_options(cmap_, info->qdevice_votes);
}

}  // namespace diskhb::quorumd
