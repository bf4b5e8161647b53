// SPDX-License-Identifier: BSD-3-Clause
// The file of --report. It always describes the last run of the command, however that has ended.
// Not thread-safe.
#pragma once

#include <functional>
#include <string>

#include "plugin/text/page.hpp"

namespace diskhb::cli {

// Returns the HTML. `problem`: why the command has not ended normally; otherwise empty.
using page_renderer = std::function<std::string(const page_origin&, const std::string& problem)>;

// Runs `command`, and returns its exit code or passes on its exception. Unless `path` is empty,
// writes a page before and after it. The first page proves that the file can be written, and
// remains if the process is killed. If the second cannot be written, the exit code is not 0.
//
// Replaces only an empty file or an HTML page, and so never a device or a volume. Throws
// setup_error without running the command if the first page cannot be written.
int run_with_page(const std::string& path, const std::function<int()>& command,
                  const page_renderer& render);

}  // namespace diskhb::cli
