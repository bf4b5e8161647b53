// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/action_reporter.hpp"

#include <spdlog/logger.h>

#include "base/content_of.hpp"
#include "plugin/daemon/message_ids.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/host/file.hpp"
#include "plugin/pacemaker/cib/pacemaker_nodes.hpp"

namespace diskhb::pacemaker {
namespace {

constexpr const char* action_memory_path = "/run/diskhb-attributes/episodes";

std::int64_t unix_now_ms() {
    return std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
}

action_memory former_actions() {
    action_memory memory;
    control::read_json(control::parse_json(content_of(action_memory_path)), memory);
    return memory;
}

// The messages, for tests/admin/references:
// - fencing_requested (warning): Pacemaker or an administrator has asked for a fencing
// - node_fenced (warning): a node was fenced; the text says at whose request
// - fencing_failed (err): an attempt to fence a node has failed
void log_news(spdlog::logger& log, const action_news& news) {
    namespace id = daemon::message_id;
    using enum action_event;
    switch (news.event) {
        case fencing_requested:
            return daemon::log_event(log, spdlog::level::warn, news.text, id::fencing_requested);
        case node_fenced:
            return daemon::log_event(log, spdlog::level::warn, news.text, id::node_fenced);
        case fencing_failed:
            return daemon::log_event(log, spdlog::level::err, news.text, id::fencing_failed);
        case was_fenced:  // with an id, it would raise the alarm a second time
            return log.info("{}", news.text);
    }
}

}  // namespace

action_reporter::action_reporter(boost::asio::io_context& loop, spdlog::logger& log,
                                 const pacemaker_view& view)
    : log_(log),
      view_(view),
      reader_(loop, log),
      episodes_(former_actions(), unix_now_ms()),
      sender_(loop) {}

void action_reporter::step(const diskhbd_link* diskhbd) {
    const auto history = reader_.step();
    const std::int64_t now_ms = unix_now_ms();
    if (history || !episodes_.is_at_rest(now_ms)) {
        const xml_node& cib = view_.latest().cib;
        const pacemaker_facts facts{view_.own_id(), node_names_in(cib), members_in(cib)};
        for (const action_news& news :
             episodes_.step(facts, history ? &*history : nullptr, now_ms)) {
            log_news(log_, news);
        }
        remember();
    }
    if (const auto& latest = view_.latest();
        std::exchange(query_, latest.number) != latest.number) {
        stops_.step(view_.own_id(), last_actions_in(latest.cib, view_.own_id()), now_ms);
    }
    send(diskhbd);
}

void action_reporter::add_cleanup(const std::string& resource) {
    stops_.add(control::episode_kind::failures_cleaned, view_.own_id(), resource, unix_now_ms());
}

// Without the link, a restart of diskhbd goes unnoticed, so each minute counts as one.
void action_reporter::send(const diskhbd_link* diskhbd) {
    const moment since = diskhbd != nullptr
                             ? diskhbd->answers_since()
                             : std::chrono::floor<std::chrono::minutes>(this_moment());
    if (std::exchange(contact_since_, since) != since) {
        sender_.send_all_again();
    }
    auto episodes = stops_.episodes();
    std::ranges::copy(episodes_.memory().episodes, std::back_inserter(episodes));
    if (!episodes.empty()) {
        sender_.step(episodes, diskhbd != nullptr ? diskhbd->socket() : control_socket_default);
    }
}

void action_reporter::remember() {
    if (remembered_ == episodes_.memory()) {
        return;
    }
    remembered_ = episodes_.memory();
    const auto problem =
        cli::write_record(action_memory_path, control::json_text(control::as_json(remembered_)));
    if (std::exchange(memory_problem_, problem) != problem && !problem.empty()) {
        log_.warn("a restart of this unit would lose track of a fencing: {}", problem);
    }
}

}  // namespace diskhb::pacemaker
