// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/sync_watch.hpp"

#include <poll.h>

namespace diskhb::corosync {

sync_watch::sync_watch(boost::asio::io_context& context)
    : votequorum(context, {[this](const membership_id&, auto) { is_in_sync_ = true; },
                           [this](bool) { is_in_sync_ = false; },
                           {}}) {}

error_code sync_watch::start() {
    is_in_sync_ = false;
    const error_code error = connect();
    return error ? error : call(::votequorum_trackstart, 0U, unsigned{CS_TRACK_CHANGES_ONLY});
}

bool sync_watch::is_in_sync() {
    return !call(::votequorum_dispatch, CS_DISPATCH_ALL) && is_in_sync_;
}

bool sync_watch::has_news() {
    const auto descriptor = ask<int>(::votequorum_fd_get);
    pollfd events{descriptor ? *descriptor : -1, POLLIN, 0};
    return ::poll(&events, 1, 0) > 0;
}

}  // namespace diskhb::corosync
