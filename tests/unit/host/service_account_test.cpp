// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/service_account.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

namespace diskhb::daemon::service_account_tests {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

class service_account : public testing::Test {
  protected:
    void SetUp() override {
        if (geteuid() != 0) {
            GTEST_SKIP() << "only root can become another account";
        }
        close(mkstemp(path_));
    }
    void TearDown() override { unlink(path_); }

    std::string why(mode_t mode, volume_access how, const char* account = "nobody") {
        chmod(path_, mode);
        return why_closed_to_service(path_, how, account);
    }

    char path_[32] = "/tmp/diskhb-account-XXXXXX";
};

TEST_F(service_account, is_denied_access_to_a_root_only_volume) {
    EXPECT_THAT(why(0600, volume_access::read), HasSubstr("is not allowed to open it"));
    EXPECT_THAT(why(0660, volume_access::write), HasSubstr("change its group to nobody"));
}

TEST_F(service_account, needs_write_permission_only_for_writing) {
    EXPECT_THAT(why(0644, volume_access::read), IsEmpty());
    EXPECT_THAT(why(0644, volume_access::write), HasSubstr("is not allowed to open it"));
    EXPECT_THAT(why(0666, volume_access::write), IsEmpty());
}

TEST_F(service_account, gets_access_through_its_groups) {
    ASSERT_EQ(chown(path_, 0, 65534), 0);  // nogroup, the group of user nobody
    EXPECT_THAT(why(0660, volume_access::write), IsEmpty());
}

TEST_F(service_account, is_not_checked_if_it_does_not_exist) {
    EXPECT_THAT(why(0600, volume_access::write, "no-such-account"), IsEmpty());
}

TEST_F(service_account, is_not_checked_against_a_missing_path) {
    unlink(path_);
    EXPECT_THAT(why_closed_to_service(path_, volume_access::write, "nobody"), IsEmpty());
}

}  // namespace
}  // namespace diskhb::daemon::service_account_tests
