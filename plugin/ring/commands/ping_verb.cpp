// SPDX-License-Identifier: BSD-3-Clause
// diskhb ping: measures the round trip from daemon to daemon over the volume, without IP.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <ctime>
#include <memory>
#include <numeric>
#include <string>
#include <vector>

#include "control/control_client.hpp"
#include "control/ring_status.hpp"
#include "diskhb/error.hpp"
#include "plugin/command/verb.hpp"
#include "plugin/control/command_output.hpp"
#include "plugin/text/interrupt.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/reply_text.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {
namespace {

using std::chrono::milliseconds;
constexpr milliseconds answer_timeout{5000};  // in addition to the ping's own timeout

struct ping_command {
    std::string node;
    std::string ring;
    std::string socket = control_socket_default;
    std::uint32_t count = 0;  // 0: until interrupted
    double interval_s = 1;
    double timeout_s = 1;
    bool json = false;
};

const control::ring_status& chosen_ring(const std::vector<control::ring_status>& rings,
                                        const std::string& wanted) {
    if (wanted.empty() && rings.size() == 1) {
        return rings.front();
    }
    std::vector<std::string> names;
    for (const auto& ring : rings) {
        names.push_back(ring.interface);
        if (ring.interface == wanted) {
            return ring;
        }
    }
    throw setup_error(exit_usage,
                      wanted.empty()
                          ? fmt::format("there are multiple rings: choose one with --ring: {}",
                                        fmt::join(names, ", "))
                          : fmt::format("there is no ring {}; the rings are: {}", wanted,
                                        fmt::join(names, ", ")));
}

// The output before the first ping.
control::ping_output find_target(const control::ring_daemon_status& status,
                                 const ping_command& command) {
    const auto& ring = chosen_ring(status.rings, command.ring);
    std::vector<std::string> known;
    for (const auto& peer : ring.peers) {
        const auto id = std::to_string(peer.node);
        if (command.node == id || (!peer.name.empty() && command.node == peer.name)) {
            control::ping_output output;
            output.node = peer.node;
            output.name = printable(peer.name);
            output.ring = ring.interface;
            output.volume = printable(ring.volume);
            return output;
        }
        known.push_back(peer.name.empty() ? id : peer.name);
    }
    throw setup_error(exit_usage,
                      fmt::format("there is no other node {} on ring {}; the other nodes are: {}",
                                  printable(command.node), ring.interface, fmt::join(known, ", ")));
}

// Sends one ping, counts it in `sums`, and returns the line that describes it.
std::string ping_once(control::control_client& client, const ping_command& command,
                      control::ping_output& sums) {
    const auto timeout = milliseconds(static_cast<std::int64_t>(command.timeout_s * 1000));
    const control::request request{"ping", sums.ring, sums.node, {}, timeout.count()};
    const auto reply = client.ask(control::as_json(request), timeout + answer_timeout);
    ++sums.sent;
    control::reply_head head;
    control::read_json(reply, head);
    if (!head.ok) {
        const auto error = printable(head.error.value_or(""));
        if (const int code = head.exit_code.value_or(exit_failed); code != exit_failed) {
            throw setup_error(code, error);
        }
        return fmt::format("seq={}: {}\n", sums.sent, error);
    }
    control::ping_reply answer;
    control::read_json(reply, answer);
    if (!answer.rtt_us) {
        throw setup_error(exit_failed, "diskhbd's reply to a ping has no round trip time");
    }
    sums.rtt_us.push_back(*answer.rtt_us);
    return fmt::format("reply from node {}: seq={} time={:.3f} ms\n",
                       node_text(sums.node, sums.name), sums.sent, *answer.rtt_us / 1000);
}

// Completes `sums` from its round trips, and returns it as text.
std::string summarise(control::ping_output& sums) {
    sums.received = sums.rtt_us.size();
    const auto lost = static_cast<double>(sums.sent - sums.received);
    sums.lost_percent = sums.sent == 0 ? 0 : 100.0 * lost / static_cast<double>(sums.sent);
    auto text =
        fmt::format("\n--- node {} ping statistics ---\n{} sent, {} received, {:.0f}% lost\n",
                    node_text(sums.node, sums.name), sums.sent, sums.received, sums.lost_percent);
    if (sums.received == 0) {
        return text;
    }
    auto times = sums.rtt_us;
    std::ranges::sort(times);
    const auto count = static_cast<double>(times.size());
    const double squares = std::inner_product(times.begin(), times.end(), times.begin(), 0.0);
    sums.rtt_us_min = times.front();
    sums.rtt_us_avg = std::accumulate(times.begin(), times.end(), 0.0) / count;
    sums.rtt_us_p50 = times[times.size() / 2];
    sums.rtt_us_max = times.back();
    sums.rtt_us_mdev =
        std::sqrt(std::max(0.0, squares / count - sums.rtt_us_avg * sums.rtt_us_avg));
    return text + fmt::format("round trip min/avg/max/mdev = {:.3f}/{:.3f}/{:.3f}/{:.3f} ms\n",
                              sums.rtt_us_min / 1000, sums.rtt_us_avg / 1000,
                              sums.rtt_us_max / 1000, sums.rtt_us_mdev / 1000);
}

void pause(double seconds) {
    timespec left{};
    left.tv_sec = static_cast<time_t>(seconds);
    left.tv_nsec = static_cast<long>((seconds - std::floor(seconds)) * 1e9);
    while (!interrupted && nanosleep(&left, &left) != 0 && errno == EINTR) {
    }
}

int run_ping(const ping_command& command) {
    control::control_client client(command.socket);
    // Unlike read_status, read_json keeps names that are not ASCII, so that they can be compared
    // with the name on the command line.
    control::ring_daemon_status status;
    control::read_json(client.demand({{"verb", "status"}}, answer_timeout), status);
    auto sums = find_target(status, command);
    const auto show = [&](const std::string& text) { fmt::print("{}", command.json ? "" : text); };
    // SIGINT interrupts the pause between pings and stops the loop, so that the summary is printed.
    catch_signals({SIGINT});
    show(fmt::format("PING node {} over ring {} on {}\n", node_text(sums.node, sums.name),
                     sums.ring, sums.volume));
    while (!interrupted) {
        show(ping_once(client, command, sums));
        (void)std::fflush(stdout);
        if (command.count != 0 && sums.sent >= command.count) {
            break;
        }
        pause(command.interval_s);
    }
    show(summarise(sums));
    if (command.json) {
        print_output(sums);
    }
    return sums.received == 0 ? exit_failed : exit_ok;
}

}  // namespace

verb add_ping(CLI::App& app) {
    auto options = std::make_shared<ping_command>();
    CLI::App* const command =
        app.add_subcommand("ping", "Measure the round-trip time to a node over the volume");
    command->add_option("NODE", options->node, "node id, or name in corosync.conf")->required();
    command->add_option("-c,--count", options->count, "stop after N pings; 0 = until interrupted")
        ->check(CLI::Range(0, 1000000))
        ->capture_default_str();
    command->add_option("-i,--interval", options->interval_s, "seconds between pings")
        ->check(CLI::Range(0.0, 3600.0))
        ->capture_default_str();
    command->add_option("-W,--timeout", options->timeout_s, "seconds to wait for each reply")
        ->check(CLI::Range(0.001, 10.0))
        ->capture_default_str();
    command->add_option("--ring", options->ring,
                        "interface of the ring, if there is more than one");
    add_socket_option(*command, options->socket);
    command->add_flag("--json", options->json, "print one JSON object at the end");
    return {command, [options] { return run_ping(*options); }};
}

}  // namespace diskhb::cli
