// SPDX-License-Identifier: BSD-3-Clause
// Writes files so that neither a full disk nor a crash leaves half a file. Thread-safe.
#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>

namespace diskhb::cli {

// Throws setup_error (exit_usage) if `path` is a block device or a file that contains a volume:
// output to it would destroy data.
void refuse_storage(const std::string& path);

// Replaces the whole content of a file: a reader sees either the old or the new content. Writes a
// temporary file in the same directory, and renames it. An existing file keeps its owner, mode, ACL
// and other extended attributes; a new one gets `mode`, regardless of the umask. Follows symbolic
// links. A character device, FIFO or socket is not replaced: the content is written to it. Throws
// setup_error: exit_permission, exit_failed, or as refuse_storage().
void replace_file(const std::string& path, std::string_view content, mode_t mode = 0644);

// Like replace_file(), but replaces whatever has this name, also a link, by a new file with `mode`.
// For directories in which another user could plant a link.
void replace_entry(const std::string& path, std::string_view content, mode_t mode);

// Whether a regular file can be read and begins with `prefix`.
bool file_starts_with(const std::string& path, std::string_view prefix);

// Creates the directory and its parents if they do not exist, with mode 0755, regardless of the
// umask. Throws setup_error.
void make_folder(const std::string& path);

// Replaces an entry by one line that all may read, and makes its folder. Returns the problem, if
// any.
std::string write_record(const std::string& path, const std::string& line);

}  // namespace diskhb::cli
