// SPDX-License-Identifier: BSD-3-Clause
// Which call signs arrive in all VLANs that the guests of one bridge use
// (doc/design/path-choice.md, "Hearing"). A pure state machine; not thread-safe.
#pragma once

#include <map>
#include <set>

#include "plugin/net/trunk_socket.hpp"

namespace diskhb::sensor {

class vlan_hearing {
  public:
    // Each costs ten broadcasts a second. Of more VLANs, the lowest count.
    static constexpr std::size_t needed_most = 16;
    static constexpr std::size_t called_most = 32;

    explicit vlan_hearing(const std::set<std::uint16_t>& of_guests) {
        for (const std::uint16_t vlan_id : of_guests) {
            if (needed_.size() < needed_most) {
                needed_.insert(vlan_id);
            }
        }
        called_ = needed_;
    }

    // Returns whether the call sign has now come in each VLAN, since it last has.
    bool take(net::vlan_call call) {
        if (called_.size() < called_most) {
            called_.insert(call.vlan_id);
        }
        if (missing_.size() > call_signs_most) {
            missing_.clear();
        }
        auto& missing = missing_.try_emplace(call.call_sign, needed_).first->second;
        missing.erase(call.vlan_id);
        return missing.empty() && missing_.erase(call.call_sign) != 0;
    }

    // With those of the other nodes' guests, since those nodes listen there.
    const std::set<std::uint16_t>& called() const noexcept { return called_; }

  private:
    static constexpr std::size_t call_signs_most = 256;

    std::set<std::uint16_t> needed_;
    std::set<std::uint16_t> called_;
    std::map<std::uint32_t, std::set<std::uint16_t>> missing_;  // by call sign
};

}  // namespace diskhb::sensor
