// SPDX-License-Identifier: BSD-3-Clause
// Fills sets of nftables with elements that the kernel removes after a time (nft(8), "timeout"), so
// that their effect ends by itself if this process dies or freezes. Not thread-safe. A call waits
// while another program changes the rules.
#pragma once

#include <boost/system/error_code.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "plugin/net/ip_address.hpp"

struct mnl_socket;

namespace diskhb::ringd {

struct set_content {
    std::string name;
    std::vector<std::vector<std::uint8_t>> keys;
};
// The key for a set of the type "ipv4_addr . inet_service", or the same for IPv6.
std::vector<std::uint8_t> key_of(const net::ip_address& address, std::uint16_t port);

class expiring_sets {
  public:
    // `table` is of the family inet.
    explicit expiring_sets(std::string table) : table_(std::move(table)) {}

    // Replaces the elements of these sets in one transaction. ENOENT: the table or a set is
    // missing.
    boost::system::error_code replace(std::span<const set_content> sets,
                                      std::chrono::milliseconds timeout);

  private:
    boost::system::error_code transact(std::span<const char> batch);

    const std::string table_;
    std::shared_ptr<mnl_socket> socket_;
};

}  // namespace diskhb::ringd
