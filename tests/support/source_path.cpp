// SPDX-License-Identifier: BSD-3-Clause
#include "support/source_path.hpp"

namespace diskhb {

std::string source_path(const std::string& name) { return DISKHB_SOURCE_DIR "/" + name; }

}  // namespace diskhb
