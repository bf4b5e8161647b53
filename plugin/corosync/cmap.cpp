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
    switch (*type) {
        case CMAP_VALUETYPE_UINT8:
            return ask<std::uint8_t>(::cmap_get_uint8, key.c_str());
        case CMAP_VALUETYPE_UINT16:
            return ask<std::uint16_t>(::cmap_get_uint16, key.c_str());
        case CMAP_VALUETYPE_UINT32:
            return ask<std::uint32_t>(::cmap_get_uint32, key.c_str());
        case CMAP_VALUETYPE_UINT64:
            return ask<std::uint64_t>(::cmap_get_uint64, key.c_str());
        default:
            return to_error(CS_ERR_INVALID_PARAM);
    }
}

result<std::vector<listed_node>> cmap::nodes() {
    const auto iterator = ask<cmap_iter_handle_t>(::cmap_iter_init, "nodelist.node.");
    if (!iterator) {
        return iterator.error();
    }
    constexpr std::string_view id_suffix = ".nodeid";
    std::vector<listed_node> found;
    char key[CMAP_KEYNAME_MAXLEN + 1];
    std::size_t bytes = 0;
    cmap_value_types_t type{};
    // A key may be missing, or have another type.
    error_code failure;
    const auto has = [&failure](const error_code& error) {
        if (error && error != to_error(CS_ERR_NOT_EXIST) &&
            error != to_error(CS_ERR_INVALID_PARAM) && error != to_error(CS_ERR_NO_SECTIONS)) {
            failure = error;
        }
        return !error;
    };
    while (!failure && has(call(::cmap_iter_next, *iterator, key, &bytes, &type))) {
        listed_node node;
        std::string path = key;
        if (path.ends_with(id_suffix) && has(call(::cmap_get_uint32, key, &node.node_id))) {
            path.resize(path.size() - id_suffix.size());
            if (auto name = text(path + ".name"); name) {
                node.name = std::move(*name);
            } else {
                has(name.error());
            }
            has(call(::cmap_get_uint32, (path + ".quorum_votes").c_str(), &node.votes));
            found.push_back(std::move(node));
        }
    }
    (void)call(::cmap_iter_finalize, *iterator);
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
