// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/commands/capture_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/utsname.h>

#include <cerrno>
#include <cstring>

#include "base/owned_fd.hpp"
#include "diskhb/error.hpp"
#include "format/datagram_set.hpp"
#include "plugin/host/file.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/commands/pcapng.hpp"
#include "plugin/volume/tools/volume_text.hpp"

namespace diskhb::cli {
namespace {

// Maximum number of gaps listed per interface; the number of missing frames includes all gaps.
constexpr std::size_t gaps_listed = 100;

std::string this_machine() {
    utsname name{};
    return uname(&name) == 0 ? std::string(name.machine) : std::string();
}

bool is_ip(std::span<const std::byte> packet) {
    const auto version = packet.empty() ? 0U : std::to_integer<unsigned>(packet.front()) >> 4;
    return (version == 4 && packet.size() >= 20) || (version == 6 && packet.size() >= 40);
}

std::vector<std::string> comments_on(const captured_frame& frame, bool is_first_packet) {
    std::vector<std::string> comments;
    if (frame.missing_before > 0 && is_first_packet) {
        comments.push_back(
            fmt::format("diskhb: {} frames before this one are missing", frame.missing_before));
    }
    if (!frame.is_announced) {
        comments.emplace_back("diskhb: written, but the node has not published its position yet");
    }
    return comments;
}

std::string time_of(std::uint64_t time_ns) {
    const auto text = time_text(time_ns / 1'000'000'000);
    return fmt::format("{}.{:09}Z", text.substr(0, text.size() - 1), time_ns % 1'000'000'000);
}

// The packets of a sealed volume are written decrypted. Null after an error, with errno.
std::FILE* open_privately(const std::string& path) {
    owned_fd file(open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    struct stat found{};
    if (!file || fstat(file.get(), &found) != 0 ||
        (S_ISREG(found.st_mode) &&
         (fchmod(file.get(), 0600) != 0 || ftruncate(file.get(), 0) != 0))) {
        return nullptr;
    }
    return fdopen(file.release(), "wb");
}

}  // namespace

capture_file::capture_file(const std::string& path, const std::string& volume,
                           const std::string& cluster)
    : path_(path) {
    refuse_storage(path == "-" ? "/dev/stdout" : path);
    file_ = path == "-" ? stdout : open_privately(path);
    if (file_ == nullptr) {
        fail(errno == EACCES || errno == EPERM ? exit_permission : exit_failed);
    }
    write(pcapng::section(
        this_machine(), "diskhb " DISKHB_VERSION,
        fmt::format("volume {} of cluster {}", printable(volume), printable(cluster))));
}

capture_file::~capture_file() {
    if (file_ != nullptr && file_ != stdout) {
        std::fclose(file_);
    }
}

void capture_file::fail(int exit_code) const {
    throw setup_error(exit_code,
                      fmt::format("cannot write {}: {}", printable(path_), strerror(errno)));
}

void capture_file::write(const std::vector<std::byte>& bytes) {
    if (std::fwrite(bytes.data(), 1, bytes.size(), file_) != bytes.size()) {
        fail(exit_failed);
    }
}

std::size_t capture_file::open_interface(const interface_facts& facts) {
    const std::pair<const char*, const char*> sources[] = {
        {"unknown", "times since the node booted; its clock is unknown"},
        {"observed", "timestamps from the node's clock, estimated to within about one heartbeat"},
        {"host", "timestamps from this host's clock"}};
    const auto [source, meaning] = sources[static_cast<std::size_t>(facts.clock.known_by)];
    auto& added = interfaces_.emplace_back();
    added.interface = printable(facts.name);
    added.node = facts.node_id;
    added.incarnation = incarnation_text(facts.incarnation);
    added.clock = source;
    clocks_.push_back(facts.clock);
    write(pcapng::interface(
        added.interface,
        fmt::format("node {}, incarnation {}; {}", added.node, added.incarnation, meaning),
        format::max_payload_bytes));
    return interfaces_.size() - 1;
}

void capture_file::add(std::size_t number, const captured_frame& frame) {
    auto& on = interfaces_[number];
    on.missing += frame.missing_before;
    on.unannounced += frame.is_announced ? 0 : 1;
    if (frame.missing_before > 0 && on.gaps.size() < gaps_listed) {
        on.gaps.push_back({frame.sequence - frame.missing_before, frame.missing_before});
    }
    if (frame.kind == format::frame_kind::set_datagram) {
        if (const auto set = format::datagram_set::decode(frame.payload)) {
            std::vector<std::byte> buffer(format::max_payload_bytes);
            for (std::size_t index = 0; index < set->size(); ++index) {
                add_packet(number, frame, set->datagram(index, buffer), index == 0);
            }
            return;
        }
    }
    using enum format::frame_kind;
    if (frame.kind == datagram) {
        add_packet(number, frame, frame.payload, true);
    } else {
        const bool is_echo = frame.kind == echo_request || frame.kind == echo_reply;
        ++(frame.kind == message ? on.message_pieces : is_echo ? on.echoes : on.other_kinds);
    }
}

void capture_file::add_packet(std::size_t number, const captured_frame& frame,
                              std::span<const std::byte> packet, bool is_first) {
    auto& on = interfaces_[number];
    if (!is_ip(packet)) {
        ++on.not_ip;
        return;
    }
    const auto time_ns = frame.submitted_ns + static_cast<std::uint64_t>(clocks_[number].offset_ns);
    on.last_ns = control::wide_number{time_ns};
    on.first_ns = on.first_ns ? on.first_ns : on.last_ns;
    ++on.packets;
    ++packets_;
    write(pcapng::packet(static_cast<std::uint32_t>(number), time_ns, packet,
                         comments_on(frame, is_first)));
}

void capture_file::finish() {
    for (std::size_t i = 0; i < interfaces_.size(); ++i) {
        const auto& one = interfaces_[i];
        write(pcapng::statistics(static_cast<std::uint32_t>(i),
                                 one.last_ns ? one.last_ns->value : 0, one.packets, one.missing,
                                 one.missing == 0
                                     ? std::string()
                                     : fmt::format("diskhb: {} frames are missing", one.missing)));
    }
    const bool is_written = std::fflush(file_) == 0;
    const bool is_closed = file_ == stdout || std::fclose(std::exchange(file_, nullptr)) == 0;
    if (!is_written || !is_closed) {
        fail(exit_failed);
    }
}

std::uint64_t capture_file::missing() const noexcept {
    std::uint64_t sum = 0;
    for (const auto& one : interfaces_) {
        sum += one.missing;
    }
    return sum;
}

std::string capture_file::text() const {
    std::string all;
    for (const auto& one : interfaces_) {
        all += fmt::format("{}: {} packets", one.interface, one.packets);
        if (one.packets > 0) {
            all += fmt::format(", {} to {}", time_of(one.first_ns->value),
                               time_of(one.last_ns->value));
        }
        if (one.clock == "unknown") {
            all += " (times since the node booted; see --here)";
        }
        if (one.missing > 0) {
            all += fmt::format("; {} frames MISSING", one.missing);
        }
        if (one.unannounced > 0) {
            all += fmt::format("; the node has not published the position of {} frames yet",
                               one.unannounced);
        }
        if (one.message_pieces + one.echoes + one.not_ip > 0) {
            all += fmt::format("; not written: {} message fragments, {} echoes, {} non-IP frames",
                               one.message_pieces, one.echoes, one.not_ip);
        }
        if (one.other_kinds > 0) {
            all += fmt::format("; {} frames of other kinds not written", one.other_kinds);
        }
        all += "\n";
    }
    return all;
}

}  // namespace diskhb::cli
