// SPDX-License-Identifier: BSD-3-Clause
// Error codes for failures that are expected at run time. The functions in this file do not throw
// and are thread-safe. Setup errors (invalid configuration, unusable volume) are reported as
// exceptions; see setup_error.
#pragma once

#include <boost/system/error_code.hpp>
#include <boost/system/result.hpp>
#include <optional>
#include <stdexcept>
#include <string>

namespace diskhb {

// Why a block was rejected or a call failed. Values are stable: counters, JSON output and exit
// codes depend on them.
enum class errc {
    // A block read from a volume failed its checks (doc/design/format.md, "What is checked").
    empty_block = 1,    // never written: the header is all zeros
    bad_magic = 2,      // not a diskhb block, or not the expected kind
    other_version = 3,  // format version unknown to this program
    truncated = 4,      // shorter than its length field states
    torn = 5,           // checksum mismatch: half-written or damaged
    foreign = 6,        // intact, but from another cluster or from before a reformat
    misplaced = 7,      // intact, but written for another slot or offset
    malformed = 8,      // intact, but a field is out of range
    stale = 9,    // intact, but from an earlier incarnation or older than a block already seen
    lapped = 10,  // overwritten by a later lap of the log before it was read
    forged = 11,  // intact, but without a valid seal on a sealed volume

    // Errors returned by the functions of node and channel.
    full = 20,          // the queue for that packet type is full; the frame was dropped and counted
    too_long = 21,      // exceeds max_datagram_bytes, max_message_bytes or the caller's buffer
    window_shut = 22,   // the send window is full; retry after the peer has read more
    no_such_node = 23,  // the volume has no slot for that node id, or the id is our own
    not_reachable = 24,  // the peer is not alive on this ring
    timed_out = 25,      // nothing arrived within the timeout
    closed = 26,         // the node has left the ring, or the channel was destroyed
    not_joined = 27,     // the volume is missing or the join has not finished

    // Problems with a volume or a slot.
    slot_in_use = 40,      // another daemon is alive in our slot
    slot_stolen = 41,      // another daemon started writing to our slot while we were running
    volume_changed = 42,   // the path now refers to a different volume
    wrong_cluster = 43,    // the volume's cluster name is not the expected one
    io_failed = 44,        // the device reported an error
    same_volume = 45,      // a receive volume is the send volume or a copy of it
    other_measures = 46,   // a receive volume's geometry differs from the send volume's
    format_1 = 47,         // the volume uses format 1, and needs `diskhb format --upgrade`
    slot_reassigned = 48,  // `diskhb slot` has given our slot to another node, or us another one

    // The volume and the key (volume_key.hpp) do not fit.
    key_missing = 50,   // the volume is sealed, and there is no key
    key_denied = 51,    // the key file cannot be read
    key_invalid = 52,   // the key file is too short or too long
    key_wrong = 53,     // the volume is sealed with another key
    not_sealed = 54,    // the volume is not sealed, but must be
    unknown_seal = 55,  // the volume has a kind of seal unknown to this program
    no_cipher = 56,     // OpenSSL refuses the algorithms of the seal

    // The volume requires a feature unknown to this program. The feature's bit number (0 .. 63) is
    // added to these values, see unknown_feature_bit().
    unknown_incompatible_feature = 256,  // the volume must not be used
    unknown_read_only_feature = 320,     // the volume may be read but not written
};

// The feature bit if the error is one of the two unknown-feature errors, otherwise nullopt.
std::optional<unsigned> unknown_feature_bit(const boost::system::error_code& error) noexcept;

// The error category for errc. Each message is a single sentence.
const boost::system::error_category& error_category() noexcept;

// The name of an error in counters and JSON ("torn", "foreign", ...).
const char* error_name(errc code) noexcept;

inline boost::system::error_code make_error_code(errc code) noexcept {
    return {static_cast<int>(code), error_category()};
}

template <class T>
using result = boost::system::result<T>;

// Invalid configuration or unusable volume: thrown during setup, caught once in main. what() is a
// one-line message for the administrator; diskhb(8) documents the exit codes.
class setup_error : public std::runtime_error {
  public:
    setup_error(int exit_code, const std::string& message)
        : std::runtime_error(message), exit_code_(exit_code) {}
    int exit_code() const noexcept { return exit_code_; }

  private:
    int exit_code_;
};

// Exit codes of all programs (diskhb(8), "EXIT STATUS"). Scripts and OCF agents depend on them.
inline constexpr int exit_ok = 0;
inline constexpr int exit_failed = 1;      // failed, or a negative result such as no ping reply
inline constexpr int exit_usage = 2;       // invalid command line
inline constexpr int exit_config = 3;      // error in diskhb.toml or corosync.conf
inline constexpr int exit_volume = 4;      // the volume cannot be opened, read or written
inline constexpr int exit_format = 5;      // not a diskhb volume, or an unsupported format version
inline constexpr int exit_cluster = 6;     // the volume belongs to another cluster
inline constexpr int exit_in_use = 7;      // device, slot or port in use, or other data on device
inline constexpr int exit_no_daemon = 8;   // the daemon is not responding
inline constexpr int exit_permission = 9;  // permission denied
inline constexpr int exit_unsafe = 10;     // refused: the requested action would be unsafe now

}  // namespace diskhb

template <>
struct boost::system::is_error_code_enum<diskhb::errc> : std::true_type {};
