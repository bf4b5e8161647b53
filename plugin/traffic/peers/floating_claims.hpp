// SPDX-License-Identifier: BSD-3-Clause
// The floating addresses that other nodes say they have. A node appends its list to each probe and
// reply that it sends over the ring: the number of addresses (1), then the addresses (4 or 16 each,
// in the probe's family). No I/O; not thread-safe.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "plugin/traffic/peer_table.hpp"

namespace diskhb::traffic {

void append_claim(const std::vector<net::ip_address>& addresses, std::vector<std::byte>& message);
// `bytes` follow the probe. Returns nullopt if they do not begin with a complete list.
std::optional<std::vector<net::ip_address>> parse_claim(std::span<const std::byte> bytes,
                                                        net::ip_family family);

class floating_claims {
  public:
    // A claim that is not repeated ends, since the address may have moved.
    static constexpr std::chrono::seconds lifetime{4};

    // An address belongs to the node that has claimed it last. Returns whether the list is new.
    bool take(const ringd::peer_path& path, std::vector<net::ip_address> addresses,
              std::chrono::nanoseconds now);

    // No node gets an address of `paths` or of `cluster`: it could then send as another node.
    ringd::floating_map granted(const std::vector<ringd::peer_path>& paths,
                                const std::vector<net::ip_address>& cluster,
                                std::chrono::nanoseconds now) const;

  private:
    struct claim {
        std::uint32_t node_id = 0;
        std::vector<net::ip_address> addresses;
        std::chrono::nanoseconds until{0};
    };
    std::map<net::ip_address, claim> claims_;  // by peer_path::address
};

}  // namespace diskhb::traffic
