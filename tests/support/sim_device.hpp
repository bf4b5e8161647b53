// SPDX-License-Identifier: BSD-3-Clause
// One node's access to a simulated volume, with injected faults. The same seed reproduces the
// same run. Single-threaded.
#pragma once

#include <array>
#include <cerrno>
#include <cstdint>
#include <memory>
#include <string>

#include "device/block_device.hpp"
#include "support/sim_random.hpp"
#include "support/sim_volume.hpp"

namespace diskhb::test {

// Faults that can be injected. Each comment says which requests the fault applies to, and what it
// does.
enum class sim_fault : std::size_t {
    read_error,   // reads: EIO, the buffer is unchanged
    write_error,  // writes: EIO; none, a part or all of the data lands
    slow,         // the request takes up to sim_latency::slow_ns longer
    hang,         // the request completes only after release_hanging(); writes land before that
    lost,         // writes: no error is returned, but nothing lands
    torn,         // writes: no error is returned, but only a random half of the pieces lands
    misdirected,  // writes: no error is returned, but the data lands at a random block
    stale,        // reads: some blocks are one or two writes old
    bit_flip,     // reads: one bit is wrong
    count_
};
inline constexpr std::size_t sim_fault_count = static_cast<std::size_t>(sim_fault::count_);

// Latencies of the device, uniformly distributed between min and max.
struct sim_latency {
    std::uint64_t read_ns_min = 50'000;
    std::uint64_t read_ns_max = 150'000;
    std::uint64_t write_ns_min = 50'000;
    std::uint64_t write_ns_max = 200'000;
    std::uint64_t slow_ns = 200'000'000;
};

// The settings of one node's device. Changes apply to requests submitted later; set_hanging() also
// applies to those in flight.
class sim_port {
  public:
    sim_port(std::shared_ptr<sim_volume> volume, std::uint64_t seed)
        : volume_(std::move(volume)), random_(seed) {}

    // Sets the probability (0 to 1) that a request suffers this fault.
    void set_rate(sim_fault which, double rate) noexcept { rate_of(which) = rate; }
    void set_all_rates(double rate) noexcept { rates_.fill(rate); }
    std::uint64_t count(sim_fault which) const noexcept {
        return counts_[static_cast<std::size_t>(which)];
    }
    void set_latency(const sim_latency& latency) noexcept { latency_ = latency; }

    // While `hangs` is true, no request of this port completes, as on a multipath device that
    // queues I/O because all paths are lost.
    void set_hanging(bool hangs);
    // Lets hanging requests complete, each within `within_ns`.
    void release_hanging(std::uint64_t within_ns = 1'000'000);
    // Simulates a power loss: only a random half of the pieces of each write in flight lands.
    void tear_in_flight();
    // The errno of read_error and write_error, instead of EIO.
    void set_io_error(int error) noexcept { io_error_ = error; }
    // The errno that opening the device fails with; 0: opening succeeds.
    void set_open_error(int error) noexcept { open_error_ = error; }
    int open_error() const noexcept { return open_error_; }

    // While `ends` is true, destroying a queue means that its process ends and its buffers are
    // freed.
    void set_process_ends(bool ends) noexcept { process_ends_ = ends; }
    bool process_ends() const noexcept { return process_ends_; }

    // Number of violations of the device::queue contract: unaligned or out-of-range requests, more
    // requests in flight than the queue's depth, a buffer changed during a write, a queue destroyed
    // with I/O in flight.
    std::uint64_t misuses() const noexcept { return state_->misuses; }

    // Directs later requests to `volume`, as after remapping a LUN. The new volume must have the
    // same size as the previous one.
    void lead_to(std::shared_ptr<sim_volume> volume) noexcept { volume_ = std::move(volume); }

    sim_volume& volume() noexcept { return *volume_; }
    std::shared_ptr<sim_volume> shared_volume() noexcept { return volume_; }
    sim_random& random() noexcept { return random_; }

    // Called by the queues of this port.
    void count_misuse() noexcept { ++state_->misuses; }
    void submit(const device::request& wanted, const std::shared_ptr<sim_mailbox>& answer_to,
                bool is_within_depth);

  private:
    double& rate_of(sim_fault which) noexcept { return rates_[static_cast<std::size_t>(which)]; }
    bool strikes(sim_fault which) noexcept;
    void decide_read(sim_operation& operation);
    void decide_write(sim_operation& operation);

    std::shared_ptr<sim_volume> volume_;
    sim_random random_;
    sim_latency latency_;
    std::array<double, sim_fault_count> rates_{};
    std::array<std::uint64_t, sim_fault_count> counts_{};
    std::shared_ptr<sim_port_state> state_ = std::make_shared<sim_port_state>();
    int io_error_ = EIO;
    int open_error_ = 0;
    bool process_ends_ = false;
};

// Opens devices that work in virtual time: a queue returns a completion once the virtual clock has
// reached the end of the request. Only set-up code may call wait(), directly or through transfer(),
// open_volume() or write_volume(), because wait() advances the clock to the next event. The
// timeouts of these functions are in real time. A simulation of several nodes advances the clock
// itself, to sim_volume::next_event_ns() or to the next deadline of a node.
class sim_source final : public device::device_source {
  public:
    explicit sim_source(std::shared_ptr<sim_port> port) : port_(std::move(port)) {}
    result<std::unique_ptr<device::block_device>> open() override;
    std::string name() const override { return "simulated volume"; }

  private:
    std::shared_ptr<sim_port> port_;
};

}  // namespace diskhb::test
