// SPDX-License-Identifier: BSD-3-Clause
#include "engine/flusher_loop.hpp"

#include <utility>

#include "engine/engine_thread.hpp"

namespace diskhb::engine {

turn flusher_loop::step(bool stopping) {
    ring_engine* const engine = context_.engine->get();
    if (engine != nullptr) {
        engine->flusher().follow(engine->incarnation());
    }
    if (engine == nullptr || (engine->flusher().incarnation() == 0 && !engine->flusher().busy())) {
        if (stopping) {
            close();
        }
        return {never_ns, stopping};
    }
    if (!queue_ && !stopping && context_.time->now_ns() < reopen_at_ns_) {
        return {reopen_at_ns_, false};
    }
    if (!queue_ && (stopping || !open(*engine))) {
        const bool is_refused = !stopping && state_.get().state == ring_state::refused;
        return {context_.time->now_ns() + ns_of(reopen_pause(is_refused)), stopping};
    }
    flusher& own = engine->flusher();
    if (stopping) {
        own.request_farewell();
    }
    const std::uint64_t next_ns = own.step(context_.time->now_ns());
    if (own.has_written_farewell()) {
        close();
        return {never_ns, true};
    }
    if (own.lost()) {
        lose(own);
        // A reserved or full LUN opens at once, and each close makes udev read it.
        constexpr unsigned quick_attempts = 8;
        failed_attempts_ = std::min(failed_attempts_ + 1, quick_attempts);
        const auto pause = reopen_pause(failed_attempts_ == quick_attempts);
        reopen_at_ns_ = context_.time->now_ns() + ns_of(pause);
        return {stopping ? context_.time->now_ns() : reopen_at_ns_, false};
    }
    if (own.has_taken_block()) {
        failed_attempts_ = 0;
        is_lost_.store(false, std::memory_order_relaxed);
    }
    return {next_ns, false};
}

bool flusher_loop::open(ring_engine& engine) {
    auto opened = context_.opener->open(flusher::queue_depth);
    if (!opened) {
        report({device::operation::write, opened.error(), {}});
        return false;
    }
    const format::superblock& known = engine.superblock();
    if (!is_of_volume(opened->superblock, known.volume_uuid, known.geometry)) {
        report({device::operation::write, errc::volume_changed,
                describe_other_volume(known.volume_uuid, opened->superblock)});
        return false;
    }
    if (const auto loss = engine.check_slot(opened->slots)) {
        report(*loss);
        return false;
    }
    queue_ = std::move(opened->queue);
    backend_.store(queue_->is_uring() ? io_backend::uring : io_backend::posix,
                   std::memory_order_relaxed);
    engine.flusher().attach(*queue_, context_.waker, std::move(opened->identity));
    context_.waker->use(queue_.get());
    return true;
}

void flusher_loop::close() noexcept {
    if (queue_) {
        context_.waker->use(nullptr);
        queue_.reset();
    }
}

void flusher_loop::lose(flusher& lost) {
    report(lost.loss());
    lost.detach();
    close();
}

void flusher_loop::report(const volume_loss& loss) {
    state_.set(is_refusal(loss.error) ? ring_state::refused : ring_state::volume_lost,
               describe_loss(context_.opener->name(), loss), errno_of(loss.error));
    is_lost_.store(true, std::memory_order_relaxed);
}

}  // namespace diskhb::engine
