// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/diskhbd_link.hpp"

#include <spdlog/logger.h>

#include <filesystem>

#include "diskhb/error.hpp"
#include "plugin/host/network_record.hpp"
#include "plugin/paths/policy/silence.hpp"

namespace diskhb::pacemaker {
namespace {

using json = nlohmann::ordered_json;

rules::network_outlook outlook_in(const json& reply) {
    rules::network_outlook outlook{{}, reply.at("cut_off"), reply.at("nodes_on_ring")};
    if (reply.contains("roles")) {
        auto& seen = outlook.roles.emplace();
        seen.own_id = reply.at("node");
        seen.deadline = std::chrono::seconds(reply.at("deadline_s").get<std::uint32_t>());
        seen.lost_after = std::chrono::seconds(reply.at("lost_after_s").get<std::uint32_t>());
        for (const auto& [id, role] : reply.at("roles").items()) {
            const bool is_known = role <= static_cast<unsigned>(rules::node_role::recovering);
            seen.roles[static_cast<std::uint32_t>(std::stoul(id))] =
                static_cast<rules::node_role>(is_known ? role.get<unsigned>() : 0);
        }
    }
    return outlook;
}

}  // namespace

// Until the first answer, a standby of this node is taken to have its reason.
diskhbd_link::diskhbd_link(spdlog::logger& log, const std::string& socket, std::uint32_t own_id)
    : log_(log),
      socket_(socket.empty() ? control_socket_default : socket),
      told_{rules::node_roles{own_id, {}, {{own_id, rules::node_role::recovering}}}} {}

void diskhbd_link::ask(std::optional<rules::manager_state> word) {
    json request{{"verb", "services"}};
    if (word) {
        request["manager"] = static_cast<unsigned>(*word);
    }
    const contact former = contact_;
    try {
        if (!client_) {
            client_.emplace(socket_);
        }
        const json reply = client_->ask(request, std::chrono::seconds(1));
        const bool is_older = reply.value("exit_code", 0) == exit_usage;
        outlook_ = told_ =
            is_older ? rules::network_outlook() : outlook_in(client_->accepted(reply));
        told_at_ = this_moment();
        contact_ = is_older ? contact::is_older : contact::answers;
    } catch (const std::exception& problem) {
        client_.reset();  // a late reply would answer the next request
        contact_ = contact::is_silent;
        outlook_ = rules::without_daemon(told_, this_moment() - told_at_);
        if (former != contact_) {
            log_.warn("no node goes into standby until diskhbd answers: {}", problem.what());
        }
    }
    if (former != contact_ && contact_ == contact::is_older) {
        log_.warn("diskhbd is older than this program: upgrade it, and restart it");
    } else if (former != contact_ && answers()) {
        answers_since_ = told_at_;
        log_.info("diskhbd answers");
        end_former_keeper(log_, socket_);
    }
}

bool diskhbd_link::has_own_keeper() const {
    std::error_code error;
    return !answers() && std::filesystem::exists(daemon::roles_path(socket_), error);
}

}  // namespace diskhb::pacemaker
