// SPDX-License-Identifier: BSD-3-Clause
// For tests that read files of the source tree.
#pragma once

#include <string>

namespace diskhb {

// The absolute path of a file of the checkout. `name` is relative to its top folder.
std::string source_path(const std::string& name);

}  // namespace diskhb
