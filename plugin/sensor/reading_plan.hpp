// SPDX-License-Identifier: BSD-3-Clause
// When the sensor reads the host, and when it is blind. A whole reading can take seconds, so it is
// rationed; in between, links and addresses (the ports) are read alone. A pure state machine; not
// thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

namespace diskhb::sensor {

class reading_plan {
  public:
    using time = std::chrono::nanoseconds;
    // Whole readings get one part in so many of a processor, and may save up for `saved_most`.
    static constexpr int share_of_processor = 100;
    static constexpr int share_after_failure = 20;
    static constexpr std::chrono::seconds saved_most{3};
    static constexpr std::chrono::seconds overdue_after{10};
    // In a row. A host whose interfaces come and go interrupts some readings.
    static constexpr unsigned blind_after = 3;

    // Something may have changed.
    void want() noexcept { wants_whole_ = wants_ports_ = true; }

    // Returns false if it is not the time for that.
    bool begin_whole(time now) noexcept;
    // `cost` is processor time. The ports of a reading that ends in a later step are out of date.
    void end_whole(bool has_succeeded, time cost, time now) noexcept;

    bool are_ports_due(time now) const noexcept;
    void take_ports(std::size_t links, time now) noexcept;
    void miss_ports(bool is_stalled, time now) noexcept;

    bool is_blind(time now) const noexcept;

  private:
    bool lacks_whole(time now) const noexcept;

    bool wants_whole_ = true;
    bool wants_ports_ = true;
    bool has_whole_ = false;
    bool has_ports_ = false;
    unsigned whole_failures_ = 0;
    unsigned port_failures_ = 0;
    std::optional<time> begun_at_;
    time whole_at_ = time::min();  // at the earliest
    time ports_at_ = time::min();
};

}  // namespace diskhb::sensor
