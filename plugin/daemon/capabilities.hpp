// SPDX-License-Identifier: BSD-3-Clause
// The rights that a daemon has only for its start. Each thread has its own, so call these before
// other threads start.
#pragma once

#include <linux/capability.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <sstream>
#include <string>

namespace diskhb::daemon {

// The ambient set loses it too. So unless the user is root, execute_again() does not bring it back.
inline void give_up_capability(unsigned capability) {
    __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
    std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
    if (syscall(SYS_capget, &header, sets.data()) == 0) {
        auto& word = sets.at(CAP_TO_INDEX(capability));
        for (std::uint32_t* const each : {&word.effective, &word.permitted, &word.inheritable}) {
            *each &= ~(1U << capability % 32);
        }
        (void)syscall(SYS_capset, &header, sets.data());
    }
}

// Whether the process with this /proc/PID/stat has PR_SET_IO_FLUSHER, which outlasts execve(2).
// PR_GET_IO_FLUSHER would need CAP_SYS_RESOURCE.
inline bool is_io_flusher(const std::string& stat) {
    constexpr unsigned io_flusher = 0x180000;  // PF_MEMALLOC_NOIO | PF_LOCAL_THROTTLE
    constexpr int fields_before_flags = 6;
    std::istringstream fields(stat.substr(stat.rfind(')') + 1));
    std::string skipped;
    for (int field = 0; field < fields_before_flags; ++field) {
        fields >> skipped;
    }
    unsigned flags = 0;
    fields >> flags;
    return (flags & io_flusher) == io_flusher;
}

}  // namespace diskhb::daemon
