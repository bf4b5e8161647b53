// SPDX-License-Identifier: BSD-3-Clause
// A request by which a node asks a peer to copy the peer's writes immediately, and the peer's
// reply. Each message is one JSON object, sent over the ring and via UDP (daemons.md, "Requests of
// other nodes"). Received messages are untrusted. Performs no I/O; not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "diskhb/node.hpp"

namespace diskhb::ringd {

inline constexpr std::size_t copy_message_bytes_max = 1024;

struct copy_message {
    bool is_reply = false;
    std::string cluster_name;
    std::uint32_t from = 0;  // `from` and `to` are node ids
    std::uint32_t to = 0;
    std::uint32_t link = 0;   // Corosync's link number of the ring to copy
    std::uint64_t token = 0;  // chosen by the requester, echoed in the reply
    std::string error;        // in a reply: why the request failed; otherwise empty
    bool operator==(const copy_message&) const = default;
};

std::string encode(const copy_message& message);
// Returns nullopt if the bytes are not a copy message.
std::optional<copy_message> parse_copy_message(std::span<const std::byte> bytes);

// The path on which a message arrived. Only on the ring is the sender certain to be the node named
// in the message.
enum class message_path : std::uint8_t { ring, network };

// Limits the rate of replies: a burst of `at_once`, and `per_s` on average. Not thread-safe.
class answer_budget {
  public:
    answer_budget(unsigned at_once, unsigned per_s) noexcept
        : at_once_(at_once), interval_ns_(1'000'000'000ULL / per_s) {}

    bool is_left(std::uint64_t now_ns) const noexcept {
        return paid_until_ns_ <= now_ns + (at_once_ - 1) * interval_ns_;
    }
    void spend(std::uint64_t now_ns) noexcept {
        paid_until_ns_ = std::max(paid_until_ns_, now_ns) + interval_ns_;
    }

  private:
    unsigned at_once_;
    std::uint64_t interval_ns_;
    std::uint64_t paid_until_ns_ = 0;
};

// Decides which copy requests are executed: one at a time, and at most one per second, for each
// node, ring and path. If the same request arrives again, over the other path or because its reply
// was lost, the first reply is resent. Replies to requests that are not executed are limited per
// node and in total, separately for network and ring, so that forged datagrams cannot use up the
// ring's quota. Requests beyond these limits are ignored: the sender retries.
class copy_request_gate {
  public:
    static constexpr std::uint64_t interval_ns = 1'000'000'000;
    // Reply rate limits. A requesting node retries about three times a second on each path.
    static constexpr unsigned node_answers_per_s = 4;
    static constexpr unsigned node_answers_at_once = 4;
    static constexpr unsigned answers_per_s = 16;
    static constexpr unsigned answers_at_once = 16;

    enum class decision { act, answer_again, ignore };
    // Decides how to handle a request that has just arrived. After `act`, on_done() must be called
    // with the same request.
    decision judge(const copy_message& request, message_path path, std::uint64_t now_ns);
    // Stores the result of a request that was executed. `error` is empty on success.
    void on_done(const copy_message& request, const std::string& error);
    // Returns the error that on_done() has stored, for a reply after `answer_again`.
    std::string error_of(const copy_message& request) const;
    // Whether a reply to a request that is not executed may be sent to that node now. If so, counts
    // it as sent.
    bool may_answer(std::uint32_t node_id, message_path path, std::uint64_t now_ns);

  private:
    struct seen {
        std::uint64_t token = 0;
        std::uint64_t at_ns = 0;
        bool is_done = true;
        std::string error;
    };
    struct seen_by_path {
        std::array<std::optional<seen>, 2> last;
        seen* find(std::uint64_t token) noexcept;
    };
    struct path_budget {
        answer_budget all{answers_at_once, answers_per_s};
        std::map<std::uint32_t, answer_budget> by_node;
    };

    // The last requests, by node id and link number.
    std::map<std::pair<std::uint32_t, std::uint32_t>, seen_by_path> requests_;
    std::array<path_budget, 2> budgets_;
};

}  // namespace diskhb::ringd
