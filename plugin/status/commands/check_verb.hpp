// SPDX-License-Identifier: BSD-3-Clause
// `diskhb check`.
#pragma once

#include "plugin/command/verb.hpp"

namespace diskhb::status {

cli::verb add_check(CLI::App& app);

}  // namespace diskhb::status
