// SPDX-License-Identifier: BSD-3-Clause
// A mutex for data that real-time threads share with ordinary threads. Its owner inherits the
// priority of the threads that wait for it (pthread_mutexattr_setprotocol(3)), so an ordinary
// thread that gets no processor cannot hold up a real-time thread.
#pragma once

#include <pthread.h>

#include <mutex>

namespace diskhb {

// Derived from std::mutex, because std::condition_variable accepts no other type.
class priority_mutex : public std::mutex {
  public:
    priority_mutex() noexcept {
        pthread_mutexattr_t attributes;
        ::pthread_mutexattr_init(&attributes);
        ::pthread_mutexattr_setprotocol(&attributes, PTHREAD_PRIO_INHERIT);
        // Fails only on a kernel without priority inheritance, and then leaves a plain mutex.
        (void)::pthread_mutex_init(native_handle(), &attributes);
        ::pthread_mutexattr_destroy(&attributes);
    }
};

}  // namespace diskhb
