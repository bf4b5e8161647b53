// SPDX-License-Identifier: BSD-3-Clause
// Owns a node's ring engine, which is built when the send volume is first found. After that,
// only the peers can change.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "base/priority_mutex.hpp"
#include "engine/ring_engine.hpp"
#include "engine/volume_identity.hpp"

namespace diskhb::engine {

class engine_holder {
  public:
    // Copies the context's options; everything else that the context points to must
    // outlive this object.
    explicit engine_holder(ring_resources context)
        : context_(std::move(context)), latest_options_(*context_.options) {
        context_.options = &engine_options_;
    }
    engine_holder(const engine_holder&) = delete;
    engine_holder& operator=(const engine_holder&) = delete;

    // Builds the engine on the first call. Error: volume_changed if the engine was built for
    // another volume. Must be called on the thread that reads the send volume (area 0). Throws
    // setup_error like ring_engine's constructor.
    boost::system::error_code accept(const format::superblock& found,
                                     const format::slot_map& slots) {
        if (engine_) {
            const format::superblock& known = engine_->superblock();
            return is_of_volume(found, known.volume_uuid, known.geometry)
                       ? boost::system::error_code()
                       : errc::volume_changed;
        }
        const std::lock_guard guard(peers_lock_);  // set_peers() modifies latest_options_
        engine_options_ = latest_options_;
        engine_ = std::make_unique<ring_engine>(context_, found, slots);
        ready_.store(engine_.get(), std::memory_order_release);
        return {};
    }

    // Implements node::set_peers(). REQUIRES: the options have been validated and the number of
    // receive volumes is unchanged. Callable from any thread.
    void set_peers(std::vector<std::uint32_t> peers, std::vector<receive_volume> receive_from) {
        const std::lock_guard guard(peers_lock_);
        if (ring_engine* const found = get()) {
            found->set_peers(peers, receive_from);
        }
        latest_options_.peers = std::move(peers);
        latest_options_.receive_from = std::move(receive_from);
    }

    // The nodes that are read from the receive volume with this area number; `area` must be at
    // least 1 (see ring_engine). Callable from any thread.
    std::vector<std::uint32_t> nodes_of(std::size_t area) const {
        const std::lock_guard guard(peers_lock_);
        return latest_options_.receive_from[area - 1].nodes;
    }

    // Null until the send volume has been found. Callable from any thread.
    ring_engine* get() const noexcept { return ready_.load(std::memory_order_acquire); }
    std::uint64_t incarnation() const noexcept {
        const ring_engine* const found = get();
        return found == nullptr ? 0 : found->incarnation();
    }

  private:
    ring_resources context_;
    mutable priority_mutex peers_lock_;
    node_options latest_options_;  // the options with the latest peers; guarded by peers_lock_
    node_options engine_options_;  // the options the engine was built with
    std::unique_ptr<ring_engine> engine_;
    std::atomic<ring_engine*> ready_{nullptr};  // release in accept() pairs with acquire in get()
};

}  // namespace diskhb::engine
