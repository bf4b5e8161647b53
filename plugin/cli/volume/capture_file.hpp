// SPDX-License-Identifier: BSD-3-Clause
// The pcapng file written by `diskhb capture`: one interface for each incarnation of a node, and
// statistics at the end. Not thread-safe.
#pragma once

#include <cstdio>
#include <string>
#include <vector>

#include "plugin/cli/volume/slot_capture.hpp"
#include "plugin/control/volume_output.hpp"

namespace diskhb::cli {

// The offset between the time of day and a node's clock, and how it was determined.
struct node_clock {
    enum class source { unknown, observed, host };
    source known_by = source::unknown;
    std::int64_t offset_ns = 0;  // time of day minus the node's clock; 0 if unknown
};
const char* clock_text(node_clock::source known_by) noexcept;

class capture_file {
  public:
    // `path`: "-" for stdout. Throws setup_error if the file cannot be written.
    capture_file(const std::string& path, const std::string& volume, const std::string& cluster);
    ~capture_file();
    capture_file(const capture_file&) = delete;
    capture_file& operator=(const capture_file&) = delete;

    struct interface_facts {
        std::uint32_t node_id = 0;
        std::string name;
        std::uint64_t incarnation = 0;
        node_clock clock;
    };
    // Returns the interface's number for add() and note_missing().
    std::size_t open_interface(const interface_facts& facts);
    // Writes the frame if it is an IP packet; otherwise only counts it.
    void add(std::size_t interface, const captured_frame& frame);
    // Counts missing frames that are not included in any frame's missing_before.
    void note_missing(std::size_t interface, std::uint64_t frames);
    void flush();
    // Writes the statistics and closes the file.
    void finish();

    std::uint64_t packets() const noexcept { return packets_; }
    std::uint64_t missing() const noexcept;
    std::vector<control::captured_interface> output() const;
    std::string text() const;  // the content of output() as text, one line per interface

  private:
    void add_packet(std::size_t number, std::uint64_t submitted_ns,
                    std::span<const std::byte> packet, const std::vector<std::string>& comments);

    struct interface {
        interface_facts facts;
        std::uint64_t packets = 0;
        std::uint64_t messages = 0;  // fragments of other programs' messages
        std::uint64_t echoes = 0;
        std::uint64_t others = 0;  // frames that are neither datagrams nor counted above
        std::uint64_t not_ip = 0;
        std::uint64_t missing = 0;
        std::uint64_t unannounced = 0;
        std::uint64_t first_ns = 0;  // time of day
        std::uint64_t last_ns = 0;
        // The gaps between frames: the first missing sequence number, and the number of missing
        // frames.
        std::vector<std::pair<std::uint64_t, std::uint64_t>> gaps;
    };
    void write(const std::vector<std::byte>& bytes);

    std::string path_;
    std::FILE* file_ = nullptr;
    std::vector<interface> interfaces_;
    std::uint64_t packets_ = 0;
};

}  // namespace diskhb::cli
