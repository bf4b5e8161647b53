// SPDX-License-Identifier: BSD-3-Clause
// Keys and superblocks of sealed volumes, for tests.
#pragma once

#include <array>
#include <numeric>

#include "format/seal_key.hpp"
#include "format/superblock.hpp"

namespace diskhb::test {

// The key with the bytes first, first + 1, and so on.
inline format::shared_key key_from(std::uint8_t first = 0) {
    std::array<std::uint8_t, format::seal_key_bytes> bytes{};
    std::iota(bytes.begin(), bytes.end(), first);
    return std::make_shared<const format::seal_key>(bytes);
}

// Without a key, `content` stays as it is.
inline format::superblock sealed(format::superblock content, format::shared_key key = key_from()) {
    if (key) {
        format::seal_superblock(content, std::move(key));
    }
    return content;
}

}  // namespace diskhb::test
