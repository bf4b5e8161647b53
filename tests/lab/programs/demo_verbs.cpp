// SPDX-License-Identifier: BSD-3-Clause
// The verbs that tests/demo uses. All verbs would take three times as long to compile.
#include "plugin/cli/common/verbs.hpp"

namespace diskhb::cli {

std::vector<verb> add_verbs(CLI::App& app) { return {add_format(app), add_ping(app)}; }

}  // namespace diskhb::cli
