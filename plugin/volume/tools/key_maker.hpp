// SPDX-License-Identifier: BSD-3-Clause
// Makes a node's key file from Corosync's authkey, or by chance. Not thread-safe.
#pragma once

#include <string>

#include "format/seal_key.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"

namespace diskhb::volume {

// The path of Corosync's authkey; empty if there is no such file.
std::string authkey_of(const corosync::corosync_conf& conf);

// The key that this node has or would get: `file` if it exists, or else `authkey`. The authkey
// gives the same key as the key file that is made from it.
std::string key_source(const std::string& file, const std::string& authkey);

// The key for a new volume: the last in the file. Throws setup_error.
format::shared_key newest_key(const std::string& file);

// The same, but only the authkey may be a raw secret: any other is a mistake, and may be guessed.
format::shared_key key_to_seal_with(const std::string& file, const std::string& authkey);

// A line of a key file.
std::string random_key();

// These write `file`, for root and the daemons' group, unless it exists. They throw setup_error.
void make_key_file(const std::string& file, const std::string& authkey);
void write_key_file(const std::string& file, const std::string& content);

}  // namespace diskhb::volume
