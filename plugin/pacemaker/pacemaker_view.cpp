// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/pacemaker_view.hpp"

#include "plugin/model/pacemaker_nodes.hpp"

namespace diskhb::pacemaker {
namespace {

// Rules can depend on the time.
constexpr std::chrono::seconds state_lasts{10};

// The agents' reports must not make a standby wait for crm_mon once more.
std::string without_reports(const model::xml_node& cib) {
    return cib.text_without(
        "/cib/@*[name()!='have-quorum' and name()!='dc-uuid']|/cib/status/*/transient_attributes/*/"
        "nvpair[not(contains('standby maintenance shutdown terminate',@name))]");
}

}  // namespace

bool pacemaker_view::follow(moment pause) {
    const bool has_failed = !is_known_ || (state_ && !state_->has("summary"));
    const moment age = this_moment() - queried_at_;
    const bool is_due =
        has_failed ? age >= std::chrono::seconds(1) : connection_.has_changed() && age >= pause;
    return is_due ? renew() : is_known_;
}

bool pacemaker_view::renew() {
    const auto text = connection_.query();
    if (text && own_id_ == 0) {
        const auto id = daemon::run_one({{"crm_node", "--cluster-id"}}, tool_timeout).output;
        own_id_ = static_cast<std::uint32_t>(std::strtoul(id.c_str(), nullptr, 10));
    }
    const model::xml_node cib(text.value_or(""));
    queried_at_ = this_moment();
    if (state_ && (queried_at_ - state_at_ > state_lasts || !state_->has("summary") ||
                   without_reports(cib) != without_reports(latest_.cib))) {
        state_.reset();
    }
    is_known_ = own_id_ != 0 && cib.has("/cib/configuration");
    if (is_known_) {
        latest_ = {cib, model::ring_socket_in(cib), model::nodes_in_our_standby(cib),
                   model::virtual_addresses_in(cib), model::former_degraded_results(cib, own_id_)};
    }
    return is_known_;
}

const model::xml_node& pacemaker_view::state() {
    if (!state_) {
        state_at_ = this_moment();
        state_.emplace(daemon::run_one({{"crm_mon", "--output-as=xml", "--inactive",
                                         "--exclude=all", "--include=dc,options,nodes,resources"}},
                                       tool_timeout)
                           .output);
    }
    return *state_;
}

bool pacemaker_view::is_idle() const {
    const auto dc = latest_.cib.values("/cib/configuration/nodes/node[@id=/cib/@dc-uuid]/@uname");
    return !dc.empty() &&
           daemon::run_one({{"crmadmin", "--status", dc.front()}}, std::chrono::seconds(1))
                   .output.find("S_IDLE") != std::string::npos;
}

}  // namespace diskhb::pacemaker
