// SPDX-License-Identifier: BSD-3-Clause
// DISKHB_ASSERT checks for programming errors, in release builds too. Never use it to check data
// from a volume, the network or a file: bad data must not terminate the process.
#pragma once

#include <cstdio>
#include <cstdlib>

#define DISKHB_ASSERT(condition)                                                                 \
    do {                                                                                         \
        if (!(condition)) [[unlikely]] {                                                         \
            std::fprintf(stderr, "diskhb: assertion failed: %s (%s:%d)\n", #condition, __FILE__, \
                         __LINE__);                                                              \
            std::abort();                                                                        \
        }                                                                                        \
    } while (false)
