// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/volume/disk_thread.hpp"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "base/assert.hpp"
#include "base/latency.hpp"
#include "base/thread_name.hpp"
#include "plugin/quorum/volume/disk_volume.hpp"

namespace diskhb::quorumd {

namespace {

enum class task { none, read, write };

// Latencies of one type of request. One thread records, any thread may read.
struct duration_log {
    latency_histogram histogram;
    std::atomic<std::uint64_t> max_ns{0};
    std::atomic<std::uint64_t> count{0};
    std::atomic<std::uint64_t> last_ns{0};  // when the last request succeeded; 0 if none has

    void record(std::uint64_t begin_ns, std::uint64_t end_ns) noexcept {
        const std::uint64_t lasted_ns = end_ns - begin_ns;
        histogram.record(lasted_ns);
        max_ns.store(std::max(max_ns.load(), lasted_ns));
        count.fetch_add(1);
        last_ns.store(end_ns);
    }
    std::optional<std::uint64_t> last_ago_ns(std::uint64_t now_ns) const noexcept {
        const std::uint64_t last = last_ns.load();
        return last == 0 ? std::nullopt : std::optional(now_ns - std::min(now_ns, last));
    }
};

}  // namespace

// Shared by the disk_thread object and its thread, because the thread may outlive the object.
class disk_thread::worker {
  public:
    worker(const disk_options& options, std::unique_ptr<device::device_source> source,
           identifier identify, std::shared_ptr<volume_claims> claims,
           std::shared_ptr<const clock> clock, listener on_done)
        : options_(options),
          clock_(std::move(clock)),
          on_done_(std::move(on_done)),
          volume_(options_, std::move(source), std::move(identify), std::move(claims), clock_) {}

    void run();

    void close() {
        {
            const std::lock_guard lock(mutex_);
            is_closed_ = true;
        }
        changed_.notify_all();
        // Wait until a listener call that is in progress has returned. No other call follows.
        const std::lock_guard reporting(report_mutex_);
    }

    void request(task what, const format::quorum_block* block) {
        {
            const std::lock_guard lock(mutex_);
            DISKHB_ASSERT(task_ == task::none);
            task_ = what;
            if (block != nullptr) {
                block_ = *block;
            }
        }
        changed_.notify_all();
    }

    bool wait_opened(std::chrono::nanoseconds timeout) {
        std::unique_lock lock(mutex_);
        return changed_.wait_for(lock, timeout, [this] { return has_tried_; });
    }

    std::optional<disk_failure> failure() const {
        const std::lock_guard lock(mutex_);
        return failure_;
    }

    volume_snapshot snapshot() const;

  private:
    disk_result perform(task what);
    void settle();
    void report(const disk_result& result);

    const disk_options options_;
    const std::shared_ptr<const clock> clock_;
    const listener on_done_;

    // Used only by the disk thread.
    disk_volume volume_;
    std::optional<disk_failure> write_failure_;  // set if the last write failed

    mutable std::mutex mutex_;  // never held during I/O
    std::condition_variable changed_;
    std::mutex report_mutex_;  // held while the listener is called
    bool is_closed_ = false;
    bool has_tried_ = false;
    bool is_well_ = false;  // the volume is open, and the last write succeeded
    std::uint64_t times_lost_ = 0;
    std::uint64_t blocks_rejected_ = 0;
    std::optional<disk_failure> failure_;
    task task_ = task::none;
    format::quorum_block block_;  // the block to write

    std::atomic<std::uint64_t> pending_since_ns_{0};  // start of the current request; 0 if none
    duration_log reads_;
    duration_log writes_;
};

void disk_thread::worker::run() {
    name_this_thread("dhb-disk");
    pending_since_ns_.store(clock_->now_ns());
    volume_.open();
    pending_since_ns_.store(0);
    settle();
    while (true) {
        task what = task::none;
        {
            std::unique_lock lock(mutex_);
            changed_.wait(lock, [this] { return is_closed_ || task_ != task::none; });
            if (is_closed_) {
                return;
            }
            what = task_;
        }
        const disk_result result = perform(what);
        {
            const std::lock_guard lock(mutex_);
            task_ = task::none;
        }
        report(result);
    }
}

disk_result disk_thread::worker::perform(task what) {
    disk_result result{options_.index, what == task::write, false, clock_->now_ns(), {}, {}};
    pending_since_ns_.store(result.issued_ns);
    // block_ does not change until this request is complete.
    result.succeeded = result.was_write ? volume_.write(block_) : volume_.read();
    pending_since_ns_.store(0);
    if (result.succeeded) {
        (result.was_write ? writes_ : reads_).record(result.issued_ns, clock_->now_ns());
        result.table = result.was_write ? std::span<const sighting>() : volume_.table();
        result.uuid = volume_.uuid();
        result.slots = volume_.slots();
    }
    if (result.was_write) {
        write_failure_ = volume_.failure();
    }
    settle();
    return result;
}

// Updates the state that disk_thread reports: whether the volume is open, and if not, why. A volume
// on which every write fails can be reopened and read, but counts as lost until a write succeeds.
void disk_thread::worker::settle() {
    {
        const std::lock_guard lock(mutex_);
        const bool is_well = volume_.is_open() && !write_failure_;
        has_tried_ = true;
        times_lost_ += is_well_ && !is_well ? 1 : 0;
        is_well_ = is_well;
        blocks_rejected_ = volume_.blocks_rejected();
        failure_ = volume_.failure() ? volume_.failure() : write_failure_;
    }
    changed_.notify_all();
}

void disk_thread::worker::report(const disk_result& result) {
    const std::lock_guard reporting(report_mutex_);
    {
        const std::lock_guard lock(mutex_);
        if (is_closed_) {
            return;
        }
    }
    on_done_(result);
}

volume_snapshot disk_thread::worker::snapshot() const {
    const std::uint64_t now_ns = clock_->now_ns();
    volume_snapshot shown;
    shown.path = options_.path;
    {
        const std::lock_guard lock(mutex_);
        shown.state = is_well_ ? "ok" : has_tried_ ? "lost" : "opening";
        shown.error = failure_ ? failure_->text : std::string();
        shown.io_errno = failure_ ? failure_->io_errno : 0;
        shown.times_lost = times_lost_;
        shown.blocks_rejected = blocks_rejected_;
    }
    const std::uint64_t since_ns = pending_since_ns_.load();
    shown.io_pending_ns = since_ns == 0 ? 0 : now_ns - std::min(now_ns, since_ns);
    shown.last_read_ago_ns = reads_.last_ago_ns(now_ns);
    shown.last_write_ago_ns = writes_.last_ago_ns(now_ns);
    shown.read_latency_ns_p50 = reads_.histogram.percentile_ns(0.5);
    shown.read_latency_ns_max = reads_.max_ns.load();
    shown.write_latency_ns_p50 = writes_.histogram.percentile_ns(0.5);
    shown.write_latency_ns_max = writes_.max_ns.load();
    shown.reads = reads_.count.load();
    shown.writes = writes_.count.load();
    return shown;
}

disk_thread::disk_thread(const disk_options& options, std::unique_ptr<device::device_source> source,
                         identifier identify, std::shared_ptr<volume_claims> claims,
                         std::shared_ptr<const clock> clock, listener on_done)
    : worker_(std::make_shared<worker>(options, std::move(source), std::move(identify),
                                       std::move(claims), std::move(clock), std::move(on_done))) {
    std::thread(&worker::run, worker_).detach();
}

disk_thread::~disk_thread() { worker_->close(); }

bool disk_thread::wait_opened(std::chrono::nanoseconds timeout) {
    return worker_->wait_opened(timeout);
}
std::optional<disk_failure> disk_thread::failure() const { return worker_->failure(); }
void disk_thread::read() { worker_->request(task::read, nullptr); }
void disk_thread::write(const format::quorum_block& block) {
    worker_->request(task::write, &block);
}
volume_snapshot disk_thread::snapshot() const { return worker_->snapshot(); }

}  // namespace diskhb::quorumd
