// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/capabilities.hpp"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/wait.h>

#include <cstdint>

namespace diskhb::daemon::capabilities_tests {
namespace {

enum child_exit : std::uint8_t { only_that_is_gone, others_differ, never_had_it };

// In a user namespace of its own, a process has each capability, even if its container lacks it.
child_exit give_up_in_child() {
    constexpr std::uint32_t resource = 1U << CAP_SYS_RESOURCE;
    __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
    std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
    (void)unshare(CLONE_NEWUSER);
    (void)syscall(SYS_capget, &header, sets.data());
    const std::uint32_t before = sets[0].inheritable = sets[0].permitted;
    if ((before & resource) == 0 || syscall(SYS_capset, &header, sets.data()) != 0) {
        return never_had_it;
    }
    give_up_capability(CAP_SYS_RESOURCE);
    (void)syscall(SYS_capget, &header, sets.data());
    const std::uint32_t rest = before & ~resource;
    return sets[0].effective == rest && sets[0].permitted == rest && sets[0].inheritable == rest
               ? only_that_is_gone
               : others_differ;
}

TEST(capabilities, one_that_is_given_up_leaves_each_set_and_the_others_stay) {
    const pid_t child = fork();
    if (child == 0) {
        _exit(give_up_in_child());
    }
    int status = 0;
    ASSERT_EQ(waitpid(child, &status, 0), child);
    if (WEXITSTATUS(status) == never_had_it) {
        GTEST_SKIP() << "needs CAP_SYS_RESOURCE, or a user namespace";
    }
    EXPECT_EQ(status, 0);
}

TEST(capabilities, an_io_flusher_is_known_without_one) {
    EXPECT_TRUE(is_io_flusher("71 (disk) hbd) S 1 71 71 0 -1 5767424 310 0"));
    EXPECT_FALSE(is_io_flusher("71 (diskhbd) S 1 71 71 0 -1 4194560 5767424 0"));
    EXPECT_FALSE(is_io_flusher("71 (diskhbd) S 1 71 71 0 -1 4718848 310 0")) << "only one flag";
    EXPECT_FALSE(is_io_flusher(""));
}

}  // namespace
}  // namespace diskhb::daemon::capabilities_tests
