// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peers/floating_claims.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "plugin/net/floating.hpp"

namespace diskhb::traffic {

void append_claim(const std::vector<net::ip_address>& addresses, std::vector<std::byte>& message) {
    message.push_back(static_cast<std::byte>(addresses.size()));
    for (const auto& each : addresses) {
        const auto bytes = std::as_bytes(std::span(each.bytes).first(each.size_bytes()));
        message.append_range(bytes);
    }
}

std::optional<std::vector<net::ip_address>> parse_claim(std::span<const std::byte> bytes,
                                                        net::ip_family family) {
    if (bytes.empty()) {
        return std::nullopt;
    }
    const auto count = std::to_integer<std::size_t>(bytes.front());
    const auto size = net::ip_address{family}.size_bytes();
    if (bytes.size() < 1 + count * size) {
        return std::nullopt;
    }
    std::vector<net::ip_address> addresses(std::min(count, net::floating_most));
    for (std::size_t index = 0; index < addresses.size(); ++index) {
        addresses[index] = net::address_at(bytes, 1 + index * size, family);
    }
    return addresses;
}

bool floating_claims::take(const ringd::peer_path& path, std::vector<net::ip_address> addresses,
                           std::chrono::nanoseconds now) {
    std::erase_if(claims_, [&](const auto& each) { return now >= each.second.until; });
    for (auto& [address, other] : claims_) {
        if (other.node_id != path.node_id) {
            std::erase_if(other.addresses,
                          [&](const auto& each) { return std::ranges::contains(addresses, each); });
        }
    }
    const auto former = claims_.find(path.address);
    const bool is_new = former == claims_.end() || former->second.addresses != addresses;
    claims_[path.address] = {path.node_id, std::move(addresses), now + lifetime};
    return is_new;
}

ringd::floating_map floating_claims::granted(const std::vector<ringd::peer_path>& paths,
                                             const std::vector<net::ip_address>& cluster,
                                             std::chrono::nanoseconds now) const {
    std::set<net::ip_address> fixed(cluster.begin(), cluster.end());
    for (const auto& path : paths) {
        fixed.insert({path.source, path.address});
    }
    const auto may_float = [&](const net::ip_address& each) {
        return each.is_routable_unicast() && !fixed.contains(each);
    };
    ringd::floating_map all;
    for (const auto& [address, each] : claims_) {
        if (now < each.until) {
            std::ranges::copy_if(each.addresses, std::back_inserter(all[address]), may_float);
        }
    }
    return all;
}

}  // namespace diskhb::traffic
