// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/outage_cleaner.hpp"

#include <spdlog/logger.h>

#include <array>
#include <sstream>

#include "base/content_of.hpp"
#include "plugin/host/file.hpp"
#include "plugin/pacemaker/cib/pacemaker_nodes.hpp"

namespace diskhb::pacemaker {
namespace {

constexpr std::chrono::seconds cleanup_timeout{20};
constexpr const char* outage_memory_path = "/run/diskhb-attributes/memory";

std::optional<outage_cleanup::outage> former_outage() {
    using std::chrono::seconds;
    std::istringstream words(content_of(outage_memory_path));
    std::uint32_t began = 0;
    unsigned nodes = 0;
    std::uint32_t eased = 0;
    if (!(words >> began >> nodes >> eased) || began == 0) {
        return std::nullopt;
    }
    return outage_cleanup::outage{seconds(began), nodes,
                                  eased != 0 ? std::optional(seconds(eased)) : std::nullopt};
}

}  // namespace

outage_cleaner::outage_cleaner(boost::asio::io_context& loop, spdlog::logger& log)
    : loop_(loop), log_(log), policy_(former_outage()) {}

void outage_cleaner::step(pacemaker_view& view, paths::outage_phase phase) {
    const auto now = std::chrono::floor<std::chrono::seconds>(
        std::chrono::system_clock::now().time_since_epoch());
    policy_.note(phase == paths::outage_phase::carried ? 1 : 0, now);
    if (running_ && running_->is_over()) {
        if (const auto problem = running_->finish().problem; !problem.empty()) {
            log_.error("{} has failed: {}", daemon::command_line(commands_.front()), problem);
        }
        running_.reset();
        commands_.pop_front();
    }
    if (has_found_any_ && policy_.current() && policy_.current()->eased_at) {
        (void)view.is_idle();  // so that the next round has the answer
    }
    if (commands_.empty() && policy_.is_round_due(now)) {
        sweep(view, now);
    }
    if (!running_ && !commands_.empty()) {
        running_.emplace(loop_, commands_.front(), cleanup_timeout);
    }
    remember();
}

void outage_cleaner::remember() {
    const auto outage = policy_.current().value_or(outage_cleanup::outage());
    const auto text = fmt::format("{} {} {}", outage.began.count(), outage.nodes,
                                  outage.eased_at.value_or(std::chrono::seconds(0)).count());
    if (std::exchange(remembered_, text) == text) {
        return;
    }
    if (const auto problem = cli::write_record(outage_memory_path, text); !problem.empty()) {
        log_.warn("a restart of this unit would lose track of an outage: {}", problem);
    }
}

void outage_cleaner::sweep(pacemaker_view& view, std::chrono::seconds now) {
    const xml_node* const state = view.follow({}) ? view.state() : nullptr;
    if (state == nullptr || !state->has("summary")) {
        return;
    }
    const xml_node& cib = view.latest().cib;
    const auto found = open_operations_in(*state, cib, view.own_id());
    has_found_any_ = !found.empty();
    const bool is_idle = has_found_any_ && view.is_idle();
    for (const auto& order : policy_.sweep(found, can_fence(*state), is_idle, now)) {
        constexpr std::array what{"fail count", "start", "stop"};
        log_.info("cleaning up the {} of {}, which has failed without the network",
                  what.at(static_cast<std::size_t>(order.kind)), order.resource);
        commands_.push_back(cleanup_command(cib, order, view.own_id()));
    }
}

}  // namespace diskhb::pacemaker
