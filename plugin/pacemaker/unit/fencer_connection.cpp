// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/fencer_connection.hpp"

#include <dlfcn.h>

#include <cerrno>
#include <cstdint>
#include <ctime>

// Pacemaker 3.0.1 deprecates this interface, and has no other for notifications. The header of
// 2.1.5 has parameters that are called `namespace`.
#define namespace name_space  // NOLINT(clang-diagnostic-keyword-macro): only for this header
#include <crm/stonith-ng.h>
#undef namespace

namespace diskhb::pacemaker {
namespace {

unsigned long history_changes = 0;

stonith_t* as_fencer(void* fencer) { return static_cast<stonith_t*>(fencer); }

}  // namespace

bool fencer_connection::open() {
    close();
    stonith_t* const fencer = stonith_api_new();
    fencer_ = fencer;
    if (fencer == nullptr || fencer->cmds->connect(fencer, "diskhb-attributes", nullptr) != 0 ||
        fencer->cmds->register_notification(
            fencer, "st_notify_history", [](stonith_t*, stonith_event_t*) { ++history_changes; }) !=
            0) {
        close();
    }
    return is_open();
}

bool fencer_connection::is_open() const {
    return fencer_ != nullptr && as_fencer(fencer_)->state != stonith_disconnected;
}

unsigned long fencer_connection::changes_so_far() { return history_changes; }

void fencer_connection::close() {
    if (fencer_ != nullptr) {
        stonith_api_delete(as_fencer(fencer_));
        fencer_ = nullptr;
    }
}

}  // namespace diskhb::pacemaker
