// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/plan/plan.hpp"

#include <algorithm>

namespace diskhb::plan {

bool setup_plan::changes_anything() const {
    return !format.empty() ||
           std::ranges::any_of(steps, [](const auto& step) { return !step.actions.empty(); });
}

}  // namespace diskhb::plan
