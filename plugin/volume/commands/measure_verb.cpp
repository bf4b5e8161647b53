// SPDX-License-Identifier: BSD-3-Clause
// diskhb measure: measures reads and writes of a volume, derives timers for knet and totem, and
// reports unsafe timers in the current corosync.conf. For a ring between two sites, the running
// diskhbd provides the replication lag.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <optional>

#include "device/same_place.hpp"
#include "diskhb/copy.hpp"
#include "diskhb/node.hpp"
#include "plugin/command/page_file.hpp"
#include "plugin/command/verb.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/config/host_list.hpp"
#include "plugin/control/volume_output.hpp"
#include "plugin/corosync/conf/iops_advice.hpp"
#include "plugin/corosync/conf/timer_advice.hpp"
#include "plugin/text/interrupt.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/commands/copy_lag.hpp"
#include "plugin/volume/commands/measure_page.hpp"
#include "plugin/volume/tools/volume_meter.hpp"

namespace diskhb::cli {
namespace {

struct measure_command {
    std::string path;
    std::string conf_path;  // empty: the default, if it exists
    std::string socket = control_socket_default;
    std::string report;  // empty: no page
    unsigned seconds = 10;
    unsigned link = 1;
    unsigned nodes = 0;  // 0: as many as corosync.conf lists, or as the volume has slots
    bool read_only = false;
    bool json = false;
};

struct diagnostics {
    volume_times volume;
    bool write_assumed = false;
    std::optional<copy_lag> copies;  // set if the ring has receive volumes
    unsigned nodes = 0;
    corosync::ring_times ring;
    corosync::timers advised;
    corosync::iops_needs iops;
    std::uint32_t iops_given = 0;
    std::string conf_path;  // empty: no file was checked
    std::vector<finding> warnings;
};

// A progress bar, shown on a terminal if the measurement is long. SIGINT ends the measurement
// early.
class progress_bar {
  public:
    explicit progress_bar(std::chrono::milliseconds all) : all_(all) { catch_signals({SIGINT}); }
    ~progress_bar() {
        if (shown_) {
            fmt::print(stderr, "\r{:60}\r", "");
        }
    }
    progress_bar(const progress_bar&) = delete;
    progress_bar& operator=(const progress_bar&) = delete;

    bool show(std::chrono::milliseconds passed) {
        constexpr std::chrono::seconds worth_it{2};
        constexpr int width = 40;
        if (on_terminal_ && all_ > worth_it) {
            const auto done = static_cast<int>(width * passed / all_);
            fmt::print(stderr, "\rmeasuring [{:<{}}] {:>3} s",
                       std::string(static_cast<std::size_t>(done), '#'), width,
                       (all_ - passed).count() / 1000 + 1);
            (void)std::fflush(stderr);
            shown_ = true;
        }
        return !interrupted;
    }

  private:
    const std::chrono::milliseconds all_;
    const bool on_terminal_ = isatty(STDERR_FILENO) == 1;
    bool shown_ = false;
};

// A measurement needs no diskhb.toml, so one that cannot be read counts as none.
const host_config& config_of_host() {
    static const auto config = [] {
        try {
            return read_host_config(daemon::config_path_default);
        } catch (const setup_error&) {
            return host_config();
        }
    }();
    return config;
}

std::optional<corosync::corosync_conf> read_conf(const measure_command& command) {
    if (!command.conf_path.empty()) {
        return corosync::read_corosync_conf(command.conf_path);
    }
    if (access(config_of_host().corosync_conf.c_str(), F_OK) != 0) {
        return std::nullopt;
    }
    return config::read_node_file(config_of_host().corosync_conf);
}

diagnostics gather(const measure_command& command) {
    const auto conf = read_conf(command);  // read first, to report errors before measuring
    diagnostics found;
    {
        progress_bar bar{std::chrono::seconds(command.seconds)};
        found.volume = measure_volume(
            {command.path, std::chrono::seconds(command.seconds), command.read_only,
             [&](auto passed) { return bar.show(passed); }, /*may_be_unformatted=*/true});
    }
    const auto listed = conf ? static_cast<unsigned>(conf->nodes.size()) : 0U;
    found.nodes = command.nodes != 0 ? command.nodes
                  : listed >= 2      ? listed
                                     : found.volume.volume.geometry.slots;
    // If writes were not measured, assume that they are slower than reads, as is usual.
    constexpr double write_to_read = 3;
    found.write_assumed = !found.volume.write;
    const auto& read = found.volume.read;
    const double factor = found.write_assumed ? write_to_read : 1;
    const auto& write = found.volume.write ? *found.volume.write : read;
    const auto poll_idle_us = static_cast<std::uint64_t>(
        std::chrono::microseconds(
            std::chrono::duration_cast<std::chrono::microseconds>(node_options().poll_idle))
            .count());
    const auto one_way = [&](double write_us, double read_us) {
        return corosync::one_way_us(static_cast<std::uint64_t>(factor * write_us),
                                    static_cast<std::uint64_t>(read_us), poll_idle_us);
    };
    found.ring = {one_way(write.p999_us, read.p999_us), one_way(write.max_us, read.max_us)};
    // The measured lag covers a round trip. Normally, one direction takes half of it; in the worst
    // case, one direction alone caused the maximum.
    found.copies = ask_copy_lag(command.socket, command.path);
    if (found.copies) {
        auto& ring = found.ring;
        ring.one_way_us_p999 = std::max(ring.one_way_us_p999, found.copies->us_p99 / 2);
        ring.one_way_us_max = std::max(ring.one_way_us_max, found.copies->us_max);
    }
    found.advised = corosync::advise_timers(found.ring, found.nodes);
    if (conf && access(corosync::proxmox_master_path, F_OK) == 0) {
        found.advised = corosync::within_watchdog(found.advised, found.nodes, conf->totem);
    }
    found.iops = corosync::iops_needed(found.nodes, conf && conf->has_our_device());
    found.iops_given = corosync::iops_given(read.p50_us, factor * write.p50_us);
    if (conf) {
        found.conf_path = conf->path;
        found.warnings = corosync::check_timers(*conf, command.link, found.ring, found.advised,
                                                config_of_host().links());
    }
    return found;
}

control::measured_times output_of(const io_times& times) {
    return {times.count, times.p50_us, times.p99_us, times.p999_us, times.max_us};
}

control::suggested_timers output_of(const corosync::timers& advised) {
    return {advised.token_ms,
            advised.token_retransmits_before_loss,
            advised.join_ms,
            {advised.network_ping_interval_ms, advised.network_ping_timeout_ms, advised.pong_count},
            {advised.ring_ping_interval_ms, advised.ring_ping_timeout_ms, advised.pong_count},
            advised.survived_stall_ms,
            advised.node_death_ms};
}

control::measure_output output_of(const measure_command& command, const diagnostics& found) {
    control::measure_output output;
    output.volume = printable(command.path);
    output.cluster_name = printable(found.volume.volume.cluster_name);
    output.nodes = found.nodes;
    output.read_us = output_of(found.volume.read);
    if (found.volume.write) {
        output.write_us = output_of(*found.volume.write);
    }
    output.write_assumed = found.write_assumed;
    if (const auto& copies = found.copies; copies) {
        output.copies = control::measured_copies{
            copies->ring, copies->nodes, copies->unheard, {copies->us_p99, copies->us_max}};
    }
    output.one_way_us = {found.ring.one_way_us_p999, found.ring.one_way_us_max};
    output.timers = output_of(found.advised);
    output.iops = {found.iops.spare, found.iops.on_ring, found.iops_given,
                   name_of(corosync::judge_iops(found.iops, found.iops_given))};
    if (!found.conf_path.empty()) {
        output.corosync_conf = printable(found.conf_path);
    }
    for (const auto& each : found.warnings) {
        const bool is_unsafe = each.how_bad == finding::severity::error;
        output.warnings.push_back(
            {is_unsafe ? "unsafe" : "advice", each.subject, each.value, each.text, each.fix});
    }
    return output;
}

void print_times(const diagnostics& found) {
    const auto line = [](const char* name, const io_times& times) {
        fmt::print("{:<16}{:>10.0f}{:>10.0f}{:>10.0f}{:>10.0f}{:>10}\n", name, times.p50_us,
                   times.p99_us, times.p999_us, times.max_us, times.count);
    };
    fmt::print("{:<16}{:>10}{:>10}{:>10}{:>10}{:>10}\n", "microseconds", "p50", "p99", "p99.9",
               "max", "count");
    line("read the table", found.volume.read);
    if (found.volume.write) {
        line("write a block", *found.volume.write);
    } else {
        fmt::print(
            "write a block   not measured: assumed to take as long as 3 reads\n                (to "
            "measure it, {}: only an unused block is written)\n",
            found.volume.volume.cluster_name.empty() ? "format the volume" : "omit --read-only");
    }
    if (found.copies) {
        fmt::print("to nodes {} and back through the copies: {:.1f} ms (p99), {:.1f} ms (max)\n",
                   fmt::join(found.copies->nodes, ", "),
                   static_cast<double>(found.copies->us_p99) / 1000,
                   static_cast<double>(found.copies->us_max) / 1000);
    }
    if (found.copies && !found.copies->unheard.empty()) {
        fmt::print("{}\n",
                   in_colour(colour::bad,
                             fmt::format("nodes {} have not acknowledged anything yet: the values "
                                         "below do not include the time to replicate to them",
                                         fmt::join(found.copies->unheard, ", "))));
    }
    fmt::print("one way over the idle ring: {:.1f} ms (p99.9), {:.1f} ms (max)\n",
               static_cast<double>(found.ring.one_way_us_p999) / 1000,
               static_cast<double>(found.ring.one_way_us_max) / 1000);
}

void print_timers(const measure_command& command, const diagnostics& found) {
    const auto& advised = found.advised;
    fmt::print("\n{}\n",
               in_colour(colour::bold, fmt::format("corosync.conf for {} nodes", found.nodes)));
    fmt::print("{}", advised_totem_text(output_of(advised), command.link));
    fmt::print(
        "On the ring alone, the cluster survives volume stalls of {:.1f} s; a dead node leaves "
        "the membership after {:.1f} s.\n",
        advised.survived_stall_ms / 1000.0, advised.node_death_ms / 1000.0);
}

void print_warnings(const measure_command& command, const diagnostics& found) {
    if (found.conf_path.empty()) {
        fmt::print("\nThere is no {}: use --corosync to check another file.\n",
                   corosync_path_default);
        return;
    }
    fmt::print("\n{}: {}\n", printable(found.conf_path),
               found.warnings.empty()
                   ? in_colour(colour::good, fmt::format("timers are safe with the ring on link {}",
                                                         command.link))
                   : fmt::format("problems found with the ring on link {}", command.link));
    for (const auto& each : found.warnings) {
        const bool unsafe = each.how_bad == finding::severity::error;
        fmt::print("  {} {}, {}: {}\n         fix: {}\n",
                   in_colour(unsafe ? colour::bad : colour::bold, unsafe ? "UNSAFE" : "advice"),
                   each.subject, printable(each.value), each.text, each.fix);
    }
}

int measure_and_print(const measure_command& command, measure_record& record) {
    const auto found = gather(command);
    record = {output_of(command, found), found.volume, std::chrono::seconds(command.seconds),
              command.link};
    if (command.json) {
        print_output(record.output);
        return exit_ok;
    }
    const auto& cluster = found.volume.volume.cluster_name;
    fmt::print("volume {}, {}\n\n", printable(command.path),
               cluster.empty()
                   ? "not formatted: only read, and thin storage may be faster now than later"
                   : "cluster " + in_colour(colour::bold, printable(cluster)));
    print_times(found);
    fmt::print("\n{}\n", corosync::iops_text(found.iops, found.iops_given));
    print_timers(command, found);
    print_warnings(command, found);
    return exit_ok;
}

int run_measure(measure_command command, bool has_link) {
    if (command.path.empty()) {
        const auto& config = config_of_host();
        if (config.shared_volumes().empty()) {
            throw setup_error(
                exit_usage,
                fmt::format("VOLUME is required: {} is missing or invalid, or names none",
                            config.path));
        }
        command.path = config.shared_volumes().front();
        command.link = has_link || config.rings.empty() ? command.link : config.rings.front().link;
    }
    if (!command.report.empty() && device::is_same_place(command.report, command.path)) {
        throw setup_error(exit_usage, fmt::format("--report {}: is the volume; name another file",
                                                  printable(command.report)));
    }
    measure_record record;
    record.output.volume = command.path;
    return run_with_page(
        command.report, [&] { return measure_and_print(command, record); },
        [&](const auto& origin, const auto& problem) {
            return measure_page(record, origin, problem);
        });
}

}  // namespace

verb add_measure(CLI::App& app) {
    auto options = std::make_shared<measure_command>();
    CLI::App* const command = app.add_subcommand(
        "measure",
        "Measure the latency of a volume and check the timers in corosync.conf against it");
    command->add_option("VOLUME", options->path,
                        "a block device or a file; default: the first in diskhb.toml");
    command->add_option("--seconds", options->seconds, "seconds to measure")
        ->check(CLI::Range(1, 3600))
        ->capture_default_str();
    command->add_flag("--read-only", options->read_only, "measure reads only, write nothing");
    command->add_option("--corosync", options->conf_path,
                        fmt::format("the file to check (default: {})", corosync_path_default));
    command->add_option("--link", options->link, "the ring's link number in corosync.conf")
        ->check(CLI::Range(0, 7))
        ->capture_default_str();
    command->add_option("--nodes", options->nodes, "number of nodes (default: as in corosync.conf)")
        ->check(CLI::Range(2, 128));
    command
        ->add_option("--socket", options->socket,
                     "the control socket of diskhbd, which knows the replication lag")
        ->capture_default_str();
    command->add_option("--report", options->report, "also write the result to this HTML file");
    command->add_flag("--json", options->json, "print JSON");
    return {command, [=] { return run_measure(*options, command->count("--link") != 0); }};
}

}  // namespace diskhb::cli
