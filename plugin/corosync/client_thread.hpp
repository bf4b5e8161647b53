// SPDX-License-Identifier: BSD-3-Clause
// Starts a thread that may run the handlers of a connection.
#pragma once

#include <pthread.h>

#include <cstddef>
#include <thread>
#include <utility>

namespace diskhb::corosync {

// Corosync's libraries copy each dispatched message into a 1 MiB buffer on the stack
// (IPC_DISPATCH_SIZE, lib/util.h). Threads of a daemon that locks its memory have smaller stacks.
// Not for two callers at once, since it changes the default size for a moment.
template <class Function>
std::thread start_client_thread(Function function) {
    constexpr std::size_t stack_bytes = std::size_t{2} << 20;
    pthread_attr_t usual;
    pthread_attr_t larger;
    std::size_t usual_bytes = 0;
    if (pthread_getattr_default_np(&usual) != 0 || pthread_getattr_default_np(&larger) != 0) {
        return std::thread(std::move(function));
    }
    (void)pthread_attr_getstacksize(&usual, &usual_bytes);
    if (usual_bytes < stack_bytes && pthread_attr_setstacksize(&larger, stack_bytes) == 0) {
        (void)pthread_setattr_default_np(&larger);
    }
    std::thread thread(std::move(function));
    (void)pthread_setattr_default_np(&usual);
    (void)pthread_attr_destroy(&usual);
    (void)pthread_attr_destroy(&larger);
    return thread;
}

}  // namespace diskhb::corosync
