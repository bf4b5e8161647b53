// SPDX-License-Identifier: BSD-3-Clause
// Rule: the grant of our previous incarnation may be continued only if no other node has written
// since, because then no other ballot has started (doc/design/quorum.md, "After a crash"). No I/O;
// not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "plugin/quorum/lease/block_chain.hpp"

namespace diskhb::quorumd {

class former_grant {
  public:
    former_grant(const lease_context& context, const block_chain& chain)
        : context_(context), chain_(chain), kept_(context.options.former) {}

    // The stored grant; nullptr once we have continued it or given it up.
    const kept_grant* get() const noexcept { return kept_ ? &*kept_ : nullptr; }
    // Whether the data read so far allows us to continue the grant on these volumes.
    bool may_go_on(const format::volume_set& volumes) const noexcept;

    // Processes a table. Returns false if it shows that the grant must be given up.
    bool show(const volume_was_read& done) noexcept;
    void forget() noexcept { kept_.reset(); }

  private:
    bool was_heard(const kept_grant& kept, slot_index slot, const sighting& shown) const noexcept;

    const lease_context& context_;
    const block_chain& chain_;
    std::optional<kept_grant> kept_;
    // Per volume: 1 if the volume has returned a block of the previous incarnation.
    std::array<std::uint64_t, volumes_max> shown_{};
};

}  // namespace diskhb::quorumd
