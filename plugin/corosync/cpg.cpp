// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/cpg.hpp"

#include <sys/uio.h>

#include <utility>
#include <vector>

namespace diskhb::corosync {
namespace {

// Returns the context that connect() passed to the library.
const cpg::handlers* cpg_handlers(cpg_handle_t handle) noexcept {
    void* context = nullptr;
    return ::cpg_context_get(handle, &context) == CS_OK ? static_cast<const cpg::handlers*>(context)
                                                        : nullptr;
}

void on_message(cpg_handle_t handle, const cpg_name*, std::uint32_t node_id, std::uint32_t pid,
                void* message, std::size_t bytes) noexcept {
    if (const auto* const to = cpg_handlers(handle); to != nullptr) {
        to->on_message({node_id, pid}, {static_cast<const std::byte*>(message), bytes});
    }
}

void on_members(cpg_handle_t handle, const cpg_name*, const cpg_address* list, std::size_t count,
                const cpg_address*, std::size_t, const cpg_address*, std::size_t) noexcept {
    if (const auto* const to = cpg_handlers(handle); to != nullptr) {
        std::vector<group_member> members;
        for (const cpg_address& each : std::span(list, count)) {
            members.push_back({each.nodeid, each.pid});
        }
        to->on_members(members);
    }
}

}  // namespace

cpg::cpg(boost::asio::io_context& context, handlers to)
    : connection(context, {::cpg_fd_get, ::cpg_dispatch, ::cpg_finalize}, to.on_lost),
      handlers_(std::move(to)) {}

error_code cpg::connect() {
    cpg_model_v1_data_t model{};
    model.model = CPG_MODEL_V1;
    model.cpg_deliver_fn = on_message;
    model.cpg_confchg_fn = on_members;
    // The cast is necessary, because the library takes a pointer to the struct's first member.
    return open(::cpg_model_initialize, CPG_MODEL_V1, reinterpret_cast<cpg_model_data_t*>(&model),
                &handlers_);
}

error_code cpg::join(const std::string& group) {
    const error_code error = ask_to_join(group);
    return error ? error : watch();
}

error_code cpg::ask_to_join(const std::string& group) {
    cpg_name name{};
    name.length = static_cast<std::uint32_t>(group.copy(name.value, CPG_MAX_NAME_LENGTH - 1));
    return call(::cpg_join, &name);
}

error_code cpg::send(std::span<const std::byte> message) {
    // The const_cast is safe, because the library does not modify the message.
    const iovec part{const_cast<std::byte*>(message.data()), message.size()};
    return call(::cpg_mcast_joined, CPG_TYPE_AGREED, &part, 1U);
}

}  // namespace diskhb::corosync
