// SPDX-License-Identifier: BSD-3-Clause
#include "device/io_error.hpp"

#include <gtest/gtest.h>

#include <cerrno>

#include "device/volume_error.hpp"
#include "engine/volume_loss.hpp"

namespace diskhb::device::io_error_tests {
namespace {

boost::system::error_code device(int error) { return {error, boost::system::system_category()}; }

TEST(io_error, names_the_cause_and_what_to_do) {
    EXPECT_EQ(describe_io_error(device(EIO)), "Input/output error");
    EXPECT_TRUE(
        describe_io_error(device(EROFS)).contains("Read-only file system (the device is write-"));
    EXPECT_TRUE(describe_io_error(device(ENOSPC)).contains("extend the thin pool"));
    EXPECT_TRUE(describe_io_error(device(EBADE)).contains("SCSI reservation conflict"));
    // The texts of strerror(3) for these errors are misleading: "No data available", "Link has been
    // severed".
    EXPECT_TRUE(describe_io_error(device(ENODATA)).starts_with("critical medium error ("));
    EXPECT_TRUE(describe_io_error(device(ENOLINK)).starts_with("transport error ("));
    EXPECT_TRUE(describe_io_error(device(EREMOTEIO)).starts_with("critical target error ("));
    EXPECT_EQ(describe_io_error(errc::volume_changed),
              make_error_code(errc::volume_changed).message());
}

TEST(io_error, distinguishes_causes) {
    EXPECT_EQ(cause_of(device(EBADE)), io_cause::reservation);
    EXPECT_EQ(cause_of(device(ENOSPC)), io_cause::no_space);
    EXPECT_EQ(cause_of(device(EROFS)), io_cause::read_only);
    EXPECT_EQ(cause_of(device(ENODEV)), io_cause::gone);
    EXPECT_EQ(cause_of(device(EIO)), io_cause::other);
    EXPECT_EQ(cause_of(errc::torn), io_cause::none);
    EXPECT_EQ(cause_of({}), io_cause::none);
}

TEST(io_error, treats_a_denied_write_as_a_read_only_device) {
    EXPECT_EQ(error_of_write(EPERM), EROFS);
    EXPECT_EQ(error_of_write(ENOSPC), ENOSPC);
}

// A real reservation conflict needs a SCSI target, so the test makes up the error code.
TEST(io_error, is_reported_to_the_administrator_by_every_program) {
    const std::string text = volume_error("/dev/x", device(EBADE)).what();
    EXPECT_TRUE(
        text.starts_with("/dev/x: SCSI reservation conflict (another host holds a SCSI "
                         "reservation"))
        << text;
    EXPECT_EQ(volume_error("/dev/x", device(EROFS)).exit_code(), exit_volume);
}

TEST(io_error, is_counted_by_operation_and_cause) {
    log::counters counts;
    engine::count_loss(counts, {operation::write, device(EBADE), {}});
    engine::count_loss(counts, {operation::write, device(ENOSPC), {}});
    engine::count_loss(counts, {operation::read, device(EIO), {}});
    engine::count_loss(counts, {operation::read, errc::volume_changed, "x"});
    EXPECT_EQ(counts.get(counter::write_errors), 2U);
    EXPECT_EQ(counts.get(counter::read_errors), 1U);
    EXPECT_EQ(counts.get(counter::errors_reservation), 1U);
    EXPECT_EQ(counts.get(counter::errors_no_space), 1U);
    EXPECT_EQ(counts.get(counter::errors_read_only), 0U);
    EXPECT_EQ(counts.get(counter::volume_changes), 1U);
    EXPECT_EQ(engine::describe_loss("/dev/x", {operation::write, device(ENOSPC), {}}),
              "/dev/x: writing failed: No space left on device (the storage behind the device is "
              "full: extend the thin pool or the file system)");
}

}  // namespace
}  // namespace diskhb::device::io_error_tests
