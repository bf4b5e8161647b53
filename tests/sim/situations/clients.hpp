// SPDX-License-Identifier: BSD-3-Clause
// The clients of all services, which try at each tick, and the record of what they have seen.
#pragma once

#include "outsiders.hpp"

namespace diskhb::situations {

class clients {
  public:
    clients(stage& at, const manager& services, outsiders& network)
        : at_(at), services_(services), network_(network) {
        for (std::size_t index = 0; index < at.the.services.size(); ++index) {
            for (const place_kind place : at.the.places) {
                constexpr std::array names{"near", "far", "room"};
                all_.push_back({fmt::format("{}@{}", at.the.services[index].name,
                                            names.at(static_cast<std::size_t>(place))),
                                index, place});
                at.record.outages[all_.back().name] = {};
            }
        }
    }

    void step() {
        for (client& each : all_) {
            const double odds = network_.serves(each.place, each.service);
            if (at_.now < 0s) {
                continue;
            }
            if (odds == 0) {
                each.waits_since = each.waits_since.value_or(at_.now);
            } else {
                end_wait(each);
                add_scattered(each, (1 - odds) * std::chrono::duration<double>(tick));
            }
        }
        for (std::size_t index = 0; at_.now >= 0s && index < at_.the.services.size(); ++index) {
            if (is_twice(index)) {
                at_.record.twice[at_.the.services[index].name] += tick;
            }
        }
    }

    bool are_served() const {
        return std::ranges::none_of(all_, [](const client& each) { return !!each.waits_since; });
    }

    void finish() {
        for (client& each : all_) {
            if (each.waits_since) {
                at_.record.down.push_back(each.name);
            }
            end_wait(each);
        }
        for (std::size_t index = 0; index < at_.the.services.size(); ++index) {
            if (is_twice(index)) {
                at_.record.left_twice.push_back(at_.the.services[index].name);
            }
        }
    }

  private:
    static constexpr time outage_least = 550ms;

    struct client {
        std::string name;
        std::size_t service = 0;
        place_kind place = place_kind::near;
        std::optional<time> waits_since{};
    };

    void add_scattered(const client& whose, std::chrono::duration<double> lost) {
        if (lost.count() > 0) {
            at_.record.scattered_s[whose.name] += lost.count();
        }
    }
    void end_wait(client& each) {
        const time begin = std::exchange(each.waits_since, {}).value_or(at_.now);
        if (at_.now - begin > outage_least) {
            at_.record.outages[each.name].emplace_back(begin, at_.now);
        } else {
            add_scattered(each, at_.now - begin);
        }
    }
    bool is_twice(std::size_t index) const {
        unsigned count = 0;
        for (unsigned node = 0; node < at_.the.nodes; ++node) {
            count += at_.runs(node) && services_.has_service(node, index) ? 1 : 0;
        }
        return count > 1;
    }

    stage& at_;
    const manager& services_;
    outsiders& network_;
    std::vector<client> all_;
};

}  // namespace diskhb::situations
