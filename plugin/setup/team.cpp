// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/team.hpp"

#include <fmt/format.h>

#include <thread>

#include "plugin/daemon/json_message.hpp"
#include "plugin/host/corosync_answer.hpp"

namespace diskhb::setup {
namespace {

constexpr std::chrono::milliseconds listening_time{100};
constexpr std::chrono::seconds greeting_time{1};  // in which all who wait have greeted
constexpr int attempts_max = 600;                 // longer than a change of the membership takes

}  // namespace

team::team(std::map<std::uint32_t, std::string> names, std::uint32_t own_id)
    : names_(std::move(names)),
      own_id_(own_id),
      group_(loop_, {[this](const auto& from, auto bytes) { take(from, bytes); },
                     [this](auto members) {
                         present_ = {members.begin(), members.end()};
                         greetings_.clear();
                         must_greet_ = true;
                         changed_at_ = std::chrono::steady_clock::now();
                     },
                     [this](const auto& error) { lost_ = error; }}) {}

void team::take(const corosync::group_member& from, std::span<const std::byte> bytes) {
    team_message message;
    control::read_json(daemon::parse_message(bytes), message);
    if (members_.contains(from) && !message.request && message.step <= step_ + 1) {
        messages_[message.step][from.node_id] = std::move(message);
    } else if (members_.empty() && message.request && names_.contains(from.node_id)) {
        greetings_[from] = *message.request;
        std::map<std::uint32_t, corosync::group_member> alike;
        for (const auto& [member, request] : greetings_) {
            if (request == request_) {
                alike.emplace(member.node_id, member);
            }
        }
        for (const auto& [node_id, member] :
             alike.size() == names_.size() ? alike : decltype(alike)()) {
            members_.insert(member);
        }
    }
}

void team::persist(const std::function<corosync::error_code()>& call) {
    auto error = call();
    for (int attempt = 0; attempt < attempts_max && error == corosync::to_error(CS_ERR_TRY_AGAIN);
         ++attempt) {
        std::this_thread::sleep_for(listening_time);
        error = call();
    }
    if (error) {
        throw team_broken(cli::connection_error(error).what());
    }
}

void team::send(const team_message& message) {
    const auto text = control::json_text(control::as_json(message));
    persist([&] { return group_.send(std::as_bytes(std::span(text))); });
}

void team::listen() {
    loop_.restart();
    loop_.run_one_for(listening_time);
    if (lost_) {
        throw team_broken(cli::connection_error(lost_).what());
    }
}

bool team::meet(const std::string& request, bool must,
                const std::function<void(const requests&)>& on_wait) {
    request_ = request;
    persist([&] { return group_.connect(); });
    persist([&] { return group_.join("diskhb-setup"); });
    for (listen(); members_.empty(); listen()) {
        const bool is_wanted = must || std::ranges::any_of(greetings_, [&](const auto& each) {
                                   return each.second == request;
                               });
        if (is_wanted && std::exchange(must_greet_, false)) {
            team_message greeting;
            greeting.request = request;
            send(greeting);
        }
        const bool have_greeted =
            !present_.empty() && std::chrono::steady_clock::now() - changed_at_ > greeting_time;
        if (!is_wanted && (have_greeted || present_.size() == 1)) {
            group_.close();
            return false;
        }
        requests waiting;
        for (const auto& [member, text] : greetings_) {
            waiting[member.node_id] = text;
        }
        on_wait(have_greeted ? waiting : requests());
    }
    return true;
}

std::map<std::uint32_t, team_message> team::exchange(team_message own) {
    if (members_.empty()) {
        return {{own_id_, std::move(own)}};
    }
    own.step = ++step_;
    send(own);
    while (messages_[step_].size() < members_.size()) {
        for (const auto& member : members_) {
            if (!present_.contains(member) && !messages_[step_].contains(member.node_id)) {
                throw team_broken(fmt::format("{} has left, or its diskhb setup has ended",
                                              names_.at(member.node_id)));
            }
        }
        listen();
    }
    return std::move(messages_[step_]);
}

}  // namespace diskhb::setup
