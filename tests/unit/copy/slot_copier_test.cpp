// SPDX-License-Identifier: BSD-3-Clause
// Whatever happens while a slot is copied, the table block on the target never refers to log data
// that the target does not hold. In the end, the copy is complete.
#include "copy/slot_copier.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <functional>
#include <vector>

#include "unit/copy/copy_bench.hpp"

namespace diskhb::copy::slot_copier_tests {
namespace {

using test::copy_bench;
constexpr std::uint64_t ms = 1'000'000;

void expect_clean(const copy_bench& bench) {
    EXPECT_EQ(bench.lies, 0U);
    EXPECT_EQ(bench.strangers, 0U);
    EXPECT_EQ(bench.strays + bench.from->strays + bench.to->strays, 0U);
    EXPECT_EQ(bench.source_port->misuses() + bench.target_port->misuses(), 0U);
}

// Lets the writer finish and the copier catch up.
void settle(copy_bench& bench) {
    bench.writer.is_stopped = true;
    bench.run_for(3000 * ms);
    bench.check_target();
}

TEST(slot_copier, copies_log_and_table_to_the_target) {
    copy_bench bench(1);
    bench.run_for(500 * ms);
    settle(bench);
    EXPECT_TRUE(bench.is_in_step());
    EXPECT_GT(bench.copier->counters().ring_bytes_written, 1U << 20);
    EXPECT_GT(bench.copier->counters().blocks_announced, 100U);
    EXPECT_EQ(bench.copier->counters().laps, 0U);
    EXPECT_GT(bench.checks, 100U);
    expect_clean(bench);
}

TEST(slot_copier, copies_nothing_twice_while_nothing_changes) {
    copy_bench bench(2);
    bench.run_for(100 * ms);
    settle(bench);
    const auto written = bench.to->writes;
    bench.run_for(1000 * ms);
    EXPECT_EQ(bench.to->writes, written);
    expect_clean(bench);
}

TEST(slot_copier, polls_less_often_while_nothing_changes) {
    copy_bench bench(3);
    bench.run_for(100 * ms);
    settle(bench);
    const auto reads = bench.copier->counters().table_reads;
    bench.run_for(1000 * ms);
    EXPECT_LE(bench.copier->counters().table_reads - reads, 210U);
}

// What the copier finds instead of the target's superblock after the target has been replaced.
struct replacement {
    const char* name;
    std::function<void(std::span<std::byte> block, format::superblock content)> put;
};

std::vector<replacement> replacements() {
    return {{"zeros", [](auto block, auto) { std::ranges::fill(block, std::byte{0}); }},
            {"a file system", [](auto block, auto) { std::ranges::fill(block, std::byte{0x53}); }},
            {"another volume", [](auto block, auto content) {
                 content.volume_uuid[0] ^= 1;
                 format::encode_superblock(block, content, 0);
             }}};
}

// Replaces the target while the copier works, and then pauses the copier for `pause_ns`. Checks
// that the copier then writes no more than its last read of the superblock permits, or nothing if
// it was paused. `flood`: the writer writes batches without pausing.
void expect_few_writes_after(const replacement& by, bool flood, std::uint64_t pause_ns) {
    copy_bench bench(8);
    bench.options.proof.bytes = 256 * 1024;
    bench.start_copier();
    bench.writer.ring_share = flood ? 1 : 0.1;
    bench.writer.pause_ns_max = flood ? 0 : 10 * ms;
    bench.check_every = 1001;
    bench.run_for(300 * ms);
    EXPECT_GT(bench.copier->counters().blocks_announced, 10U);
    const auto volume = bench.target.volume().bytes();
    by.put(volume.first(4096), bench.target.content());
    if (pause_ns != 0) {
        bench.is_copier_paused = true;
        bench.run_for(pause_ns);
        bench.is_copier_paused = false;
    }
    const auto bytes = bench.bytes_submitted;
    const auto writes = bench.to->writes;
    bench.restarts_copier = false;
    bench.run_for(1500 * ms);
    EXPECT_EQ(bench.copier->state(), copier_state::failed) << by.name;
    EXPECT_TRUE(bench.copier->has_lost_target()) << by.name;
    EXPECT_LE(bench.bytes_submitted - bytes, pause_ns == 0 ? bench.options.proof.bytes : 0)
        << by.name;
    EXPECT_LE(bench.to->writes - writes, pause_ns == 0 ? 64U : 0U) << by.name;
}

TEST(slot_copier, stops_writing_when_another_device_replaces_the_target) {
    for (const auto& by : replacements()) {
        expect_few_writes_after(by, true, 0);
        expect_few_writes_after(by, false, 0);
    }
}

TEST(slot_copier, writes_nothing_to_a_target_replaced_during_a_pause) {
    for (const auto& by : replacements()) {
        expect_few_writes_after(by, true, 2000 * ms);
        expect_few_writes_after(by, false, 2000 * ms);
    }
}

// The clock of a paused virtual machine stops. The permission to write then ends only when the
// copier has written the permitted number of bytes.
TEST(target_proof, expires_by_byte_count_if_the_clock_stands_still) {
    target_proof proof({1000 * ms, 100});
    EXPECT_FALSE(proof.allows(1, 5));
    EXPECT_TRUE(proof.wants_read(5));
    proof.on_read(5);
    EXPECT_FALSE(proof.wants_read(5)) << "one is under way";
    proof.on_read_done(true);
    EXPECT_TRUE(proof.allows(100, 5));
    proof.on_write(60);
    EXPECT_TRUE(proof.wants_read(5));
    EXPECT_FALSE(proof.allows(41, 5));
    proof.on_read(6);
    proof.on_write(40);
    proof.on_read_done(true);
    EXPECT_FALSE(proof.allows(61, 7)) << "what was written after the read began counts";
    EXPECT_TRUE(proof.allows(60, 7));
    EXPECT_FALSE(proof.allows(1, 1000 * ms + 7));
    proof.on_read(2000 * ms);
    proof.on_read_done(false);
    EXPECT_FALSE(proof.allows(1, 2000 * ms));
}

TEST(slot_copier, never_overwrites_foreign_data) {
    copy_bench bench(9);
    std::ranges::fill(bench.target.block(copy_bench::slot), std::byte{0x42});
    bench.run_for(500 * ms);
    EXPECT_EQ(bench.copier->state(), copier_state::refused);
    EXPECT_EQ(bench.copier->refusal(), copier_refusal::foreign_bytes);
    EXPECT_EQ(bench.to->writes, 0U);
    std::ranges::fill(bench.target.block(copy_bench::slot), std::byte{0});
    bench.run_for(500 * ms);
    EXPECT_EQ(bench.copier->state(), copier_state::copying);
}

TEST(slot_copier, starts_over_after_being_killed) {
    copy_bench bench(4);
    bench.run_for(200 * ms);
    bench.kill_copier(true);
    bench.run_for(50 * ms);
    bench.end_writes();
    bench.start_copier();
    bench.run_for(200 * ms);
    settle(bench);
    EXPECT_TRUE(bench.is_in_step());
    expect_clean(bench);
}

TEST(slot_copier, follows_the_writer_into_its_next_incarnation) {
    copy_bench bench(5);
    bench.run_for(100 * ms);
    bench.writer.is_stopped = true;
    bench.run_for(10 * ms);
    bench.writer.begin_incarnation();
    bench.writer.is_stopped = false;
    bench.run_for(100 * ms);
    settle(bench);
    EXPECT_TRUE(bench.is_in_step());
    EXPECT_EQ(bench.copier->counters().lives, 2U);
    expect_clean(bench);
}

TEST(slot_copier, catches_up_with_a_writer_that_laps_it) {
    copy_bench bench(6);
    bench.writer.ring_share = 1;
    bench.writer.pause_ns_max = 0;
    test::sim_latency slow;
    slow.write_ns_min = 20 * ms;
    slow.write_ns_max = 40 * ms;
    bench.target_port->set_latency(slow);
    bench.check_every = 31;
    bench.run_for(700 * ms);
    EXPECT_GT(bench.copier->counters().laps, 1U);
    // Although the writer keeps lapping the copier, the copier sometimes has all log data of a
    // table block, and then copies that block, too.
    EXPECT_GT(bench.copier->counters().blocks_announced, 3U);
    settle(bench);
    EXPECT_TRUE(bench.is_in_step());
    expect_clean(bench);
}

TEST(slot_copier, limits_its_rate_debt_to_one_burst_after_many_acknowledgements) {
    copy_bench bench(7);
    bench.options.rate_bytes_per_s = 100'000;
    bench.start_copier();
    bench.writer.ring_share = 0;  // only table blocks, with beats and acknowledgements
    bench.writer.pause_ns_max = 1 * ms;
    bench.check_every = 1001;
    bench.run_for(20'000 * ms);
    const auto& counts = bench.copier->counters();
    EXPECT_LE(counts.blocks_announced * bench.options.geometry.block_bytes, 21U * 100'000);
    bench.writer.ring_share = 1;
    bench.writer.pause_ns_max = 1000 * ms;
    bench.run_for(1000 * ms);
    bench.writer.is_stopped = true;
    const auto before = counts.ring_bytes_written;
    EXPECT_GT(before, 0U) << "the copier stood still";
    // At most two batches of 32 KiB are left to copy, which takes less than a second at this rate.
    bench.run_for(1000 * ms);
    EXPECT_TRUE(bench.is_in_step());
    expect_clean(bench);
}

TEST(slot_copier, respects_its_rate_limit) {
    copy_bench bench(7);
    bench.options.rate_bytes_per_s = 1 << 20;
    bench.start_copier();
    bench.writer.ring_share = 1;
    bench.writer.pause_ns_max = 1 * ms;
    bench.check_every = 31;
    bench.run_for(1000 * ms);
    const auto written = bench.copier->counters().ring_bytes_written;
    EXPECT_LE(written, (1U << 20) + 64 * 1024);
    EXPECT_GT(written, 3U << 18);
    settle(bench);
    EXPECT_TRUE(bench.is_in_step());
    expect_clean(bench);
}

TEST(slot_copier, writes_log_chunks_in_parallel) {
    copy_bench bench(8);
    bench.options.writes_most = 16;
    bench.start_copier();
    bench.target_port->set_latency({.write_ns_min = 20 * ms, .write_ns_max = 20 * ms});
    bench.writer.ring_share = 1;
    bench.writer.pause_ns_max = 12 * ms;
    bench.run_for(2000 * ms);
    // If the copier waited for each write, it would copy only 16 KiB every 20 ms, which is 1.6 MB
    // in this time.
    EXPECT_GT(bench.copier->counters().ring_bytes_written, 3'500'000U);
    EXPECT_LT(bench.copier->last_lag_ns(), 100 * ms);
    settle(bench);
    EXPECT_TRUE(bench.is_in_step());
    expect_clean(bench);
}

TEST(slot_copier, writes_later_data_while_a_table_block_is_in_flight) {
    copy_bench bench(8);
    bench.options.writes_most = 4;
    bench.start_copier();
    bench.target_port->set_latency({.write_ns_min = 20 * ms, .write_ns_max = 20 * ms});
    bench.writer.ring_share = 1;
    bench.check_every = 31;
    const auto& counts = bench.copier->counters();
    constexpr std::uint64_t round_trips = 50;
    for (std::uint64_t step = 0; step < round_trips * 20; ++step) {
        // The writer stays half a log ahead of the copy.
        if (const auto seen = bench.source.table(bench.slot)) {
            bench.writer.is_stopped =
                seen->head > counts.ring_bytes_written + bench.options.geometry.log_bytes / 2;
        }
        bench.run_for(ms);
    }
    const std::uint64_t most = round_trips * bench.options.writes_most * bench.options.piece_bytes;
    // A copier that pauses for each table block reaches about half of that.
    EXPECT_GT(counts.ring_bytes_written, most * 62 / 100);
    EXPECT_EQ(counts.laps, 0U);
    settle(bench);
    EXPECT_TRUE(bench.is_in_step());
    expect_clean(bench);
}

TEST(slot_copier, measures_its_lag_by_the_writers_clock) {
    copy_bench bench(9);
    bench.target_port->set_latency({.write_ns_min = 20 * ms, .write_ns_max = 20 * ms});
    bench.writer.ring_share = 0;
    bench.writer.pause_ns_max = 200 * ms;
    bench.run_for(1000 * ms);
    settle(bench);
    EXPECT_GE(bench.copier->last_lag_ns(), 20 * ms);
    // The lag of a block that arrives just after another one includes two writes of 20 ms.
    EXPECT_LE(bench.copier->last_lag_ns(), 46 * ms);
    EXPECT_EQ(bench.copier->behind_ns(bench.source.now_ns()), 0U);
}

TEST(slot_copier, completes_a_request_when_its_block_is_on_the_target) {
    copy_bench bench(10);
    bench.run_for(100 * ms);
    const auto ticket = bench.copier->request_copy(bench.source.now_ns());
    EXPECT_LT(bench.copier->settled(), ticket);
    bench.run_for(20 * ms);
    EXPECT_GE(bench.copier->settled(), ticket);
    settle(bench);
    const auto idle = bench.copier->request_copy(bench.source.now_ns());
    bench.run_for(1 * ms);
    EXPECT_GE(bench.copier->settled(), idle);
}

TEST(slot_copier, waits_for_a_target_that_hangs) {
    copy_bench bench(11);
    bench.run_for(100 * ms);
    bench.target_port->set_hanging(true);
    bench.run_for(1000 * ms);
    const auto announced = bench.copier->counters().blocks_announced;
    EXPECT_GT(bench.copier->behind_ns(bench.source.now_ns()), 900 * ms);
    bench.target_port->set_hanging(false);
    bench.target_port->release_hanging();
    bench.run_for(200 * ms);
    EXPECT_GT(bench.copier->counters().blocks_announced, announced + 10);
    settle(bench);
    EXPECT_TRUE(bench.is_in_step());
    expect_clean(bench);
}

TEST(slot_copier, refuses_to_write_to_the_source_itself) {
    copy_bench bench(12);
    bench.kill_copier(false);
    bench.copier = std::make_unique<slot_copier>(bench.options);
    bench.from = bench.source.open(bench.source_port, bench.slot, bench.copier->source_depth());
    bench.to = bench.source.open(bench.target_port, bench.slot, bench.copier->target_depth());
    // target_port leads to the target volume, so writing to the source needs another port of the
    // source.
    auto alias = bench.source.make_port(99);
    bench.to = bench.source.open(alias, bench.slot, bench.copier->target_depth());
    bench.run_for(1000 * ms);
    EXPECT_EQ(bench.to->writes, 0U);
    EXPECT_EQ(bench.copier->state(), copier_state::refused);
    settle(bench);
    EXPECT_EQ(bench.to->writes, 0U);
}

TEST(slot_copier, writes_nothing_to_an_alias_while_the_writer_is_quiet) {
    copy_bench bench(13);
    bench.kill_copier(false);
    bench.run_for(100 * ms);
    bench.writer.is_stopped = true;
    bench.run_for(10 * ms);
    bench.copier = std::make_unique<slot_copier>(bench.options);
    bench.from = bench.source.open(bench.source_port, bench.slot, bench.copier->source_depth());
    auto alias = bench.source.make_port(99);
    bench.to = bench.source.open(alias, bench.slot, bench.copier->target_depth());
    bench.run_for(1000 * ms);
    EXPECT_EQ(bench.to->writes, 0U);
    EXPECT_EQ(bench.copier->state(), copier_state::proving);
}

TEST(slot_copier, continues_with_a_target_whose_block_stays_torn) {
    copy_bench bench(14);
    bench.run_for(100 * ms);
    bench.kill_copier(false);
    bench.run_for(10 * ms);
    bench.target.block(bench.slot)[2000] ^= std::byte{1};
    bench.start_copier();
    bench.run_for(300 * ms);
    EXPECT_EQ(bench.copier->state(), copier_state::copying);
    settle(bench);
    EXPECT_TRUE(bench.is_in_step());
    expect_clean(bench);
}

TEST(slot_copier, rejects_damaged_or_misplaced_blocks) {
    copy_bench bench(15);
    bench.run_for(50 * ms);
    settle(bench);
    const auto whole = std::vector<std::byte>(bench.target.block(bench.slot).begin(),
                                              bench.target.block(bench.slot).end());
    auto block = bench.source.block(bench.slot);
    block[500] ^= std::byte{1};
    bench.run_for(100 * ms);
    EXPECT_EQ(bench.copier->rejected(), errc::torn);
    EXPECT_GT(bench.copier->counters().torn_reads, 5U);
    EXPECT_TRUE(std::ranges::equal(bench.target.block(bench.slot), whole));
    const std::vector<format::acknowledgement> acks(bench.options.geometry.slots);
    format::table_header header;
    header.node_id = 1;
    header.incarnation = 5;
    std::vector<std::byte> foreign(4096);
    format::encode_table(foreign, bench.options.geometry, bench.options.volume_uuid, header, acks,
                         {}, 0);
    std::ranges::copy(foreign, bench.source.block(bench.slot).begin());
    bench.run_for(100 * ms);
    EXPECT_EQ(bench.copier->rejected(), errc::misplaced);
    EXPECT_TRUE(std::ranges::equal(bench.target.block(bench.slot), whole));
}

// Positions are compared by their signed distance, whose sign is wrong after too large a jump.
TEST(slot_copier, rejects_a_block_whose_numbers_jump_implausibly_far) {
    copy_bench bench(16);
    bench.run_for(50 * ms);
    settle(bench);
    const auto block = bench.source.block(bench.slot);
    const std::vector<std::byte> whole(block.begin(), block.end());
    const auto seen = bench.source.table(bench.slot);
    ASSERT_TRUE(seen);
    const format::table_header sound = *seen;
    const std::vector<format::acknowledgement> acks(bench.options.geometry.slots);
    constexpr std::uint64_t step = std::uint64_t{1} << 62;
    for (const std::uint64_t jump : {step + 4096, 2 * step, ~std::uint64_t{0} << 12}) {
        format::table_header header = sound;
        ++header.sequence;
        header.head += jump;
        header.tail = header.head;
        format::encode_table(block, bench.options.geometry, bench.options.volume_uuid, header, acks,
                             {}, 0);
        bench.run_for(50 * ms);
        EXPECT_EQ(bench.copier->rejected(), errc::malformed) << jump;
        EXPECT_TRUE(std::ranges::equal(bench.target.block(bench.slot), whole)) << jump;
    }
    std::ranges::copy(whole, block.begin());
    bench.writer.is_stopped = false;
    bench.run_for(100 * ms);
    settle(bench);
    EXPECT_TRUE(bench.is_in_step());
    expect_clean(bench);
}

#if defined(__SANITIZE_THREAD__)
// ThreadSanitizer is slow, and it finds no data races in a single thread.
constexpr int seed_count_default = 2;
#else
constexpr int seed_count_default = 6;
#endif

// DISKHB_SEEDS sets the number of runs.
int seed_count() {
    const char* const wanted = std::getenv("DISKHB_SEEDS");
    return wanted == nullptr ? seed_count_default : std::atoi(wanted);
}

void set_random_latency(test::sim_random& random, test::sim_port& port) {
    test::sim_latency latency;
    latency.read_ns_max = random.between(60'000, 3 * ms);
    latency.write_ns_max = random.between(60'000, random.chance(0.3) ? 60 * ms : 4 * ms);
    latency.slow_ns = 100 * ms;
    port.set_latency(latency);
}

// Kills and restarts of the copier, device errors, delays, laps and new incarnations of the writer,
// in random order.
TEST(slot_copier, never_announces_what_the_target_does_not_hold) {
    for (int seed = 1; seed <= seed_count(); ++seed) {
        SCOPED_TRACE(seed);
        copy_bench bench(static_cast<std::uint64_t>(seed) * 1000);
        test::sim_random random(static_cast<std::uint64_t>(seed));
        bench.options.writes_most = static_cast<unsigned>(random.between(1, 8));
        bench.options.memory_bytes_max = random.chance(0.3) ? 64 * 1024 : 1 << 20;
        for (int phase = 0; phase < 12; ++phase) {
            bench.writer.pause_ns_max = random.chance(0.2) ? 0 : random.below(5 * ms);
            bench.writer.ring_share = random.chance(0.2) ? 1 : 0.5;
            set_random_latency(random, *bench.source_port);
            set_random_latency(random, *bench.target_port);
            bench.target_port->set_rate(test::sim_fault::write_error,
                                        random.chance(0.3) ? 0.01 : 0);
            bench.source_port->set_rate(test::sim_fault::read_error,
                                        random.chance(0.1) ? 0.001 : 0);
            bench.target_port->set_rate(test::sim_fault::slow, random.chance(0.3) ? 0.02 : 0);
            bench.run_for(random.below(60 * ms));
            if (random.chance(0.6)) {
                bench.kill_copier(random.chance(0.7));
                bench.check_target();
                bench.run_for(random.below(10 * ms));
                bench.end_writes();
                bench.start_copier();
            }
            if (random.chance(0.2) && bench.writer.is_idle()) {
                bench.writer.begin_incarnation();
            }
        }
        bench.target_port->set_all_rates(0);
        bench.source_port->set_all_rates(0);
        settle(bench);
        EXPECT_TRUE(bench.is_in_step());
        expect_clean(bench);
        if (testing::Test::HasFailure()) {
            return;
        }
    }
}

}  // namespace
}  // namespace diskhb::copy::slot_copier_tests
