// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/diskhbd_link.hpp"

#include <spdlog/logger.h>

#include <utility>

namespace diskhb::pacemaker {
namespace {

// A restart of diskhbd does not end an outage.
constexpr std::chrono::minutes outlook_lasts{1};

}  // namespace

diskhbd_link::diskhbd_link(spdlog::logger& log, const std::string& socket)
    : log_(log), socket_(socket.empty() ? control_socket_default : socket) {}

void diskhbd_link::ask() {
    try {
        if (!client_) {
            client_.emplace(socket_);
        }
        const nlohmann::ordered_json request{{"verb", "services"}};
        const nlohmann::ordered_json reply =
            client_->accepted(client_->ask(request, std::chrono::seconds(1)));
        outlook_.is_cut_off = reply.at("cut_off").get<bool>();
        outlook_.nodes_on_ring = reply.at("nodes_on_ring").get<unsigned>();
        told_at_ = this_moment();
        if (std::exchange(contact_, contact::answers) != contact::answers) {
            answers_since_ = told_at_;
            log_.info("diskhbd answers");
        }
    } catch (const std::exception& problem) {
        client_.reset();  // a late reply would answer the next request
        if (this_moment() - told_at_ >= outlook_lasts) {
            outlook_ = {};
        }
        if (std::exchange(contact_, contact::is_silent) != contact::is_silent) {
            log_.warn("nothing is cleaned up after an outage until diskhbd answers: {}",
                      problem.what());
        }
    }
}

}  // namespace diskhb::pacemaker
