// SPDX-License-Identifier: BSD-3-Clause
// Changes the text of a diskhb.toml, and keeps all else, also comments. Pure
// functions; thread-safe. They throw setup_error(exit_config) if the table is not a plain one.
#pragma once

#include <string>

namespace diskhb::plan {

// The lines of [quorum] and of the tables in it.
std::string quorum_tables(const std::string& text);
// These lines become comments.
std::string without_quorum_tables(const std::string& text, const std::string& path);
// Adds the table if it is missing.
std::string with_key(const std::string& text, const std::string& path, const std::string& table,
                     const std::string& key, const std::string& word);
std::string without_key(const std::string& text, const std::string& path, const std::string& table,
                        const std::string& key);
// A flag that is not set is left out.
std::string with_flag(const std::string& text, const std::string& path, const std::string& table,
                      const std::string& key, bool is_set);

// `index`: of the [[ring]] in the file. `value` is TOML. A key "receive.NAME" is one of that ring's
// only [[ring.receive]].
std::string with_ring_key(const std::string& text, const std::string& path, std::ptrdiff_t index,
                          const std::string& key, const std::string& value);
// Whether the comments hold a ring with this volume, which was dropped.
bool has_former_ring(const std::string& text, const std::string& volume);
// Its lines become comments, and the first of the other rings gets its keys for `peers`.
std::string without_ring(const std::string& text, const std::string& path, std::ptrdiff_t index);

}  // namespace diskhb::plan
