// SPDX-License-Identifier: BSD-3-Clause
// A thread without a name of its own shows in top and perf under that of its creator.
#pragma once

#include <pthread.h>

namespace diskhb {

// Linux refuses a name of more than 15 characters.
inline void name_this_thread(const char* name) noexcept {
    (void)pthread_setname_np(pthread_self(), name);
}

}  // namespace diskhb
