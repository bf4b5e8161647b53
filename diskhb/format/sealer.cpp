// SPDX-License-Identifier: BSD-3-Clause
#include "format/sealer.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "format/seal_key.hpp"
#include "format/superblock.hpp"

namespace diskhb::format {
namespace {

constexpr std::size_t nonce_bytes = 12;
constexpr int tag_bytes = 16;
// A key serves 2^24 sequence numbers, so that nonces of 96 bits do not collide by chance.
constexpr unsigned era_shift = 24;

// OpenSSL fails only without memory; see refusal_of_openssl().
void require(int outcome) noexcept { DISKHB_ASSERT(outcome == 1); }

const unsigned char* chars(const std::byte* bytes) noexcept {
    return reinterpret_cast<const unsigned char*>(bytes);
}

// One key of AES-256, expanded once.
class cipher {
  public:
    cipher(const EVP_CIPHER* mode, std::span<const std::uint8_t> key) noexcept {
        require(context_ ? EVP_CipherInit_ex(context_.get(), mode, nullptr, key.data(), nullptr, 1)
                         : 0);
    }

    void begin(const std::byte* nonce, bool encrypts) noexcept {
        require(EVP_CipherInit_ex(context_.get(), nullptr, nullptr, nullptr, chars(nonce),
                                  encrypts ? 1 : 0));
    }
    // Without `into`, the bytes are only authenticated.
    void add(std::span<const std::byte> bytes, std::byte* into = nullptr) noexcept {
        int written = 0;
        require(EVP_CipherUpdate(context_.get(), reinterpret_cast<unsigned char*>(into), &written,
                                 chars(bytes.data()), static_cast<int>(bytes.size())));
    }
    void write_tag(std::byte* tag) noexcept {
        require(finish());
        require(EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_AEAD_GET_TAG, tag_bytes, tag));
    }
    bool has_tag(std::span<const std::byte> tag) noexcept {
        std::array<std::byte, tag_bytes> copy{};
        std::copy_n(tag.begin(), copy.size(), copy.begin());
        require(EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_AEAD_SET_TAG, tag_bytes, copy.data()));
        return finish() == 1;
    }

  private:
    int finish() noexcept {
        std::array<unsigned char, tag_bytes> nothing{};
        int written = 0;
        return EVP_CipherFinal_ex(context_.get(), nothing.data(), &written);
    }

    std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context_{EVP_CIPHER_CTX_new(),
                                                                             EVP_CIPHER_CTX_free};
};

// What the keys of a block depend on, besides the volume.
using key_name = std::array<std::byte, 24>;

key_name name_of_keys(const envelope& fields) noexcept {
    key_name name{};
    store(std::span(name), 0, static_cast<std::uint32_t>(fields.kind));
    store(std::span(name), 4, std::uint32_t{fields.slot});
    store(std::span(name), 8, fields.incarnation);
    store(std::span(name), 16, fields.sequence >> era_shift);
    return name;
}

struct block_keys {
    block_keys(const key_name& of, std::span<const std::uint8_t> bytes) noexcept
        : name(of),
          data(EVP_aes_256_gcm(), bytes),
          hash(EVP_aes_256_gcm(), bytes.subspan(seal_key_bytes)),
          mask(EVP_aes_256_ecb(), bytes.subspan(2 * seal_key_bytes)) {}

    // A keyed hash of the whole block, so the nonce repeats only if the block does. A counter or a
    // random number would repeat in a virtual machine that is restored with its memory.
    void write_nonce(std::span<std::byte> block) noexcept {
        std::array<std::byte, tag_bytes> sum{};
        hash.begin(sum.data(), true);
        hash.add(block);
        hash.write_tag(sum.data());
        mask.add(sum, sum.data());  // the sum itself would reveal the key of the hash
        store_bytes(block, nonce_at, std::span(sum).first(nonce_bytes));
    }

    key_name name;
    cipher data;
    cipher hash;
    cipher mask;
};

// The bytes that are authenticated, but not encrypted.
std::size_t clear_bytes(const envelope& fields) noexcept {
    return fields.kind == block_kind::superblock ? fields.length_bytes : envelope_bytes;
}

}  // namespace

struct sealer::ciphers {
    struct writer {
        std::optional<block_keys> keys;
        std::vector<std::byte> opened;
    };

    writer& writer_of(const envelope& fields, const seal_key& key) {
        writer& found = writers[{fields.kind, fields.slot}];
        if (const key_name name = name_of_keys(fields); !found.keys || found.keys->name != name) {
            std::array<std::uint8_t, 3 * seal_key_bytes> bytes{};
            key.derive(std::as_bytes(std::span(fields.volume_uuid)), name, bytes);
            found.keys.emplace(name, bytes);
            OPENSSL_cleanse(bytes.data(), bytes.size());
        }
        return found;
    }

    std::map<std::pair<block_kind, slot_index>, writer> writers;
    std::vector<std::byte> opened_batch;  // for all writers, since a batch may have 1 MiB
};

sealer::sealer(const uuid& volume_uuid, std::shared_ptr<const seal_key> key) noexcept
    : volume_uuid_(volume_uuid), key_(std::move(key)), is_sealed_(key_ != nullptr) {}

sealer::sealer(const superblock& volume) noexcept
    : volume_uuid_(volume.volume_uuid), key_(volume.key), is_sealed_(volume.is_sealed()) {}

sealer::sealer(const sealer& other) noexcept
    : volume_uuid_(other.volume_uuid_), key_(other.key_), is_sealed_(other.is_sealed_) {}

sealer::~sealer() = default;

sealer::ciphers& sealer::cache() const {
    if (!cache_) {
        cache_ = std::make_unique<ciphers>();
    }
    return *cache_;
}

void sealer::close(std::span<std::byte> block, const envelope& fields,
                   std::uint32_t node_id) const noexcept {
    write_envelope(block, fields);
    if (is_sealed_) {
        DISKHB_ASSERT(key_ != nullptr);
        store(block, key_id_at, key_->id());
        store(block, sealed_node_id_at, node_id);
        block_keys& keys = *cache().writer_of(fields, *key_).keys;
        keys.write_nonce(block);
        const auto secret = block.subspan(clear_bytes(fields));
        keys.data.begin(&block[nonce_at], true);
        keys.data.add(block.first(clear_bytes(fields)));
        keys.data.add(secret, secret.data());
        keys.data.write_tag(&block[tag_at]);
    }
    write_checksum(block);
}

result<std::span<const std::byte>> sealer::open(std::span<const std::byte> block,
                                                const envelope& fields) const noexcept {
    if (!is_sealed_) {
        return block;
    }
    if (!key_) {
        return errc::key_missing;
    }
    // The keys of another volume must not get into the cache, which names them without the volume.
    if (fields.volume_uuid != volume_uuid_ || load<std::uint32_t>(block, key_id_at) != key_->id()) {
        return errc::forged;
    }
    ciphers::writer& writer = cache().writer_of(fields, *key_);
    auto& buffer = fields.kind == block_kind::batch ? cache().opened_batch : writer.opened;
    buffer.resize(std::max<std::size_t>(buffer.size(), fields.length_bytes));
    const auto opened = std::span(buffer).first(fields.length_bytes);
    const std::size_t clear = clear_bytes(fields);
    store_bytes(opened, 0, block.first(clear));
    store(opened, checksum_at, std::uint32_t{0});
    store_zeros(opened, tag_at, tag_bytes);
    cipher& data = writer.keys->data;
    data.begin(&block[nonce_at], false);
    data.add(opened.first(clear));
    data.add(block.subspan(clear, opened.size() - clear), opened.subspan(clear).data());
    if (!data.has_tag(block.subspan(tag_at))) {
        return errc::forged;
    }
    return std::span<const std::byte>(opened);
}

std::uint32_t sealer::peek_node_id(std::span<const std::byte> block) const noexcept {
    return load<std::uint32_t>(block, is_sealed_ ? sealed_node_id_at : envelope_bytes);
}

}  // namespace diskhb::format
