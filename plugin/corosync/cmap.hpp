// SPDX-License-Identifier: BSD-3-Clause
// A connection to Corosync's configuration map, which contains the current
// configuration (cmap_overview(3)). Calls have no timeout. Use only on the io_context's
// thread, which also runs the handlers.
#pragma once

#include <corosync/cmap.h>

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "plugin/corosync/connection.hpp"

namespace diskhb::corosync {

// A node in the current nodelist.
struct listed_node {
    std::uint32_t node_id = 0;
    std::string name;  // empty if the node has no name
    std::uint32_t votes = 1;
};

class cmap : public connection {
  public:
    struct handlers {
        // A key with the tracked prefix was added, changed or removed.
        std::function<void(const std::string& key)> on_change;
        // The connection to Corosync was lost. All further calls fail.
        std::function<void(const error_code&)> on_lost;
    };

    // Any handler may be left unset.
    cmap(boost::asio::io_context& context, handlers to);

    error_code connect(cmap_map_t map = CMAP_MAP_ICMAP);

    // CS_ERR_NOT_EXIST: no such key; CS_ERR_INVALID_PARAM: the value has a different type.
    result<std::string> text(const std::string& key);
    // Reads a value of any unsigned type.
    result<std::uint64_t> number(const std::string& key);

    // All texts and unsigned numbers whose keys have this prefix; never only a part of them.
    result<std::map<std::string, std::string>> values(const std::string& prefix);
    // The current nodelist, in no particular order; never only a part of it.
    result<std::vector<listed_node>> nodes();

    // Starts calling the handlers, for all keys with this prefix.
    error_code track(const std::string& prefix);

  private:
    result<std::map<std::string, cmap_value_types_t>> keys(const std::string& prefix);

    handlers handlers_;
};

}  // namespace diskhb::corosync
