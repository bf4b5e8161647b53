// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/volume/capture_file.hpp"

#include <fmt/format.h>
#include <sys/utsname.h>

#include <cerrno>
#include <cstring>

#include "diskhb/error.hpp"
#include "format/datagram_set.hpp"
#include "plugin/cli/volume/pcapng.hpp"
#include "plugin/host/file.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/slot_report.hpp"
#include "plugin/volume/volume_text.hpp"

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

}  // namespace

const char* clock_text(node_clock::source known_by) noexcept {
    switch (known_by) {
        case node_clock::source::host:
            return "host";
        case node_clock::source::observed:
            return "observed";
        case node_clock::source::unknown:
            break;
    }
    return "unknown";
}

capture_file::capture_file(const std::string& path, const std::string& volume,
                           const std::string& cluster)
    : path_(path) {
    refuse_storage(path == "-" ? "/dev/stdout" : path);
    file_ = path == "-" ? stdout : std::fopen(path.c_str(), "wbe");
    if (file_ == nullptr) {
        throw setup_error(errno == EACCES || errno == EPERM ? exit_permission : exit_failed,
                          fmt::format("cannot write {}: {}", printable(path), strerror(errno)));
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

void capture_file::write(const std::vector<std::byte>& bytes) {
    if (std::fwrite(bytes.data(), 1, bytes.size(), file_) != bytes.size()) {
        throw setup_error(exit_failed,
                          fmt::format("cannot write {}: {}", printable(path_), strerror(errno)));
    }
}

std::size_t capture_file::open_interface(const interface_facts& facts) {
    const char* const clocks[] = {
        "times since the node booted; its clock is unknown",
        "timestamps from the node's clock, estimated to within about one heartbeat",
        "timestamps from this host's clock"};
    write(pcapng::interface(printable(facts.name),
                            fmt::format("node {}, incarnation {}; {}", facts.node_id,
                                        incarnation_text(facts.incarnation),
                                        clocks[static_cast<std::size_t>(facts.clock.known_by)]),
                            format::max_payload_bytes));
    interfaces_.push_back({.facts = facts, .gaps = {}});
    return interfaces_.size() - 1;
}

void capture_file::add(std::size_t number, const captured_frame& frame) {
    auto& on = interfaces_[number];
    on.missing += frame.missing_before;
    on.unannounced += frame.is_announced ? 0 : 1;
    if (frame.missing_before > 0 && on.gaps.size() < gaps_listed) {
        on.gaps.emplace_back(frame.sequence - frame.missing_before, frame.missing_before);
    }
    if (frame.kind == format::frame_kind::set_datagram) {
        if (const auto set = format::datagram_set::decode(frame.payload)) {
            std::vector<std::byte> buffer(format::max_payload_bytes);
            for (std::size_t index = 0; index < set->size(); ++index) {
                add_packet(number, frame.submitted_ns, set->datagram(index, buffer),
                           comments_on(frame, index == 0));
            }
            return;
        }
    }
    if (frame.kind != format::frame_kind::datagram) {
        const bool is_echo = frame.kind == format::frame_kind::echo_request ||
                             frame.kind == format::frame_kind::echo_reply;
        ++(frame.kind == format::frame_kind::message ? on.messages
           : is_echo                                 ? on.echoes
                                                     : on.others);
        return;
    }
    add_packet(number, frame.submitted_ns, frame.payload, comments_on(frame, true));
}

void capture_file::add_packet(std::size_t number, std::uint64_t submitted_ns,
                              std::span<const std::byte> packet,
                              const std::vector<std::string>& comments) {
    auto& on = interfaces_[number];
    if (!is_ip(packet)) {
        ++on.not_ip;
        return;
    }
    const auto time_ns = submitted_ns + static_cast<std::uint64_t>(on.facts.clock.offset_ns);
    on.first_ns = on.packets == 0 ? time_ns : on.first_ns;
    on.last_ns = time_ns;
    ++on.packets;
    ++packets_;
    write(pcapng::packet(static_cast<std::uint32_t>(number), time_ns, packet, comments));
}

void capture_file::note_missing(std::size_t number, std::uint64_t frames) {
    interfaces_[number].missing += frames;
}

void capture_file::flush() { std::fflush(file_); }

void capture_file::finish() {
    for (std::size_t i = 0; i < interfaces_.size(); ++i) {
        const auto& one = interfaces_[i];
        write(pcapng::statistics(
            static_cast<std::uint32_t>(i), one.last_ns, one.packets, one.missing,
            one.missing == 0 ? std::string()
                             : fmt::format("diskhb: {} frames are missing", one.missing)));
    }
    const bool is_written = std::fflush(file_) == 0;
    const bool is_closed = file_ == stdout || std::fclose(std::exchange(file_, nullptr)) == 0;
    if (!is_written || !is_closed) {
        throw setup_error(exit_failed,
                          fmt::format("cannot write {}: {}", printable(path_), strerror(errno)));
    }
}

std::uint64_t capture_file::missing() const noexcept {
    std::uint64_t sum = 0;
    for (const auto& one : interfaces_) {
        sum += one.missing;
    }
    return sum;
}

std::vector<control::captured_interface> capture_file::output() const {
    std::vector<control::captured_interface> list;
    for (const auto& one : interfaces_) {
        auto& output = list.emplace_back();
        output.interface = printable(one.facts.name);
        output.node = one.facts.node_id;
        output.incarnation = incarnation_text(one.facts.incarnation);
        output.clock = clock_text(one.facts.clock.known_by);
        output.packets = one.packets;
        output.message_pieces = one.messages;
        output.echoes = one.echoes;
        output.other_kinds = one.others;
        output.not_ip = one.not_ip;
        output.unannounced = one.unannounced;
        output.missing = one.missing;
        if (one.packets > 0) {
            output.first_ns = control::wide_number{one.first_ns};
            output.last_ns = control::wide_number{one.last_ns};
        }
        for (const auto& [sequence, frames] : one.gaps) {
            output.gaps.push_back({sequence, frames});
        }
    }
    return list;
}

std::string capture_file::text() const {
    std::string all;
    for (const auto& one : interfaces_) {
        all += fmt::format("{}: {} packets", printable(one.facts.name), one.packets);
        if (one.packets > 0) {
            all += fmt::format(", {} to {}", time_of(one.first_ns), time_of(one.last_ns));
        }
        if (one.facts.clock.known_by == node_clock::source::unknown) {
            all += " (times since the node booted; see --here)";
        }
        if (one.missing > 0) {
            all += fmt::format("; {} frames MISSING", one.missing);
        }
        if (one.unannounced > 0) {
            all += fmt::format("; the node has not published the position of {} frames yet",
                               one.unannounced);
        }
        if (one.messages + one.echoes + one.not_ip > 0) {
            all += fmt::format("; not written: {} message fragments, {} echoes, {} non-IP frames",
                               one.messages, one.echoes, one.not_ip);
        }
        if (one.others > 0) {
            all += fmt::format("; {} frames of other kinds not written", one.others);
        }
        all += "\n";
    }
    return all;
}

}  // namespace diskhb::cli
