// SPDX-License-Identifier: BSD-3-Clause
// A subscription to the changes of the local fencer's history. cib_connection::wait() takes the
// notifications. A process has one of these, on its main thread, since the library's callback
// carries no pointer.
#pragma once

namespace diskhb::pacemaker {

class fencer_connection {
  public:
    fencer_connection() = default;
    ~fencer_connection() { close(); }
    fencer_connection(const fencer_connection&) = delete;
    fencer_connection& operator=(const fencer_connection&) = delete;

    // Waits for the fencer's answer, without a timeout.
    bool open();
    bool is_open() const;
    static unsigned long changes_so_far();

  private:
    void close();

    void* fencer_ = nullptr;  // a stonith_t
};

}  // namespace diskhb::pacemaker
