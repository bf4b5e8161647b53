// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/path_silence.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <charconv>
#include <filesystem>

#include "base/content_of.hpp"

namespace diskhb::cli {

namespace {

namespace fs = std::filesystem;

// A timeout in sysfs, in whole seconds. "off" and negative values mean that there is no timeout.
struct seconds_attribute {
    bool is_readable = false;
    std::optional<std::uint32_t> value;
};

seconds_attribute read_seconds(const fs::path& file) {
    const auto text = first_line(file);
    std::uint32_t value = 0;
    const char* const end = text.data() + text.size();
    const auto [rest, problem] = std::from_chars(text.data(), end, value);
    const bool is_number = problem == std::errc{} && rest == end;
    return {!text.empty(), is_number ? std::optional(value) : std::nullopt};
}

// The address in an NVMe controller's attribute, such as "traddr=10.1.0.5,trsvcid=4420".
std::string target_of(const std::string& attribute) {
    constexpr std::string_view key = "traddr=";
    const auto at = attribute.find(key);
    return at == std::string::npos
               ? std::string()
               : attribute.substr(at + key.size(), attribute.find(',', at) - at - key.size());
}

// A path without any wait yet.
volume::path_silence new_path(const fs::path& device, const std::string& transport,
                              const std::string& target) {
    return {device.filename(), transport, target, 0, true, "", false, std::nullopt};
}

// Adds a wait that follows the earlier ones, and lists it in made_of.
void add_wait(volume::path_silence& path, const char* name, const seconds_attribute& seconds,
              std::uint32_t times = 1) {
    path.made_of += path.made_of.empty() ? "" : " + ";
    path.made_of +=
        !seconds.is_readable
            ? fmt::format("{} not known", name)
            : fmt::format("{}{} {}", times == 1 ? "" : fmt::format("{} x ", times), name,
                          seconds.value ? fmt::format("{} s", *seconds.value) : "off");
    path.is_known &= seconds.is_readable;
    if (!seconds.value) {
        path.longest_ms.reset();
    } else if (path.longest_ms) {
        *path.longest_ms += std::uint64_t{times} * *seconds.value * 1000;
    }
}

// The nearest ancestor directory of `device` whose name starts with `beginning` ("session",
// "rport-"); empty if there is none.
fs::path above(const fs::path& device, const std::string& beginning) {
    for (auto folder = device.parent_path(); folder != folder.root_path();
         folder = folder.parent_path()) {
        if (folder.filename().string().starts_with(beginning)) {
            return folder;
        }
    }
    return {};
}

// The target is probed when its last reply is noop_out_interval old, and then has noop_out_timeout
// to reply. If it does not reply, the session has recovery_tmo to recover.
volume::path_silence of_iscsi(const fs::path& disk, const fs::path& session) {
    const auto connections = entries_of(session, "connection");
    const auto connection = connections.empty() ? session : connections.front();
    const auto timers = connection / "iscsi_connection" / connection.filename();
    auto found = new_path(disk, "iSCSI", first_line(timers / "persistent_address"));
    const auto interval = read_seconds(timers / "recv_tmo");
    const auto timeout = read_seconds(timers / "ping_tmo");
    add_wait(found, "noop_out_interval", interval);
    add_wait(found, "noop_out_timeout", timeout);
    add_wait(found, "recovery_tmo",
             read_seconds(session / "iscsi_session" / session.filename() / "recovery_tmo"));
    if (interval.value == 0U || timeout.value == 0U) {
        found.longest_ms.reset();  // limited only by the command timeout and the kernel's retries
    }
    return found;
}

// Without fast_io_fail_tmo, I/O to a lost port hangs until the port is removed.
volume::path_silence of_fc(const fs::path& disk, const fs::path& port) {
    auto found = new_path(disk, "FC", "");
    const auto timers = port / "fc_remote_ports" / port.filename();
    const auto fast = read_seconds(timers / "fast_io_fail_tmo");
    if (fast.is_readable && !fast.value) {
        add_wait(found, "dev_loss_tmo", read_seconds(timers / "dev_loss_tmo"));
    } else {
        add_wait(found, "fast_io_fail_tmo", fast);
    }
    return found;
}

// A keep-alive is sent within one keep-alive timeout, and must be answered within another.
// Linux 6.1 then lets it time out a second time before it uses another path. The block layer rounds
// each of the two timeouts up to a full second (tests/guests/run nvme).
std::optional<volume::path_silence> of_nvme(const fs::path& controller) {
    const auto transport = first_line(controller / "transport");
    // A disk of the subsystem has no transport.
    if (transport.empty() || transport == "pcie" || transport == "loop") {
        return std::nullopt;
    }
    auto found =
        new_path(controller, "NVMe/" + transport, target_of(first_line(controller / "address")));
    const auto keep_alive = read_seconds(controller / "kato");
    add_wait(found, "keep-alive-tmo", keep_alive, 3);
    add_wait(found, "timer rounding", {true, 2});
    if (keep_alive.value == 0U) {
        found.longest_ms.reset();
    }
    const auto fast = read_seconds(controller / "fast_io_fail_tmo");
    const auto last = fast.value ? fast : read_seconds(controller / "ctrl_loss_tmo");
    if (last.value && found.longest_ms) {
        found.last_path_ms = *found.longest_ms + std::uint64_t{*last.value} * 1000;
    }
    return found;
}

void add_nvme(const fs::path& disk, std::vector<volume::path_silence>& found) {
    // With native NVMe multipathing, the disk's sysfs directory is under that of its subsystem,
    // next to links to the controllers. Otherwise, it is under that of its only controller.
    const auto folder = disk.parent_path();
    const bool is_shared = folder.filename().string().starts_with("nvme-subsys");
    auto controllers = is_shared ? entries_of(folder, "nvme") : std::vector<fs::path>{folder};
    for (const auto& controller : controllers) {
        if (auto path = of_nvme(controller)) {
            path->is_shared = is_shared;
            found.push_back(std::move(*path));
        }
    }
}

void add_layers(const fs::path& link, std::vector<block_layer>& found, unsigned depth) {
    constexpr unsigned depth_max = 8;
    std::error_code error;
    auto disk = fs::canonical(link, error);
    if (error || depth > depth_max) {
        return;
    }
    if (fs::exists(disk / "partition", error)) {
        disk = disk.parent_path();
    }
    const auto slaves = entries_of(disk / "slaves");
    found.push_back({disk, slaves.empty()});
    for (const auto& slave : slaves) {
        add_layers(slave, found, depth + 1);
    }
}

}  // namespace

std::vector<block_layer> block_layers(const std::string& number, const std::string& sys_root) {
    std::vector<block_layer> found;
    if (!number.empty()) {
        add_layers(fs::path(sys_root) / "dev/block" / number, found, 0);
    }
    return found;
}

std::vector<volume::path_silence> path_silences(const std::string& number,
                                                const std::string& sys_root) {
    std::vector<volume::path_silence> found;
    for (const auto& [disk, is_lowest] : block_layers(number, sys_root)) {
        if (!is_lowest) {
            continue;
        }
        if (const auto session = above(disk, "session"); !session.empty()) {
            found.push_back(of_iscsi(disk, session));
        } else if (const auto port = above(disk, "rport-"); !port.empty()) {
            found.push_back(of_fc(disk, port));
        } else if (disk.filename().string().starts_with("nvme")) {
            add_nvme(disk, found);
        }
    }
    return found;
}

std::string device_number(const std::string& path) {
    struct stat facts{};
    return stat(path.c_str(), &facts) == 0 && S_ISBLK(facts.st_mode)
               ? fmt::format("{}:{}", major(facts.st_rdev), minor(facts.st_rdev))
               : std::string();
}

}  // namespace diskhb::cli
