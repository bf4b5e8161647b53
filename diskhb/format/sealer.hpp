// SPDX-License-Identifier: BSD-3-Clause
// Encrypts and authenticates the blocks and batches of one volume (doc/design/format.md, "Seal").
// On an unsealed volume it only writes the envelope. Not thread-safe, also through a const
// reference: each thread needs its own copy.
#pragma once

#include <memory>
#include <span>

#include "format/envelope.hpp"

namespace diskhb::format {

class seal_key;
struct superblock;

class sealer {
  public:
    // Without a key, the volume is unsealed.
    // NOLINTNEXTLINE(google-explicit-constructor): an unsealed volume needs only its uuid
    sealer(const uuid& volume_uuid, std::shared_ptr<const seal_key> key = nullptr) noexcept;
    explicit sealer(const superblock& volume) noexcept;
    sealer(const sealer& other) noexcept;
    sealer& operator=(const sealer&) = delete;
    ~sealer();

    const uuid& volume_uuid() const noexcept { return volume_uuid_; }
    bool is_sealed() const noexcept { return is_sealed_; }

    // Like seal(), and encrypts the block in place. Programs without the key will see `node_id`.
    // REQUIRES: a sealed volume has its key.
    void close(std::span<std::byte> block, const envelope& fields,
               std::uint32_t node_id = 0) const noexcept;

    // The block in clear. On a sealed volume it is valid until the next batch, or the next block of
    // this kind and slot, is opened. Errors: forged, key_missing. REQUIRES: `fields` is the result
    // of unseal(block), and its slot has been checked.
    result<std::span<const std::byte>> open(std::span<const std::byte> block,
                                            const envelope& fields) const noexcept;

    // The node id in a block of either table, read without the key and without any check.
    // REQUIRES: the span is a whole block.
    std::uint32_t peek_node_id(std::span<const std::byte> block) const noexcept;

  private:
    struct ciphers;
    ciphers& cache() const;

    uuid volume_uuid_;
    std::shared_ptr<const seal_key> key_;
    bool is_sealed_;
    mutable std::unique_ptr<ciphers> cache_;
};

}  // namespace diskhb::format
