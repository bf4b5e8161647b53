// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/diskhbd_link.hpp"

#include <spdlog/logger.h>

#include <boost/describe/enum_from_string.hpp>
#include <utility>

namespace diskhb::pacemaker {
namespace {

// A restart of diskhbd does not end an outage.
constexpr std::chrono::minutes outlook_lasts{1};
// Corosync can get a further link meanwhile.
constexpr std::chrono::seconds keepable_lasts{10};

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
        (void)boost::describe::enum_from_string(reply.at("phase").get<std::string>().c_str(),
                                                outlook_.phase);
        told_at_ = this_moment();
        if (const auto found = reply.find("keepable"); found != reply.end()) {
            outlook_.keepable = {found->at("with_carrier").get<std::set<std::string>>(),
                                 found->at("without_carrier").get<std::set<std::string>>(),
                                 found->at("nodes").get<std::size_t>()};
            keepable_at_ = told_at_;
        }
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
    if (this_moment() - keepable_at_ >= keepable_lasts) {
        outlook_.keepable.reset();
    }
}

}  // namespace diskhb::pacemaker
