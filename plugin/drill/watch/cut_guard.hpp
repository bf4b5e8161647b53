// SPDX-License-Identifier: BSD-3-Clause
// The guard process for a network cut: see network_cut.hpp.
#pragma once

#include <string>

namespace diskhb::drill {

// The path of nft; empty if it is not installed.
std::string nft_program();

}  // namespace diskhb::drill
