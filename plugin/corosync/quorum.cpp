// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/quorum.hpp"

#include <utility>

namespace diskhb::corosync {
namespace {

void on_quorum(quorum_handle_t handle, std::uint32_t is_quorate, quorum_ring_id ring,
               std::uint32_t count, const std::uint32_t* node_ids) noexcept {
    const void* context = nullptr;
    if (::quorum_context_get(handle, &context) == CS_OK && context != nullptr) {
        static_cast<const quorum::handlers*>(context)->on_quorum(
            is_quorate != 0, {ring.nodeid, ring.seq}, {node_ids, count});
    }
}

}  // namespace

quorum::quorum(boost::asio::io_context& context, handlers to)
    : connection(context, {::quorum_fd_get, ::quorum_dispatch, ::quorum_finalize}, to.on_lost),
      handlers_(std::move(to)) {}

error_code quorum::connect() {
    quorum_model_v1_data_t model{};
    model.model = QUORUM_MODEL_V1;
    model.quorum_notify_fn = on_quorum;
    std::uint32_t type = 0;
    // The cast is necessary, because the library takes a pointer to the struct's first member.
    return open(::quorum_model_initialize, model.model,
                reinterpret_cast<quorum_model_data_t*>(&model), &type, &handlers_);
}

error_code quorum::track() {
    const error_code error = watch();
    return error ? error : call(::quorum_trackstart, unsigned{CS_TRACK_CURRENT | CS_TRACK_CHANGES});
}

result<quorum_state> quorum::state() {
    const auto quorate = ask<int>(::quorum_getquorate);
    if (!quorate) {
        return quorate.error();
    }
    return *quorate != 0 ? quorum_state::quorate : quorum_state::inquorate;
}

}  // namespace diskhb::corosync
