// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ring/tun_reader.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "base/realtime_thread.hpp"

namespace diskhb::ringd {

namespace {

constexpr std::size_t buffer_bytes = 65600;  // for any IP packet, also in a frame
// Poll again after this time, because dup3() may have put another TUN behind the descriptor.
constexpr int poll_ms = 1000;
constexpr int poll_failing_ms = 50;

}  // namespace

tun_reader::tun_reader(std::string name, int fd)
    : name_(std::move(name)),
      fd_(fd),
      stop_event_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      buffer_(std::make_unique<std::byte[]>(buffer_bytes)) {
    if (!stop_event_) {
        throw setup_error(exit_failed, fmt::format("eventfd: {}", std::strerror(errno)));
    }
}

tun_reader::~tun_reader() { stop(); }

void tun_reader::start(handlers call, priority wanted) {
    call_ = std::move(call);
    thread_ = std::thread([this, wanted] { read_packets(wanted); });
    // Linux limits thread names to 15 characters.
    pthread_setname_np(thread_.native_handle(), ("t:" + name_).substr(0, 15).c_str());
}

void tun_reader::stop() {
    if (!thread_.joinable()) {
        return;
    }
    stopping_.store(true, std::memory_order_release);  // pairs with the acquire in read_packets
    const std::uint64_t one = 1;
    (void)!write(stop_event_.get(), &one, sizeof one);
    thread_.join();
}

void tun_reader::read_packets(priority wanted) noexcept {
    realtime_thread scheduling(wanted.realtime);
    if (wanted.niceness != 0) {
        const sched_param ordinary{};  // the thread may have inherited real-time priority
        (void)sched_setscheduler(0, SCHED_OTHER, &ordinary);
        // 0 is the calling thread: on Linux the nice value is per thread (sched(7)).
        const auto own = static_cast<id_t>(0);
        (void)setpriority(PRIO_PROCESS, own, getpriority(PRIO_PROCESS, own) + wanted.niceness);
    }
    while (!stopping_.load(std::memory_order_acquire)) {
        pollfd waiting[2] = {{stop_event_.get(), POLLIN, 0}, {fd_, POLLIN, 0}};
        // For a failing TUN, poll() always returns immediately, so do not poll the TUN.
        (void)poll(waiting, failing_ ? 1 : 2, failing_ ? poll_failing_ms : poll_ms);
        while (!stopping_.load(std::memory_order_acquire) && read_one()) {
            scheduling.keep_budget();
        }
    }
}

bool tun_reader::read_one() noexcept {
    const auto size = read(fd_, buffer_.get(), buffer_bytes);
    if (size < 0) {
        failing_ = errno != EAGAIN && errno != EINTR;
        if (failing_) {
            call_.on_error();
        }
        return false;
    }
    failing_ = false;
    call_.on_packet({buffer_.get(), static_cast<std::size_t>(size)});
    return true;
}

}  // namespace diskhb::ringd
