// SPDX-License-Identifier: BSD-3-Clause
// Number of seeds that a simulation test runs.
#pragma once

#include <cstdint>
#include <cstdlib>

namespace diskhb::sim {

// Returns `usual`, or `soak` with tests/run --soak. A build with a sanitizer is slow and only has
// to cover the code, so it runs just a few seeds. DISKHB_SIM_SEEDS overrides all of this.
inline std::uint64_t seeds_of(std::uint64_t usual, std::uint64_t soak) {
    if (const char* const wanted = std::getenv("DISKHB_SIM_SEEDS"); wanted != nullptr) {
        return std::strtoull(wanted, nullptr, 10);
    }
#if defined(__SANITIZE_THREAD__)
    usual = 3;
    soak = 12;
#elif defined(__SANITIZE_ADDRESS__)
    usual = 4;
    soak = 32;
#endif
    return std::getenv("DISKHB_SOAK") != nullptr ? soak : usual;
}

}  // namespace diskhb::sim
