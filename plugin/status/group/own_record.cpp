// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/group/own_record.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <filesystem>

#include "control/control_client.hpp"
#include "plugin/history/record_file.hpp"
#include "plugin/status/group/record_exchange.hpp"

namespace diskhb::status {
namespace {

constexpr std::chrono::milliseconds own_record_timeout{700};

std::optional<control::node_record> ask_for_record(const std::string& socket,
                                                   const control::json& request) {
    try {
        return read_node_record(
            control::control_client(socket).demand(request, own_record_timeout));
    } catch (const setup_error&) {
        return std::nullopt;  // it is stopped, or hangs
    }
}

control::node_record record_in_file(const history::record_span& span) {
    auto loading =
        host::in_background("dhb-history", [] { return history::load_record(host::state_folder); });
    history::saved_record saved;
    if (loading.wait_for(own_record_timeout) == std::future_status::ready) {
        saved = loading.get();
    } else {
        saved.problem = fmt::format("the disk of {} is not responding", host::state_folder);
    }
    history::episode_book book(history::this_boot());
    book.restore(std::move(saved.record), history::unix_time_ms());
    auto record = record_of(book, span, history::unix_time_ms());
    if (!saved.problem.empty()) {
        record.problems.push_back(saved.problem);
    }
    return record;
}

}  // namespace

std::string watch_socket(const std::string& socket) {
    return std::filesystem::path(socket).replace_filename("diskhb-watch.sock");
}

control::node_record own_record(const std::string& socket, const history::record_span& span) {
    control::json request{{"verb", "record"}};
    control::add_member(request, "age_ms", span.age_ms);
    auto record = ask_for_record(watch_socket(socket), request);
    const auto told = ask_for_record(socket, {{"verb", "episodes"}});
    if (!record) {
        record = record_in_file(span);
        record->problems.emplace_back(
            told ? "no diskhb-watch answers, so new outages are known only until diskhbd stops"
                 : "neither diskhbd nor diskhb-watch answers, so only saved outages are known");
    }
    if (told) {
        std::erase_if(record->episodes, [&](const control::episode& each) {
            return std::ranges::contains(told->episodes, each.id, &control::episode::id);
        });
        record->episodes.append_range(told->episodes);
    }
    record->now_ms = history::unix_time_ms();
    record->episodes = history::episodes_in(span, record->episodes, record->now_ms);
    return std::move(*record);
}

std::int64_t add_own_record(health::cluster_picture& picture, const std::string& socket,
                            history::record_span span) {
    const auto before_ms = history::unix_time_ms();
    auto own = own_record(socket, span);
    own.node = picture.local_node_id;
    for (auto& other : picture.records) {
        other.now_ms += own.now_ms - before_ms;
    }
    return picture.records.emplace_back(std::move(own)).now_ms;
}

control::node_record record_of(const history::episode_book& book, const history::record_span& span,
                               std::int64_t now_ms) {
    control::node_record record{0, now_ms, history::episodes_in(span, book.episodes(), now_ms)};
    const auto dropped_ms = book.record().dropped_until_ms;
    if (dropped_ms != 0 && span.age_ms && now_ms - dropped_ms <= *span.age_ms) {
        record.problems.push_back(fmt::format(
            "its record is full, and lacks some of what happened until {:%Y-%m-%d %H:%M} UTC; the "
            "journal may still have it",
            fmt::gmtime(dropped_ms / 1000)));
    }
    return record;
}

}  // namespace diskhb::status
