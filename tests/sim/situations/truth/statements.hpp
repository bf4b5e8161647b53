// SPDX-License-Identifier: BSD-3-Clause
// Whether what the status or the history says has happened. README.md has the rules.
#pragma once

#include "chronicle.hpp"
#include "plugin/control/history_output.hpp"
#include "plugin/history/topics.hpp"

namespace diskhb::situations {

// Each function returns what is false, or nothing.
class statement_judge {
  public:
    statement_judge(const line& the, const chronicle& truth) : the_(the), truth_(truth) {}

    std::string of_topic(const history::topic& told) const;
    // What the words of an outage say beyond its topics.
    std::string of_words(const control::outage_output& told, std::span<const history::topic> topics,
                         time now) const;
    std::string of_first_line(const std::string& told, time now) const;

  private:
    // What a topic says about one of its nodes.
    struct claim {
        condition holds;
        time lag{0};  // for which it may be told after its end
        condition begins = holds;
    };

    claim claim_of(const history::topic& told, unsigned node) const;
    claim of_interface(const history::topic& told, unsigned node) const;
    claim of_pairs(const history::topic& told, node_set others, unsigned node) const;
    claim of_loss(const history::topic& told, unsigned node) const;
    condition on_network(const std::string& interface,
                         std::function<bool(const network_truth&)> holds) const;
    std::string of_times(const history::topic& told, const claim& said) const;
    std::string of_others(const history::topic& told) const;
    std::string of_fencing(const history::topic& told) const;
    std::string of_stops(const history::topic& told) const;
    std::string of_drop_out(const history::topic& told, unsigned node) const;

    const line& the_;
    const chronicle& truth_;
};

}  // namespace diskhb::situations
