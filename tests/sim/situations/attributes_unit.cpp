// SPDX-License-Identifier: BSD-3-Clause
#include "attributes_unit.hpp"

#include <fmt/ranges.h>

namespace diskhb::situations {

namespace {

// As in plugin/pacemaker/unit.
constexpr time calm_pause = 400ms;
constexpr time cib_interval = 1s;
constexpr time outlook_lasts = 60s;
constexpr time keepable_lasts = 10s;

constexpr time metadata_time = 1s;
constexpr time reload_time = 1s;
constexpr time simulation_time = 500ms;
constexpr time cleanup_time = 1s;  // with its probe

std::int64_t unix_s_of(time when) { return (when - long_ago) / 1s; }

}  // namespace

void attributes_unit::step(const paths::network_outlook* told) {
    const time age = at_.now - started_at_;
    if (age % cib_interval == 0s) {
        guards_ = {at_.has_fencing(), true};
    }
    if (age < metadata_time || (outlook_.phase == paths::outage_phase::none && !job_ &&
                                !outlook_.is_cut_off && age % calm_pause != 0s)) {
        return;
    }
    if (at_.the.watches_carrier && marks_.watchers.empty()) {
        marks_.watchers = {at_.the.services.front().name};
    }
    ask(told);
    if (at_.the.has_network_manager) {
        keep_addresses();
        make_up_losses();
    }
    clean_up();
}

// diskhbd_link.
void attributes_unit::ask(const paths::network_outlook* told) {
    if (told != nullptr) {
        told_at_ = at_.now;
        outlook_.is_cut_off = told->is_cut_off;
        outlook_.phase = told->phase;
    } else if (at_.now - told_at_ >= outlook_lasts) {
        outlook_ = {};
    }
    if (told != nullptr && told->keepable) {
        keepable_at_ = at_.now;
        outlook_.keepable = told->keepable;
    } else if (at_.now - keepable_at_ >= keepable_lasts) {
        outlook_.keepable.reset();
    }
}

// address_keeper.
void attributes_unit::keep_addresses() {
    if (at_.now >= reloaded_at_) {
        end_reload();
    }
    std::set<std::string> wanted;
    if (auto keepable = outlook_.keepable; keepable && marks_.watchers.empty()) {
        keepable->nodes -= at_.is_before(change_kind::node) ? 1 : 0;
        wanted = paths::interfaces_to_keep(*keepable, guards_, marks_.kept);
    }
    std::erase_if(marks_.kept, [&](const std::string& name) { return !wanted.contains(name); });
    if (reloaded_at_ == never && wanted != written_) {
        written_ = std::move(wanted);
        reloaded_at_ = at_.now + reload_time;
    }
}

unsigned attributes_unit::networks_of(const std::set<std::string>& interfaces) const {
    const kernel host(at_, wires_, services_, node_);
    unsigned networks = 0;
    for (unsigned network = 0; network < at_.the.networks.size(); ++network) {
        networks |= interfaces.contains(host.interface_name(network)) ? 1U << network : 0;
    }
    return networks;
}

// address_sweeper::make_up().
void attributes_unit::make_up_losses() {
    const auto due = withheld_.step(
        marks_.kept, outlook_.is_cut_off && outlook_.phase == paths::outage_phase::parted,
        [&](const std::string& name) {
            return wires_.has_carrier(node_, lowest(networks_of({name})));
        },
        at_.now - long_ago);
    if (has(networks_of(due), at_.the.serves_on)) {
        wires_.delete_virtual_ips(node_);
    }
}

void attributes_unit::end_reload() {
    wires_.set_drop_ins(node_, networks_of(written_));
    at_.tell("n{} NetworkManager keeps: [{}]", node_ + 1, fmt::join(written_, ", "));
    marks_.kept = written_;
    reloaded_at_ = never;
}

std::vector<pacemaker::failure> attributes_unit::failures() const {
    constexpr std::array operations{"start", "monitor", "stop"};
    std::vector<pacemaker::failure> found;
    for (std::size_t index = 0; index < at_.the.services.size(); ++index) {
        const auto& own = services_.failure_of(node_, index);
        if (!own) {
            continue;
        }
        found.push_back({.resource = std::to_string(index),
                         .operation = operations.at(static_cast<std::size_t>(own->what)),
                         .began_s = unix_s_of(own->began),
                         .ended_s = unix_s_of(own->ended),
                         .call = std::to_string(own->ended.count()),
                         .count = 1});
        for (node_set rest = services_.partition_of(node_); rest != 0; rest &= rest - 1) {
            const auto& other = services_.failure_of(lowest(rest), index);
            found.back().nodes_ahead += other && other->began < own->began ? 1 : 0;
        }
    }
    return found;
}

// crm_simulate.
std::vector<pacemaker::planned_action> attributes_unit::plan(const std::string& resource,
                                                             node_set pardoned) const {
    const auto [stops, start, is_blocked] = services_.plan(node_, std::stoul(resource), pardoned);
    std::vector<pacemaker::planned_action> all;
    for (node_set rest = stops; rest != 0; rest &= rest - 1) {
        all.push_back({resource, name_of(lowest(rest)), "", is_blocked});
    }
    if (start) {
        all.push_back({resource, "", name_of(*start), is_blocked});
    }
    return all;
}

// outage_cleaner.
void attributes_unit::clean_up() {
    const std::int64_t now_s = unix_s_of(at_.now);
    cleanup_.note(outlook_.phase, now_s);
    const auto revision = services_.revision(node_);
    if (!revision) {
        return;
    }
    cleanup_.see(failures(), at_.has_fencing(), *revision, now_s);
    if (!job_) {
        if (const auto order = cleanup_.next(now_s)) {
            const std::string& name = order->resource;
            job_ = {
                *order,
                pacemaker::effect_of(name, name_of(node_), plan(name, 0), plan(name, only(node_))),
                at_.now + simulation_time};
        }
    } else if (at_.now < job_->due_at) {
        return;
    } else if (job_->step == cleanup_step::cleans) {
        services_.clean_up(node_, std::stoul(job_->order.resource));
        job_.reset();
    } else if (cleanup_.decide(job_->order, job_->effect, now_s)) {
        job_->step = cleanup_step::cleans;
        job_->due_at = at_.now + cleanup_time;
    } else {
        job_.reset();
    }
}

bool attributes_unit::may_clean_up() const {
    return job_ || cleanup_.next(unix_s_of(never)) ||
           (outlook_.phase != paths::outage_phase::none && !failures().empty());
}

}  // namespace diskhb::situations
