// SPDX-License-Identifier: BSD-3-Clause
// The reads and writes that a flusher or receiver has in flight at the same time. The flusher or
// receiver continues when all of them have completed. Only pending_ns() may be called from any
// thread.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>

#include "device/block_device.hpp"

namespace diskhb::engine {

class io_group {
  public:
    static constexpr unsigned in_flight_max = 32;

    struct outcome {
        std::uint64_t took_ns = 0;        // from the first submit() to the last completion
        boost::system::error_code error;  // the first error
        std::uint64_t failed_tag = 0;     // tag of the request that failed with `error`
    };

    bool is_pending() const noexcept { return in_flight_ > 0; }

    void submit(device::queue& to, const device::request& wanted, std::uint64_t now_ns) noexcept {
        if (in_flight_++ == 0) {
            begun_ns_.store(now_ns, std::memory_order_relaxed);
        }
        to.submit(wanted);
    }

    // Reaps completions and calls on_done(tag) for each. Returns the outcome when the last I/O of
    // the group has completed, otherwise nullopt.
    template <class Done>
    std::optional<outcome> reap(device::queue& from, std::uint64_t now_ns,
                                Done&& on_done) noexcept {
        if (in_flight_ == 0) {
            return std::nullopt;
        }
        std::array<device::completion, in_flight_max> done;
        const std::size_t count = from.reap(done);
        for (std::size_t index = 0; index < count; ++index) {
            on_done(done[index].tag);
            if (done[index].error != 0 && !outcome_.error) {
                outcome_.error = {done[index].error, boost::system::system_category()};
                outcome_.failed_tag = done[index].tag;
            }
        }
        in_flight_ -= static_cast<unsigned>(count);
        if (in_flight_ > 0) {
            return std::nullopt;
        }
        outcome_.took_ns = now_ns - begun_ns_.exchange(0, std::memory_order_relaxed);
        return std::exchange(outcome_, {});
    }

    // How long the I/O in flight has been pending at now_ns; 0 if no I/O is in flight.
    std::uint64_t pending_ns(std::uint64_t now_ns) const noexcept {
        const std::uint64_t begun_ns = begun_ns_.load(std::memory_order_relaxed);
        return begun_ns == 0 || begun_ns > now_ns ? 0 : now_ns - begun_ns;
    }

  private:
    unsigned in_flight_ = 0;
    std::atomic<std::uint64_t> begun_ns_{0};  // 0: nothing is in flight
    outcome outcome_;
};

}  // namespace diskhb::engine
