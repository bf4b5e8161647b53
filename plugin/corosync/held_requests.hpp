// SPDX-License-Identifier: BSD-3-Clause
// In a sync phase, Corosync reads no request on an older connection, except those to votequorum.
// It spins on such a request at real-time priority (qb_ipcs_dispatch_connection_request), for as
// long as it waits for the quorum device, whose daemon may need the same processor.
//
// So in all programs that link this, a request waits on our side until Corosync reads again. A call
// lasts as long as it would have. Only a request that crosses the start of the phase still spins.
#pragma once

namespace diskhb::corosync {

// While it exists, says whether this thread's requests are sent at once instead.
class request_urgency {
  public:
    explicit request_urgency(bool is_urgent) noexcept;
    ~request_urgency();
    request_urgency(const request_urgency&) = delete;
    request_urgency& operator=(const request_urgency&) = delete;
    request_urgency(request_urgency&&) = delete;
    request_urgency& operator=(request_urgency&&) = delete;

  private:
    bool was_urgent_;
};

}  // namespace diskhb::corosync
