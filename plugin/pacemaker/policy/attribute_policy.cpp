// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/policy/attribute_policy.hpp"

#include <algorithm>
#include <utility>

namespace diskhb::pacemaker {
namespace {

long long number_in(const std::string& text) { return std::strtoll(text.c_str(), nullptr, 10); }

// A quorum device or a copy that is not ready has lost its storage too.
bool is_alarm(const std::string& name, const std::string& value) {
    return name == "health" ? value == "red"
                            : (name == "storage" || name == "ready") && value == "0";
}

// Replaces what is no news by the value that Pacemaker has.
void drop_noise(value_map& reading, const agent_in_cib& agent, bool was_degraded) {
    const auto keep_written = [&](const char* name) {
        reading[name] = value_of(agent.written, name);
    };
    if (value_of(reading, "maintenance") == "1") {
        for (const char* name : {"storage", "spare", "ready"}) {
            if (value_of(reading, name) == "0") {
                keep_written(name);
            }
        }
        // The ring's verdict allows for maintenance by itself.
        if (agent.kind != agent_kind::ring && !was_degraded) {
            reading["degraded"] = "0";
        }
    }
    // The latency is rounded to 1, 2, 5, 10, and one such step is noise.
    const auto was_us = number_in(value_of(agent.written, "latency-us"));
    const auto is_us = number_in(value_of(reading, "latency-us"));
    if (was_us > 0 && is_us > 0 &&
        (value_of(reading, "drill") == "1" ||
         std::max(was_us, is_us) / std::min(was_us, is_us) < 3)) {
        keep_written("latency-us");
    }
}

bool is_gauge(const std::string& name) { return name == "behind-ms" || name == "latency-us"; }

// attrd dampens such a value for all nodes together, or a resource would move to the node that is
// the first to write. The policy dampens the others, since attrd may write when Pacemaker is busy.
bool is_shared(const std::string& name, const agent_in_cib& agent) {
    return agent.in_rules.contains(name) && !is_gauge(name) && name != "cut-off";
}

// A gauge may never come to rest, so it is enough that it stays on one side of its attribute.
bool is_same_change(const std::string& name, const std::string& former, const std::string& value,
                    const agent_in_cib& agent) {
    const auto written = number_in(value_of(agent.written, name));
    return former == value ||
           (is_gauge(name) && (number_in(former) <=> written) == (number_in(value) <=> written));
}

}  // namespace

std::vector<agent_event> attribute_policy::take(value_map reading, const agent_in_cib& agent,
                                                time now) {
    read_at_ = now;
    if (!reading.contains("degraded")) {
        failing_since_ = failing_since_.value_or(now);
        seen_.clear();
        return {};
    }
    failing_since_.reset();
    if (news_.empty()) {  // a new process goes on where the last one has stopped
        news_ = agent.written;
        news_["degraded"] = value_of(agent.written, "ready") == "0" ? "1" : "0";
    }
    drop_noise(reading, agent, news_.at("degraded") == "1");
    const value_map former_news = news_;
    for (const auto& [name, value] : reading) {
        auto& seen = seen_.try_emplace(name, dated_value{value, now}).first->second;
        seen = {value, is_same_change(name, seen.value, value, agent) ? seen.at : now};
        const bool is_first_and_sound = !news_.contains(name) && reading.at("degraded") == "0";
        if (name != "reason" && (is_first_and_sound ||
                                 has_lasted(name, std::min<time>(agent.dampen, news_wait_most)))) {
            news_[name] = value;
        }
    }
    if (const auto reason = value_of(reading, "reason"); !reason.empty()) {
        news_["reason"] = reason;
    }
    return events_between(agent.kind, former_news, news_);
}

agent_decision attribute_policy::step(const agent_in_cib& agent, agent_situation situation,
                                      time now) {
    if (!situation.is_active) {
        auto sent = std::move(sent_);
        *this = {};
        sent_ = std::move(sent);
    }
    if (std::exchange(dampen_, agent.dampen) != agent.dampen) {
        sent_.clear();  // attrd must learn the new one
    }
    std::erase_if(sent_, [&](const auto& each) {
        return now >= each.second.at || value_of(agent.written, each.first) == each.second.value;
    });
    agent_decision decision;
    const time age = read_at_ ? now - *read_at_ : time::max();
    time interval = interval_of(agent, now);
    for (const auto& [name, attribute] : attribute_names(agent.kind, agent.prefix)) {
        const auto value = wanted(name, agent, situation);
        const auto send = [&, name = name, attribute = attribute](std::chrono::milliseconds delay) {
            decision.writes.push_back({attribute, value, delay});
            sent_[name] = {value, now + delay + send_again_after};
        };
        switch (timing_of(name, value, agent)) {
            case timing::never:
                break;
            case timing::now:
                // attrd dampens an alarm, so that all nodes lose a shared volume together.
                send(name == "cut-off" ? std::chrono::milliseconds(0) : agent.dampen);
                break;
            case timing::when_idle:
                decision.needs_idle = true;
                if (situation.is_idle && situation.is_active && age > reading_lasts) {
                    interval = time(0);
                } else if (situation.is_idle) {
                    send(is_shared(name, agent) ? agent.dampen : std::chrono::milliseconds(0));
                }
                break;
            case timing::when_steady:
                interval = is_gauge(name) ? interval : std::min<time>(interval, changing_interval);
                break;
        }
    }
    decision.needs_reading = situation.is_active && age >= interval;
    return decision;
}

attribute_policy::time attribute_policy::interval_of(const agent_in_cib& agent, time now) const {
    const time usual = agent.interval.value_or(usual_interval);
    if (now < watched_until_) {
        return std::min<time>(usual, changing_interval);
    }
    const bool is_degraded = seen_.contains("degraded") && seen_.at("degraded").value == "1";
    return is_degraded || !agent.in_rules.empty() ? std::min<time>(usual, short_interval) : usual;
}

std::string attribute_policy::wanted(const std::string& name, const agent_in_cib& agent,
                                     agent_situation situation) const {
    // Neither a stop of the agent nor a boot may bring services to a node that is cut off.
    if (name == "cut-off" && situation.is_cut_off) {
        return "1";
    }
    if (!situation.is_active || (name == "health" && !agent.has_health)) {
        return "";
    }
    if (name == "cut-off") {
        return "0";
    }
    if (failing_since_ && read_at_ >= *failing_since_ + failure_patience) {
        return "";
    }
    return seen_.contains(name) ? seen_.at(name).value : value_of(agent.written, name);
}

attribute_policy::timing attribute_policy::timing_of(const std::string& name,
                                                     const std::string& value,
                                                     const agent_in_cib& agent) const {
    const auto written = value_of(agent.written, name);
    if (const auto sent = sent_.find(name); sent != sent_.end()) {
        if (sent->second.value == value) {
            return timing::never;
        }
        if (is_alarm(name, sent->second.value) || is_shared(name, agent)) {
            return timing::now;  // takes it back while attrd still dampens it
        }
    }
    if (value == written) {
        return timing::never;
    }
    if (is_alarm(name, value)) {
        return timing::now;
    }
    // Each node would find Pacemaker idle at another time, although the storage is back for all.
    const bool ends_alarm = is_alarm(name, written) && !value.empty();
    if (agent.in_rules.contains(name) && (ends_alarm || (name == "cut-off" && value == "1"))) {
        return timing::now;
    }
    const bool is_first_and_sound =
        written.empty() && seen_.contains("degraded") && seen_.at("degraded").value == "0";
    if (value.empty() || name == "cut-off" || is_first_and_sound || is_shared(name, agent) ||
        has_lasted(name, agent.dampen)) {
        return timing::when_idle;
    }
    return timing::when_steady;
}

bool attribute_policy::has_lasted(const std::string& name, time duration) const {
    return read_at_ && seen_.contains(name) && *read_at_ - seen_.at(name).at >= duration;
}

}  // namespace diskhb::pacemaker
