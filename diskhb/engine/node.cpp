// SPDX-License-Identifier: BSD-3-Clause
#include "diskhb/node.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <thread>

#include "base/bytes.hpp"
#include "base/realtime_thread.hpp"
#include "engine/engine_thread.hpp"
#include "engine/flusher_loop.hpp"
#include "engine/node_options_check.hpp"
#include "engine/receiver_loop.hpp"
#include "engine/thread_waker.hpp"

namespace diskhb {
namespace {

using std::chrono::nanoseconds;

// The loop run by one thread, with its waker and volume opener.
template <class Loop>
struct driven_loop {
    std::shared_ptr<engine::thread_waker> waker = std::make_shared<engine::thread_waker>();
    std::unique_ptr<engine::volume_opener> opener;
    std::unique_ptr<Loop> loop;
};

}  // namespace

class node::implementation : public std::enable_shared_from_this<implementation> {
  public:
    implementation(std::string path, node_options options)
        : options_(checked_options(std::move(options), path)),
          path_(std::move(path)),
          queue_(
              options_.queue_bytes, options_.fill_bytes,
              {options_.routed_queue_bytes, options_.routed_flush_bytes, options_.has_relay_queue},
              options_.max_iops == 0 ? nullptr : &options_.classify),
          datagrams_(options_.on_datagram ? 0 : options_.receive_bytes),
          engine_({&options_,
                   &clock_,
                   &queue_,
                   &datagrams_,
                   &echoes_,
                   &counts_,
                   [this](std::size_t area) { areas_[area].waker->wake(); },
                   flusher_.waker,
                   {}}) {
        flusher_.opener = opener_of(path_, device::path_source::access::read_write);
        flusher_.loop = std::make_unique<engine::flusher_loop>(context_of(flusher_));
        areas_.resize(1 + options_.receive_from.size());
        for (std::size_t area = 0; area < areas_.size(); ++area) {
            auto& own = areas_[area];
            // Replicas are opened read-only: other programs write to them.
            own.opener = area == 0 ? opener_of(path_, device::path_source::access::read_write)
                                   : opener_of(options_.receive_from[area - 1].path,
                                               device::path_source::access::read_only);
            own.loop = std::make_unique<engine::receiver_loop>(context_of(own), area,
                                                               [this] { on_engine_changed(); });
        }
    }

    void start();
    void stop(std::chrono::nanoseconds timeout);
    boost::system::error_code set_peers(std::vector<std::uint32_t> peers,
                                        std::vector<receive_volume> receive_from);

    boost::system::error_code submit(std::uint32_t to, packet_type type, format::frame_kind kind,
                                     std::span<const std::byte> payload) noexcept;
    boost::system::error_code submit_daemon_message(std::uint32_t to, packet_type type,
                                                    daemon_topic topic,
                                                    std::span<const std::byte> payload) noexcept;
    result<received> receive(std::span<std::byte> buffer,
                             std::chrono::nanoseconds timeout) noexcept {
        return datagrams_.take(buffer, timeout);
    }
    boost::system::error_code send_message(std::uint32_t to,
                                           std::span<const std::byte> payload) noexcept;
    result<received> receive_message(std::span<std::byte> buffer,
                                     std::chrono::nanoseconds timeout) noexcept;
    result<std::chrono::nanoseconds> echo(std::uint32_t to,
                                          std::chrono::nanoseconds timeout) noexcept;
    diskhb::statistics statistics() const;
    std::uint64_t count_of(counter which) const noexcept { return counts_.get(which); }
    std::uint64_t unread_by(std::uint32_t id) const noexcept {
        engine::ring_engine* const found = engine_.get();
        return found == nullptr ? 0 : found->unread_by(id);
    }
    std::optional<backlog> backlog_beside(std::uint32_t id) const noexcept {
        engine::ring_engine* const found = engine_.get();
        return found == nullptr ? std::nullopt : found->backlog_beside(id);
    }

  private:
    template <class Loop>
    void run(driven_loop<Loop>& driven, const char* name);
    template <class Loop>
    engine::loop_resources context_of(const driven_loop<Loop>& driven) {
        return {&engine_, driven.opener.get(), driven.waker, &clock_, &counts_};
    }
    std::unique_ptr<engine::volume_opener> opener_of(const std::string& path,
                                                     device::path_source::access mode) const;
    void start_thread(std::function<void()> body);
    void on_engine_changed() noexcept;
    receive_area_status area_status(std::size_t area) const;
    void fill_engine_statistics(diskhb::statistics& now) const;
    bool is_joined() const noexcept {
        return engine_.incarnation() != 0 && !flusher_.loop->is_lost();
    }

    const node_options options_;
    const std::string path_;
    system_clock clock_;
    log::counters counts_;
    engine::send_queue queue_;
    engine::receive_queue datagrams_;
    engine::echo_table echoes_;
    driven_loop<engine::flusher_loop> flusher_;
    engine::engine_holder engine_;
    std::vector<driven_loop<engine::receiver_loop>> areas_;  // index 0 is the send volume

    std::atomic<bool> stopping_{false};
    std::atomic<bool> is_realtime_{false};
    std::mutex end_lock_;
    std::condition_variable ended_;
    int running_ = 0;
    std::vector<std::thread> threads_;
};

std::unique_ptr<engine::volume_opener> node::implementation::opener_of(
    const std::string& path, device::path_source::access mode) const {
    const bool is_send_volume = mode == device::path_source::access::read_write;
    const auto source = [&](device::path_source::access how) {
        return std::make_unique<device::path_source>(path, how,
                                                     engine::backend_of(options_.backend));
    };
    return std::make_unique<engine::device_opener>(
        source(mode), is_send_volume ? source(device::path_source::access::read_only) : nullptr,
        is_send_volume ? options_.cluster_name : "", engine::superblock_timeout,
        is_send_volume ? device::volume_use::writing : device::volume_use::reading, options_.key);
}

void node::implementation::start() {
    start_thread([this] { run(areas_[0], "dhb-receiver"); });
    start_thread([this] { run(flusher_, "dhb-flusher"); });
    for (std::size_t area = 1; area < areas_.size(); ++area) {
        start_thread([this, area] { run(areas_[area], "dhb-copy"); });
    }
}

// The thread shares ownership of this object: it may still be stuck in device I/O after all other
// owners are gone.
void node::implementation::start_thread(std::function<void()> body) {
    {
        const std::lock_guard guard(end_lock_);
        ++running_;
    }
    threads_.emplace_back([self = shared_from_this(), body = std::move(body)] {
        body();
        const std::lock_guard guard(self->end_lock_);
        --self->running_;
        self->ended_.notify_all();
    });
}

template <class Loop>
void node::implementation::run(driven_loop<Loop>& driven, const char* name) {
    engine::set_up_thread(name);
    realtime_thread scheduling(options_.realtime_priority);
    is_realtime_.store(scheduling.is_realtime(), std::memory_order_relaxed);
    for (;;) {
        const engine::turn next = driven.loop->step(stopping_.load(std::memory_order_relaxed));
        if (next.has_ended) {
            return;
        }
        scheduling.keep_budget();
        const std::uint64_t now_ns = clock_.now_ns();
        if (next.next_ns > now_ns) {
            const auto at_ns = std::max(next.next_ns, now_ns + scheduling.shortest_wait_ns());
            driven.waker->wait(engine::until(at_ns, now_ns));
        }
    }
}

// Called on the thread that reads the send volume (area 0) when the engine has been built or our
// incarnation has begun or ended.
void node::implementation::on_engine_changed() noexcept {
    flusher_.waker->wake();
    for (std::size_t area = 1; area < areas_.size(); ++area) {
        areas_[area].waker->wake();
    }
}

void node::implementation::stop(std::chrono::nanoseconds timeout) {
    if (stopping_.exchange(true)) {
        return;
    }
    if (engine::ring_engine* const found = engine_.get()) {
        found->close_delivery();
        found->messages().close();
    }
    datagrams_.close();
    flusher_.waker->wake();
    for (const auto& each : areas_) {
        each.waker->wake();
    }
    std::unique_lock guard(end_lock_);
    const bool all_ended = ended_.wait_for(guard, timeout, [this] { return running_ == 0; });
    guard.unlock();
    for (std::thread& each : threads_) {
        if (all_ended) {
            each.join();
        } else {
            each.detach();  // the thread may be stuck in device I/O; it keeps this object alive
        }
    }
    for (const auto& each : areas_) {
        each.loop->on_stopped();
    }
}

boost::system::error_code node::implementation::set_peers(
    std::vector<std::uint32_t> peers, std::vector<receive_volume> receive_from) {
    auto wanted = options_;
    wanted.peers = std::move(peers);
    wanted.receive_from = std::move(receive_from);
    wanted = checked_options(std::move(wanted), path_);
    const bool has_same_places =
        std::equal(wanted.receive_from.begin(), wanted.receive_from.end(),
                   options_.receive_from.begin(), options_.receive_from.end(),
                   [](const auto& one, const auto& other) { return one.path == other.path; });
    if (!has_same_places) {
        return errc::volume_changed;
    }
    engine_.set_peers(std::move(wanted.peers), std::move(wanted.receive_from));
    return {};
}

boost::system::error_code node::implementation::submit(
    std::uint32_t to, packet_type type, format::frame_kind kind,
    std::span<const std::byte> payload) noexcept {
    const auto drop = [this](counter why, errc error) {
        counts_.add(why);
        return make_error_code(error);
    };
    if (stopping_.load(std::memory_order_relaxed)) {
        return errc::closed;
    }
    if (payload.size() > max_datagram_bytes) {
        return drop(counter::dropped_too_long, errc::too_long);
    }
    if (!is_joined()) {
        return drop(counter::dropped_not_joined, errc::not_joined);
    }
    const format::slot_index slot = engine_.get()->directory().slot_of(to);
    if ((to != every_node && slot == format::no_slot) || to == options_.node_id) {
        return errc::no_such_node;
    }
    const format::frame frame{.destination = to == every_node ? format::every_slot : slot,
                              .kind = kind,
                              .submitted_ns = clock_.now_ns(),
                              .payload = payload};
    if (const auto error = queue_.submit(type, frame)) {
        return drop(counter::dropped_full, errc::full);
    }
    counts_.add(counter::frames_submitted);
    counts_.add(counter::bytes_submitted, payload.size());
    return {};
}

boost::system::error_code node::implementation::submit_daemon_message(
    std::uint32_t to, packet_type type, daemon_topic topic,
    std::span<const std::byte> payload) noexcept {
    if (payload.size() > max_daemon_message_bytes) {
        return errc::too_long;
    }
    engine::ring_engine* const found = engine_.get();
    if (found == nullptr || !found->takes_daemon_messages(to)) {
        return submit(to, type, format::frame_kind::datagram, payload);
    }
    constexpr auto header_bytes = format::daemon_message_header_bytes;
    std::array<std::byte, header_bytes + max_daemon_message_bytes> message{};
    store(std::span(message), 0, static_cast<std::uint16_t>(topic));
    store_bytes(std::span(message), header_bytes, payload);
    return submit(to, type, format::frame_kind::daemon_message,
                  std::span(message).first(header_bytes + payload.size()));
}

boost::system::error_code node::implementation::send_message(
    std::uint32_t to, std::span<const std::byte> payload) noexcept {
    if (stopping_.load(std::memory_order_relaxed)) {
        return errc::closed;
    }
    if (payload.size() > max_message_bytes) {
        return errc::too_long;
    }
    if (!is_joined()) {
        return errc::not_joined;
    }
    const format::slot_index slot = engine_.get()->directory().slot_of(to);
    if (slot == format::no_slot || to == options_.node_id) {
        return errc::no_such_node;
    }
    return engine_.get()->messages().send(slot, payload, engine_.get()->may_be_running(to));
}

result<received> node::implementation::receive_message(std::span<std::byte> buffer,
                                                       std::chrono::nanoseconds timeout) noexcept {
    if (engine_.get() == nullptr) {
        return errc::not_joined;
    }
    return engine_.get()->messages().receive(buffer, timeout);
}

result<std::chrono::nanoseconds> node::implementation::echo(
    std::uint32_t to, std::chrono::nanoseconds timeout) noexcept {
    if (to == every_node) {
        return errc::no_such_node;
    }
    const std::uint64_t token = echoes_.begin(clock_.now_ns());
    if (token == 0) {
        return errc::full;
    }
    const std::uint64_t stored = little_endian(token);
    const auto error = submit(to, packet_type::control, format::frame_kind::echo_request,
                              std::as_bytes(std::span(&stored, 1)));
    const auto took = echoes_.wait(token, error ? std::chrono::nanoseconds(0) : timeout);
    if (error) {
        return error;
    }
    return took;
}

diskhb::statistics node::implementation::statistics() const {
    diskhb::statistics now;
    now.volume = path_;
    now.is_realtime = is_realtime_.load(std::memory_order_relaxed);
    now.backend = flusher_.loop->backend();
    now.incarnation = engine_.incarnation();
    const auto read_state = areas_[0].loop->state();
    // If reading works but writing does not, report the flusher's state.
    const bool is_writer_lost = read_state.state == ring_state::running && flusher_.loop->is_lost();
    const auto shown = is_writer_lost ? flusher_.loop->state() : read_state;
    now.state = shown.state;
    now.ring_error = shown.error;
    now.io_errno = shown.io_errno;
    for (std::size_t index = 0; index < counter_count; ++index) {
        now.counters[index] = counts_.get(static_cast<counter>(index));
    }
    now.memory_bytes = queue_.memory_bytes() + datagrams_.memory_bytes();
    if (engine_.get() != nullptr) {
        fill_engine_statistics(now);
    }
    for (std::size_t area = 1; area < areas_.size(); ++area) {
        now.receive_areas.push_back(area_status(area));
        if (now.ring_error.empty() && now.state == ring_state::running) {
            now.ring_error = now.receive_areas.back().error;
            now.io_errno = now.receive_areas.back().io_errno;
        }
    }
    return now;
}

void node::implementation::fill_engine_statistics(diskhb::statistics& now) const {
    engine::ring_engine& found = *engine_.get();
    const std::uint64_t now_ns = clock_.now_ns();
    const auto& writes = found.flusher().write_latency();
    const auto& reads = found.receiver(0)->read_latency();
    now.slot = found.directory().slot_of(options_.node_id);
    now.cluster_name = found.superblock().cluster_name;
    now.seal_key_id = found.superblock().is_sealed() ? found.superblock().seal_key_id : 0;
    now.memory_bytes += found.memory_bytes();
    now.is_spare = found.receiver(0)->is_spare();
    now.write_latency_p50 = nanoseconds(writes.percentile_ns(0.5));
    now.write_latency_p99 = nanoseconds(writes.percentile_ns(0.99));
    now.read_latency_p50 = nanoseconds(reads.percentile_ns(0.5));
    now.read_latency_p99 = nanoseconds(reads.percentile_ns(0.99));
    now.io_pending = nanoseconds(
        std::max(found.flusher().pending_ns(now_ns), found.receiver(0)->pending_ns(now_ns)));
    now.peers = found.peers(now_ns);
    if (const auto missing = found.missing_slot(); now.ring_error.empty() && !missing.empty()) {
        now.ring_error = path_ + ": " + missing;
    }
}

receive_area_status node::implementation::area_status(std::size_t area) const {
    receive_area_status now;
    now.volume = options_.receive_from[area - 1].path;
    now.nodes = engine_.nodes_of(area);
    const auto state = areas_[area].loop->state();
    now.state = state.state;
    now.error = state.error;
    now.io_errno = state.io_errno;
    now.volume_uuid = state.uuid;
    engine::ring_engine* const engine = engine_.get();
    const engine::receiver* const found = engine == nullptr ? nullptr : engine->receiver(area);
    if (found != nullptr) {
        const std::uint64_t now_ns = clock_.now_ns();
        const std::uint64_t seen_ns = found->table_seen_ns();
        const auto& reads = found->read_latency();
        now.read_latency_p50 = nanoseconds(reads.percentile_ns(0.5));
        now.read_latency_p99 = nanoseconds(reads.percentile_ns(0.99));
        now.io_pending = nanoseconds(found->pending_ns(now_ns));
        now.table_seen_ago = nanoseconds(seen_ns == 0 || seen_ns > now_ns ? 0 : now_ns - seen_ns);
    }
    return now;
}

node::node(std::string volume_path, node_options options)
    : implementation_(
          std::make_shared<implementation>(std::move(volume_path), std::move(options))) {}

node::~node() { stop(); }

void node::start() { implementation_->start(); }

void node::stop(std::chrono::nanoseconds timeout) { implementation_->stop(timeout); }

boost::system::error_code node::submit(std::uint32_t to, packet_type type,
                                       std::span<const std::byte> payload) noexcept {
    return implementation_->submit(to, type, format::frame_kind::datagram, payload);
}

boost::system::error_code node::submit_relayed(std::uint32_t to,
                                               std::span<const std::byte> payload) noexcept {
    return submit(to, engine::relayed_type, payload);
}

boost::system::error_code node::submit_daemon_message(std::uint32_t to, packet_type type,
                                                      daemon_topic topic,
                                                      std::span<const std::byte> payload) noexcept {
    return implementation_->submit_daemon_message(to, type, topic, payload);
}

result<received> node::receive(std::span<std::byte> buffer,
                               std::chrono::nanoseconds timeout) noexcept {
    return implementation_->receive(buffer, timeout);
}

boost::system::error_code node::send_message(std::uint32_t to,
                                             std::span<const std::byte> payload) noexcept {
    return implementation_->send_message(to, payload);
}

result<received> node::receive_message(std::span<std::byte> buffer,
                                       std::chrono::nanoseconds timeout) noexcept {
    return implementation_->receive_message(buffer, timeout);
}

result<std::chrono::nanoseconds> node::echo(std::uint32_t to,
                                            std::chrono::nanoseconds timeout) noexcept {
    return implementation_->echo(to, timeout);
}

boost::system::error_code node::set_peers(std::vector<std::uint32_t> peers,
                                          std::vector<receive_volume> receive_from) {
    return implementation_->set_peers(std::move(peers), std::move(receive_from));
}

statistics node::statistics() const { return implementation_->statistics(); }

std::uint64_t node::count_of(counter which) const noexcept {
    return implementation_->count_of(which);
}

std::uint64_t node::unread_by(std::uint32_t id) const noexcept {
    return implementation_->unread_by(id);
}

std::optional<node::backlog> node::backlog_beside(std::uint32_t id) const noexcept {
    return implementation_->backlog_beside(id);
}

}  // namespace diskhb
