// SPDX-License-Identifier: BSD-3-Clause
// diskhb capture: writes the packets in a volume's logs as pcapng, whether or not daemons are
// running.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <set>
#include <thread>

#include "base/clock.hpp"
#include "plugin/command/verb.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/text/interrupt.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/commands/capture_file.hpp"
#include "plugin/volume/tools/volume_access.hpp"
#include "plugin/volume/tools/volume_text.hpp"

namespace diskhb::cli {
namespace {

using namespace std::chrono_literals;
using steady = std::chrono::steady_clock;

// How long to wait for a new beat from each node, which reveals the offset of its clock. With the
// default peer_timeout of 1 s, beats are at most 333 ms apart.
constexpr auto clock_watch_time = 400ms;
constexpr auto watch_interval = 2ms;
// Interval at which a live capture reads the node table; the same as that of an idle node.
constexpr auto live_interval = 10ms;

struct capture_command {
    std::string path;
    std::string output;
    std::vector<std::string> nodes;  // ids or names; empty: all
    std::vector<std::uint32_t> here;
    std::string corosync_conf;
    std::string key;
    bool live = false;
    bool json = false;
    std::uint64_t count = 0;  // 0: unlimited
    double duration_s = 0;    // 0: unlimited
};

std::int64_t clock_ns(clockid_t which) {
    timespec now{};
    clock_gettime(which, &now);
    return std::int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
}

// What to add to the time of an engine on this host to get the time of day.
std::int64_t host_offset_ns() {
    return clock_ns(CLOCK_REALTIME) - static_cast<std::int64_t>(system_clock().now_ns());
}

class capture {
  public:
    explicit capture(const capture_command& command)
        : command_(command),
          volume_(open_with_key(command.path, optional_key(command.key))),
          tables_(command.path, *volume_.device, geometry().table_bytes()),
          rings_(command.path, *volume_.device, geometry().log_bytes) {
        read_names();
        choose_slots();
    }

    int run() {
        read_clocks();
        capture_file file(command_.output, command_.path, volume_.superblock.cluster_name);
        if (command_.live) {
            follow(file);
        } else {
            snapshot(file);
        }
        file.finish();
        report(file);
        return file.missing() == 0 && problems_.empty() ? exit_ok : exit_failed;
    }

  private:
    const format::geometry& geometry() const { return volume_.superblock.geometry; }
    std::span<const std::byte> read_table() {
        return tables_.read(geometry().table_offset(), geometry().table_bytes());
    }
    std::span<const std::byte> block_of(std::span<const std::byte> table,
                                        format::slot_index slot) const {
        return table.subspan(std::size_t{slot} * geometry().block_bytes, geometry().block_bytes);
    }

    void read_names();
    void choose_slots();
    void read_clocks();
    void snapshot(capture_file& file);
    void follow(capture_file& file);
    bool follow_slot(capture_file& file, slot_follower& follower, format::slot_index slot,
                     std::span<const std::byte> table);
    bool is_over(const capture_file& file, steady::time_point begin) const;
    void report(const capture_file& file) const;
    std::string name_of(format::slot_index slot) const {
        const auto found = names_.find(owners_.node_of(slot));
        return found == names_.end() ? fmt::format("node{}", owners_.node_of(slot)) : found->second;
    }
    // Only one incarnation of a node gets its plain name.
    std::size_t open_interface(capture_file& file, format::slot_index slot,
                               std::uint64_t incarnation, bool is_plain) {
        const auto suffix = is_plain ? "" : "/" + incarnation_text(incarnation).substr(0, 8);
        return file.open_interface(
            {owners_.node_of(slot), name_of(slot) + suffix, incarnation, clocks_[slot]});
    }

    const capture_command& command_;
    device::opened_volume volume_;
    volume_io tables_;
    volume_io rings_;
    std::map<std::uint32_t, std::string> names_;  // by node id
    std::set<std::uint32_t> here_;                // nodes that use this host's clock
    format::slot_map owners_;
    std::vector<format::slot_index> slots_;
    std::map<format::slot_index, node_clock> clocks_;
    // For each slot, the number of the interface in the capture file that represents the node's
    // current incarnation.
    std::map<format::slot_index, std::size_t> live_interfaces_;
    std::vector<control::capture_problem> problems_;
    std::string problems_text_;
};

// Reads the names of the nodes. Ignores the default corosync.conf if it is missing, invalid or from
// another cluster. A file named on the command line must be valid.
void capture::read_names() {
    here_.insert(command_.here.begin(), command_.here.end());
    const bool is_asked = !command_.corosync_conf.empty();
    try {
        const auto conf =
            corosync::read_corosync_conf(is_asked ? command_.corosync_conf : corosync_path_default);
        if (conf.totem.cluster_name != volume_.superblock.cluster_name) {
            if (is_asked) {
                throw setup_error(
                    exit_cluster,
                    fmt::format("{} is for cluster {}, but the volume belongs to cluster {}",
                                command_.corosync_conf, conf.totem.cluster_name,
                                printable(volume_.superblock.cluster_name)));
            }
            return;
        }
        for (const auto& node : conf.nodes) {
            if (!node.name.empty()) {
                names_[node.node_id] = printable(node.name);
            }
        }
        const auto* const local = corosync::find_local_node(conf, corosync::read_host_identity());
        if (local != nullptr && here_.empty()) {
            here_.insert(local->node_id);
        }
    } catch (const setup_error&) {
        if (is_asked) {
            throw;
        }
    }
}

void capture::choose_slots() {
    owners_ = format::slot_map(geometry().slots);
    owners_.note_table(read_table(), format::block_kind::table, geometry(),
                       format::sealer(volume_.superblock));
    for (const auto& wanted : command_.nodes) {
        slots_.push_back(owners_.slot_of(node_named(wanted, names_)));
        if (slots_.back() == format::no_slot) {
            throw setup_error(exit_usage,
                              fmt::format("--node {}: neither a node name in corosync.conf nor the "
                                          "id of a node with a slot on {}",
                                          printable(wanted), command_.path));
        }
    }
    if (command_.nodes.empty()) {
        for (format::slot_index slot = 0; slot < geometry().slots; ++slot) {
            slots_.push_back(slot);
        }
    }
}

// Determines the nodes' clock offsets from new beats: a block that appears in a read was encoded
// after the previous read.
void capture::read_clocks() {
    std::map<format::slot_index, std::uint64_t> beats;
    bool has_others = false;
    const auto end = steady::now() + clock_watch_time;
    bool is_first = true;
    do {
        const auto before = clock_ns(CLOCK_REALTIME);
        const auto table = read_table();
        for (const auto slot : slots_) {
            const auto decoded = format::decode_table(block_of(table, slot), geometry(),
                                                      format::sealer(volume_.superblock), slot);
            if (!decoded) {
                continue;
            }
            if (here_.contains(owners_.node_of(slot))) {
                clocks_[slot] = {node_clock::source::host, host_offset_ns()};
            } else if (is_first) {
                beats[slot] = decoded->sequence;
                has_others = true;
            } else if (beats[slot] != decoded->sequence) {
                const auto offset = before - static_cast<std::int64_t>(decoded->clock_ns);
                auto& known = clocks_[slot];
                // The shortest delay between writing and reading gives the most accurate offset.
                known.offset_ns = known.known_by == node_clock::source::unknown
                                      ? offset
                                      : std::min(known.offset_ns, offset);
                known.known_by = node_clock::source::observed;
                beats[slot] = decoded->sequence;
            }
        }
        is_first = false;
        std::this_thread::sleep_for(watch_interval);
    } while (has_others && steady::now() < end && !interrupted);
}

void capture::snapshot(capture_file& file) {
    struct found {
        std::uint64_t time_ns;
        std::size_t interface;
        captured_frame frame;
    };
    std::vector<found> all;
    const auto table = read_table();
    const std::vector<std::byte> kept_table(table.begin(), table.end());
    for (const auto slot : slots_) {
        const auto block = block_of(kept_table, slot);
        if (command_.nodes.empty() && format::peek_stamp(block) == format::block_stamp()) {
            continue;  // unused slot: skip its log, which may be large
        }
        const auto& clock = clocks_[slot];
        auto captured =
            capture_slot(block, rings_.read(geometry().log_offset(slot), geometry().log_bytes),
                         volume_.superblock, slot);
        if (captured.table_error && captured.table_error != errc::empty_block) {
            problems_.push_back(
                {owners_.node_of(slot), volume::block_state_text(captured.table_error)});
            problems_text_ += fmt::format("{}: its table block is {}\n", name_of(slot),
                                          volume::block_state_text(captured.table_error));
        }
        for (auto& one : captured.incarnations) {
            const auto number = open_interface(file, slot, one.incarnation, one.is_latest);
            std::uint64_t reported = 0;
            for (auto& frame : one.frames) {
                reported += frame.missing_before;
                const auto time_ns =
                    frame.submitted_ns + static_cast<std::uint64_t>(clock.offset_ns);
                all.push_back({time_ns, number, std::move(frame)});
            }
            file.note_missing(number, one.missing - reported);
        }
    }
    std::stable_sort(all.begin(), all.end(), [](const found& left, const found& right) {
        return left.time_ns < right.time_ns;
    });
    const auto first =
        command_.count == 0 ? 0 : all.size() - std::min<std::size_t>(all.size(), command_.count);
    for (auto i = first; i < all.size(); ++i) {
        file.add(all[i].interface, all[i].frame);
    }
}

bool capture::is_over(const capture_file& file, steady::time_point begin) const {
    const std::chrono::duration<double> passed = steady::now() - begin;
    return interrupted || (command_.count != 0 && file.packets() >= command_.count) ||
           (command_.duration_s > 0 && passed.count() >= command_.duration_s);
}

bool capture::follow_slot(capture_file& file, slot_follower& follower, format::slot_index slot,
                          std::span<const std::byte> table) {
    const auto before = follower.incarnation();
    auto range = follower.on_table(block_of(table, slot));
    while (range) {
        range = follower.on_ring(
            rings_.read(geometry().log_offset(slot, range->position), range->bytes));
    }
    if (follower.incarnation() == 0 || follower.incarnation() == format::reservation_incarnation) {
        return true;
    }
    if (follower.incarnation() != before) {
        owners_.note(slot, format::owner_in(block_of(table, slot), format::block_kind::table,
                                            geometry(), format::sealer(volume_.superblock), slot));
        live_interfaces_[slot] = open_interface(file, slot, follower.incarnation(), before == 0);
    }
    for (const auto& frame : follower.take()) {
        file.add(live_interfaces_[slot], frame);
        if (command_.count != 0 && file.packets() >= command_.count) {
            return false;
        }
    }
    return true;
}

void capture::follow(capture_file& file) {
    std::vector<slot_follower> followers;
    for (const auto slot : slots_) {
        followers.emplace_back(volume_.superblock, slot);
    }
    const auto begin = steady::now();
    bool is_first = true;
    while (!is_over(file, begin)) {
        const auto table = read_table();
        for (std::size_t i = 0; i < slots_.size(); ++i) {
            if (!follow_slot(file, followers[i], slots_[i], table)) {
                break;
            }
        }
        file.flush();
        if (is_first) {
            fmt::print(stderr, "diskhb: capturing; press Ctrl-C to stop\n");
            is_first = false;
        }
        std::this_thread::sleep_for(live_interval);
    }
}

void capture::report(const capture_file& file) const {
    if (command_.json) {
        control::capture_output output;
        output.volume = printable(command_.path);
        output.cluster = printable(volume_.superblock.cluster_name);
        output.file = printable(command_.output);
        output.packets = file.packets();
        output.missing = file.missing();
        output.interfaces = file.output();
        output.problems = problems_;
        print_output(output);
        return;
    }
    // If the packets go to stdout, print the summary to stderr.
    std::FILE* const where = command_.output == "-" ? stderr : stdout;
    fmt::print(where, "{}{}{} packets in {}{}\n", file.text(), problems_text_, file.packets(),
               printable(command_.output),
               file.missing() == 0 ? std::string()
                                   : fmt::format("; {} frames are missing", file.missing()));
}

int run_capture(const capture_command& command) {
    if (command.json && command.output == "-") {
        throw setup_error(exit_usage,
                          "--json and --write - both use stdout: write the packets to a file");
    }
    if (command.output == "-" && isatty(STDOUT_FILENO) != 0) {
        throw setup_error(exit_usage, "--write -: stdout is a terminal: use a file or a pipe");
    }
    catch_signals({SIGINT, SIGTERM});
    return capture(command).run();
}

}  // namespace

verb add_capture(CLI::App& app) {
    auto options = std::make_shared<capture_command>();
    CLI::App* const command = app.add_subcommand(
        "capture", "Capture the packets in the rings as pcapng; needs no daemon");
    command->add_option("VOLUME", options->path, "a block device or a file")->required();
    command->add_option("-w,--write", options->output, "the output file, for Wireshark; -: stdout")
        ->required();
    command->add_option("--node", options->nodes,
                        "only frames written by this node (id or name); may be repeated");
    command->add_flag("--live", options->live, "capture new packets until Ctrl-C");
    command
        ->add_option("-c,--count", options->count,
                     "only the last COUNT frames; with --live: stop after COUNT packets")
        ->check(above_zero);
    command->add_option("--duration", options->duration_s, "with --live: stop after SECONDS")
        ->check(above_zero);
    command
        ->add_option("--here", options->here,
                     "id of a node whose diskhbd has run on this host since the last boot; the "
                     "timestamps of its packets are then exact")
        ->check(above_zero);
    command->add_option(
        "--corosync-conf", options->corosync_conf,
        fmt::format("file to read the node names from (default: {})", corosync_path_default));
    add_key_option(*command, options->key);
    command->add_flag("--json", options->json, "print a summary as JSON");
    return {command, [options] { return run_capture(*options); }};
}

}  // namespace diskhb::cli
