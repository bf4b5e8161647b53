// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/firewall/wish.hpp"

#include <algorithm>

namespace diskhb::firewall {

namespace {

std::vector<kernel_step> steps_for_all(kernel_step::verb what, const kernel_wish& wish) {
    std::vector<kernel_step> steps;
    const auto append = [&](const auto& objects) {
        for (const auto& each : objects) {
            steps.push_back({what, each});
        }
    };
    append(wish.addresses);
    append(wish.rules);
    append(wish.routes);
    return steps;
}

// The kernel does not tell such routes apart by their MTU or source. It would refuse the new one,
// or remove it in place of the old one.
bool is_replaced(const kernel_step& removal, const kernel_wish& wanted) {
    const auto* const old = std::get_if<net::prefix_route>(&removal.object);
    return old != nullptr && std::ranges::any_of(wanted.routes, [&](const auto& each) {
               return each.table_id == old->table_id && each.destination == old->destination;
           });
}

}  // namespace

std::vector<kernel_step> steps_between(const kernel_wish& present, const kernel_wish& wanted) {
    auto steps = steps_for_all(kernel_step::verb::add, wanted);
    auto removals = steps_for_all(kernel_step::verb::remove, present);
    std::erase_if(removals, [&](const kernel_step& each) {
        return std::ranges::contains(steps, each.object, &kernel_step::object);
    });
    std::ranges::reverse(removals);
    for (const kernel_step& each : removals) {
        steps.insert(is_replaced(each, wanted) ? steps.begin() : steps.end(), each);
    }
    return steps;
}

}  // namespace diskhb::firewall
