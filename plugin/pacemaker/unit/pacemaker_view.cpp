// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/pacemaker_view.hpp"

#include "plugin/pacemaker/cib/pacemaker_nodes.hpp"

namespace diskhb::pacemaker {
namespace {

// Rules can depend on the time.
constexpr std::chrono::seconds state_lasts{10};

// Our attributes must not make a virtual IP wait for crm_mon once more.
std::string without_reports(const xml_node& cib) {
    return cib.text_without(
        "/cib/@*[name()!='have-quorum' and name()!='dc-uuid']|/cib/status/*/transient_attributes/*/"
        "nvpair[not(contains('standby maintenance shutdown terminate',@name))]");
}

}  // namespace

void pacemaker_view::collect() {
    idle_.step(cib_connection::changes_so_far());
    if (id_run_ && id_run_->is_over()) {
        const auto id = id_run_->finish().output;
        own_id_ = static_cast<std::uint32_t>(std::strtoul(id.c_str(), nullptr, 10));
        id_run_.reset();
        queried_at_ = own_id_ != 0 ? moment(0) : this_moment();
    }
    has_state_just_come_ = false;
    if (state_run_ && state_run_->is_over()) {
        state_.emplace(state_run_->finish().output);
        state_run_.reset();
        has_state_just_come_ = true;
    }
}

// The state belongs to the last query, and a CIB that keeps changing must not take it away unused.
bool pacemaker_view::follow(moment pause) {
    if (state_run_ || has_state_just_come_) {
        return is_known_;
    }
    const bool has_failed = !is_known_ || (state_ && !state_->has("summary"));
    const moment age = this_moment() - queried_at_;
    const bool is_due =
        has_failed ? age >= std::chrono::seconds(1) : connection_.has_changed() && age >= pause;
    return is_due ? renew() : is_known_;
}

bool pacemaker_view::renew() {
    const auto text = connection_.query();
    if (text && own_id_ == 0 && !id_run_) {
        id_run_.emplace(loop_, std::vector<std::string>{"crm_node", "--cluster-id"}, tool_timeout);
    }
    const xml_node cib(text.value_or(""));
    queried_at_ = this_moment();
    if (!state_ || queried_at_ - state_at_ > state_lasts || !state_->has("summary") ||
        without_reports(cib) != without_reports(latest_.cib)) {
        state_.reset();
    }
    is_known_ = own_id_ != 0 && cib.has("/cib/configuration");
    if (is_known_) {
        latest_ = {cib, agent_resources_in(cib, own_id_), is_in_standby(cib, own_id_),
                   virtual_addresses_in(cib), latest_.number + 1};
    }
    return is_known_;
}

// A DC that has given up a fencing is idle too, but tries it again after each change of the CIB.
bool pacemaker_view::is_idle() {
    if (members_in(latest_.cib).size() < node_names_in(latest_.cib).size()) {
        const xml_node* const shown = state();
        if (shown == nullptr || !shown->has("summary") || awaits_fencing(*shown, latest_.cib)) {
            return false;
        }
    }
    return idle_.ask(latest_.cib, own_id_);
}

const xml_node* pacemaker_view::state() {
    if (!state_ && !state_run_) {
        state_at_ = this_moment();
        state_run_.emplace(
            loop_,
            std::vector<std::string>{"crm_mon", "--output-as=xml", "--inactive", "--exclude=all",
                                     "--include=dc,options,nodes,resources"},
            tool_timeout);
    }
    return state_ ? &*state_ : nullptr;
}

}  // namespace diskhb::pacemaker
