// SPDX-License-Identifier: BSD-3-Clause
#include "copy/copy_job.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <boost/describe/enum.hpp>
#include <boost/describe/enum_to_string.hpp>
#include <cerrno>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "base/clock.hpp"
#include "base/latency.hpp"
#include "copy/copy_pieces.hpp"
#include "copy/copy_source.hpp"
#include "copy/copy_target.hpp"
#include "device/io_error.hpp"
#include "device/volume.hpp"
#include "device/volume_error.hpp"
#include "engine/engine_thread.hpp"
#include "engine/thread_waker.hpp"
#include "engine/volume_loss.hpp"

namespace diskhb::copy {

namespace {

using engine::reopen_pause;

constexpr std::uint64_t silent_target_ns = 1'000'000'000;
// Why a device cannot be used: a one-line reason, and the device's errno (0 if none).
struct device_trouble {
    std::string text;
    int io_errno = 0;
};

copier_options setup_of(const format::superblock& volume, format::slot_index slot,
                        const copy_job_options& options) {
    copier_options setup;
    setup.geometry = volume.geometry;
    setup.volume_uuid = volume.volume_uuid;
    setup.key = volume.key;
    setup.slot = slot;
    setup.node_id = options.node_id;
    setup.piece_bytes = piece_bytes_for(volume.geometry, options.rate_bytes_per_s);
    setup.rate_bytes_per_s = options.rate_bytes_per_s;
    return setup;
}

}  // namespace

BOOST_DESCRIBE_ENUM(copy_job_state, waiting_for_source, waiting_for_target, proving, copying,
                    refused, stopped)

const char* copy_job_state_name(copy_job_state state) noexcept {
    return boost::describe::enum_to_string(state, "stopped");
}

class copy_job::implementation : public std::enable_shared_from_this<implementation> {
  public:
    explicit implementation(const copy_job_options& options)
        : options_(options),
          source_{copy_side::source, std::make_shared<engine::thread_waker>()},
          target_{copy_side::target, std::make_shared<engine::thread_waker>()} {}

    void start();
    void stop(std::chrono::nanoseconds timeout);
    std::uint64_t request_copy();
    bool is_settled(std::uint64_t ticket) const;
    copy_job_status status() const;

  private:
    // One of the two devices, with its own thread. Only that thread uses `device`, `queue` and
    // `batch`. lock_ guards all other data that both threads change.
    struct device_side {
        copy_side which;
        std::shared_ptr<engine::thread_waker> waker;
        std::unique_ptr<device::block_device> device = nullptr;
        std::unique_ptr<device::queue> queue = nullptr;
        std::vector<device::request> batch = {};  // requests that are about to be submitted
        // The members below are guarded by lock_.
        std::vector<device::request> pending = {};  // issued by the copier, not yet in `batch`
        bool is_ready = false;
        bool has_failed = false;  // the open device failed and must be closed
        device_trouble error = {};
        device_trouble last_loss = {};  // why the device was lost; cleared when copying resumes
        bool is_refused = false;
        std::uint64_t losses = 0;
    };

    device_side& other(const device_side& side) noexcept {
        return side.which == copy_side::source ? target_ : source_;
    }
    void run(device_side& side);
    bool open(device_side& side);
    bool open_source();
    bool open_target();
    void close(device_side& side);
    std::uint64_t pump(device_side& side);
    void take_completions(device_side& side, std::span<const device::completion> done,
                          std::uint64_t now_ns);
    void prepare_copier(std::uint64_t now_ns);
    void cancel_queue(device_side& side, std::uint64_t now_ns);
    bool is_usable(const device_side& side) const;
    bool may_end(const device_side& side) const;
    device_trouble loss_of(const device_side& side) const;
    std::string refusal_text() const;
    device_trouble copying_error(std::uint64_t now_ns) const;
    void fail_open(device_side& side, device_trouble error, bool is_refused);

    const copy_job_options options_;
    const system_clock clock_;
    std::atomic<bool> stopping_{false};

    mutable std::mutex lock_;
    std::condition_variable changed_;  // notified when copier_->settled() or threads_ changes
    unsigned threads_ = 0;
    device_side source_;
    device_side target_;
    std::optional<format::superblock> volume_;  // superblock of the source
    std::atomic<format::slot_index> slot_{0};   // our slot there
    std::optional<format::superblock> target_is_copy_of_;
    std::uint64_t target_superblock_offset_ = 0;
    std::unique_ptr<slot_copier> copier_;
    std::vector<copy_action> actions_;
    latency_histogram lag_;
    std::uint64_t lag_ns_most_ = 0;
};

void copy_job::implementation::start() {
    {
        const std::lock_guard guard(lock_);
        threads_ = 2;
    }
    for (device_side* side : {&source_, &target_}) {
        std::thread([self = shared_from_this(), side] {
            engine::set_up_thread(side->which == copy_side::source ? "dhb-copy-read"
                                                                   : "dhb-copy-write");
            self->run(*side);
            const std::lock_guard guard(self->lock_);
            --self->threads_;
            self->changed_.notify_all();
        }).detach();
    }
}

void copy_job::implementation::stop(std::chrono::nanoseconds timeout) {
    const auto end = std::chrono::steady_clock::now() + timeout;
    // Allow up to half of the timeout for copying the writer's last table block. The rest of the
    // timeout is for the I/O in flight.
    const std::uint64_t ticket = stopping_.load(std::memory_order_relaxed) ? 0 : request_copy();
    if (ticket != 0) {
        std::unique_lock guard(lock_);
        changed_.wait_until(guard, end - timeout / 2,
                            [&] { return !copier_ || copier_->settled() >= ticket; });
    }
    stopping_.store(true, std::memory_order_relaxed);
    source_.waker->wake();
    target_.waker->wake();
    std::unique_lock guard(lock_);
    changed_.wait_until(guard, end, [this] { return threads_ == 0; });
}

void copy_job::implementation::run(device_side& side) {
    while (!may_end(side)) {
        if (!side.queue && !open(side)) {
            const bool is_refused = [&] {
                const std::lock_guard guard(lock_);
                return side.is_refused;
            }();
            side.waker->wait(reopen_pause(is_refused));
            continue;
        }
        const std::uint64_t next_ns = pump(side);
        const std::uint64_t now_ns = clock_.now_ns();
        // Check may_end() again before waiting: when stopping, pump() may have cancelled everything
        // that this side was waiting for.
        if (side.queue && next_ns > now_ns && !may_end(side)) {
            side.waker->wait(engine::until(next_ns, now_ns));
        }
    }
    close(side);
}

bool copy_job::implementation::may_end(const device_side& side) const {
    if (!stopping_.load(std::memory_order_relaxed)) {
        return false;
    }
    const std::lock_guard guard(lock_);
    return !side.queue || !copier_ || !copier_->busy(side.which);
}

bool copy_job::implementation::open(device_side& side) {
    if (stopping_.load(std::memory_order_relaxed)) {
        return false;
    }
    if (!(side.which == copy_side::source ? open_source() : open_target())) {
        return false;
    }
    side.waker->use(side.queue.get());
    return true;
}

bool copy_job::implementation::open_source() {
    auto opened = copy::open_source(options_.source, options_.cluster_name, options_.backend,
                                    options_.node_id, options_.key);
    if (!opened.device) {
        fail_open(source_, {opened.error, opened.io_errno}, opened.is_refused);
        return false;
    }
    source_.device = std::move(opened.device);
    source_.queue = source_.device->make_queue(copier_options().reads_most + 1);
    const std::lock_guard guard(lock_);
    volume_ = std::move(opened.superblock);
    slot_ = opened.slot;
    source_.is_ready = true;
    source_.has_failed = false;
    source_.is_refused = false;
    source_.error = {};
    target_.waker->wake();
    return true;
}

bool copy_job::implementation::open_target() {
    std::optional<format::superblock> volume;
    {
        const std::lock_guard guard(lock_);
        volume = volume_;
    }
    if (!volume) {
        return false;  // the target must match the source, which is not open yet
    }
    // Use io_uring wherever it is allowed: it keeps multiple writes in flight, even for a file.
    const auto how =
        options_.backend == device::backend::automatic ? device::backend::uring : options_.backend;
    auto opened = copy::open_target(options_.source, *volume, options_.target, how, slot_);
    if (!opened.device) {
        fail_open(target_, {opened.error, opened.io_errno}, opened.is_refused);
        return false;
    }
    target_.device = std::move(opened.device);
    target_.queue = target_.device->make_queue(slot_copier::target_depth_of(copier_options()));
    const std::lock_guard guard(lock_);
    target_superblock_offset_ = opened.superblock_offset;
    target_is_copy_of_ = std::move(volume);
    target_.is_ready = true;
    target_.has_failed = false;
    target_.is_refused = false;
    target_.error = {};
    source_.waker->wake();
    return true;
}

void copy_job::implementation::fail_open(device_side& side, device_trouble error, bool is_refused) {
    const std::lock_guard guard(lock_);
    side.error = std::move(error);
    side.is_refused = is_refused;
}

void copy_job::implementation::close(device_side& side) {
    side.waker->use(nullptr);
    side.queue.reset();
    side.device.reset();
}

// Whether the side's device can still be used. REQUIRES: lock_ held.
bool copy_job::implementation::is_usable(const device_side& side) const {
    const bool is_outdated =
        side.which == copy_side::target && volume_ && target_is_copy_of_ != volume_;
    return !side.has_failed && !is_outdated;
}

// Why the side's device is being closed. REQUIRES: lock_ held.
device_trouble copy_job::implementation::loss_of(const device_side& side) const {
    const bool is_source = side.which == copy_side::source;
    const auto& path = is_source ? options_.source : options_.target;
    if (!is_source && copier_ && copier_->has_lost_target()) {
        return {path + ": is no longer a copy of " + options_.source +
                ": its superblock has changed; diskhb has stopped writing to it"};
    }
    const boost::system::error_code error(copier_ ? copier_->device_error(side.which) : 0,
                                          boost::system::system_category());
    return {path + (is_source ? ": reading failed: " : ": copying to it failed: ") +
                device::describe_io_error(error),
            error.value()};
}

// Runs one iteration for one side: passes completions to the copier and submits the
// requests that it issues.
std::uint64_t copy_job::implementation::pump(device_side& side) {
    std::array<device::completion, 32> done{};
    const std::size_t count = side.queue->reap(done);
    std::uint64_t next_ns = never_ns;
    bool wakes_other = false;
    bool closes = false;
    {
        const std::lock_guard guard(lock_);
        const std::uint64_t now_ns = clock_.now_ns();
        take_completions(side, std::span(done).first(count), now_ns);
        prepare_copier(now_ns);
        if (copier_ && copier_->state() != copier_state::failed &&
            !stopping_.load(std::memory_order_relaxed)) {
            actions_.clear();
            next_ns = copier_->step(now_ns, actions_);
            for (const copy_action& action : actions_) {
                (action.side == copy_side::source ? source_ : target_)
                    .pending.push_back(action.what);
            }
        } else {
            cancel_queue(side, now_ns);
        }
        changed_.notify_all();
        side.batch.swap(side.pending);
        closes = !is_usable(side) && side.batch.empty() && (!copier_ || !copier_->busy(side.which));
        if (closes) {
            ++side.losses;
            side.is_ready = false;
            side.error = loss_of(side);
            side.last_loss = side.error;
        }
        wakes_other = closes || !other(side).pending.empty();
    }
    if (wakes_other) {
        other(side).waker->wake();
    }
    for (const device::request& wanted : side.batch) {
        side.queue->submit(wanted);
    }
    const bool has_submitted = !side.batch.empty();
    side.batch.clear();
    if (closes) {
        close(side);
    }
    return has_submitted ? 0 : next_ns;  // no wait: a blocking queue has already completed the I/O
}

void copy_job::implementation::take_completions(device_side& side,
                                                std::span<const device::completion> done,
                                                std::uint64_t now_ns) {
    for (const device::completion& each : done) {
        copier_->on_completion(side.which, each, now_ns);
        const bool is_lost = side.which == copy_side::target && copier_->has_lost_target();
        side.has_failed = side.has_failed || each.error != 0 || is_lost;
    }
    if (copier_ && copier_->take_announcement()) {
        source_.last_loss = {};
        target_.last_loss = {};
        lag_.record(copier_->last_lag_ns());
        lag_ns_most_ = std::max(lag_ns_most_, copier_->last_lag_ns());
    }
}

// Completes, with ECANCELED, the requests that the copier issued but that were never submitted.
void copy_job::implementation::cancel_queue(device_side& side, std::uint64_t now_ns) {
    for (const device::request& wanted : std::exchange(side.pending, {})) {
        copier_->on_completion(side.which, {wanted.tag, ECANCELED}, now_ns);
    }
}

// Starts the copier when both devices are open; restarts it after one of them was lost.
void copy_job::implementation::prepare_copier(std::uint64_t now_ns) {
    const bool is_ready = source_.is_ready && !source_.has_failed && target_.is_ready &&
                          !target_.has_failed && target_is_copy_of_ == volume_;
    if (!is_ready || (copier_ && copier_->busy())) {
        return;
    }
    if (!copier_ || copier_->volume() != volume_->volume_uuid) {
        copier_ = std::make_unique<slot_copier>(setup_of(*volume_, slot_, options_));
    } else if (copier_->state() == copier_state::failed) {
        copier_->restart(now_ns);
    }
    copier_->set_superblock_place(target_superblock_offset_);
}

std::uint64_t copy_job::implementation::request_copy() {
    std::uint64_t ticket = 0;
    {
        const std::lock_guard guard(lock_);
        if (copier_ && copier_->state() != copier_state::failed && source_.is_ready &&
            target_.is_ready) {
            ticket = copier_->request_copy(clock_.now_ns());
        }
    }
    source_.waker->wake();
    return ticket;
}

bool copy_job::implementation::is_settled(std::uint64_t ticket) const {
    const std::lock_guard guard(lock_);
    return ticket != 0 && copier_ && copier_->settled() >= ticket;
}

// Why the copier rejects the target. REQUIRES: lock_ held.
std::string copy_job::implementation::refusal_text() const {
    if (copier_->refusal() == copier_refusal::foreign_bytes) {
        return options_.target +
               ": this node's slot on this volume holds data from another source; make it a copy "
               "again with: diskhb format " +
               options_.target + " --copy-of " + options_.source;
    }
    return options_.target +
           ": another program is writing to this node's slot on this volume; most likely this is "
           "the send volume under another name";
}

// The error that prevents copying although both devices are open; empty if there is no such error.
// REQUIRES: lock_ held.
device_trouble copy_job::implementation::copying_error(std::uint64_t now_ns) const {
    if (copier_->rejected() && copier_->rejected() != errc::empty_block) {
        return {options_.source + ": " + copier_->rejected().message()};
    }
    if (copier_->proof_pending_ns(now_ns) > silent_target_ns) {
        return {options_.target +
                ": has not responded for a second; writing resumes once its superblock shows that "
                "it is still the right volume"};
    }
    return target_.last_loss.text.empty() ? source_.last_loss : target_.last_loss;
}

copy_job_status copy_job::implementation::status() const {
    copy_job_status now;
    device_trouble trouble;
    const auto nanoseconds = [](std::uint64_t value) { return std::chrono::nanoseconds(value); };
    const std::lock_guard guard(lock_);
    const std::uint64_t now_ns = clock_.now_ns();
    now.source_losses = source_.losses;
    now.target_losses = target_.losses;
    now.lag_p50 = nanoseconds(lag_.percentile_ns(0.5));
    now.lag_p99 = nanoseconds(lag_.percentile_ns(0.99));
    now.lag_most = nanoseconds(lag_ns_most_);
    if (copier_) {
        now.counters = copier_->counters();
        now.incarnation = copier_->announced().incarnation;
        now.beat = copier_->announced().sequence;
        now.behind = nanoseconds(copier_->behind_ns(now_ns));
        now.memory_bytes = copier_->memory_bytes();
        const std::uint64_t at_ns = copier_->announced_ns();
        now.announced_ago = nanoseconds(at_ns == 0 || at_ns > now_ns ? 0 : now_ns - at_ns);
    }
    if (threads_ == 0) {
        now.state = copy_job_state::stopped;
    } else if (!source_.is_ready) {
        now.state =
            source_.is_refused ? copy_job_state::refused : copy_job_state::waiting_for_source;
        trouble = source_.error;
    } else if (!target_.is_ready || !copier_) {
        now.state =
            target_.is_refused ? copy_job_state::refused : copy_job_state::waiting_for_target;
        trouble = target_.error;
    } else if (copier_->state() == copier_state::refused) {
        now.state = copy_job_state::refused;
        trouble = {refusal_text()};
    } else {
        now.state = copier_->state() == copier_state::copying ? copy_job_state::copying
                                                              : copy_job_state::proving;
        trouble = copying_error(now_ns);
    }
    now.error = std::move(trouble.text);
    now.io_errno = trouble.io_errno;
    return now;
}

copy_job::copy_job(const copy_job_options& options)
    : implementation_(std::make_shared<implementation>(options)) {}

copy_job::~copy_job() { stop(); }

void copy_job::start() { implementation_->start(); }
void copy_job::stop(std::chrono::nanoseconds timeout) { implementation_->stop(timeout); }
std::uint64_t copy_job::request_copy() { return implementation_->request_copy(); }
bool copy_job::is_settled(std::uint64_t ticket) const {
    return implementation_->is_settled(ticket);
}
copy_job_status copy_job::status() const { return implementation_->status(); }

}  // namespace diskhb::copy
