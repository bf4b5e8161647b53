// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/held_requests.hpp"

#include <dlfcn.h>
#include <qb/qbipcc.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <thread>
#include <utility>

namespace diskhb::corosync {
namespace {

// Corosync marks a connection that it does not read with 2. By default, libqb heeds only 1.
constexpr std::uint32_t all_marks = 2;
constexpr std::uint32_t usual_marks = 1;
constexpr std::chrono::milliseconds first_pause{1};
constexpr std::chrono::milliseconds longest_pause{50};
constexpr std::size_t probe_bytes = 4096;

bool& is_urgent_here() noexcept {
    thread_local bool is_urgent = false;
    return is_urgent;
}

auto libqb_request() noexcept {
    static const auto function =
        reinterpret_cast<decltype(&qb_ipcc_sendv_recv)>(::dlsym(RTLD_NEXT, "qb_ipcc_sendv_recv"));
    return function;
}

// Sends nothing: libqb looks at the mark before it refuses a request of this size.
bool is_marked(qb_ipcc_connection_t* connection) noexcept {
    const iovec oversized{nullptr, std::numeric_limits<std::int32_t>::max()};
    (void)::qb_ipcc_fc_enable_max_set(connection, all_marks);
    const ssize_t outcome = libqb_request()(connection, &oversized, 1, nullptr, 0, 0);
    (void)::qb_ipcc_fc_enable_max_set(connection, usual_marks);
    return outcome == -EAGAIN;
}

// A full send queue marks all connections, and leaves gaps so short that only a request that is
// already waiting in Corosync meets them. A sync phase does not mark those to votequorum.
bool is_in_sync(qb_ipcc_connection_t* connection) noexcept {
    // The mark outlives a Corosync that was killed.
    if (!is_marked(connection) || ::qb_ipcc_is_connected(connection) == 0) {
        return false;
    }
    thread_local std::unique_ptr<qb_ipcc_connection_t, decltype(&::qb_ipcc_disconnect)> probe(
        nullptr, &::qb_ipcc_disconnect);
    if (::qb_ipcc_is_connected(probe.get()) == 0) {
        probe.reset(::qb_ipcc_connect("votequorum", probe_bytes));
    }
    return probe && !is_marked(probe.get());
}

}  // namespace

request_urgency::request_urgency(bool is_urgent) noexcept
    : was_urgent_(std::exchange(is_urgent_here(), is_urgent)) {}

request_urgency::~request_urgency() { is_urgent_here() = was_urgent_; }

}  // namespace diskhb::corosync

// Corosync's libraries make each request through this function of libqb, and hide the connection
// that has the mark. The dynamic linker prefers the program's definition.
extern "C" [[gnu::visibility("default")]] ssize_t qb_ipcc_sendv_recv(
    qb_ipcc_connection_t* c, const iovec* iov, std::uint32_t iov_len, void* msg_ptr,
    std::size_t msg_len, std::int32_t ms_timeout) {
    using namespace diskhb::corosync;
    for (auto pause = first_pause; !is_urgent_here() && is_in_sync(c);
         pause = std::min(2 * pause, longest_pause)) {
        std::this_thread::sleep_for(pause);
    }
    return libqb_request()(c, iov, iov_len, msg_ptr, msg_len, ms_timeout);
}
