// SPDX-License-Identifier: BSD-3-Clause
// A library for LD_PRELOAD. It shows one process faults that the real kernel could only have for
// the whole machine. The environment selects them:
//
// FAULT_SLEW_PPM: NTP slews the clocks by this much, from the start of the process on.
// FAULT_RTNL_FILE: while this file exists, a driver holds the RTNL mutex.
// FAULT_LOOP_FILE: while this file exists, the main loop hangs.
//
// It also reports PR_SET_IO_FLUSHER on stderr, and grants it, which containers often do not.
#include <dlfcn.h>
#include <linux/if_tun.h>
#include <linux/netlink.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cstdarg>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>

namespace {

constexpr std::int64_t second_ns = 1'000'000'000;
std::atomic<bool> has_opened_tun{false};

const char* setting(const char* name) {
    return std::getenv(name);  // NOLINT(concurrency-mt-unsafe): the daemons set no variables
}

template <typename Function>
Function* original(const char* name) {
    return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

std::int64_t true_ns(clockid_t which) {
    static auto* const read = original<decltype(clock_gettime)>("clock_gettime");
    timespec now{};
    read(which, &now);
    return now.tv_sec * second_ns + now.tv_nsec;
}

void hang_while_exists(const char* variable) {
    const char* const path = setting(variable);
    while (path != nullptr && access(path, F_OK) == 0) {
        usleep(10'000);
    }
}

int socket_option(int fd, int name) {
    int value = -1;
    socklen_t size = sizeof value;
    return getsockopt(fd, SOL_SOCKET, name, &value, &size) == 0 ? value : -1;
}

}  // namespace

extern "C" int clock_gettime(clockid_t which, timespec* now) noexcept {
    static const char* const slew = setting("FAULT_SLEW_PPM");
    static const std::int64_t ppm = slew == nullptr ? 0 : std::strtoll(slew, nullptr, 10);
    static const std::int64_t start_ns = true_ns(CLOCK_MONOTONIC);
    std::int64_t now_ns = true_ns(which);
    if (which == CLOCK_MONOTONIC || which == CLOCK_BOOTTIME) {
        now_ns += (true_ns(CLOCK_MONOTONIC) - start_ns) / 1000 * ppm / 1000;
    }
    *now = {now_ns / second_ns, now_ns % second_ns};
    return 0;
}

extern "C" ssize_t sendto(int fd, const void* data, size_t size, int flags, const sockaddr* to,
                          socklen_t to_size) {
    if (socket_option(fd, SO_DOMAIN) == AF_NETLINK &&
        socket_option(fd, SO_PROTOCOL) == NETLINK_ROUTE) {
        hang_while_exists("FAULT_RTNL_FILE");
    }
    return syscall(SYS_sendto, fd, data, size, flags, to, to_size);
}

extern "C" int ioctl(int fd, unsigned long request, ...) noexcept {
    va_list more;
    va_start(more, request);
    void* const argument = va_arg(more, void*);
    va_end(more);
    if (request == TUNSETIFF) {
        has_opened_tun = true;
        hang_while_exists("FAULT_RTNL_FILE");
    }
    return static_cast<int>(syscall(SYS_ioctl, fd, request, argument));
}

extern "C" int epoll_wait(int fd, epoll_event* events, int most, int timeout_ms) {
    if (gettid() == getpid()) {
        hang_while_exists("FAULT_LOOP_FILE");
    }
    return epoll_pwait(fd, events, most, timeout_ms, nullptr);
}

extern "C" int prctl(int option, ...) noexcept {
    va_list more;
    va_start(more, option);
    unsigned long arguments[4];
    for (auto& each : arguments) {
        each = va_arg(more, unsigned long);
    }
    va_end(more);
    if (option != PR_SET_IO_FLUSHER) {
        return static_cast<int>(
            syscall(SYS_prctl, option, arguments[0], arguments[1], arguments[2], arguments[3]));
    }
    if (arguments[0] == 1 && gettid() == getpid() && !has_opened_tun) {
        (void)std::fputs("the rings inherit PR_SET_IO_FLUSHER\n", stderr);
    }
    return 0;
}
