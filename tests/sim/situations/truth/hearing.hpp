// SPDX-License-Identifier: BSD-3-Clause
// Plays a line with diskhb, and keeps asking the nodes for their status and their history.
#pragma once

#include "../line.hpp"

namespace diskhb::situations {

struct hearing_result {
    unsigned statements = 0;  // that were judged
    // The first of each kind, as "RULE: who has said what, and when".
    std::vector<std::string> falsehoods;
    std::vector<std::string> trace;  // if the line has that; it ends with the history
};

hearing_result hear(const line& the);

}  // namespace diskhb::situations
