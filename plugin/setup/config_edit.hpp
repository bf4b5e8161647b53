// SPDX-License-Identifier: BSD-3-Clause
// Changes the quorum disk in the text of a diskhb.toml, and keeps all else, also comments. Pure
// functions; thread-safe. They throw setup_error(exit_config) if the text has no plain [quorum].
#pragma once

#include <string>

namespace diskhb::cli {

// The lines of [quorum] and of the tables in it.
std::string quorum_tables(const std::string& text);
// These lines become comments.
std::string without_quorum_tables(const std::string& text, const std::string& path);
std::string with_mode(const std::string& text, const std::string& path, const std::string& mode);

}  // namespace diskhb::cli
