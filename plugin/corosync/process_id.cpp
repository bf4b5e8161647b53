// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/process_id.hpp"

#include <qb/qbipcc.h>

#include <cerrno>

namespace diskhb::corosync {

result<pid_t> process_id() {
    constexpr std::size_t message_bytes = 4096;
    qb_ipcc_connection_t* const to_corosync = ::qb_ipcc_connect("votequorum", message_bytes);
    if (to_corosync == nullptr) {
        return error_code(errno, boost::system::system_category());
    }
    pid_t pid = 0;
    (void)::qb_ipcc_auth_get(to_corosync, &pid, nullptr, nullptr);
    ::qb_ipcc_disconnect(to_corosync);
    if (pid <= 0) {
        return error_code(ESRCH, boost::system::system_category());
    }
    return pid;
}

}  // namespace diskhb::corosync
