// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/corosync_answer.hpp"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

namespace diskhb::cli::corosync_answer_tests {
namespace {

constexpr int stays_root = 77;

int refusals_for_a_user() noexcept {
    constexpr uid_t nobody = 65534;
    if (geteuid() == 0 && setuid(nobody) != 0) {
        return stays_root;
    }
    return refusal_of_corosync("no corosync.conf {").empty() ? 0 : 1;
}

TEST(corosync_answer, blames_no_file_without_root) {
    const pid_t child = fork();
    if (child == 0) {
        _exit(refusals_for_a_user());
    }
    int status = 0;
    ASSERT_EQ(waitpid(child, &status, 0), child);
    if (WEXITSTATUS(status) == stays_root) {
        GTEST_SKIP() << "root cannot become another account";
    }
    EXPECT_EQ(status, 0);
}

}  // namespace
}  // namespace diskhb::cli::corosync_answer_tests
