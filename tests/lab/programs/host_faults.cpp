// SPDX-License-Identifier: BSD-3-Clause
// A library for LD_PRELOAD. It shows one process faults that the real kernel could only have for
// the whole machine. The environment selects them:
//
// FAULT_SLEW_PPM: NTP slews the clocks by this much, from the start of the process on.
#include <dlfcn.h>

#include <cstdint>
#include <cstdlib>
#include <ctime>

namespace {

constexpr std::int64_t second_ns = 1'000'000'000;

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
