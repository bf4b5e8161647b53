// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/cfg.hpp"

#include <cstring>
#include <utility>

namespace diskhb::corosync {
namespace {

// The library does not guarantee a terminating zero.
std::string text_of(const char (&text)[CFG_MAX_HOST_LEN]) {
    return {text, ::strnlen(text, sizeof text)};
}

}  // namespace

static_assert(CFG_MAX_LINKS == link_count_max);

cfg::cfg(boost::asio::io_context& context, handlers to)
    : connection(context, {::corosync_cfg_fd_get, ::corosync_cfg_dispatch, ::corosync_cfg_finalize},
                 std::move(to.on_lost)) {}

result<node_links> cfg::links_to(std::uint32_t node_id) {
    corosync_cfg_node_status_v1 status{};
    if (const auto error =
            call(::corosync_cfg_node_status_get, node_id, CFG_NODE_STATUS_V1, &status)) {
        return error;
    }
    node_links node;
    node.node_id = status.nodeid;
    node.reachable = status.reachable != 0;
    for (std::size_t link = 0; link < link_count_max; ++link) {
        const auto& from = status.link_status[link];
        node.links[link].enabled = from.enabled != 0;
        node.links[link].connected = from.connected != 0;
        node.links[link].data_mtu = from.mtu;
        node.links[link].local_address = text_of(from.src_ipaddr);
        node.links[link].peer_address = text_of(from.dst_ipaddr);
    }
    return node;
}

}  // namespace diskhb::corosync
