// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/manager_watch.hpp"

#include <filesystem>
#include <thread>

#include "base/content_of.hpp"
#include "base/thread_name.hpp"
#include "diskhb/error.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/daemon/control_reply.hpp"
#include "plugin/host/network_record.hpp"
#include "plugin/paths/policy/silence.hpp"

namespace diskhb::ringd {
namespace {

// diskhbd may not read the file, but it is empty without guests. Unset while pmxcfs is away.
std::optional<rules::manager_state> state_of_proxmox() {
    using enum rules::manager_state;
    std::error_code error;
    const auto bytes = std::filesystem::file_size("/etc/pve/ha/resources.cfg", error);
    if (!error) {
        return bytes != 0 ? proxmox : proxmox_idle;
    }
    if (std::filesystem::exists(corosync::proxmox_master_path, error)) {
        return proxmox_idle;
    }
    return std::nullopt;
}

// diskhbd may see neither its process nor its files, and a connection would be logged as an error.
bool is_pacemaker_listening() {
    std::error_code error;
    return std::filesystem::exists("/run/crm", error) &&
           content_of("/proc/self/net/unix").find("pacemakerd") != std::string::npos;
}

bool should_unit_run() {
    std::error_code error;
    return std::filesystem::exists(daemon::standby_memory_path, error);
}

std::optional<rules::manager_state> word_in(const std::string& request) {
    using enum rules::manager_state;
    const auto told = control::parse_json(request);
    for (const auto word : {none, pacemaker_busy, pacemaker_settled, pacemaker_unfenced}) {
        if (told.contains("manager") && told["manager"] == static_cast<unsigned>(word)) {
            return word;
        }
    }
    return std::nullopt;
}

std::string reply_of(const rules::network_outlook& outlook) {
    control::json reply{
        {"ok", true}, {"cut_off", outlook.is_cut_off}, {"nodes_on_ring", outlook.nodes_on_ring}};
    if (outlook.roles) {
        reply["node"] = outlook.roles->own_id;
        reply["deadline_s"] = outlook.roles->deadline.count();
        reply["lost_after_s"] = outlook.roles->lost_after.count();
        auto& roles = reply["roles"] = control::json::object();
        for (const auto& [node_id, role] : outlook.roles->roles) {
            roles[std::to_string(node_id)] = static_cast<unsigned>(role);
        }
    }
    return control::json_text(reply);
}

}  // namespace

void manager_watch::start() {
    state_->should_unit_run = should_unit_run();
    word_ = state_->should_unit_run ? rules::manager_state::pacemaker_busy : word_;
    word_at_ = clock::now();
    std::thread([shared = std::weak_ptr(state_)] {
        name_this_thread("dhb-manager");
        // The unit needs some seconds after a start of Pacemaker.
        constexpr unsigned unit_starts_s = 20;
        unsigned pacemaker_s = unit_starts_s;
        while (const auto state = shared.lock()) {
            state->proxmox = state_of_proxmox().value_or(state->proxmox);
            state->should_unit_run = should_unit_run();
            pacemaker_s = state->should_unit_run || is_pacemaker_listening() ? pacemaker_s + 1 : 0;
            state->has_pacemaker = pacemaker_s > unit_starts_s;
            std::this_thread::sleep_for(std::chrono::seconds(1));
        }
    }).detach();
}

rules::manager_state manager_watch::latest() const noexcept {
    using enum rules::manager_state;
    const rules::manager_state of_proxmox = state_->proxmox;
    if (of_proxmox == proxmox) {
        return proxmox;
    }
    const std::lock_guard lock(mutex_);
    const auto told = rules::without_unit(word_, clock::now() - word_at_, state_->should_unit_run);
    if (told != none) {
        return told;
    }
    return state_->has_pacemaker ? pacemaker_alone : of_proxmox;
}

void manager_watch::publish(const rules::network_outlook& outlook) {
    const std::lock_guard lock(mutex_);
    outlook_ = outlook;
    outlook_at_ = clock::now();
}

std::string manager_watch::answer(const std::string& request) {
    const auto word = word_in(request);
    std::unique_lock lock(mutex_);
    const auto now = clock::now();
    if (word) {
        word_ = *word;
        word_at_ = now;
    }
    const auto outlook = now - outlook_at_ < outlook_lasts ? outlook_ : std::nullopt;
    lock.unlock();
    return outlook
               ? reply_of(*outlook)
               : daemon::error_reply("the network has not been judged yet; ask again", exit_failed);
}

}  // namespace diskhb::ringd
