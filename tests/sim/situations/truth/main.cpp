// SPDX-License-Identifier: BSD-3-Clause
// truth_sim: reads a line as JSON from each line of its input, as `run` beside this file writes
// them, and prints one with the false statements.
#include <iostream>
#include <nlohmann/json.hpp>

#include "../protocol.hpp"
#include "hearing.hpp"

int main() try {
    using namespace diskhb::situations;
    for (std::string request; std::getline(std::cin, request);) {
        const hearing_result found = hear(line_of(request));
        const nlohmann::json reply{{"statements", found.statements},
                                   {"falsehoods", found.falsehoods},
                                   {"trace", found.trace}};
        std::cout << reply.dump() << '\n' << std::flush;
    }
    return 0;
} catch (const std::exception& problem) {
    std::cerr << "truth_sim: " << problem.what() << '\n';
    return 1;
}
