// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/group/record_exchange.hpp"

#include <algorithm>
#include <tuple>

#include "base/printable.hpp"
#include "plugin/daemon/json_message.hpp"
#include "plugin/history/record_file.hpp"

namespace diskhb::status {

drill::record_request first_record_request(std::uint64_t token, const history::record_span& span) {
    drill::record_request request;
    request.token = token;
    request.age_ms = span.age_ms.value_or(0);
    request.is_latest = !span.age_ms;
    return request;
}

history::record_span span_of(const drill::record_request& request) {
    return {request.is_latest ? std::nullopt : std::optional(request.age_ms)};
}

drill::record_page page_of(const control::node_record& record,
                           const drill::record_request& request) {
    drill::record_page page{request.token, false, {}};
    auto value =
        control::as_json(control::node_record{record.node, record.now_ms, {}, record.problems});
    std::size_t bytes = 0;
    for (const auto& each : record.episodes) {
        if (request.node_id != 0 &&
            std::tie(each.began_ms, each.id) >= std::tie(request.before_ms, request.before_id)) {
            continue;
        }
        auto element = history::compact_json(each);
        bytes += control::json_text(element).size();
        if (bytes > record_page_bytes) {
            page.has_more = true;
            break;
        }
        value["episodes"].push_back(std::move(element));
    }
    const auto text = control::json_text(value);
    const auto json = std::as_bytes(std::span(text));
    page.json.assign(json.begin(), json.end());
    return page;
}

std::optional<control::node_record> read_node_record(const control::json& value) {
    constexpr std::size_t problems_max = 8;
    constexpr std::size_t problem_bytes_max = 600;
    control::node_record record;
    if (!control::read_json(value, record) || !value.contains("episodes")) {
        return std::nullopt;
    }
    record.now_ms = history::sound_time(record.now_ms);
    std::erase_if(record.episodes, [](const auto& each) { return each.id.empty(); });
    for (auto& each : record.episodes) {
        each = history::sound_episode(std::move(each));
    }
    record.problems.resize(std::min(record.problems.size(), problems_max));
    for (auto& each : record.problems) {
        each = printable(each.substr(0, problem_bytes_max));
    }
    return record;
}

void record_collector::take(const corosync::group_member& from, const drill::record_page& page,
                            watch::steady_time delivered) {
    auto told = page.token == request_.token ? read_node_record(daemon::parse_message(page.json))
                                             : std::nullopt;
    if (!told) {
        return;
    }
    told->node = from.node_id;
    const bool has_more = page.has_more && !told->episodes.empty();
    const auto [known, is_first] =
        arrivals_.try_emplace(from.node_id, arrival{from, delivered, *told, has_more});
    if (!is_first && asked_ == from) {
        asked_.reset();
        auto& episodes = known->second.record.episodes;
        episodes.append_range(told->episodes);
        known->second.has_more = has_more && episodes.size() < 2 * history::episodes_max;
    }
}

std::optional<drill::record_request> record_collector::next_request(
    const std::vector<corosync::group_member>& members) {
    if (asked_ && std::ranges::contains(members, *asked_)) {
        return std::nullopt;
    }
    asked_.reset();
    // The node that is least far back comes next, so that a time limit costs the oldest outages.
    const control::episode* oldest = nullptr;
    for (const auto& [node_id, each] : arrivals_) {
        if (each.has_more && std::ranges::contains(members, each.from) &&
            (oldest == nullptr || each.record.episodes.back().began_ms > oldest->began_ms)) {
            oldest = &each.record.episodes.back();
            asked_ = each.from;
        }
    }
    if (!asked_) {
        return std::nullopt;
    }
    auto request = request_;
    request.node_id = asked_->node_id;
    request.before_ms = oldest->began_ms;
    request.before_id = oldest->id;
    return request;
}

std::vector<control::node_record> record_collector::records(watch::steady_time now) const {
    std::vector<control::node_record> all;
    for (const auto& [node_id, each] : arrivals_) {
        auto& record = all.emplace_back(each.record);
        record.now_ms +=
            std::chrono::duration_cast<std::chrono::milliseconds>(now - each.delivered).count();
        if (each.has_more) {
            record.problems.emplace_back(
                "the older part of its record has not arrived in time; ask for less with --since");
        }
    }
    return all;
}

}  // namespace diskhb::status
