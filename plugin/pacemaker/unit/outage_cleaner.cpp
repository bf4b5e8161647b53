// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/outage_cleaner.hpp"

#include <spdlog/logger.h>
#include <sys/stat.h>

#include <filesystem>

#include "base/content_of.hpp"
#include "control/record.hpp"
#include "plugin/host/name_mark.hpp"
#include "plugin/pacemaker/cib/pacemaker_guards.hpp"

namespace diskhb::pacemaker {
namespace {

constexpr std::chrono::seconds cleanup_timeout{20};
constexpr const char* outage_memory_path = "/run/diskhb-attributes/memory";
// crm_simulate writes its input, which has the owner's passwords, to a file.
constexpr const char* simulation_folder = "/run/diskhb-attributes/simulation";

std::int64_t unix_now_s() {
    return std::chrono::system_clock::now().time_since_epoch() / std::chrono::seconds(1);
}

cleanup_memory former_outages() {
    cleanup_memory memory;
    control::read_json(control::parse_json(content_of(outage_memory_path)), memory);
    return memory;
}

}  // namespace

outage_cleaner::outage_cleaner(boost::asio::io_context& loop, spdlog::logger& log)
    : loop_(loop), log_(log), policy_(former_outages()), remembered_(policy_.memory()) {}

void outage_cleaner::note(paths::outage_phase phase) { policy_.note(phase, unix_now_s()); }

std::optional<std::string> outage_cleaner::step(pacemaker_view& view) {
    std::optional<std::string> cleaned;
    look(view);
    const bool has_ended = programs_ended_ == programs_.size() || this_moment() >= programs_end_at_;
    if (stage_ == stage::cleans) {
        if (has_ended && finish_command()) {
            cleaned = order_.resource;
        }
    } else if (stage_ == stage::simulates ? has_ended : policy_.next(unix_now_s()).has_value()) {
        // Both the question and the answer need the newest CIB.
        if (view.follow({}) && !view.connection().has_changed()) {
            look(view);
            stage_ == stage::simulates ? judge(view) : simulate(view);
        }
    }
    remember(view);
    return cleaned;
}

void outage_cleaner::look(const pacemaker_view& view) {
    if (const auto& latest = view.latest(); std::exchange(query_, latest.number) != latest.number) {
        failures_ = failures_in(latest.cib, view.own_id());
        if (!failures_.empty() && !policy_.memory().spells.empty()) {
            revision_ = revision_of(latest.cib);
        }
        can_fence_ = failures_.empty() || guards_in(latest.cib).has_fencing;
    }
    policy_.see(failures_, can_fence_, revision_, unix_now_s());
}

void outage_cleaner::simulate(const pacemaker_view& view) {
    const auto order = policy_.next(unix_now_s());
    if (!order) {
        return;
    }
    order_ = *order;
    stage_ = stage::simulates;
    (void)mkdir(simulation_folder, 0700);
    for (const cleanup_order& each : {cleanup_order(), order_}) {
        run({{"env", fmt::format("CIB_shadow_dir={}", simulation_folder), "crm_simulate",
              "--xml-pipe", "--run", "--output-as=xml"},
             cib_after(view.latest().cib, each, view.own_id())});
    }
}

void outage_cleaner::judge(const pacemaker_view& view) {
    const auto without = programs_.front().finish();
    const auto with = programs_.back().finish();
    programs_.clear();
    stage_ = stage::rests;
    std::error_code ignored;
    std::filesystem::remove_all(simulation_folder, ignored);
    const auto anyway = planned_actions_in(xml_node(without.output));
    const auto cleaned = planned_actions_in(xml_node(with.output));
    if (!anyway || !cleaned) {
        give_up("crm_simulate has failed: " + (anyway ? with : without).problem);
        return;
    }
    const xml_node& cib = view.latest().cib;
    const auto effect =
        effect_of(order_.resource, node_name_in(cib, view.own_id()), *anyway, *cleaned);
    if (effect == cleanup_effect::disturbs && !policy_.bans().contains(order_.resource)) {
        log_.info(
            "the failure of {} stays for now, since its cleanup would stop or move a resource",
            order_.resource);
    }
    if (policy_.decide(order_, effect, unix_now_s())) {
        log_.info("cleaning up {}, which has failed while the ring carried this node",
                  order_.resource);
        commands_.assign_range(cleanup_commands(cib, order_, view.own_id()));
        stage_ = stage::cleans;
        run({commands_.front()});
    }
}

// Returns whether the cleanup is complete.
bool outage_cleaner::finish_command() {
    const auto problem = programs_.front().finish().problem;
    programs_.clear();
    if (!problem.empty()) {
        give_up(fmt::format("{} has failed: {}", daemon::command_line(commands_.front()), problem));
        return false;
    }
    commands_.pop_front();
    if (!commands_.empty()) {
        run({commands_.front()});
        return false;
    }
    stage_ = stage::rests;
    problem_.clear();
    return true;
}

void outage_cleaner::give_up(const std::string& problem) {
    stage_ = stage::rests;
    (void)policy_.decide(order_, cleanup_effect::unknown, unix_now_s());
    if (std::exchange(problem_, problem) != problem) {
        log_.error("{} cannot be cleaned up yet: {}", order_.resource, problem);
    }
}

void outage_cleaner::run(const daemon::program_call& call) {
    if (programs_.empty()) {
        programs_ended_ = 0;
    }
    programs_end_at_ = this_moment() + cleanup_timeout;
    programs_.emplace_back(loop_, call, cleanup_timeout, [this] { ++programs_ended_; });
}

void outage_cleaner::remember(const pacemaker_view& view) {
    if (remembered_ != policy_.memory()) {
        remembered_ = policy_.memory();
        const auto text = control::json_text(control::as_json(remembered_));
        if (const auto problem = cli::write_record(outage_memory_path, text); !problem.empty()) {
            log_.warn("a restart of this unit would lose track of an outage: {}", problem);
        }
    }
    if (const auto bans = policy_.bans(); std::exchange(marked_, bans) != bans) {
        std::set<std::string> words;
        for (const auto& resource : bans) {
            words.insert(resource + "@" + node_name_in(view.latest().cib, view.own_id()));
        }
        if (const auto problem = host::write_mark(left_bans_mark, words); !problem.empty()) {
            log_.warn("diskhb status cannot tell which resources are banned: {}", problem);
        }
    }
}

}  // namespace diskhb::pacemaker
