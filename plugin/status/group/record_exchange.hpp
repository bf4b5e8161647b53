// SPDX-License-Identifier: BSD-3-Clause
// Carries the records of the nodes through the process group, in pages. All nodes send their first
// page at once; after that only one page is under way at a time, so that a cluster on the ring is
// not flooded. No I/O and no clock; not thread-safe.
#pragma once

#include <map>

#include "plugin/health/group_message.hpp"
#include "plugin/history/episode_book.hpp"

namespace diskhb::status {

inline constexpr std::size_t record_page_bytes = 16 << 10;

drill::record_request first_record_request(std::uint64_t token, const history::record_span& span);
history::record_span span_of(const drill::record_request& request);
// `record` has the episodes of the request's span, the newest first.
drill::record_page page_of(const control::node_record& record,
                           const drill::record_request& request);

// Reads a record from outside, or a reply of diskhbd; unset if it is neither.
std::optional<control::node_record> read_node_record(const control::json& value);

class record_collector {
  public:
    explicit record_collector(drill::record_request first) : request_(std::move(first)) {}

    void take(const corosync::group_member& from, const drill::record_page& page,
              watch::steady_time delivered);
    // The next request, if a page is missing and none is under way from one of `members`.
    std::optional<drill::record_request> next_request(
        const std::vector<corosync::group_member>& members);
    bool is_waiting() const noexcept { return asked_.has_value(); }
    // Each `now_ms` is advanced to `now`.
    std::vector<control::node_record> records(watch::steady_time now) const;

  private:
    struct arrival {
        corosync::group_member from;
        watch::steady_time delivered;
        control::node_record record;
        bool has_more = false;
    };

    drill::record_request request_;
    std::map<std::uint32_t, arrival> arrivals_;
    std::optional<corosync::group_member> asked_;
};

}  // namespace diskhb::status
