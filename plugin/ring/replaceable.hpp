// SPDX-License-Identifier: BSD-3-Clause
// A value that threads read for each packet without a lock, and that the main thread replaces
// occasionally. Old values are kept as long as the object exists, because a reader may still use
// them.
#pragma once

#include <atomic>
#include <memory>
#include <utility>
#include <vector>

namespace diskhb::ringd {

template <class Value>
class replaceable {
  public:
    explicit replaceable(Value first) { set(std::move(first)); }

    // Callable from any thread. The reference stays valid as long as the object exists.
    const Value& get() const noexcept { return *now_.load(std::memory_order_acquire); }
    // Main thread only. The release pairs with the acquire in get(): the reader sees the complete
    // value.
    void set(Value next) {
        all_.push_back(std::make_unique<const Value>(std::move(next)));
        now_.store(all_.back().get(), std::memory_order_release);
    }

  private:
    std::vector<std::unique_ptr<const Value>> all_;
    std::atomic<const Value*> now_{nullptr};
};

}  // namespace diskhb::ringd
