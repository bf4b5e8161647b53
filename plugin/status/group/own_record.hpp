// SPDX-License-Identifier: BSD-3-Clause
// This node's record, which needs neither Corosync nor any one daemon: diskhb-watch tells it, or
// else its file, and diskhbd adds what it knows. Takes at most about two seconds. What fails
// becomes one of the record's problems. Not thread-safe.
#pragma once

#include <string>

#include "plugin/health/cluster_picture.hpp"
#include "plugin/history/episode_book.hpp"

namespace diskhb::status {

// The socket of diskhb-watch, which is beside `socket`, that of diskhbd.
std::string watch_socket(const std::string& socket);

// `node` is left 0.
control::node_record own_record(const std::string& socket, const history::record_span& span);

// Adds it to the records that the other nodes have just told. Returns the time on this node for
// which all their `now_ms` hold.
std::int64_t add_own_record(health::cluster_picture& picture, const std::string& socket,
                            history::record_span span = {});

// The episodes of the span, with a problem if the book has had to drop some of them.
control::node_record record_of(const history::episode_book& book, const history::record_span& span,
                               std::int64_t now_ms);

}  // namespace diskhb::status
