// SPDX-License-Identifier: BSD-3-Clause
// diskhb ping: measures the round trip from daemon to daemon over the volume, without IP.
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <ctime>
#include <memory>
#include <string>
#include <vector>

#include "control/control_client.hpp"
#include "control/ring_status.hpp"
#include "diskhb/error.hpp"
#include "plugin/cli/common/verbs.hpp"
#include "plugin/control/command_output.hpp"
#include "plugin/text/interrupt.hpp"
#include "plugin/text/json_output.hpp"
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

struct target {
    std::string interface;
    std::uint32_t node_id = 0;
    std::string name;
    std::string volume;

    std::string text() const {
        return name.empty() ? fmt::format("node {}", node_id)
                            : fmt::format("node {} ({})", node_id, printable(name));
    }
};

struct ping_sums {
    std::uint32_t sent = 0;
    std::vector<double> round_trips_us;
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

target find_target(const control::ring_daemon_status& status, const ping_command& command) {
    const auto& ring = chosen_ring(status.rings, command.ring);
    std::vector<std::string> known;
    for (const auto& peer : ring.peers) {
        const auto id = std::to_string(peer.node);
        if (command.node == id || (!peer.name.empty() && command.node == peer.name)) {
            return {ring.interface, peer.node, peer.name, ring.volume};
        }
        known.push_back(peer.name.empty() ? id : peer.name);
    }
    throw setup_error(exit_usage,
                      fmt::format("there is no other node {} on ring {}; the other nodes are: {}",
                                  printable(command.node), ring.interface, fmt::join(known, ", ")));
}

void ping_once(control::control_client& client, const target& to, const ping_command& command,
               ping_sums& sums) {
    const auto timeout = milliseconds(static_cast<std::int64_t>(command.timeout_s * 1000));
    const control::request request{"ping", to.interface, to.node_id, {}, timeout.count()};
    const auto reply = client.ask(control::as_json(request), timeout + answer_timeout);
    ++sums.sent;
    control::reply_head head;
    control::read_json(reply, head);
    if (head.ok) {
        control::ping_reply answer;
        control::read_json(reply, answer);
        if (!answer.rtt_us) {
            throw setup_error(exit_failed, "diskhbd's reply to a ping has no round trip time");
        }
        sums.round_trips_us.push_back(*answer.rtt_us);
        if (!command.json) {
            fmt::print("reply from {}: seq={} time={:.3f} ms\n", to.text(), sums.sent,
                       *answer.rtt_us / 1000);
        }
        return;
    }
    const auto error = printable(head.error.value_or(""));
    if (const int code = head.exit_code.value_or(exit_failed); code != exit_failed) {
        throw setup_error(code, error);
    }
    if (!command.json) {
        fmt::print("seq={}: {}\n", sums.sent, error);
    }
}

struct round_trip_summary {
    double min = 0;
    double average = 0;
    double max = 0;
    double deviation = 0;
    double p50 = 0;
};

round_trip_summary summarise(std::vector<double> values) {
    if (values.empty()) {
        return {};
    }
    std::sort(values.begin(), values.end());
    double sum = 0;
    double squares = 0;
    for (const double value : values) {
        sum += value;
        squares += value * value;
    }
    const auto count = static_cast<double>(values.size());
    const double average = sum / count;
    return {values.front(), average, values.back(),
            std::sqrt(std::max(0.0, squares / count - average * average)),
            values[values.size() / 2]};
}

void print_summary(const target& to, const ping_command& command, const ping_sums& sums) {
    const auto received = sums.round_trips_us.size();
    const auto lost = sums.sent - received;
    const double lost_percent = sums.sent == 0 ? 0 : 100.0 * static_cast<double>(lost) / sums.sent;
    const auto times = summarise(sums.round_trips_us);
    if (command.json) {
        control::ping_output output;
        output.node = to.node_id;
        output.name = printable(to.name);
        output.ring = to.interface;
        output.volume = printable(to.volume);
        output.sent = sums.sent;
        output.received = received;
        output.lost_percent = lost_percent;
        output.rtt_us_min = times.min;
        output.rtt_us_avg = times.average;
        output.rtt_us_p50 = times.p50;
        output.rtt_us_max = times.max;
        output.rtt_us_mdev = times.deviation;
        output.rtt_us = sums.round_trips_us;
        print_output(output);
        return;
    }
    fmt::print("\n--- {} ping statistics ---\n{} sent, {} received, {:.0f}% lost\n", to.text(),
               sums.sent, received, lost_percent);
    if (received != 0) {
        fmt::print("round trip min/avg/max/mdev = {:.3f}/{:.3f}/{:.3f}/{:.3f} ms\n",
                   times.min / 1000, times.average / 1000, times.max / 1000,
                   times.deviation / 1000);
    }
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
    const auto to = find_target(status, command);
    // SIGINT interrupts the pause between pings and stops the loop, so that the summary is printed.
    catch_signals({SIGINT});
    if (!command.json) {
        fmt::print("PING {} over ring {} on {}\n", to.text(), to.interface, printable(to.volume));
    }
    ping_sums sums;
    while (!interrupted) {
        ping_once(client, to, command, sums);
        (void)std::fflush(stdout);
        if (command.count != 0 && sums.sent >= command.count) {
            break;
        }
        pause(command.interval_s);
    }
    print_summary(to, command, sums);
    return sums.round_trips_us.empty() ? exit_failed : exit_ok;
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
