// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/cmap.hpp"

#include <cstddef>
#include <cstdlib>
#include <memory>
#include <string_view>
#include <utility>

namespace diskhb::corosync {
namespace {

void on_change(cmap_handle_t, cmap_track_handle_t, std::int32_t, const char* key, cmap_notify_value,
               cmap_notify_value, void* user_data) noexcept {
    const auto* const to = static_cast<const cmap::handlers*>(user_data);
    if (to->on_change) {
        to->on_change(key);
    }
}

// If a flooded Corosync turns down the choice of the map, libcmap leaves the connection open.
cs_error_t initialize(cmap_handle_t* handle, cmap_map_t map) noexcept {
    const cs_error_t error = ::cmap_initialize_map(handle, map);
    if (error == CS_ERR_TRY_AGAIN) {
        (void)::cmap_finalize(*handle);
    }
    return error;
}

// A key may be missing, or have another type.
bool is_failure(const error_code& error) {
    return error && error != to_error(CS_ERR_NOT_EXIST) && error != to_error(CS_ERR_INVALID_PARAM);
}

}  // namespace

cmap::cmap(boost::asio::io_context& context, handlers to)
    : connection(context, {::cmap_fd_get, ::cmap_dispatch, ::cmap_finalize}, to.on_lost),
      handlers_(std::move(to)) {}

error_code cmap::connect(cmap_map_t map) { return open(initialize, map); }

result<std::string> cmap::text(const std::string& key) {
    const auto value = ask<char*>(::cmap_get_string, key.c_str());
    if (!value) {
        return value.error();
    }
    const std::unique_ptr<char, decltype(&std::free)> owner(*value, &std::free);
    return std::string(*value);
}

result<std::uint64_t> cmap::number(const std::string& key) {
    std::size_t bytes = 0;
    const auto type = ask<cmap_value_types_t>(::cmap_get, key.c_str(), nullptr, &bytes);
    if (!type) {
        return type.error();
    }
    // Boost 1.78 converts no result into another.
    const auto widened = [](const auto& narrow) -> result<std::uint64_t> {
        if (!narrow) {
            return narrow.error();
        }
        return std::uint64_t{*narrow};
    };
    switch (*type) {
        case CMAP_VALUETYPE_UINT8:
            return widened(ask<std::uint8_t>(::cmap_get_uint8, key.c_str()));
        case CMAP_VALUETYPE_UINT16:
            return widened(ask<std::uint16_t>(::cmap_get_uint16, key.c_str()));
        case CMAP_VALUETYPE_UINT32:
            return widened(ask<std::uint32_t>(::cmap_get_uint32, key.c_str()));
        case CMAP_VALUETYPE_UINT64:
            return ask<std::uint64_t>(::cmap_get_uint64, key.c_str());
        default:
            return to_error(CS_ERR_INVALID_PARAM);
    }
}

result<std::map<std::string, cmap_value_types_t>> cmap::keys(const std::string& prefix) {
    const auto iterator = ask<cmap_iter_handle_t>(::cmap_iter_init, prefix.c_str());
    if (!iterator) {
        return iterator.error();
    }
    std::map<std::string, cmap_value_types_t> found;
    char key[CMAP_KEYNAME_MAXLEN + 1];
    std::size_t bytes = 0;
    cmap_value_types_t type{};
    error_code error;
    while (!(error = call(::cmap_iter_next, *iterator, key, &bytes, &type))) {
        found[key] = type;
    }
    (void)call(::cmap_iter_finalize, *iterator);
    if (error != to_error(CS_ERR_NO_SECTIONS)) {
        return error;
    }
    return found;
}

result<std::map<std::string, std::string>> cmap::values(const std::string& prefix) {
    const auto types = keys(prefix);
    if (!types) {
        return types.error();
    }
    const auto digits = [this](const std::string& key) -> result<std::string> {
        const auto value = number(key);
        return value ? result<std::string>(std::to_string(*value)) : value.error();
    };
    std::map<std::string, std::string> found;
    for (const auto& [key, type] : *types) {
        if (auto value = type == CMAP_VALUETYPE_STRING ? text(key) : digits(key); value) {
            found[key] = std::move(*value);
        } else if (is_failure(value.error())) {
            return value.error();
        }
    }
    return found;
}

result<std::vector<listed_node>> cmap::nodes() {
    const auto types = keys("nodelist.node.");
    if (!types) {
        return types.error();
    }
    constexpr std::string_view id_suffix = ".nodeid";
    std::vector<listed_node> found;
    error_code failure;
    const auto has = [&failure](const error_code& error) {
        failure = is_failure(error) ? error : failure;
        return !error;
    };
    for (const auto& [key, type] : *types) {
        listed_node node;
        if (!failure && key.ends_with(id_suffix) &&
            has(call(::cmap_get_uint32, key.c_str(), &node.node_id))) {
            const auto path = key.substr(0, key.size() - id_suffix.size());
            if (auto name = text(path + ".name"); name) {
                node.name = std::move(*name);
            } else {
                has(name.error());
            }
            has(call(::cmap_get_uint32, (path + ".quorum_votes").c_str(), &node.votes));
            found.push_back(std::move(node));
        }
    }
    if (failure) {
        return failure;
    }
    return found;
}

error_code cmap::track(const std::string& prefix) {
    if (const error_code error = watch()) {  // all prefixes share one descriptor
        return error;
    }
    cmap_track_handle_t track = 0;
    return call(::cmap_track_add, prefix.c_str(),
                CMAP_TRACK_ADD | CMAP_TRACK_DELETE | CMAP_TRACK_MODIFY | CMAP_TRACK_PREFIX,
                on_change, &handlers_, &track);
}

}  // namespace diskhb::corosync
