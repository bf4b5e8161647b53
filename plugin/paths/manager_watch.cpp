// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/manager_watch.hpp"

#include <boost/describe/enum_to_string.hpp>
#include <filesystem>
#include <thread>

#include "base/content_of.hpp"
#include "base/thread_name.hpp"
#include "diskhb/error.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/daemon/control_reply.hpp"
#include "plugin/host/file.hpp"
#include "plugin/host/name_mark.hpp"

namespace diskhb::paths {
namespace {

constexpr const char* manager_mark = "/var/lib/diskhb/manager";

// diskhbd may not read the file, but it is empty without guests. Unset while pmxcfs is away.
std::optional<config::proxmox_state> state_of_proxmox() {
    std::error_code error;
    const auto bytes = std::filesystem::file_size("/etc/pve/ha/resources.cfg", error);
    if (!error) {
        return bytes != 0 ? config::proxmox_state::with_ha_guests : config::proxmox_state::idle;
    }
    if (std::filesystem::exists(corosync::proxmox_master_path, error)) {
        return config::proxmox_state::idle;
    }
    return std::nullopt;
}

// diskhbd may see neither its process nor its files, and a connection would be logged as an error.
bool is_pacemaker_listening() {
    std::error_code error;
    return std::filesystem::exists("/run/crm", error) &&
           content_of("/proc/self/net/unix").contains("pacemakerd");
}

// The other nodes know the same agents, so the unit beside a new Pacemaker may take its time.
carrier_facts read_carrier_facts(std::chrono::steady_clock::time_point& known_at) {
    constexpr std::chrono::minutes patience{1};
    const auto now = std::chrono::steady_clock::now();
    const auto watchers = host::names_in_mark(carrier_watchers_mark);
    if (watchers || !is_pacemaker_listening()) {
        known_at = now;
    }
    return {host::names_in_mark(kept_addresses_mark).value_or(std::set<std::string>()),
            watchers.value_or(std::set<std::string>()), now - known_at >= patience};
}

}  // namespace

void manager_watch::start() {
    std::error_code error;
    const bool is_marked = std::filesystem::exists(manager_mark, error);
    state_->has_manager = is_marked || is_pacemaker_listening();
    std::thread([shared = std::weak_ptr(state_), has_mark = is_marked]() mutable {
        name_this_thread("dhb-manager");
        auto known_at = clock::now();
        while (const auto state = shared.lock()) {
            state->proxmox = state_of_proxmox().value_or(state->proxmox);
            state->has_manager = state->has_manager ||
                                 state->proxmox != config::proxmox_state::none ||
                                 is_pacemaker_listening();
            std::error_code unread;
            state->needs_quorum = std::filesystem::exists(needs_quorum_mark, unread);
            auto carrier = read_carrier_facts(known_at);
            std::unique_lock lock(state->mutex);
            state->carrier = std::move(carrier);
            lock.unlock();
            if (state->has_manager && !has_mark) {
                has_mark =
                    cli::write_record(manager_mark, "A cluster manager has run here.").empty();
            }
            std::this_thread::sleep_for(std::chrono::seconds(1));
        }
    }).detach();
}

carrier_facts manager_watch::carrier() const {
    const std::lock_guard lock(state_->mutex);
    return state_->carrier;
}

void manager_watch::publish(const network_outlook& outlook) {
    const std::lock_guard lock(mutex_);
    outlook_ = outlook;
    outlook_at_ = clock::now();
}

std::string manager_watch::answer() const {
    std::unique_lock lock(mutex_);
    const auto outlook = clock::now() - outlook_at_ < outlook_lasts ? outlook_ : std::nullopt;
    lock.unlock();
    if (!outlook) {
        return daemon::error_reply("the network has not been judged yet; ask again", exit_failed);
    }
    control::json reply{{"ok", true},
                        {"cut_off", outlook->is_cut_off},
                        {"phase", boost::describe::enum_to_string(outlook->phase, "")}};
    if (const auto& keepable = outlook->keepable) {
        reply["keepable"] = {{"with_carrier", keepable->with_carrier},
                             {"without_carrier", keepable->without_carrier},
                             {"nodes", keepable->nodes}};
    }
    return control::json_text(reply);
}

}  // namespace diskhb::paths
