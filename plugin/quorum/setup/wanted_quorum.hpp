// SPDX-License-Identifier: BSD-3-Clause
// The quorum disk that a node shall have, and its table in diskhb.toml. These throw setup_error.
#pragma once

#include "plugin/ring/setup/wanted_rings.hpp"

namespace diskhb::quorumd {

// Applies the options to `wanted`, which has its rings already.
void edit_quorum(const plan::plan_facts& input, health::layout& wanted);

// `text` is the diskhb.toml of `written`.
std::string with_quorum(const plan::plan_facts& input, const std::string& text,
                        const health::layout& written, const health::layout& target);

}  // namespace diskhb::quorumd
