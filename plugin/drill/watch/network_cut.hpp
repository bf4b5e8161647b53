// SPDX-License-Identifier: BSD-3-Clause
// Cuts knet's network on this node for a limited time, as if a cable were unplugged, and restores
// it whatever happens in the meantime. Three independent mechanisms ensure this:
//
// - release(), or the caller's exit for any reason: a guard process in its own session holds a pipe
//   to the caller, and removes the nftables table when the pipe is closed;
// - the guard process also removes the table when its own timer expires;
// - the kernel: the addresses are set elements that expire (nft(8), "timeout"), even if no process
//   is left to remove the table.
//
// A separate table (inet diskhb_drill) drops UDP and SCTP between the addresses and ports of knet's
// links, except rings. With `peers`, it also drops diskhbd's probes and the drill's own TCP
// connections on the network. No other traffic and none of the host's other firewall rules are
// affected. Outgoing UDP is turned back to this node, and dropped on arrival. Otherwise sendto()
// would fail, and knet would not send the other fragments of a message, which diskhbd must copy.
// The link goes down after its ping timeout, as with a cut cable, unless the pings are spared.
#pragma once

#include <sys/types.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/corosync/link_states.hpp"
#include "plugin/history/interconnect.hpp"

namespace diskhb::drill {

// A UDP or SCTP path between two nodes on one link. Both nodes use the same port number.
struct knet_path {
    std::string local_address;
    std::string peer_address;
    std::uint16_t port = 0;
};

// All of knet's paths to other nodes, except paths over rings.
std::vector<knet_path> network_paths(const corosync::link_report& report,
                                     const corosync::corosync_conf& conf,
                                     const std::vector<unsigned>& ring_links);

// How the cut knows the packets with which knet tests a link: by their largest size, or without a
// cipher by their type. 0 lets none pass.
inline constexpr unsigned pings_by_type = 1;
unsigned pings_of(const corosync::corosync_conf& conf);

// The script for nft -f, executed as one transaction; it replaces a leftover table.
std::string cut_script(const std::vector<knet_path>& paths, std::chrono::milliseconds hold,
                       unsigned spared = 0);
// Why this process cannot cut all of these paths; empty if it can.
std::string why_not_able_to_cut(const std::vector<knet_path>& paths);

inline constexpr std::chrono::milliseconds hold_max{120'000};

// Cuts the network once. Runs on the thread of its io_context.
class network_cut {
  public:
    struct handlers {
        // Called once. If `problem` is empty, the network was cut at `at` or slightly later;
        // otherwise `problem` is the reason why it was not cut. Called again if
        // another program has ended a cut that spares pings.
        std::function<void(const std::string& problem, watch::steady_time at)> on_cut;
        // Called once after a successful cut. is_clean: the table is gone; otherwise the guard has
        // died, and the kernel restores the network when the timeout expires.
        std::function<void(bool is_clean)> on_back;
    };

    // `guard`: the command that runs cut_guard_main() with the arguments appended to it.
    network_cut(boost::asio::io_context& loop, std::vector<std::string> guard, handlers call);
    // Restores the network; does not wait.
    ~network_cut();
    network_cut(const network_cut&) = delete;
    network_cut& operator=(const network_cut&) = delete;

    // Call once. `hold` is capped at hold_max.
    void cut(const std::vector<knet_path>& paths, std::chrono::milliseconds hold, unsigned spared);
    void release();

  private:
    void read();
    void take(std::size_t bytes);

    boost::asio::io_context& loop_;
    std::vector<std::string> guard_;
    handlers handlers_;
    boost::asio::posix::stream_descriptor said_;  // the guard's output
    boost::asio::posix::stream_descriptor rope_;  // guard's input; closing it restores the network
    std::array<char, 512> buffer_{};
    std::string words_;
    pid_t pid_ = 0;
    bool has_cut_ = false;
    bool is_back_ = false;
    std::shared_ptr<int> alive_;  // expires with this object, so that pending handlers do nothing
};

// The guard process. Cuts the network and writes "cut NS" to stdout, where NS is the steady clock
// in ns when the cut began, or a line with the reason why it failed. Waits for EOF on stdin, the
// timeout or a signal, restores the network, then writes "back". Arguments: the timeout in ms, then
// local address, peer address and port of each path, and then what is spared, if anything.
int cut_guard_main(const std::vector<std::string>& arguments);

// The path of nft; empty if it is not installed.
std::string nft_program();

}  // namespace diskhb::drill
