// SPDX-License-Identifier: BSD-3-Clause
// A key of sealed volumes, and the text of a key file (doc/design/format.md, "Seal"). No I/O;
// thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "diskhb/error.hpp"

namespace diskhb::format {

inline constexpr std::size_t seal_key_bytes = 32;
inline constexpr std::size_t key_file_bytes_max = 65536;

class seal_key {
  public:
    explicit seal_key(std::span<const std::uint8_t, seal_key_bytes> bytes, bool is_listed = true);
    ~seal_key();
    seal_key(const seal_key&) = delete;
    seal_key& operator=(const seal_key&) = delete;

    // Names the key on a volume, and tells nothing about it. Never 0.
    std::uint32_t id() const noexcept { return id_; }
    // False if it is derived from the whole content of a file.
    bool is_listed() const noexcept { return is_listed_; }
    // As in a key file, with the end of the line.
    std::string line() const;
    // HKDF with SHA-256.
    void derive(std::span<const std::byte> salt, std::span<const std::byte> info,
                std::span<std::uint8_t> into) const noexcept;

  private:
    std::array<std::uint8_t, seal_key_bytes> bytes_{};
    std::uint32_t id_ = 0;
    bool is_listed_;
};
using shared_key = std::shared_ptr<const seal_key>;

// Why OpenSSL does not offer the algorithms of the seal; empty if it does.
std::string refusal_of_openssl();

// The keys in the content of a key file: one for each line of 64 hexadecimal digits, if all other
// lines are empty or comments; otherwise one that is derived from the whole content. Errors:
// key_invalid, no_cipher.
result<std::vector<shared_key>> parse_keys(std::string_view content);

}  // namespace diskhb::format
