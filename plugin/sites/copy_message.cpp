// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sites/copy_message.hpp"

#include <nlohmann/json.hpp>

#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/daemon/control_reply.hpp"

namespace diskhb::ringd {

namespace {

using json = nlohmann::ordered_json;
constexpr const char* request_word = "copy_request";
constexpr const char* reply_word = "copy_reply";

}  // namespace

std::string encode(const copy_message& message) {
    json object{{"diskhb", message.is_reply ? reply_word : request_word},
                {"cluster", message.cluster_name},
                {"from", message.from},
                {"to", message.to},
                {"link", message.link},
                {"token", message.token}};
    if (message.is_reply) {
        object["error"] = message.error.substr(0, copy_message_bytes_max / 4);
    }
    return control::json_text(object);
}

std::optional<copy_message> parse_copy_message(std::span<const std::byte> bytes) {
    if (bytes.size() > copy_message_bytes_max) {
        return std::nullopt;
    }
    const auto* const begin = reinterpret_cast<const char*>(bytes.data());
    const auto object = control::parse_json({begin, bytes.size()});
    const auto read = [&](const char* key, auto& value) {
        return object.contains(key) && control::read_json(object[key], value);
    };
    const auto is_node = [](std::uint32_t id) { return id != 0 && id <= corosync::node_id_max; };
    std::string word;
    copy_message message;
    const bool is_whole = read("diskhb", word) && read("cluster", message.cluster_name) &&
                          read("from", message.from) && read("to", message.to) &&
                          read("link", message.link) && read("token", message.token);
    message.is_reply = word == reply_word;
    read("error", message.error);
    const bool is_valid = is_whole && (message.is_reply || word == request_word) &&
                          is_node(message.from) && is_node(message.to) &&
                          message.link < corosync::link_count_max;
    return is_valid ? std::optional(message) : std::nullopt;
}

copy_request_gate::seen* copy_request_gate::seen_by_path::find(std::uint64_t token) noexcept {
    for (auto& each : last) {
        if (each && each->token == token) {
            return &*each;
        }
    }
    return nullptr;
}

copy_request_gate::decision copy_request_gate::judge(const copy_message& request, message_path path,
                                                     std::uint64_t now_ns) {
    auto& known = requests_[{request.from, request.link}];
    if (const seen* const same = known.find(request.token)) {
        const bool answers = same->is_done && may_answer(request.from, path, now_ns);
        return answers ? decision::answer_again : decision::ignore;
    }
    auto& last = known.last[static_cast<std::size_t>(path)];
    if (last && (!last->is_done || now_ns - last->at_ns < interval_ns)) {
        return decision::ignore;
    }
    last = seen{request.token, now_ns, false, {}};
    return decision::act;
}

void copy_request_gate::on_done(const copy_message& request, const std::string& error) {
    if (seen* const found = requests_[{request.from, request.link}].find(request.token)) {
        found->is_done = true;
        found->error = error;
    }
}

std::string copy_request_gate::error_of(const copy_message& request) const {
    const auto known = requests_.find({request.from, request.link});
    if (known != requests_.end()) {
        for (const auto& each : known->second.last) {
            if (each && each->token == request.token) {
                return each->error;
            }
        }
    }
    return {};
}

bool copy_request_gate::may_answer(std::uint32_t node_id, message_path path, std::uint64_t now_ns) {
    auto& budget = budgets_[static_cast<std::size_t>(path)];
    auto& of_node =
        budget.by_node.try_emplace(node_id, node_answers_at_once, node_answers_per_s).first->second;
    if (!of_node.is_left(now_ns) || !budget.all.is_left(now_ns)) {
        return false;
    }
    of_node.spend(now_ns);
    budget.all.spend(now_ns);
    return true;
}

}  // namespace diskhb::ringd
