// SPDX-License-Identifier: BSD-3-Clause
// copy_policy, receipt_book and flow_judge on a simulated network, in steps of a millisecond.
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <set>

#include "plugin/paths/policy/copy_policy.hpp"
#include "plugin/sensor/flow_judge.hpp"
#include "support/sim_random.hpp"

namespace diskhb::copies_sim {
namespace {

using namespace std::chrono_literals;
using paths::copy_policy;
using sensor::network_fault;
using std::chrono::milliseconds;

class copied_flow : public testing::Test {
  protected:
    void run(milliseconds duration) {
        for (const auto end = now_ + duration; now_ < end; now_ += 1ms) {
            if (now_ % spacing_ == 0ms) {
                send();
            }
            for (; !events_.empty() && events_.begin()->first <= now_;
                 events_.erase(events_.begin())) {
                events_.begin()->second();
            }
            if (now_ % 10ms == 0ms && book_.has_news() && !is_receiver_stalled_) {
                send_receipt();
            }
            copy();
            if (now_ % 100ms == 0ms) {
                judge_.step(policy_.take_tally(), {true, slow_probe_});
            }
        }
    }
    void outage(milliseconds duration) {
        loss_ = receipt_loss_ = 1;
        run(duration);
        loss_ = receipt_loss_ = 0;
    }
    void SetUp() override { run(1s); }
    const sensor::flow_verdict& verdict() const { return judge_.verdict(); }

    copy_policy policy_;
    notes::receipt_book book_{UINT32_MAX - 300};
    milliseconds now_{1'000'000};
    milliseconds spacing_{2};
    milliseconds one_way_{0};
    milliseconds overtaken_by_{0};  // of every seventh packet
    milliseconds slow_probe_{0};
    double loss_ = 0;
    double receipt_loss_ = 0;
    unsigned bytes_most_ = UINT16_MAX;
    bool is_data_ = true;
    bool may_copy_ = true;
    bool is_receiver_stalled_ = false;
    std::set<notes::packet_mark> missing_;  // neither arrived nor copied
    std::set<notes::packet_mark> copied_;
    std::chrono::nanoseconds oldest_copy_{0};

  private:
    void send() {
        const notes::packet_mark mark = ++sent_;
        const std::uint16_t bytes = mark % 3 == 0 ? 1400 : 128;
        policy_.take({now_, 0, mark, bytes, is_data_});
        if (random_.chance(loss_) || bytes > bytes_most_) {
            missing_.insert(mark);
            return;
        }
        events_.emplace(now_ + one_way_ + (mark % 7 == 0 ? overtaken_by_ : 0ms), [this, mark] {
            book_.add(mark);
            if (book_.is_full()) {
                send_receipt();
            }
        });
    }
    void send_receipt() {
        const auto answer = notes::parse_receipt(book_.write()).value_or(notes::receipt());
        if (!random_.chance(receipt_loss_)) {
            events_.emplace(now_ + one_way_, [this, answer] { policy_.take(answer, now_); });
        }
    }
    void copy() {
        policy_.step(now_);
        while (const auto packet = may_copy_ ? policy_.next_copy(now_) : std::nullopt) {
            EXPECT_TRUE(copied_.insert(packet->mark).second) << "copied twice";
            missing_.erase(packet->mark);
            oldest_copy_ = std::max(oldest_copy_, now_ - packet->at);
        }
    }

    sensor::flow_judge judge_;
    test::sim_random random_{1};
    std::multimap<milliseconds, std::function<void()>> events_;
    notes::packet_mark sent_ = 0;
};

TEST_F(copied_flow, copies_nothing_on_a_healthy_network_however_long_it_is) {
    run(60s);
    one_way_ = 60ms;
    policy_.set_wait(copy_policy::wait_for(2 * one_way_));
    run(60s);
    EXPECT_EQ(copied_.size(), 0U);
    EXPECT_EQ(verdict().total.lost, 0U);
}

TEST_F(copied_flow, copies_nothing_of_a_total_loss_until_it_may) {
    policy_.copy_until(now_);
    loss_ = 1;
    run(200ms);
    EXPECT_EQ(copied_.size(), 0U);
    policy_.copy_until(now_);
    run(1ms);
    EXPECT_EQ(copied_.size(), 100U);
}

TEST_F(copied_flow, copies_a_packet_that_others_have_overtaken_without_leave) {
    policy_.copy_until(now_);
    loss_ = 0.1;
    run(4s);
    loss_ = 0;
    run(100ms);
    EXPECT_TRUE(missing_.empty());
}

TEST_F(copied_flow, copies_a_late_packet_but_does_not_call_it_lost) {
    overtaken_by_ = 70ms;
    run(10s);
    EXPECT_GT(copied_.size(), 500U);
    EXPECT_EQ(verdict().total.lost, 0U);
}

TEST_F(copied_flow, copies_each_lost_packet_within_the_wait_and_tells_the_share) {
    for (const double share : {0.03, 0.1, 0.3}) {
        loss_ = receipt_loss_ = share;
        run(4s);
        EXPECT_EQ(verdict().fault, network_fault::loss);
        EXPECT_NEAR(verdict().loss_share, share, share / 3);
        loss_ = receipt_loss_ = 0;
        run(130s);
        EXPECT_EQ(verdict().fault, network_fault::none);
    }
    outage(30s);
    EXPECT_EQ(missing_.size(), 0U);
    EXPECT_EQ(oldest_copy_, copy_policy::wait_least);
}

TEST_F(copied_flow, copies_all_for_some_seconds_after_one_loss_but_raises_no_alarm) {
    outage(spacing_);
    run(10s);
    EXPECT_EQ(verdict().total.lost, 1U);
    EXPECT_NEAR(static_cast<double>(copied_.size()), 2500, 20);
    EXPECT_EQ(verdict().fault, network_fault::none);
}

TEST_F(copied_flow, ends_a_false_alarm_with_the_late_receipt) {
    is_receiver_stalled_ = true;
    run(100ms);
    is_receiver_stalled_ = false;
    run(10s);
    EXPECT_NEAR(static_cast<double>(copied_.size()), 50, 10);
}

TEST_F(copied_flow, takes_neither_lost_receipts_nor_a_blind_receiver_for_lost_packets) {
    receipt_loss_ = 0.8;
    run(20s);
    for (int round = 0; round < 10; ++round) {
        outage(200ms);
        book_.skip();
        run(1s);
    }
    EXPECT_EQ(verdict().total.lost, 0U);
    receipt_loss_ = 1;
    run(5s);
    EXPECT_GE(verdict().unanswered, 49U);
}

TEST(copy_policy, is_due_before_a_packet_is_overdue_and_never_after_its_receipt) {
    constexpr copy_policy::time never = copy_policy::time::max();
    copy_policy policy;
    EXPECT_EQ(policy.due_at(1s), never);
    policy.take({1s, 0, 7, 128, true});
    policy.take({1015ms, 0, 8, 128, true});
    EXPECT_EQ(policy.due_at(1015ms), 1020ms);
    EXPECT_EQ(policy.due_at(2s), never) << "both are too old for a copy";
    policy.take(notes::receipt{.count = 2, .marks = {7, 8}}, 1018ms);
    policy.step(1018ms);
    EXPECT_EQ(policy.due_at(1018ms), never);
}

TEST_F(copied_flow, copies_no_ping) {
    is_data_ = false;
    run(1s);
    loss_ = 0.3;
    run(5s);
    EXPECT_EQ(copied_.size(), 0U);
    EXPECT_EQ(verdict().fault, network_fault::loss);
}

TEST_F(copied_flow, copies_no_packet_that_has_waited_for_long) {
    may_copy_ = false;
    outage(3s);
    may_copy_ = true;
    outage(1ms);
    EXPECT_FALSE(copied_.empty());
    EXPECT_LE(oldest_copy_, copy_policy::wait_least + copy_policy::delay_most);
}

TEST_F(copied_flow, flaps_only_with_the_third_outage) {
    for (int round = 0; round < 3; ++round) {
        EXPECT_EQ(verdict().fault, network_fault::none) << round;
        outage(5s);
        run(3s);
    }
    EXPECT_EQ(verdict().fault, network_fault::flapping);
}

TEST_F(copied_flow, names_the_size_that_is_dropped) {
    bytes_most_ = 1000;
    run(2s);
    EXPECT_EQ(fault_text(verdict()),
              "loses 33 % of Corosync's packets: those of 1400 bytes or more");
}

TEST_F(copied_flow, is_slow_only_if_probes_and_receipts_both_are) {
    slow_probe_ = 800ms;
    run(5s);
    slow_probe_ = 0ms;
    one_way_ = 400ms;
    run(5s);
    EXPECT_EQ(verdict().fault, network_fault::none);
    slow_probe_ = 800ms;
    run(2s);
    EXPECT_EQ(verdict().fault, network_fault::delay);
}

TEST_F(copied_flow, raises_no_alarm_for_rare_losses_whether_busy_or_idle) {
    loss_ = 0.0005;
    for (const milliseconds spacing : {2ms, 75ms}) {
        spacing_ = spacing;
        for (int round = 0; round < 30; ++round) {
            run(20s);
            ASSERT_EQ(verdict().fault, network_fault::none);
        }
    }
}

TEST(copy_budget, keeps_within_max_iops_and_leaves_a_slow_volume_to_others) {
    using paths::copy_budget;
    const auto batches_in_a_second = [](std::uint32_t max_iops, copy_budget::time write) {
        copy_budget budget;
        unsigned batches = 0;
        for (auto now = 1000ms; now < 2000ms; now += 1ms) {
            std::size_t bytes = 0;
            for (; budget.allows(now) && bytes < (1U << 20); bytes += 1024) {
                budget.spend(1024, copy_budget::interval_for(max_iops, 3, write), now);
            }
            EXPECT_LE(bytes, copy_budget::batch_bytes);
            batches += bytes == 0 ? 0 : 1;
        }
        return batches;
    };
    EXPECT_EQ(batches_in_a_second(100, 100us), 25U);
    EXPECT_EQ(batches_in_a_second(20'000, 30ms), 12U);
    EXPECT_EQ(batches_in_a_second(0, 100us), 125U);
}

TEST(receipt, has_the_documented_bytes_and_refuses_others) {
    notes::receipt_book book(0x0102);
    book.add(0x0a0b0c0d);
    const auto written = book.write();
    const std::array<std::uint8_t, 12> expected{'d', 'h', 'a', '1', 2, 1, 0, 0, 13, 12, 11, 10};
    EXPECT_TRUE(std::ranges::equal(written, std::as_bytes(std::span(expected))));
    std::vector<std::byte> bytes(written.begin(), written.end());
    bytes.resize(500);
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        EXPECT_EQ(notes::parse_receipt(std::span(bytes).first(size)).has_value(),
                  size >= 12 && size <= 392 && size % 4 == 0)
            << size;
    }
    EXPECT_FALSE(notes::parse_receipt(std::span(bytes).subspan(4, 12)));
}

}  // namespace
}  // namespace diskhb::copies_sim
