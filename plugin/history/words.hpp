// SPDX-License-Identifier: BSD-3-Clause
// The phrases that the status and the history share. Pure, except that times are local.
#pragma once

#include "plugin/history/topics.hpp"

namespace diskhb::history {

enum class tense { present, past };

// For example "0.4 s", "73 s", "3 h 20 min", "12 days".
std::string length_text(std::int64_t length_ms);
// "2026-03-01 13:34:53".
std::string date_text(std::int64_t time_ms);
// "13:34:53", or with the date unless `reference_ms` is on the same day.
std::string clock_text(std::int64_t time_ms, std::int64_t reference_ms);

// "n1", "n1 and n2", "n1, n2 and n3"; a long list ends with "and 20 more".
std::string list_text(const node_list& nodes, const watch::node_names& names);
// The same, or "all nodes".
std::string who_text(const node_list& nodes, const watch::node_names& names);
// "between n1 and n2", "between n3 and the other nodes", "among all nodes".
std::string between_text(const fact& what, const watch::node_names& names);
// " (TEXT)", or nothing for an empty text.
std::string in_brackets(const std::string& text);

// For example "n1 has no carrier on eth0".
std::string fault_text(const topic& fault, const watch::node_names& names, tense when);
// Of several faults, in one clause. Only the first few are named.
std::string faults_text(std::span<const topic> faults, const watch::node_names& names, tense when);

// Why diskhb has acted, as in ", because its clients cannot reach it"; empty if that is not known.
std::string because_text(const control::episode& action, tense when, bool is_plural = false);

}  // namespace diskhb::history
