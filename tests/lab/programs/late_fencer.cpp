// SPDX-License-Identifier: BSD-3-Clause
// A library for LD_PRELOAD. Corosync turns down the first message that Pacemaker's fencer sends
// after a pause. Without it, that happens by chance, to the first message of a new membership.
#include <corosync/cpg.h>
#include <dlfcn.h>

#include <cerrno>
#include <chrono>
#include <string_view>
#include <utility>

extern "C" cs_error_t cpg_mcast_joined(cpg_handle_t handle, cpg_guarantee_t guarantee,
                                       const iovec* iovec, unsigned int iov_len) {
    static auto* const send =
        reinterpret_cast<decltype(cpg_mcast_joined)*>(dlsym(RTLD_NEXT, "cpg_mcast_joined"));
    static auto last = std::chrono::steady_clock::now();
    const auto now = std::chrono::steady_clock::now();
    if (now - std::exchange(last, now) > std::chrono::seconds(3) &&
        std::string_view(program_invocation_short_name) == "pacemaker-fenced") {
        return CS_ERR_TRY_AGAIN;
    }
    return send(handle, guarantee, iovec, iov_len);
}
