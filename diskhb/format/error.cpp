// SPDX-License-Identifier: BSD-3-Clause
#include "diskhb/error.hpp"

#include <string>

namespace diskhb {

namespace {

struct description {
    const char* name;
    const char* sentence;
};

constexpr const char* format_1_sentence =
    "The volume uses format 1: stop diskhb on all nodes, and convert it with diskhb format "
    "--upgrade.";

// No default case, so that the compiler reports a missing enumerator.
// NOLINTNEXTLINE(readability-function-size): a table, which a split would rob of that check
description describe(errc code) noexcept {
    switch (code) {
        case errc::empty_block:
            return {"empty_block", "The block was never written."};
        case errc::bad_magic:
            return {"bad_magic", "This is not a diskhb block, or not of the expected kind."};
        case errc::other_version:
            return {"other_version",
                    "The block has a format version that this program does not support."};
        case errc::truncated:
            return {"truncated", "The block is shorter than its length field states."};
        case errc::torn:
            return {"torn", "The checksum does not match: the block is half-written or damaged."};
        case errc::foreign:
            return {"foreign", "The block belongs to another cluster or predates a reformat."};
        case errc::misplaced:
            return {"misplaced", "The block was written for another slot or offset."};
        case errc::malformed:
            return {"malformed", "The block is intact, but a field is out of range."};
        case errc::stale:
            return {"stale",
                    "The block is from an earlier incarnation, or older than one already read."};
        case errc::lapped:
            return {"lapped", "A later lap of the log has overwritten the block."};
        case errc::full:
            return {"full", "The queue has no room; the frame was dropped."};
        case errc::too_long:
            return {"too_long", "The data is longer than the limit or the buffer."};
        case errc::window_shut:
            return {"window_shut",
                    "The peer has not read enough of the earlier messages yet; try again later."};
        case errc::no_such_node:
            return {"no_such_node",
                    "The volume has no slot for that node, or the node id is this node's own."};
        case errc::slot_reassigned:
            return {"slot_reassigned", "The slots of the volume have changed."};
        case errc::not_reachable:
            return {"not_reachable", "The peer is not alive on this ring."};
        case errc::timed_out:
            return {"timed_out", "Nothing arrived within the timeout."};
        case errc::closed:
            return {"closed", "The node has left the ring."};
        case errc::not_joined:
            return {"not_joined", "The volume is missing, or the node has not joined yet."};
        case errc::slot_in_use:
            return {"slot_in_use",
                    "Another daemon is using this node's slot; stop diskhbd on any other host that "
                    "has or had this node id."};
        case errc::slot_stolen:
            return {"slot_stolen", "Another daemon has started to write to this node's slot."};
        case errc::volume_changed:
            return {"volume_changed", "The volume that came back is not the one that was lost."};
        case errc::wrong_cluster:
            return {"wrong_cluster",
                    "The volume belongs to a cluster with a different name; correct diskhb.toml, "
                    "or run diskhb setup --apply if the cluster was renamed."};
        case errc::io_failed:
            return {"io_failed", "The device reported an error."};
        case errc::same_volume:
            return {"same_volume",
                    "The receive volume is this node's own send volume or a copy of it; it must be "
                    "a copy of the peers' send volume."};
        case errc::other_measures:
            return {"other_measures",
                    "The number or size of the slots, logs or blocks differs from that of the send "
                    "volume."};
        case errc::format_1:
            return {"format_1", format_1_sentence};
        case errc::forged:
            return {"forged", "The block is intact, but was not written with the volume's key."};
        case errc::key_missing:
            return {"key_missing",
                    "The volume is sealed, but the key file is missing; copy /etc/diskhb/key from "
                    "another node, or let diskhb setup --apply find the key."};
        case errc::key_denied:
            return {"key_denied",
                    "The volume is sealed, but the key file cannot be read; /etc/diskhb/key needs "
                    "the group diskhb and mode 640, and commands need root."};
        case errc::key_invalid:
            return {"key_invalid",
                    "A key file must have 32 to 65536 bytes, and a list of keys 64 hexadecimal "
                    "digits on each line; copy /etc/diskhb/key from another node, or make a new "
                    "one with openssl rand -hex 32."};
        case errc::no_cipher:
            return {"no_cipher",
                    "OpenSSL refuses AES-256 or HKDF with SHA-256, which a seal needs; correct the "
                    "providers in openssl.cnf."};
        case errc::key_wrong:
            return {"key_wrong",
                    "The volume is sealed with a key that is not in the key file; copy "
                    "/etc/diskhb/key from the node that has formatted the volume."};
        case errc::not_sealed:
            return {"not_sealed",
                    "The volume is not sealed, but a seal is required; find out who has formatted "
                    "it, then use diskhb format --seal, or accept it by required = false under "
                    "[seal] in diskhb.toml."};
        case errc::unknown_seal:
            return {"unknown_seal",
                    "The volume has a kind of seal that this program does not know; upgrade "
                    "diskhb."};
        case errc::unknown_incompatible_feature:
        case errc::unknown_read_only_feature:
            break;
    }
    return {"unknown", "Unknown error."};
}

constexpr int features_per_word = 64;
constexpr int incompatible_first = static_cast<int>(errc::unknown_incompatible_feature);
constexpr int read_only_first = static_cast<int>(errc::unknown_read_only_feature);
static_assert(read_only_first == incompatible_first + features_per_word);

bool is_unknown_feature(int value) noexcept {
    return value >= incompatible_first && value < read_only_first + features_per_word;
}

std::string feature_sentence(int value) {
    const auto bit = std::to_string((value - incompatible_first) % features_per_word);
    return value < read_only_first ? "The volume needs feature bit " + bit +
                                         ", which diskhb " DISKHB_VERSION
                                         " does not know: upgrade diskhb."
                                   : "This version of diskhb (" DISKHB_VERSION
                                     ") can read the volume but must not write to it, because it "
                                     "does not know feature bit " +
                                         bit + ": upgrade diskhb.";
}

class category final : public boost::system::error_category {
  public:
    const char* name() const noexcept override { return "diskhb"; }
    std::string message(int value) const override {
        return is_unknown_feature(value) ? feature_sentence(value)
                                         : describe(static_cast<errc>(value)).sentence;
    }
    const char* message(int value, char* buffer, std::size_t size) const noexcept override {
        if (!is_unknown_feature(value)) {
            return describe(static_cast<errc>(value)).sentence;
        }
        return error_category::message(value, buffer, size);
    }
};

}  // namespace

const boost::system::error_category& error_category() noexcept {
    static const category instance;
    return instance;
}

const char* error_name(errc code) noexcept {
    const int value = static_cast<int>(code);
    if (!is_unknown_feature(value)) {
        return describe(code).name;
    }
    return value < read_only_first ? "unknown_incompatible_feature" : "unknown_read_only_feature";
}

std::optional<unsigned> unknown_feature_bit(const boost::system::error_code& error) noexcept {
    if (error.category() != error_category() || !is_unknown_feature(error.value())) {
        return std::nullopt;
    }
    return static_cast<unsigned>((error.value() - incompatible_first) % features_per_word);
}

}  // namespace diskhb
