// SPDX-License-Identifier: BSD-3-Clause
// `diskhb history`.
#pragma once

#include "plugin/command/verb.hpp"

namespace diskhb::status {

cli::verb add_history(CLI::App& app);

}  // namespace diskhb::status
