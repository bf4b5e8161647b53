// SPDX-License-Identifier: BSD-3-Clause
// For LD_PRELOAD: slews the clocks of a process as chrony does, and leaves those
// of the machine alone. CLOCK_MONOTONIC and CLOCK_BOOTTIME gain one part in PARTS, or lose it if that is
// negative; CLOCK_MONOTONIC_RAW does not. The slew begins at SINCE_NS. Both are macros, so that all
// processes of a node agree on the time.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <linux/futex.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#define NEXT(name)                      \
    static __typeof__(name)* next;      \
    if (next == NULL) {                 \
        next = dlsym(RTLD_NEXT, #name); \
    }

static int is_slewed(clockid_t clock) {
    return clock == CLOCK_MONOTONIC || clock == CLOCK_BOOTTIME;
}

static int64_t ns_of(struct timespec time) { return time.tv_sec * 1000000000LL + time.tv_nsec; }

static struct timespec time_of(int64_t ns) {
    return (struct timespec){ns / 1000000000, ns % 1000000000};
}

// The kernel knows nothing of the slew, so it must get deadlines by its own clock.
static struct timespec unslewed(struct timespec deadline) {
    if (deadline.tv_sec > INT32_MAX || ns_of(deadline) < SINCE_NS) {
        return deadline;
    }
    return time_of(ns_of(deadline) - (ns_of(deadline) - SINCE_NS) / (PARTS + 1));
}

int clock_gettime(clockid_t clock, struct timespec* time) {
    NEXT(clock_gettime)
    const int result = next(clock, time);
    if (result == 0 && is_slewed(clock)) {
        *time = time_of(ns_of(*time) + (ns_of(*time) - SINCE_NS) / PARTS);
    }
    return result;
}

int clock_nanosleep(clockid_t clock, int flags, const struct timespec* time, struct timespec* left) {
    NEXT(clock_nanosleep)
    const struct timespec real = is_slewed(clock) && flags == TIMER_ABSTIME ? unslewed(*time) : *time;
    return next(clock, flags, &real, left);
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const struct timespec* deadline) {
    NEXT(pthread_cond_clockwait)
    const struct timespec real = is_slewed(clock) ? unslewed(*deadline) : *deadline;
    return next(condition, mutex, clock, &real);
}

// std::future waits in futex(2), until a deadline by CLOCK_MONOTONIC.
long syscall(long number, ...) {
    NEXT(syscall)
    long words[6];
    va_list given;
    va_start(given, number);
    for (int index = 0; index < 6; ++index) {
        words[index] = va_arg(given, long);
    }
    va_end(given);
    struct timespec real;
    if (number == SYS_futex && ((int)words[1] & ~FUTEX_PRIVATE_FLAG) == FUTEX_WAIT_BITSET &&
        words[3] != 0) {
        real = unslewed(*(const struct timespec*)words[3]);
        words[3] = (long)&real;
    }
    return next(number, words[0], words[1], words[2], words[3], words[4], words[5]);
}

// No daemon has a timerfd on the calendar's clock.
int timerfd_settime(int fd, int flags, const struct itimerspec* value, struct itimerspec* old) {
    NEXT(timerfd_settime)
    struct itimerspec real = *value;
    if (flags & TFD_TIMER_ABSTIME) {
        real.it_value = unslewed(real.it_value);
    }
    return next(fd, flags, &real, old);
}
