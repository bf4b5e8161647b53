// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/maintenance_group.hpp"

#include <corosync/cpg.h>

#include <array>
#include <set>
#include <string_view>
#include <thread>
#include <utility>

#include "base/thread_name.hpp"

namespace diskhb::corosync {

namespace {

constexpr std::chrono::milliseconds rejoin_interval{500};
// cpg_membership_get() ignores the size of the caller's array, and returns up to
// PROCESSOR_COUNT_MAX entries (lib/cpg.c).
constexpr int group_entries_max = 384;

cpg_name maintenance_name() {
    constexpr std::string_view text = "diskhb-maintenance";
    cpg_name name{};
    name.length = static_cast<std::uint32_t>(text.copy(name.value, text.size()));
    return name;
}

}  // namespace

const std::vector<std::uint32_t>& maintenance_group::nodes() {
    if (!handle_) {
        cpg_handle_t handle = 0;
        if (::cpg_initialize(&handle, nullptr) != CS_OK) {
            return nodes_;
        }
        handle_ = handle;
    }
    auto name = maintenance_name();
    std::array<cpg_address, group_entries_max> entries{};
    int count = group_entries_max;
    const cs_error_t error = ::cpg_membership_get(*handle_, &name, entries.data(), &count);
    if (error == CS_OK) {
        std::set<std::uint32_t> ids;
        for (int index = 0; index < count; ++index) {
            ids.insert(entries.at(static_cast<std::size_t>(index)).nodeid);
        }
        nodes_.assign(ids.begin(), ids.end());
    } else if (error != CS_ERR_TRY_AGAIN) {
        close();
    }
    return nodes_;
}

bool maintenance_group::join() {
    (void)nodes();  // connects, or detects that the connection is lost
    if (handle_ && !has_joined_) {
        const auto name = maintenance_name();
        has_joined_ = ::cpg_join(*handle_, &name) == CS_OK;
    }
    return has_joined_;
}

void maintenance_group::close() {
    if (handle_) {
        ::cpg_finalize(*std::exchange(handle_, std::nullopt));
    }
    nodes_.clear();
    has_joined_ = false;
}

maintenance_announcement::maintenance_announcement() {
    std::promise<void> promise;
    joined_ = promise.get_future();
    std::thread([is_over = is_over_, joined = std::move(promise)]() mutable {
        name_this_thread("dhb-maintenance");
        maintenance_group group;
        bool is_reported = false;
        while (!*is_over) {
            if (group.join() && !std::exchange(is_reported, true)) {
                joined.set_value();
            }
            std::this_thread::sleep_for(rejoin_interval);
        }
    }).detach();
}

}  // namespace diskhb::corosync
