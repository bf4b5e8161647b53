// SPDX-License-Identifier: BSD-3-Clause
// The pcapng file written by `diskhb capture`: one interface for each incarnation of a node, and
// statistics at the end. Not thread-safe.
#pragma once

#include <cstdio>
#include <string>
#include <vector>

#include "plugin/control/volume_output.hpp"
#include "plugin/volume/commands/slot_capture.hpp"

namespace diskhb::cli {

// The offset between the time of day and a node's clock, and how it was determined.
struct node_clock {
    enum class source { unknown, observed, host };
    source known_by = source::unknown;
    std::int64_t offset_ns = 0;  // time of day minus the node's clock; 0 if unknown
};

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
    void note_missing(std::size_t interface, std::uint64_t frames) {
        interfaces_[interface].missing += frames;
    }
    void flush() { std::fflush(file_); }
    // Writes the statistics and closes the file.
    void finish();

    std::uint64_t packets() const noexcept { return packets_; }
    std::uint64_t missing() const noexcept;
    const std::vector<control::captured_interface>& output() const { return interfaces_; }
    std::string text() const;  // the content of output() as text, one line per interface

  private:
    void add_packet(std::size_t number, const captured_frame& frame,
                    std::span<const std::byte> packet, bool is_first);
    void write(const std::vector<std::byte>& bytes);
    [[noreturn]] void fail(int exit_code) const;

    std::string path_;
    std::FILE* file_ = nullptr;
    std::vector<control::captured_interface> interfaces_;
    std::vector<node_clock> clocks_;  // of the interfaces
    std::uint64_t packets_ = 0;
};

}  // namespace diskhb::cli
