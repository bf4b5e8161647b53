// SPDX-License-Identifier: BSD-3-Clause
// NetworkManager reads its setting only once, 6 s after a carrier has gone. If our drop-in has then
// saved a virtual IP, and its reason ends, that loss must be made up for. A pure state machine; not
// thread-safe.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>

namespace diskhb::pacemaker {

class withheld_losses {
  public:
    using time = std::chrono::nanoseconds;
    static constexpr std::chrono::seconds manager_waits{6};

    // Returns the interfaces whose virtual IPs must go now. `kept`: by the drop-in. `is_left_out`:
    // the other nodes go on without this one.
    std::set<std::string> step(const std::set<std::string>& kept, bool is_left_out,
                               const std::function<bool(const std::string&)>& has_carrier,
                               time now) {
        for (const std::string& name : kept) {
            dark_since_.try_emplace(name, now);
        }
        std::erase_if(dark_since_, [&](const auto& each) { return has_carrier(each.first); });
        std::set<std::string> due;
        for (const auto& [name, since] : dark_since_) {
            if (now - since >= manager_waits && (is_left_out || !kept.contains(name))) {
                due.insert(name);
            }
        }
        return due;
    }

  private:
    std::map<std::string, time> dark_since_;
};

}  // namespace diskhb::pacemaker
