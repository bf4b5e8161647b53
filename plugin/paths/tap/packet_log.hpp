// SPDX-License-Identifier: BSD-3-Clause
// Reads the packets that rules of nftables log to a group (nfnetlink_log), and keeps the latest of
// them. The kernel never waits for this reader. Not thread-safe.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "plugin/firewall/netfilter_socket.hpp"

namespace diskhb::paths {

struct logged_packet {
    bool is_outbound = false;
    std::uint32_t interface = 0;       // of an outbound packet
    std::span<const std::byte> bytes;  // from the IP header on; the rule may have cut them short
};

class packet_log {
  public:
    static constexpr std::uint16_t first_group = 54040;
    static constexpr std::uint16_t group_count = 16;

    // Takes the first group that is free. Returns 0 or an errno.
    int open();
    std::optional<std::uint16_t> group() const noexcept { return group_; }
    int fd() const noexcept { return group_ ? socket_.fd() : -1; }
    // Otherwise the kernel collects packets for 10 ms, which costs less.
    void set_prompt(bool is_prompt);

    enum class outcome { packets, empty, overflow };
    // Reads one batch.
    outcome read(const std::function<void(const logged_packet&)>& on_packet);
    // For a part of a packet, during on_packet.
    std::uint64_t place_of(std::span<const std::byte> part) const noexcept;
    // Empty if later packets have overwritten it.
    std::span<const std::byte> at(std::uint64_t place, std::size_t bytes) const noexcept;

  private:
    static constexpr std::size_t kept_bytes = 4 << 20;
    static constexpr std::size_t batch_bytes_most = 80 << 10;

    firewall::netfilter_socket socket_;
    std::optional<std::uint16_t> group_;
    std::optional<bool> is_prompt_;
    std::vector<std::byte> kept_ = std::vector<std::byte>(kept_bytes);
    std::uint64_t next_place_ = 0;
};

}  // namespace diskhb::paths
