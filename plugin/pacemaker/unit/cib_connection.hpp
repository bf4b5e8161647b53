// SPDX-License-Identifier: BSD-3-Clause
// The local CIB, through Pacemaker's library, with a subscription to its changes. A process has one
// of these, on its main thread, since the library's callback carries no pointer.
//
// The connection can only read. From 2.1.7 on, Pacemaker elects a new DC whenever a client that it
// does not know changes the status section.
#pragma once

#include <chrono>
#include <optional>
#include <string>

namespace diskhb::pacemaker {

enum class cib_use { one_query, follow };

class cib_connection {
  public:
    cib_connection(const char* program, cib_use use);
    ~cib_connection() { close(); }
    cib_connection(const cib_connection&) = delete;
    cib_connection& operator=(const cib_connection&) = delete;

    // Takes the notifications. Returns early after a new one.
    static void wait(std::chrono::milliseconds most);
    static unsigned long changes_so_far();
    // Since the last query; also if the connection is lost.
    bool has_changed() const;
    // Connects if necessary. Unset if Pacemaker does not answer; problem() then says why.
    std::optional<std::string> query();
    const std::string& problem() const noexcept { return problem_; }

  private:
    bool is_open() const;
    bool open();
    void close();

    const char* program_;
    cib_use use_;
    std::string problem_;
    void* cib_ = nullptr;  // a cib_t, whose headers would bring many macros
};

}  // namespace diskhb::pacemaker
