// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/votequorum.hpp"

#include <mutex>
#include <utility>

namespace diskhb::corosync {
namespace {

// The library has one table of handles for all threads, and libqb does not lock it (lib/hdb.c).
std::mutex votequorum_table_mutex;

cs_error_t finalize_under_lock(votequorum_handle_t handle) {
    const std::lock_guard lock(votequorum_table_mutex);
    return ::votequorum_finalize(handle);
}

// Returns the context that connect() passed to the library.
const votequorum::handlers* votequorum_handlers(votequorum_handle_t handle) noexcept {
    void* context = nullptr;
    return ::votequorum_context_get(handle, &context) == CS_OK
               ? static_cast<const votequorum::handlers*>(context)
               : nullptr;
}

void on_nodelist(votequorum_handle_t handle, std::uint64_t, votequorum_ring_id_t ring,
                 std::uint32_t count, std::uint32_t* node_ids) noexcept {
    const votequorum::handlers* const to = votequorum_handlers(handle);
    if (to != nullptr && to->on_nodelist) {
        to->on_nodelist({ring.nodeid, ring.seq}, {node_ids, count});
    }
}

void on_quorum(votequorum_handle_t handle, std::uint64_t, std::uint32_t is_quorate, std::uint32_t,
               votequorum_node_t*) noexcept {
    const votequorum::handlers* const to = votequorum_handlers(handle);
    if (to != nullptr && to->on_quorum) {
        to->on_quorum(is_quorate != 0);
    }
}

}  // namespace

votequorum::votequorum(boost::asio::io_context& context, handlers to)
    : connection(context, {::votequorum_fd_get, ::votequorum_dispatch, finalize_under_lock, true},
                 to.on_lost),
      handlers_(std::move(to)) {}

error_code votequorum::connect() {
    close();  // takes the lock itself
    votequorum_callbacks_t callbacks{};
    callbacks.votequorum_nodelist_notify_fn = on_nodelist;
    callbacks.votequorum_quorum_notify_fn = on_quorum;
    const std::lock_guard lock(votequorum_table_mutex);
    const error_code error = open(::votequorum_initialize, &callbacks);
    return error ? error : call(::votequorum_context_set, &handlers_);
}

error_code votequorum::track() {
    const error_code error = watch();
    return error ? error : call(::votequorum_trackstart, 0U, unsigned{CS_TRACK_CHANGES});
}

result<votequorum_info> votequorum::info(std::uint32_t node_id) {
    // votequorum_getinfo() takes VOTEQUORUM_QDEVICE_NODEID (0) to mean this node.
    return ask<votequorum_info>(::votequorum_getinfo, node_id);
}

error_code votequorum::register_device(const std::string& name) {
    return call(::votequorum_qdevice_register, name.c_str());
}

error_code votequorum::poll_device(const std::string& name, bool cast_vote,
                                   const membership_id& ring) {
    return call(::votequorum_qdevice_poll, name.c_str(), cast_vote ? 1U : 0U,
                votequorum_ring_id_t{.nodeid = ring.node_id, .seq = ring.sequence});
}

error_code votequorum::rename_device(const std::string& name, const std::string& new_name) {
    return call(::votequorum_qdevice_update, name.c_str(), new_name.c_str());
}

error_code votequorum::unregister_device(const std::string& name) {
    return call(::votequorum_qdevice_unregister, name.c_str());
}

}  // namespace diskhb::corosync
