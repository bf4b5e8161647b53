// SPDX-License-Identifier: BSD-3-Clause
// diskhb format: creates a volume, after checking that the device is suitable and not in use.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstdio>
#include <ctime>
#include <filesystem>

#include "base/content_of.hpp"
#include "device/io_error.hpp"
#include "device/same_place.hpp"
#include "device/volume_format.hpp"
#include "format/format_1.hpp"
#include "plugin/command/verb.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/device_identity.hpp"
#include "plugin/volume/findings/placement_check.hpp"
#include "plugin/volume/tools/device_facts.hpp"
#include "plugin/volume/tools/key_maker.hpp"
#include "plugin/volume/tools/live_nodes.hpp"
#include "plugin/volume/tools/placement_reader.hpp"
#include "plugin/volume/tools/unknown_data.hpp"
#include "plugin/volume/tools/volume_access.hpp"
#include "plugin/volume/tools/volume_text.hpp"

namespace diskhb::cli {
namespace {

// How long a volume must go without writes before --force may overwrite it.
constexpr auto watch_time = std::chrono::seconds(2);

struct format_command {
    std::string path;
    std::string cluster;
    std::string copy_of;  // the original volume, if this one will contain a copy
    unsigned slots = 16;
    std::string ring_size;
    std::string key;  // a key file of the administrator's
    bool seal = false;
    bool force = false;
    bool upgrade = false;
    bool json = false;
};

[[noreturn]] void refuse_usage(const std::string& message) {
    throw setup_error(exit_usage, message);
}

void say(const std::string& path, const std::string& text) {
    fmt::print(stderr, "diskhb: {}\n", printable(path + ": " + text));
}

void check_cluster_name(const std::string& name) {
    if (name.empty()) {
        refuse_usage(
            "--cluster '': give the cluster_name from corosync.conf, or use --copy-of VOLUME");
    }
    if (name.size() > format::cluster_name_bytes_max ||
        !std::ranges::all_of(name, [](char each) { return each >= ' ' && each <= '~'; })) {
        refuse_usage(
            fmt::format("--cluster '{}': a name must have 1 to {} printable ASCII characters", name,
                        format::cluster_name_bytes_max));
    }
}

void check_ring_bytes(std::uint64_t bytes) {
    if (bytes < format::log_bytes_min || bytes > format::log_bytes_max) {
        refuse_usage(fmt::format("--ring-size {}: must be {} to {}", size_text(bytes),
                                 size_text(format::log_bytes_min),
                                 size_text(format::log_bytes_max)));
    }
    if (!std::has_single_bit(bytes)) {
        refuse_usage(fmt::format(
            "--ring-size {}: must be a power of two; the nearest are {} and {}", size_text(bytes),
            size_text(std::bit_floor(bytes)), size_text(std::bit_ceil(bytes))));
    }
}

std::uint32_t choose_block_bytes(const claim& claimed, const device::block_device& device,
                                 const std::string& path) {
    const auto sectors = sectors_of(claimed.fd());
    const std::uint32_t largest = std::max({format::block_bytes_min, device.block_bytes(),
                                            sectors.logical_bytes, sectors.physical_bytes});
    if (largest > format::block_bytes_max) {
        throw setup_error(exit_volume,
                          fmt::format("{}: its block size of {} exceeds the maximum of {}", path,
                                      size_text(largest), size_text(format::block_bytes_max)));
    }
    return std::bit_ceil(largest);
}

// If `wanted_ring_bytes` is 0, chooses the largest log that fits.
format::geometry choose_geometry(const std::string& path, std::uint32_t block_bytes,
                                 std::uint16_t slots, std::uint64_t wanted_ring_bytes,
                                 std::uint64_t device_bytes) {
    const std::uint64_t log_bytes =
        wanted_ring_bytes != 0 ? wanted_ring_bytes
                               : device::largest_ring_bytes(block_bytes, slots, device_bytes)
                                     .value_or(device::smallest_ring_bytes(block_bytes));
    if (log_bytes < device::smallest_ring_bytes(block_bytes)) {
        refuse_usage(fmt::format(
            "--ring-size {}: must be {} or more with blocks of {}", size_text(log_bytes),
            size_text(device::smallest_ring_bytes(block_bytes)), size_text(block_bytes)));
    }
    if (slots > format::slots_most(block_bytes)) {
        refuse_usage(fmt::format("--slots {}: must be at most {} with blocks of {}", slots,
                                 format::slots_most(block_bytes), size_text(block_bytes)));
    }
    const auto geometry = format::make_geometry(block_bytes, slots, log_bytes, device_bytes);
    if (!geometry) {
        throw setup_error(
            exit_volume,
            fmt::format("{}: too small: {} slots with rings of {} need {} bytes, but it has {}",
                        path, slots, size_text(log_bytes),
                        device::needed_bytes(block_bytes, slots, log_bytes), device_bytes));
    }
    return *geometry;
}

// Whether the error means that the volume has a format that this program cannot read. Nodes may
// still be using such a volume.
bool is_volume_of_another_program(const boost::system::error_code& error) {
    return error == errc::format_1 || error == errc::other_version || unknown_feature_bit(error);
}

// What --force would destroy: an earlier diskhb volume, file systems, partition tables.
std::string describe_content(const std::string& object, const std::string& path,
                             const device::superblock_pair& earlier) {
    std::string content = known_content(object, path);
    if (const auto& found = earlier.either()) {
        const auto volume = fmt::format("a diskhb volume of cluster {}", found->cluster_name);
        content = content.empty() ? volume : volume + " and " + content;
    } else if (found.error() == errc::format_1) {
        content += content.empty() ? "a diskhb volume of format 1, which --upgrade converts"
                                   : " over a diskhb volume of format 1";
    } else if (is_volume_of_another_program(found.error())) {
        content = fmt::format("a diskhb volume that this program cannot read ({})",
                              error_name(static_cast<errc>(found.error().value())));
    }
    return content;
}

// For a volume whose blocks cannot be read: it is sealed, or has another format.
void refuse_live_unknown_volume(const std::string& path, device::block_device& device,
                                std::uint64_t tables_end = 0) {
    say(path, "checking for 11 seconds that no node is using it");
    if (is_written_to(path, device, tables_end)) {
        throw setup_error(exit_in_use, fmt::format("{}: in use: a node is writing to it; stop "
                                                   "diskhbd and diskhb-quorumd on all nodes first",
                                                   path));
    }
}

void refuse_live_volume(const std::string& path, device::block_device& device,
                        const format::superblock& earlier) {
    if (device::check_superblock(earlier, device.size_bytes(), device.block_bytes(), "",
                                 device::volume_use::reading)) {
        return;  // no node can be using such a volume
    }
    if (earlier.is_sealed()) {
        refuse_live_unknown_volume(path, device, earlier.geometry.scratch_offset());
        return;
    }
    say(path, "checking for a few seconds that no node is using it");
    const auto alive = nodes_alive(path, device, earlier, watch_time);
    if (!alive.empty()) {
        throw setup_error(
            exit_in_use,
            fmt::format(
                "{}: in use by node {} of cluster {}; stop diskhbd and diskhb-quorumd there first",
                path, fmt::join(alive, ", "), earlier.cluster_name));
    }
}

void refuse_or_announce(const format_command& command, const std::string& content) {
    if (content.empty()) {
        return;
    }
    if (!command.force) {
        throw setup_error(exit_in_use,
                          fmt::format("{}: holds {}; --force destroys it", command.path, content));
    }
    say(command.path, "destroying " + content);
}

format::uuid random_uuid() {
    format::uuid random{};
    if (getrandom(random.data(), random.size(), 0) != static_cast<ssize_t>(random.size())) {
        throw setup_error(exit_failed, "cannot get random numbers from the kernel");
    }
    return random;
}

// A progress line that is updated in place, shown only if the work takes a while.
class progress_line {
  public:
    void show(std::uint64_t done_bytes, std::uint64_t all_bytes) {
        const auto now = std::chrono::steady_clock::now();
        if (now - start_ < std::chrono::seconds(2) || now - shown_ < std::chrono::seconds(1)) {
            return;
        }
        shown_ = now;
        fmt::print(stderr, "{}diskhb: {} % written and checked{}", on_terminal_ ? "\r" : "",
                   done_bytes * 100 / all_bytes, on_terminal_ ? "" : "\n");
        std::fflush(stderr);
    }
    ~progress_line() {
        if (on_terminal_ && shown_ != std::chrono::steady_clock::time_point()) {
            fmt::print(stderr, "\n");
        }
    }

  private:
    const std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
    std::chrono::steady_clock::time_point shown_{};
    bool on_terminal_ = isatty(STDERR_FILENO) == 1;
};

using volume_change = std::function<boost::system::error_code(const device::format_options&)>;

void write(const format_command& command, const claim& claimed, const volume_change& change) {
    progress_line line;
    device::format_options options;
    options.fill_rings = !claimed.is_block_device();
    options.flush = [&claimed] {
        return fsync(claimed.fd()) == 0
                   ? boost::system::error_code()
                   : boost::system::error_code(errno, boost::system::system_category());
    };
    options.progress = [&line](std::uint64_t done, std::uint64_t all) { line.show(done, all); };
    const auto error = change(options);
    if (error == errc::io_failed) {
        throw setup_error(exit_volume, fmt::format("{}: the data read back differs from the data "
                                                   "written; the device or its cache is faulty",
                                                   command.path));
    }
    if (error) {
        throw setup_error(exit_volume, fmt::format("{}: not {}: {}", command.path,
                                                   command.upgrade ? "upgraded" : "formatted",
                                                   device::describe_io_error(error)));
    }
}

// The current superblock of the volume named by --copy-of.
format::superblock read_original(const format_command& command) {
    if (device::is_same_place(command.path, command.copy_of)) {
        refuse_usage(command.path + ": is the same volume as --copy-of");
    }
    return open_for_reading(command.copy_of).superblock;
}

// Checks that the target is suitable for the unchanged superblock of the original: a copy has the
// same bytes at the same offsets.
void check_copy_fits(const format_command& command, const format::superblock& original,
                     std::uint32_t block_bytes, const device::block_device& device) {
    const auto& geometry = original.geometry;
    if (device.size_bytes() < geometry.volume_bytes) {
        throw setup_error(
            exit_volume,
            fmt::format("{}: too small for a copy of {}: it has {} bytes, {} are "
                        "needed",
                        command.path, command.copy_of, device.size_bytes(), geometry.volume_bytes));
    }
    if (block_bytes > geometry.block_bytes) {
        throw setup_error(exit_volume,
                          fmt::format("{0}: has blocks of {1}, but {2} has blocks of {3}: use a "
                                      "device with blocks of {3} or less",
                                      command.path, size_text(block_bytes), command.copy_of,
                                      size_text(geometry.block_bytes)));
    }
}

void report(const format_command& command, const format::superblock& made) {
    const auto& geometry = made.geometry;
    if (command.json) {
        control::format_output output;
        output.volume = printable(command.path);
        static_cast<control::superblock_output&>(output) = cli::output_of(made);
        print_output(output);
        return;
    }
    const auto layout =
        fmt::format("{} slots, rings of {}", geometry.slots, size_text(geometry.log_bytes));
    const auto text = command.upgrade ? fmt::format("has format {}: cluster {}, {}", made.version,
                                                    made.cluster_name, layout)
                      : !command.copy_of.empty()
                          ? fmt::format("ready to hold a copy of {}: cluster {}, {}",
                                        command.copy_of, made.cluster_name, layout)
                          : fmt::format("formatted for cluster {} with {}, blocks of {}",
                                        command.cluster, layout, size_text(geometry.block_bytes));
    fmt::print("{}{}\n", printable(command.path + ": " + text), made.is_sealed() ? "; sealed" : "");
}

// Whether the device is neither a partition nor a logical volume, and so has no name that tools
// show.
bool is_whole_disk(const claim& claimed) {
    struct stat facts{};
    if (!claimed.is_block_device() || fstat(claimed.fd(), &facts) != 0) {
        return false;
    }
    const auto folder =
        fmt::format("/sys/dev/block/{}:{}/", major(facts.st_rdev), minor(facts.st_rdev));
    const auto mapped = content_of(folder + "dm/uuid");
    return content_of(folder + "partition").empty() &&
           (mapped.empty() || mapped.starts_with("mpath-"));
}

// Creates a superblock from the command line, or returns that of the original volume for --copy-of.
format::superblock choose_superblock(const format_command& command, const claim& claimed,
                                     const device::block_device& device) {
    const std::uint32_t block_bytes = choose_block_bytes(claimed, device, command.path);
    if (!command.copy_of.empty()) {
        auto original = read_original(command);
        check_copy_fits(command, original, block_bytes, device);
        return original;
    }
    const std::uint64_t log_bytes =
        command.ring_size.empty() ? 0 : parse_size("--ring-size", command.ring_size);
    const auto geometry =
        choose_geometry(command.path, block_bytes, static_cast<std::uint16_t>(command.slots),
                        log_bytes, device.size_bytes());
    return device::make_superblock(command.cluster, geometry, random_uuid(),
                                   static_cast<std::uint64_t>(std::time(nullptr)));
}

void check_usage(const format_command& command) {
    if (!command.copy_of.empty()) {
        return;
    }
    check_cluster_name(command.cluster);
    if (command.slots < format::slots_min || command.slots > format::slots_max) {
        refuse_usage(fmt::format("--slots {}: must be {} to {}", command.slots, format::slots_min,
                                 format::slots_max));
    }
    if (!command.ring_size.empty()) {
        check_ring_bytes(parse_size("--ring-size", command.ring_size));
    }
}

// Rejects a DRBD or md device, because each node would use its own copy of the data. Accepts any
// device with --copy-of.
void refuse_unshared(const format_command& command) {
    const auto why = quorumd::identify_device(command.path).refusal;
    if (command.copy_of.empty() && !why.empty()) {
        throw setup_error(exit_volume, fmt::format("{}: {}", command.path, why));
    }
}

// The object that was claimed, even if its path now refers to a different one.
std::string path_of(const claim& claimed) { return fmt::format("/proc/self/fd/{}", claimed.fd()); }

// The superblock, if an upgrade has nothing to write.
std::optional<format::superblock> current_superblock(const std::string& path) {
    const auto device = device::path_source(path, device::path_source::access::read_only).open();
    if (!device) {
        return std::nullopt;
    }
    const auto found = device::read_superblocks(**device, io_timeout);
    const bool is_current = found.first && found.copy == *found.first &&
                            !device::check_superblock(*found.first, (*device)->size_bytes(),
                                                      (*device)->block_bytes(), "");
    return is_current ? std::optional(*found.first) : std::nullopt;
}

int run_upgrade(const format_command& command) {
    // Before the claim, which fails while a daemon holds the device.
    if (const auto current = current_superblock(command.path)) {
        report(command, *current);
        return exit_ok;
    }
    const claim claimed(command.path);
    const auto device = open_device(path_of(claimed), device::path_source::access::read_write);
    const auto found = device::read_superblocks(*device, io_timeout, format::decode_any_superblock);
    if (!found.best()) {
        throw volume_error(command.path, found.best().error());
    }
    const auto content = device::upgraded(*found.best());
    if (const auto error =
            device::check_superblock(content, device->size_bytes(), device->block_bytes(), "")) {
        throw volume_error(command.path, error);
    }
    if (found.first != content || found.copy != content) {
        // A partition table or a RAID signature may leave the start of a superblock in place.
        if (const auto other = known_content(path_of(claimed), command.path); !other.empty()) {
            throw setup_error(
                exit_in_use,
                fmt::format("{}: holds {} over an earlier volume; an upgrade would destroy that",
                            command.path, other));
        }
        refuse_live_unknown_volume(command.path, *device, content.geometry.scratch_offset());
        write(command, claimed,
              [&](const auto& options) { return device::upgrade_volume(*device, found, options); });
    }
    report(command, content);
    return exit_ok;
}

std::string authkey_here() {
    try {
        return volume::authkey_of(corosync::read_corosync_conf(corosync_path_default));
    } catch (const setup_error&) {
        return volume::authkey_of({});
    }
}

// For --seal: this node's key file, or the authkey from which that will be made.
std::string source_of_key() {
    auto source = volume::key_source(key_file_default, authkey_here());
    if (source.empty()) {
        throw setup_error(exit_config,
                          fmt::format("--seal: there is neither {} nor an authkey of Corosync; run "
                                      "corosync-keygen, or name a key of your own with --key",
                                      key_file_default));
    }
    return source;
}

int run_format(const format_command& command) {
    check_usage(command);
    const auto source = command.seal && command.key.empty() ? source_of_key() : command.key;
    const auto key = source.empty() ? nullptr : volume::key_to_seal_with(source, authkey_here());
    refuse_unshared(command);
    const claim claimed(command.path);
    const auto object = path_of(claimed);
    const auto device = open_device(object, device::path_source::access::read_write);
    auto superblock = choose_superblock(command, claimed, *device);
    if (key) {
        format::seal_superblock(superblock, key);
    }
    const auto earlier = device::read_superblocks(*device, io_timeout);
    auto content = describe_content(object, command.path, earlier);
    if (content.empty()) {
        content =
            unknown_data(command.path, *device, superblock.geometry, !claimed.is_block_device());
    }
    if (command.force && earlier.either()) {
        refuse_live_volume(command.path, *device, *earlier.either());
    } else if (command.force && is_volume_of_another_program(earlier.either().error())) {
        refuse_live_unknown_volume(command.path, *device);
    }
    refuse_or_announce(command, content);
    if (key && command.key.empty()) {
        volume::make_key_file(key_file_default, source);
    }
    write(command, claimed, [&](device::format_options options) {
        const auto any =
            device::read_superblocks(*device, io_timeout, format::decode_any_superblock);
        if (superblock.is_sealed() && any.either()) {
            options.erased = any.either()->geometry;
        }
        return device::write_volume(*device, superblock, options);
    });
    report(command, superblock);
    if (key && !command.json) {
        say(command.path, fmt::format("each node needs the key in {}, with the group diskhb and "
                                      "mode 640",
                                      key_file_default));
    }
    if (const auto obstacle = volume::obstacle_in(volume::placement_of(command.path))) {
        say(command.path, obstacle->line());
    }
    if (!command.json && is_whole_disk(claimed)) {
        say(command.path,
            "blkid shows nothing on this disk, so it looks unused; a partition labelled diskhb "
            "would not");
    }
    return exit_ok;
}

}  // namespace

verb add_format(CLI::App& app) {
    auto options = std::make_shared<format_command>();
    CLI::App* const command =
        app.add_subcommand("format", "Format a block device or a file as a diskhb volume");
    command
        ->add_option("VOLUME", options->path,
                     "the device, preferably by its /dev/disk/by-id name, or a file")
        ->required();
    auto* const cluster =
        command->add_option("--cluster", options->cluster, "cluster_name as in corosync.conf");
    auto* const slots = command
                            ->add_option("--slots", options->slots,
                                         "the number of nodes that the volume has room for")
                            ->capture_default_str();
    auto* const ring_size =
        command->add_option("--ring-size", options->ring_size,
                            "size of the log of each node, a power of two such as 4M");
    auto* const copy_of =
        command
            ->add_option("--copy-of", options->copy_of,
                         "format it as a replica of this volume, for diskhb-copyd to write to")
            ->excludes(cluster)
            ->excludes(slots)
            ->excludes(ring_size);
    auto* const seal = command
                           ->add_flag("--seal", options->seal,
                                      "encrypt and authenticate it with this node's key, which is "
                                      "made from Corosync's authkey")
                           ->excludes(copy_of);
    auto* const key =
        command->add_option("--key", options->key, "seal it with the key in this file")
            ->check([](const std::string& file) { return file.empty() ? "name a file" : ""; })
            ->excludes(copy_of);
    auto* const force =
        command->add_flag("--force", options->force, "overwrite whatever the device holds");
    command
        ->add_flag("--upgrade", options->upgrade,
                   "convert a volume of format 1; it keeps cluster, uuid and layout")
        ->excludes(cluster, slots, ring_size, copy_of, force, seal, key);
    command->add_flag("--json", options->json, "print the result as JSON");
    return {command,
            [options] { return options->upgrade ? run_upgrade(*options) : run_format(*options); }};
}

}  // namespace diskhb::cli
