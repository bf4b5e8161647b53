// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/held_requests.hpp"

#include <dlfcn.h>
#include <qb/qbipcc.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <thread>
#include <utility>

namespace diskhb::corosync {
namespace {

// Corosync marks a connection that it does not read with 2. By default, libqb heeds only 1.
constexpr std::uint32_t all_marks = 2;
// A full send queue also stops the reading, and leaves only short gaps. So the pause begins small.
constexpr std::chrono::microseconds first_pause{200};
constexpr std::chrono::microseconds longest_pause{50'000};

bool& is_urgent_here() noexcept {
    thread_local bool is_urgent = false;
    return is_urgent;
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
    static const auto of_libqb =
        reinterpret_cast<decltype(&qb_ipcc_sendv_recv)>(::dlsym(RTLD_NEXT, "qb_ipcc_sendv_recv"));
    if (is_urgent_here()) {
        return of_libqb(c, iov, iov_len, msg_ptr, msg_len, ms_timeout);
    }
    (void)::qb_ipcc_fc_enable_max_set(c, all_marks);
    for (auto pause = first_pause;; pause = std::min(pause * 9 / 8, longest_pause)) {
        const ssize_t outcome = of_libqb(c, iov, iov_len, msg_ptr, msg_len, ms_timeout);
        if (outcome != -EAGAIN) {
            return outcome;
        }
        // The mark outlives a Corosync that was killed.
        if (::qb_ipcc_is_connected(c) == 0) {
            return -ENOTCONN;
        }
        std::this_thread::sleep_for(pause);
    }
}
