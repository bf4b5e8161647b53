// SPDX-License-Identifier: BSD-3-Clause
// Whether the ring carries Corosync to one other node (doc/design/path-choice.md, "The gate"). A
// pure state machine; not thread-safe.
#pragma once

#include <chrono>

#include "plugin/config/path_rules.hpp"
#include "plugin/paths/policy/reasons.hpp"
#include "plugin/sensor/recorded.hpp"

namespace diskhb::paths {

// Is written to a file, so do not change the numbers. Version 0.6.0 also writes 1 and 2.
enum class closing_reason : std::uint8_t {
    none = 0,
    unserved = 3,
    no_evidence = 4,
    uncarried_subnet = 5,
    by_other = 6,  // a node of another partition has closed it
};

struct closing_cause {
    closing_reason reason = closing_reason::none;
    std::uint32_t node_id = 0;  // whom it is about
    bool operator==(const closing_cause&) const = default;
};

// Only `open` passes Corosync's messages.
enum class gate_state {
    open,
    absent,     // one of the two nodes is no member, and has had no reason to join yet
    held,       // for so short a time, or to so silent a node, that it is no news
    suspended,  // a proof would still open it
    closed,
};

class gate {
  public:
    using time = std::chrono::nanoseconds;
    // The probes of a total loss have gone unanswered for so long when the gate shuts.
    static constexpr std::chrono::milliseconds loss_after{300};
    // A proof has been gathered by then, so only a longer wait is news.
    static constexpr std::chrono::milliseconds news_after{1200};
    // A ring that opens after so long has opened again. Shorter waits add up, and their sum
    // shrinks by a part of the time between them.
    static constexpr std::chrono::seconds again_after{2};
    static constexpr int forgiven_part = 10;
    // The views of one fault arrive one after the other, and may look alike for a moment.
    static constexpr std::chrono::milliseconds proof_holds{600};
    static constexpr std::chrono::seconds sound_after{30};

    gate() = default;
    // As an earlier diskhbd has left it.
    explicit gate(closing_cause cause) : state_(gate_state::closed), cause_(cause) {}

    // `cause` is used only in a case without proof.
    void step(const config::path_rules& settings, peer_case is, closing_cause cause, time passed);

    gate_state state() const noexcept { return state_; }
    closing_cause cause() const noexcept {
        return state_ >= gate_state::suspended ? cause_ : closing_cause();
    }
    // Until a closed gate opens, if the network stays sound; unset while it is not.
    std::optional<time> opens_in() const noexcept;
    bool is_waiting() const noexcept {
        return state_ == gate_state::held || state_ == gate_state::suspended;
    }
    // Whether the ring has carried this split, and so already differs from the control.
    bool has_carried() const noexcept { return carried_for_ >= proof_holds; }

  private:
    void open(peer_case is, time passed);
    void shut(const config::path_rules& settings, peer_case is, closing_cause cause, time passed);
    void close(closing_cause cause);

    gate_state state_ = gate_state::open;
    closing_cause cause_;
    time for_{0};  // open, or waiting; or closed with a sound network
    time waits_{0};
    time carried_for_{0};
    bool has_opened_again_ = false;
    DISKHB_RECORDED_CLASS(gate, state_, cause_, for_, waits_, carried_for_, has_opened_again_)
};

}  // namespace diskhb::paths
