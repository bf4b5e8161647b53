// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/routes/route_message.hpp"

#include <nlohmann/json.hpp>

#include "control/record.hpp"
#include "plugin/config/route_config.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"

namespace diskhb::ringd {

namespace {

using json = nlohmann::ordered_json;
constexpr const char* word = "route";

}  // namespace

std::string encode(const route_message& message) {
    return control::json_text({{"diskhb", word},
                               {"cluster", message.cluster_name},
                               {"from", message.from},
                               {"to", message.to},
                               {"uses", message.uses},
                               {"carries", message.carries}});
}

std::optional<route_message> parse_route_message(std::span<const std::byte> bytes) {
    if (bytes.empty() || bytes.size() > route_message_bytes_max) {
        return std::nullopt;
    }
    const auto* const begin = reinterpret_cast<const char*>(bytes.data());
    const auto object = control::parse_json({begin, bytes.size()});
    if (!object.is_object() || object.value("diskhb", json()) != word) {
        return std::nullopt;
    }
    const auto read = [&](const char* key, auto& value) {
        return object.contains(key) && control::read_json(object[key], value);
    };
    const auto read_node = [&](const char* key, std::uint32_t& id) {
        return read(key, id) && id != 0 && id <= corosync::node_id_max;
    };
    // read_json() leaves out an element that is no text.
    const auto read_names = [&](const char* key, std::vector<std::string>& names) {
        return read(key, names) && names.size() == object[key].size() &&
               names.size() <= routes_most;
    };
    route_message message;
    const bool is_valid = read("cluster", message.cluster_name) &&
                          read_node("from", message.from) && read_node("to", message.to) &&
                          read_names("uses", message.uses) &&
                          read_names("carries", message.carries);
    return is_valid ? std::optional(message) : std::nullopt;
}

}  // namespace diskhb::ringd
