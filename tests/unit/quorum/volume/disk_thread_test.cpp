// SPDX-License-Identifier: BSD-3-Clause
// The disk thread of diskhb-quorumd, with a volume in a file, on a device that fails or hangs on
// demand.
#include "plugin/quorum/volume/disk_thread.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "support/volume_file.hpp"

namespace diskhb::quorumd::disk_thread_tests {
namespace {

using format::quorum_block;
using format::quorum_state;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr std::uint64_t our_incarnation = 0x1111;
constexpr auto timeout = std::chrono::seconds(20);

// Controls how the device handles all further requests.
struct fault_switch {
    std::mutex mutex;
    std::condition_variable changed;
    int error = 0;  // errno of every request and of open(); 0: none
    int write_error = 0;
    bool hangs = false;  // while true, requests do not complete
    bool is_hanging = false;

    void set_error(int value) {
        const std::lock_guard lock(mutex);
        error = value;
    }
    void set_write_error(int value) {
        const std::lock_guard lock(mutex);
        write_error = value;
    }
    void set_hanging(bool value) {
        const std::lock_guard lock(mutex);
        hangs = value;
        changed.notify_all();
    }
    void wait_hanging() {
        std::unique_lock lock(mutex);
        EXPECT_TRUE(changed.wait_for(lock, timeout, [this] { return is_hanging; }));
    }
    int pass(bool is_write = false) {
        std::unique_lock lock(mutex);
        is_hanging = hangs;
        changed.notify_all();
        changed.wait(lock, [this] { return !hangs; });
        is_hanging = false;
        return error == 0 && is_write ? write_error : error;
    }
};

class faulty_queue final : public device::queue {
  public:
    faulty_queue(std::unique_ptr<device::queue> real, std::shared_ptr<fault_switch> faults)
        : real_(std::move(real)), faults_(std::move(faults)) {}
    void submit(const device::request& wanted) noexcept override {
        const bool is_write = wanted.what == device::operation::write;
        if (const int error = faults_->pass(is_write); error != 0) {
            failed_ = device::completion{wanted.tag, error};
        } else {
            real_->submit(wanted);
        }
    }
    std::size_t reap(std::span<device::completion> out) noexcept override {
        if (failed_) {
            out[0] = *failed_;
            failed_.reset();
            return 1;
        }
        return real_->reap(out);
    }
    void wait(std::chrono::nanoseconds timeout) noexcept override { real_->wait(timeout); }
    void wake() noexcept override { real_->wake(); }

  private:
    std::unique_ptr<device::queue> real_;
    std::shared_ptr<fault_switch> faults_;
    std::optional<device::completion> failed_;
};

class faulty_device final : public device::block_device {
  public:
    faulty_device(std::unique_ptr<device::block_device> real, std::shared_ptr<fault_switch> faults)
        : real_(std::move(real)), faults_(std::move(faults)) {}
    std::uint64_t size_bytes() const noexcept override { return real_->size_bytes(); }
    std::uint32_t block_bytes() const noexcept override { return real_->block_bytes(); }
    std::unique_ptr<device::queue> make_queue(unsigned depth) override {
        return std::make_unique<faulty_queue>(real_->make_queue(depth), faults_);
    }

  private:
    std::unique_ptr<device::block_device> real_;
    std::shared_ptr<fault_switch> faults_;
};

class faulty_source final : public device::device_source {
  public:
    faulty_source(const std::string& path, std::shared_ptr<fault_switch> faults)
        : real_(path, device::path_source::access::read_write, device::backend::posix),
          faults_(std::move(faults)) {}
    result<std::unique_ptr<device::block_device>> open() override {
        if (const int error = faults_->pass(); error != 0) {
            return boost::system::error_code(error, boost::system::system_category());
        }
        auto opened = real_.open();
        if (!opened) {
            return opened.error();
        }
        return std::unique_ptr<device::block_device>(
            std::make_unique<faulty_device>(std::move(*opened), faults_));
    }
    std::string name() const override { return real_.name(); }

  private:
    device::path_source real_;
    std::shared_ptr<fault_switch> faults_;
};

// Collects the results of the disk thread.
class mailbox {
  public:
    void put(const disk_result& result) {
        const std::lock_guard lock(mutex_);
        results_.push_back(result);
        changed_.notify_all();
    }
    disk_result next() {
        std::unique_lock lock(mutex_);
        if (!changed_.wait_for(lock, timeout, [this] { return results_.size() > taken_; })) {
            ADD_FAILURE() << "no result";
            return {};
        }
        return results_[taken_++];
    }

  private:
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<disk_result> results_;
    std::size_t taken_ = 0;
};

quorum_block block_of(std::uint32_t node_id, std::uint64_t incarnation, std::uint64_t sequence) {
    quorum_block block;
    block.node_id = node_id;
    block.state = quorum_state::running;
    block.incarnation = incarnation;
    block.sequence = sequence;
    return block;
}

class disk_thread_on_file : public testing::Test {
  protected:
    disk_thread_on_file() {
        options_.path = file_.path();
        options_.cluster_name = "test";
        options_.node_id = 1;
        options_.incarnation = our_incarnation;
        options_.reopen_interval = std::chrono::nanoseconds(0);
    }

    disk_thread& open() {
        disk_ = std::make_unique<disk_thread>(
            options_, std::make_unique<faulty_source>(file_.path(), faults_),
            [this] { return device_; }, claims_, clock_,
            [this](const disk_result& result) { box_.put(result); });
        disk_->wait_opened(timeout);
        return *disk_;
    }
    disk_result read() {
        disk_->read();
        return box_.next();
    }
    disk_result write(std::uint64_t sequence) {
        disk_->write(block_of(1, our_incarnation, sequence));
        return box_.next();
    }
    // Writes `block` to the volume in the name of another node.
    void put(quorum_block block) {
        std::vector<std::byte> bytes(file_.content().geometry.block_bytes);
        format::encode_quorum(bytes, file_.content().geometry, file_.content().volume_uuid, block);
        file_.write(
            file_.content().geometry.quorum_offset(static_cast<slot_index>(block.node_id - 1)),
            bytes);
    }
    // Formats the same file again, with another uuid.
    void format_anew() {
        auto fresh = file_.content();
        fresh.volume_uuid = {99};
        std::vector<std::byte> block(fresh.geometry.block_bytes);
        for (const std::uint64_t offset :
             {std::uint64_t{0}, fresh.geometry.superblock_copy_offset()}) {
            format::encode_superblock(block, fresh, offset);
            file_.write(offset, block);
        }
        file_.write(fresh.geometry.quorum_offset(),
                    std::vector<std::byte>(fresh.geometry.table_bytes()));
    }
    std::string failure_text() {
        const auto failure = disk_->failure();
        return failure ? failure->text : "no failure";
    }

    test::volume_file file_;
    std::shared_ptr<fault_switch> faults_ = std::make_shared<fault_switch>();
    std::shared_ptr<volume_claims> claims_ = std::make_shared<volume_claims>(3);
    std::shared_ptr<system_clock> clock_ = std::make_shared<system_clock>();
    volume::device_report device_{{{7, 70}}, {}};
    disk_options options_;
    mailbox box_;
    std::unique_ptr<disk_thread> disk_;
};

TEST_F(disk_thread_on_file, reads_its_own_blocks_and_those_of_other_nodes) {
    put(block_of(3, 0x3333, 5));
    open();
    EXPECT_TRUE(write(1).succeeded);
    const auto seen = read();
    ASSERT_TRUE(seen.succeeded);
    ASSERT_EQ(seen.table.size(), format::slots_max);
    ASSERT_NE(seen.table[0].block, nullptr);
    EXPECT_EQ(seen.table[0].stamp.sequence, 1U);
    EXPECT_EQ(seen.table[0].block->device, device_.identity);
    ASSERT_NE(seen.table[2].block, nullptr);
    EXPECT_EQ(seen.table[2].stamp.incarnation, 0x3333U);
    EXPECT_EQ(seen.table[1].what, sighting::kind::empty);
    EXPECT_EQ(seen.table[100].what, sighting::kind::empty);
    EXPECT_STREQ(disk_->snapshot().state, "ok");
    EXPECT_EQ(disk_->snapshot().writes, 1U);
}

TEST_F(disk_thread_on_file, reports_a_lost_volume_and_recovers_it) {
    open();
    faults_->set_error(EIO);
    EXPECT_FALSE(write(1).succeeded);
    const auto lost = read();
    EXPECT_FALSE(lost.succeeded);
    EXPECT_TRUE(lost.table.empty());
    EXPECT_STREQ(disk_->snapshot().state, "lost");
    EXPECT_THAT(failure_text(), HasSubstr("Input/output error"));
    EXPECT_FALSE(disk_->failure()->is_lasting);
    EXPECT_EQ(disk_->snapshot().io_errno, EIO);
    faults_->set_error(0);
    EXPECT_TRUE(read().succeeded);
    EXPECT_TRUE(write(2).succeeded);
    EXPECT_STREQ(disk_->snapshot().state, "ok");
    EXPECT_EQ(disk_->snapshot().io_errno, 0);
    EXPECT_EQ(disk_->snapshot().times_lost, 1U);
}

// The device fails all writes but no reads, like a full thin pool or a disk that another host has
// reserved.
TEST_F(disk_thread_on_file, treats_a_readable_but_unwritable_volume_as_lost) {
    open();
    for (const int error : {EBADE, ENOSPC}) {
        faults_->set_write_error(error);
        for (std::uint64_t sequence = 1; sequence < 4; ++sequence) {
            EXPECT_FALSE(write(sequence).succeeded);
            EXPECT_TRUE(read().succeeded);
            EXPECT_STREQ(disk_->snapshot().state, "lost");
            EXPECT_EQ(disk_->snapshot().io_errno, error);
            EXPECT_THAT(failure_text(), HasSubstr(error == EBADE ? "SCSI reservation conflict ("
                                                                 : "No space left on device ("));
        }
    }
    EXPECT_EQ(disk_->snapshot().times_lost, 1U);
    faults_->set_write_error(0);
    EXPECT_TRUE(write(5).succeeded);
    EXPECT_STREQ(disk_->snapshot().state, "ok");
}

TEST_F(disk_thread_on_file, counts_invalid_blocks) {
    put(block_of(2, 0x2222, 1));
    open();
    EXPECT_TRUE(read().succeeded);
    EXPECT_EQ(disk_->snapshot().blocks_rejected, 0U);
    auto block = block_of(2, 0x2222, 2);
    block.linger_ms = ~std::uint32_t{0};
    put(block);
    EXPECT_TRUE(read().succeeded);
    EXPECT_TRUE(read().succeeded);
    EXPECT_EQ(disk_->snapshot().blocks_rejected, 1U);
}

TEST_F(disk_thread_on_file, starts_without_its_volume_and_opens_it_when_it_appears) {
    faults_->set_error(ENOENT);
    open();
    EXPECT_FALSE(disk_->failure()->is_lasting);
    EXPECT_FALSE(read().succeeded);
    faults_->set_error(0);
    EXPECT_TRUE(read().succeeded);
}

TEST_F(disk_thread_on_file, does_not_block_its_owner_when_the_device_hangs) {
    open();
    faults_->set_hanging(true);
    disk_->read();
    faults_->wait_hanging();
    EXPECT_STREQ(disk_->snapshot().state, "ok");
    EXPECT_EQ(disk_->snapshot().last_write_ago_ns, std::nullopt);
    // The destructor does not wait for the device, and the disk thread reports no result
    // afterwards.
    disk_.reset();
    faults_->set_hanging(false);
}

TEST_F(disk_thread_on_file, refuses_the_volume_of_another_cluster) {
    options_.cluster_name = "other";
    open();
    EXPECT_THAT(failure_text(), HasSubstr("belongs to cluster 'test', but corosync.conf is for "
                                          "cluster 'other'"));
    EXPECT_EQ(disk_->failure()->exit_code, exit_cluster);
    EXPECT_TRUE(disk_->failure()->is_lasting);
    EXPECT_FALSE(write(1).succeeded);
}

TEST_F(disk_thread_on_file, refuses_a_volume_without_a_slot_for_this_node) {
    options_.node_id = 5;
    open();
    EXPECT_THAT(failure_text(), HasSubstr("has no slot for node 5"));
    EXPECT_EQ(disk_->failure()->exit_code, exit_config);
}

TEST_F(disk_thread_on_file, refuses_a_device_that_is_not_a_volume) {
    file_.write(0, std::vector<std::byte>(4096));
    file_.write(file_.content().geometry.superblock_copy_offset(), std::vector<std::byte>(4096));
    open();
    EXPECT_THAT(failure_text(), HasSubstr("not a diskhb volume"));
    EXPECT_EQ(disk_->failure()->exit_code, exit_format);
    EXPECT_TRUE(disk_->failure()->is_lasting);
}

TEST_F(disk_thread_on_file, refuses_a_device_that_is_a_mirror) {
    device_.refusal = "is a DRBD device";
    open();
    EXPECT_THAT(failure_text(), HasSubstr("is a DRBD device"));
    EXPECT_EQ(disk_->failure()->exit_code, exit_volume);
}

TEST_F(disk_thread_on_file, refuses_a_replica_of_the_volume_that_another_node_writes_to) {
    auto block = block_of(2, 0x2222, 1);
    block.device = {7, 71};
    put(block);
    open();
    EXPECT_THAT(failure_text(), HasSubstr("node 2 writes to this volume on a device with the "
                                          "identity 0000000000000047"));
    EXPECT_EQ(disk_->failure()->exit_code, exit_volume);
    EXPECT_FALSE(write(1).succeeded);
}

TEST_F(disk_thread_on_file, abandons_a_replica_when_other_nodes_appear_on_it_later) {
    open();
    ASSERT_TRUE(write(1).succeeded);
    auto block = block_of(2, 0x2222, 1);
    block.device = {7, 71};
    put(block);
    EXPECT_FALSE(read().succeeded);
    EXPECT_THAT(failure_text(), HasSubstr("is a replicated copy"));
    EXPECT_FALSE(write(2).succeeded);
}

TEST_F(disk_thread_on_file, ignores_stopped_nodes_and_incomparable_device_identities) {
    auto stopped = block_of(2, 0x2222, 1);
    stopped.state = quorum_state::stopped;
    stopped.device = {7, 71};
    put(stopped);
    auto elsewhere = block_of(3, 0x3333, 1);
    elsewhere.device = {8, 71};
    put(elsewhere);
    put(block_of(4, 0x4444, 1));
    open();
    EXPECT_EQ(failure_text(), "no failure");
}

TEST_F(disk_thread_on_file, refuses_two_volumes_with_one_uuid) {
    ASSERT_FALSE(claims_->claim(1, "/dev/other", file_.content().volume_uuid, {7, 71}));
    open();
    EXPECT_THAT(failure_text(), HasSubstr("has the same uuid"));
    EXPECT_THAT(failure_text(), HasSubstr("as /dev/other"));
}

TEST_F(disk_thread_on_file, refuses_two_volumes_on_one_device) {
    ASSERT_FALSE(claims_->claim(1, "/dev/other", {42}, {7, 70}));
    open();
    EXPECT_THAT(failure_text(), HasSubstr("is the same device as /dev/other"));
}

TEST_F(disk_thread_on_file, does_not_write_to_a_reformatted_volume) {
    open();
    ASSERT_TRUE(write(1).succeeded);
    ASSERT_TRUE(read().succeeded);
    format_anew();
    EXPECT_FALSE(write(2).succeeded);
    EXPECT_THAT(failure_text(), HasSubstr("is not the same volume as before"));
    const auto& geometry = file_.content().geometry;
    EXPECT_EQ(file_.read(geometry.quorum_offset(), 4096), std::vector<std::byte>(4096));
}

TEST_F(disk_thread_on_file, does_not_trust_the_table_of_a_reformatted_volume) {
    open();
    format_anew();
    const auto shown = read();
    EXPECT_FALSE(shown.succeeded);
    EXPECT_TRUE(shown.table.empty());
    EXPECT_THAT(failure_text(), HasSubstr("is not the same volume as before"));
}

TEST_F(disk_thread_on_file, continues_with_the_copy_of_a_damaged_superblock) {
    open();
    auto damaged = file_.read(0, 4096);
    damaged[500] ^= std::byte{1};
    file_.write(0, damaged);
    EXPECT_TRUE(write(1).succeeded);
    EXPECT_TRUE(read().succeeded);
}

// Another program has overwritten the superblock, but not yet the copy of the superblock at the end
// of the device.
TEST_F(disk_thread_on_file, does_not_write_if_foreign_data_replaced_the_superblock) {
    for (const auto content : {std::byte{0}, std::byte{0xff}}) {
        open();
        ASSERT_TRUE(write(1).succeeded);
        const auto superblock = file_.read(0, 4096);
        file_.write(0, std::vector<std::byte>(4096, content));
        EXPECT_FALSE(read().succeeded);
        EXPECT_FALSE(write(2).succeeded);
        const auto& geometry = file_.content().geometry;
        const auto block = file_.read(geometry.quorum_offset(), 4096);
        const auto found = format::decode_quorum(block, geometry, file_.content().volume_uuid, 0);
        ASSERT_TRUE(found);
        EXPECT_EQ(found->sequence, 1U);
        file_.write(0, superblock);
    }
}

}  // namespace
}  // namespace diskhb::quorumd::disk_thread_tests
