// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/text/json_output.hpp"

#include <fmt/format.h>

namespace diskhb::cli {

void print_json(const control::json& value) { fmt::print("{}\n", control::json_text(value, 2)); }

}  // namespace diskhb::cli
