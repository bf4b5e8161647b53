// SPDX-License-Identifier: BSD-3-Clause
// Removes secrets from the texts of a report. No I/O; not thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace diskhb::cli {

class secret_filter {
  public:
    // Declares the arguments of a configured command secret. Returns the command without them.
    std::string add_command(std::string_view command);

    // Cuts each line at the value of a key, a password or a heuristic of corosync.conf, at the
    // arguments of a command from add_command(), and at the output of a command. It is not enough
    // for the text of other programs: see harmless_log().
    std::string apply(std::string_view text) const;
    // Pacemaker's configuration without its free text, and with only those values that say how the
    // cluster reacts. Empty if it is no XML.
    std::string apply_to_cib(const std::string& cib) const;

  private:
    std::size_t find_arguments(std::string_view line) const;

    // The program and its first argument. Messages quote a command in several ways, and also name
    // the program alone.
    std::vector<std::pair<std::string, std::string>> commands_;
};

}  // namespace diskhb::cli
