// SPDX-License-Identifier: BSD-3-Clause
#include "engine/receiver_loop.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "device/io_error.hpp"
#include "engine/engine_thread.hpp"

namespace diskhb::engine {
namespace {

// Whether the error means that the device contains something other than the expected volume.
bool shows_another_volume(const boost::system::error_code& error) noexcept {
    constexpr std::array<errc, 10> all = {
        errc::empty_block,   errc::bad_magic, errc::other_version, errc::torn,
        errc::foreign,       errc::misplaced, errc::malformed,     errc::volume_changed,
        errc::wrong_cluster, errc::format_1};
    return std::any_of(all.begin(), all.end(), [&](errc each) { return error == each; });
}

}  // namespace

receiver_loop::receiver_loop(const loop_resources& context, std::size_t area,
                             std::function<void()> on_change)
    : context_(context), area_(area), on_change_(std::move(on_change)) {}

turn receiver_loop::step(bool stopping) {
    if (stopping) {
        return finish();
    }
    if (!queue_ && !open()) {
        const bool is_refused = state_.get().state == ring_state::refused;
        return after(ns_of(reopen_pause(is_refused)));
    }
    receiver& own = *context_.engine->get()->receiver(area_);
    const std::uint64_t next_ns = own.step(context_.time->now_ns());
    if (area_ == 0) {
        watch_slot();
    }
    if (own.lost()) {
        lose(own.loss());
        return after(ns_of(reopen_pause(false)));
    }
    return {next_ns, false};
}

// The device may still be writing to the receiver's buffers, so they and the queue are kept until
// all reads have completed.
turn receiver_loop::finish() {
    if (queue_) {
        receiver& own = *context_.engine->get()->receiver(area_);
        own.stop();
        own.step(context_.time->now_ns());
        if (own.busy()) {
            return {never_ns, false};
        }
        close();
    }
    return {never_ns, true};
}

bool receiver_loop::open() {
    if (area_ != 0 && context_.engine->get() == nullptr) {
        return false;  // a receive volume must match the send volume, which is not open yet
    }
    auto opened = context_.opener->open(receiver::queue_depth);
    if (!opened) {
        report(opened.error());
        return false;
    }
    try {
        if (const auto error = accept(*opened)) {
            return false;
        }
    } catch (const setup_error& error) {
        state_.set(ring_state::refused, context_.opener->name() + ": " + error.what());
        return false;
    }
    queue_ = std::move(opened->queue);
    context_.engine->get()->receiver(area_)->attach(*queue_, std::move(opened->identity));
    context_.waker->use(queue_.get());
    const bool has_returned = area_ == 0 ? context_.engine->incarnation() != 0 : was_open_;
    if (has_returned) {
        context_.counts->add(counter::volume_returns);
    }
    context_.counts->add(
        counter::skipped_unknown_features,
        static_cast<std::uint64_t>(std::popcount(opened->superblock.compatible_features &
                                                 ~format::known_compatible_features)));
    was_open_ = true;
    state_.set_uuid(format::to_string(opened->superblock.volume_uuid));
    state_.set(area_ != 0 || has_returned ? ring_state::running : ring_state::watching_slot, {});
    return true;
}

boost::system::error_code receiver_loop::accept(const opened_queue& opened) {
    const format::superblock& found = opened.superblock;
    ring_engine* const known = context_.engine->get();
    const auto error = area_ == 0 ? context_.engine->accept(found, opened.slots)
                                  : context_.engine->get()->accept_area(area_, found);
    if (error == errc::volume_changed && area_ == 0) {
        report(error, describe_other_volume(known->superblock().volume_uuid, found));
    } else if (error) {
        report(error);
    } else if (known == nullptr) {
        on_change_();
    } else if (const auto loss = area_ == 0 ? known->check_slot(opened.slots) : std::nullopt) {
        state_.set(ring_state::refused, describe_loss(context_.opener->name(), *loss));
        return loss->error;
    }
    return error;
}

void receiver_loop::close() noexcept {
    context_.engine->get()->receiver(area_)->detach();
    context_.waker->use(nullptr);
    queue_.reset();
}

void receiver_loop::watch_slot() {
    using slot_change = ring_engine::slot_change;
    switch (context_.engine->get()->watch_slot()) {
        case slot_change::none:
            break;
        case slot_change::joined:
            on_change_();
            state_.set(ring_state::running, {});
            break;
        case slot_change::in_use:
            report(errc::slot_in_use);
            break;
        case slot_change::restored:
            on_change_();
            context_.counts->add(counter::machine_restores);
            state_.set(ring_state::watching_slot, {});
            break;
        case slot_change::stolen:
            on_change_();
            report(errc::slot_stolen);
            break;
    }
}

void receiver_loop::lose(const volume_loss& loss) {
    context_.counts->add(counter::volume_losses);
    state_.set(is_refusal(loss.error) ? ring_state::refused : ring_state::volume_lost,
               describe_loss(context_.opener->name(), loss), errno_of(loss.error));
    close();
}

ring_state receiver_loop::missing() const noexcept {
    const bool was_there = area_ == 0 ? context_.engine->incarnation() != 0 : was_open_;
    return was_there ? ring_state::volume_lost : ring_state::waiting_for_volume;
}

void receiver_loop::report(const boost::system::error_code& error, const std::string& detail) {
    // Report that the volume was replaced only if a volume had been accepted at this path before.
    const std::string uuid = state_.get().uuid;
    const bool is_replaced = !uuid.empty() && shows_another_volume(error);
    state_.set(is_refusal(error) ? ring_state::refused : missing(),
               context_.opener->name() + ": " +
                   (is_replaced ? "is no longer this ring's volume " + uuid + ": " : "") +
                   device::describe_io_error(error) + (detail.empty() ? "" : ": " + detail),
               errno_of(error));
}

}  // namespace diskhb::engine
