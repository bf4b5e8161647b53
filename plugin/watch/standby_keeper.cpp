// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/watch/standby_keeper.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <syslog.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <future>
#include <map>
#include <thread>
#include <utility>

#include "diskhb/error.hpp"
#include "plugin/host/network_record.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/model/pacemaker_nodes.hpp"

namespace diskhb::watch {
namespace {

using namespace std::chrono_literals;
using keeper_clock = std::chrono::steady_clock;

constexpr auto keeper_tick = 200ms;
constexpr auto tool_timeout = 8s;
constexpr auto fencing_timeout = 600s;
constexpr auto fencing_pause = 10s;
// Between two questions to Pacemaker.
constexpr auto pause_while_waiting = 400ms;
constexpr auto pause_in_standby = 1s;
constexpr auto pause_while_idle = 60s;
constexpr int no_such_object = 105;  // CRM_EX_NOSUCH

void run_logged(const std::string& what, const std::vector<std::string>& words,
                std::chrono::seconds timeout) {
    syslog(LOG_WARNING, "%s", what.c_str());
    if (const auto problem = daemon::run_one({words}, timeout).problem; !problem.empty()) {
        syslog(LOG_ERR, "%s has failed: %s", daemon::command_line(words).c_str(), problem.c_str());
    }
}

void fence(const std::string& name) {
    const model::xml_node options(
        daemon::run_one({{"cibadmin", "--query", "--scope", "crm_config"}}, tool_timeout).output);
    const bool stays_off = options.has(
        "//nvpair[@name='stonith-action' or @name='fencing-action'][contains(@value,'off')]");
    // The tolerance spares a node that another one has just had fenced.
    run_logged(name + " is cut off, and has not stopped its services in time: asking for STONITH",
               {"stonith_admin", stays_off ? "--fence" : "--reboot", name, "--tolerance", "20"},
               fencing_timeout);
    std::this_thread::sleep_for(fencing_pause);
}

// One request tests the value and deletes it, so the administrator's standby is safe.
void end_standby(const std::string& what, std::uint64_t node_id) {
    const auto predicate = fmt::format("[@id={}]", node_id);
    run_logged(what, {"cibadmin", "--delete", "--xpath", model::our_standby_xpath(predicate)},
               tool_timeout);
}

class standby_keeper {
  public:
    explicit standby_keeper(const keeper_command& command) : command_(command) {}

    void run() {
        for (; kill(command_.pacemaker, 0) == 0; std::this_thread::sleep_for(keeper_tick)) {
            const auto seen = daemon::read_roles(command_.socket);
            if (!seen) {
                if (end_own_standby()) {
                    break;
                }
                std::this_thread::sleep_for(pause_in_standby);
                continue;
            }
            const auto now = keeper_clock::now();
            if (std::exchange(seen_, *seen) != *seen || now >= ask_at_) {
                pause_ = follow_pacemaker();
                ask_at_ = keeper_clock::now() + pause_;
            }
            if (now >= renew_at_) {
                renew_at_ = now + daemon::roles_renewal;
                (void)daemon::write_pacemaker_state(command_.socket, own_);
                keep_spare();
                // After an upgrade, the spares lead to the new program. An older one would
                // end no standby.
                if (pause_ == pause_while_idle &&
                    std::filesystem::read_symlink("/proc/self/exe") != daemon::own_program()) {
                    return;
                }
            }
        }
        (void)daemon::write_pacemaker_state(command_.socket, rules::manager_state::none);
    }

  private:
    // In a standby, no monitor would start this process again.
    void keep_spare() {
        if (spare_ <= 0 || waitpid(spare_, nullptr, WNOHANG) != 0) {
            spare_ = daemon::spawn(
                {daemon::own_program(), "watch", "--socket", command_.socket, "--standby",
                 command_.lock, "--pacemaker", std::to_string(command_.pacemaker)},
                {-1, -1, -1}, {}, true);
        }
    }

    static bool end_own_standby() {
        const auto found = daemon::run_one(
            {{"crm_attribute", "--lifetime", "reboot", "--name", "standby", "--query", "--quiet"}},
            tool_timeout);
        if (found.output == std::string(model::our_standby) + "\n") {
            const auto id = daemon::run_one({{"crm_node", "--cluster-id"}}, tool_timeout).output;
            end_standby("services no longer follow the network: the standby ends",
                        std::strtoul(id.c_str(), nullptr, 10));
            return false;
        }
        return found.exit_code == 0 || found.exit_code == no_such_object;
    }

    // Returns the time until the next call.
    keeper_clock::duration follow_pacemaker() {
        own_ = rules::manager_state::pacemaker_busy;
        const auto answer = daemon::run_one(
            {{"cibadmin", "--query", "--xpath", model::status_xpath}}, tool_timeout);
        if (answer.exit_code != 0 && answer.exit_code != no_such_object) {
            return pause_in_standby;
        }
        const model::xml_node status(answer.output);
        if (!status.has(model::our_standby_xpath()) &&
            std::ranges::none_of(seen_.roles, [](auto each) { return gives_up(each.second); })) {
            policy_ = {};
            return pause_while_idle;
        }
        const auto state = daemon::run_one({{"crm_mon", "--output-as=xml", "--exclude=all",
                                             "--include=dc,options,nodes,resources"}},
                                           tool_timeout);
        const auto nodes = model::pacemaker_nodes_in(model::xml_node(state.output), status);
        // The network may have returned while Pacemaker was asked.
        if (!nodes || daemon::read_roles(command_.socket) != seen_) {
            return pause_while_waiting;
        }
        const auto decision =
            policy_.step(seen_, nodes->cluster, keeper_clock::now().time_since_epoch());
        for (const auto& [action, node_id] : decision.orders) {
            give(action, node_id, nodes->names.at(node_id), status);
        }
        own_ = decision.own;
        return decision.is_waiting ? pause_while_waiting : pause_in_standby;
    }

    void give(rules::standby_action action, std::uint32_t node_id, const std::string& name,
              const model::xml_node& status) {
        switch (action) {
            case rules::standby_action::begin:
                run_logged(name + " is cut off from the network: it goes into standby",
                           {"cibadmin", "--modify", "--scope", "status", "--xml-text",
                            model::standby_update(status, node_id)},
                           tool_timeout);
                break;
            case rules::standby_action::end:
                end_standby("the standby of " + name + " ends", node_id);
                break;
            case rules::standby_action::fence:
                if (auto& last = fencing_[name];
                    !last.valid() || last.wait_for(0s) == std::future_status::ready) {
                    last = std::async(std::launch::async, fence, name);
                }
                break;
        }
    }

    const keeper_command& command_;
    rules::standby_policy policy_;
    rules::node_roles seen_;
    rules::manager_state own_ = rules::manager_state::pacemaker_busy;
    keeper_clock::duration pause_{};
    keeper_clock::time_point ask_at_;
    keeper_clock::time_point renew_at_;
    std::map<std::string, std::future<void>> fencing_;
    pid_t spare_ = 0;
};

}  // namespace

int keep_standby(const keeper_command& command) {
    standby_keeper keeper(command);  // may wait for a STONITH after it has given up the lock
    const owned_fd lock(open(command.lock.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0600));
    if (!lock || flock(lock.get(), LOCK_EX) != 0) {
        throw setup_error(exit_failed, fmt::format("{}: cannot be locked: {}", command.lock,
                                                   std::generic_category().message(errno)));
    }
    openlog("diskhb-standby", LOG_PID, LOG_DAEMON);
    keeper.run();
    return exit_ok;
}

}  // namespace diskhb::watch
