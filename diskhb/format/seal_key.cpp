// SPDX-License-Identifier: BSD-3-Clause
#include "format/seal_key.hpp"

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>

#include <algorithm>
#include <boost/algorithm/hex.hpp>
#include <cctype>

#include "base/assert.hpp"
#include "base/byte_order_mark.hpp"
#include "base/bytes.hpp"

namespace diskhb::format {
namespace {

std::span<const std::byte> bytes_of(std::string_view text) noexcept {
    return std::as_bytes(std::span(text));
}

// OpenSSL fails here only without memory; see refusal_of_openssl().
void hkdf(std::span<const std::byte> secret, std::span<const std::byte> salt,
          std::span<const std::byte> info, std::span<std::uint8_t> into) noexcept {
    // A thread that hangs in I/O may still seal a block while the process exits.
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
    const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> context(
        EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, nullptr), EVP_PKEY_CTX_free);
    const auto set = [&](auto function, std::span<const std::byte> value) {
        return function(context.get(), reinterpret_cast<const unsigned char*>(value.data()),
                        static_cast<int>(value.size())) == 1;
    };
    std::size_t size = into.size();
    const bool is_done = context && EVP_PKEY_derive_init(context.get()) == 1 &&
                         EVP_PKEY_CTX_set_hkdf_md(context.get(), EVP_sha256()) == 1 &&
                         set(EVP_PKEY_CTX_set1_hkdf_key, secret) &&
                         set(EVP_PKEY_CTX_set1_hkdf_salt, salt) &&
                         set(EVP_PKEY_CTX_add1_hkdf_info, info) &&
                         EVP_PKEY_derive(context.get(), into.data(), &size) == 1;
    DISKHB_ASSERT(is_done);
}

// Empty unless the content is a list of keys. A list with a mistyped line, or with nothing but
// comments, is an error: taken as a secret, it would be another key, or one that can be guessed.
result<std::vector<shared_key>> listed_keys(std::string_view content) {
    constexpr std::string_view blanks = " \t\r";
    content = without_byte_order_mark(content);
    const bool is_text = std::ranges::all_of(content, [](char each) {
        return (each >= ' ' && each <= '~') || std::isspace(static_cast<unsigned char>(each)) != 0;
    });
    std::vector<shared_key> keys;
    bool has_other_line = false;
    while (!content.empty()) {
        auto line = content.substr(0, content.find('\n'));
        content.remove_prefix(std::min(content.size(), line.size() + 1));
        line = line.substr(0, line.find('#'));
        line = line.substr(0, line.find_last_not_of(blanks) + 1);
        if (line.empty()) {
            continue;
        }
        line.remove_prefix(line.find_first_not_of(blanks));
        if (line.size() != 2 * seal_key_bytes ||
            line.find_first_not_of("0123456789abcdefABCDEF") != std::string_view::npos) {
            has_other_line = true;
            continue;
        }
        std::array<std::uint8_t, seal_key_bytes> bytes{};
        boost::algorithm::unhex(line.begin(), line.end(), bytes.begin());
        keys.push_back(std::make_shared<const seal_key>(bytes));
    }
    if (has_other_line ? !keys.empty() : keys.empty() && is_text) {
        return errc::key_invalid;
    }
    return keys;
}

}  // namespace

seal_key::seal_key(std::span<const std::uint8_t, seal_key_bytes> bytes, bool is_listed)
    : is_listed_(is_listed) {
    std::ranges::copy(bytes, bytes_.begin());
    std::array<std::uint8_t, sizeof(std::uint32_t)> name{};
    derive(bytes_of("diskhb"), bytes_of("key id"), name);
    id_ = std::max(1U, load<std::uint32_t>(std::as_bytes(std::span(name)), 0));
}

seal_key::~seal_key() { OPENSSL_cleanse(bytes_.data(), bytes_.size()); }

std::string seal_key::line() const {
    std::string text;
    boost::algorithm::hex_lower(bytes_, std::back_inserter(text));
    return text + '\n';
}

void seal_key::derive(std::span<const std::byte> salt, std::span<const std::byte> info,
                      std::span<std::uint8_t> into) const noexcept {
    hkdf(std::as_bytes(std::span(bytes_)), salt, info, into);
}

std::string refusal_of_openssl() {
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
    const auto has = [](auto fetch, auto release, const char* name) {
        auto* const found = fetch(nullptr, name, nullptr);
        const bool is_there = found != nullptr;
        release(found);
        return is_there;
    };
    if (has(EVP_KDF_fetch, EVP_KDF_free, "HKDF") && has(EVP_MD_fetch, EVP_MD_free, "SHA256") &&
        has(EVP_CIPHER_fetch, EVP_CIPHER_free, "AES-256-GCM") &&
        has(EVP_CIPHER_fetch, EVP_CIPHER_free, "AES-256-ECB")) {
        return {};
    }
    const char* detail = "";
    const char* const reason = ERR_reason_error_string(ERR_peek_last_error_data(&detail, nullptr));
    auto text = std::string(reason == nullptr ? "no reason" : reason) + ": " + detail;
    ERR_clear_error();
    return text;
}

result<std::vector<shared_key>> parse_keys(std::string_view content) {
    if (!refusal_of_openssl().empty()) {
        return errc::no_cipher;
    }
    if (content.size() < seal_key_bytes || content.size() > key_file_bytes_max) {
        return errc::key_invalid;
    }
    auto keys = listed_keys(content);
    if (keys && keys->empty()) {
        std::array<std::uint8_t, seal_key_bytes> bytes{};
        hkdf(bytes_of(content), bytes_of("diskhb"), bytes_of("key"), bytes);
        keys->push_back(std::make_shared<const seal_key>(bytes, false));
    }
    return keys;
}

}  // namespace diskhb::format
