// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/history/record_file.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <ctime>

#include "base/content_of.hpp"
#include "base/crc32c.hpp"
#include "diskhb/error.hpp"
#include "plugin/daemon/json_message.hpp"
#include "plugin/host/file.hpp"

namespace diskhb::history {
namespace {

constexpr unsigned record_version = 1;
constexpr const char* damaged_suffix = ".damaged";

struct record_head {
    unsigned version = 0;
    std::string boot{};
    std::int64_t boot_began_ms = 0;
    std::int64_t seen_ms = 0;
    std::int64_t dropped_until_ms = 0;
    std::size_t episodes = 0;
};
BOOST_DESCRIBE_STRUCT(record_head, (),
                      (version, boot, boot_began_ms, seen_ms, dropped_until_ms, episodes))

std::string checksum_of(std::string_view text) {
    return fmt::format("{:08x} ", crc32c_of(std::as_bytes(std::span(text))));
}

std::string checked_line(const control::json& value) {
    const auto text = control::json_text(value);
    return checksum_of(text) + text + "\n";
}

// No object if the line is damaged.
control::json read_checked_line(std::string_view line) {
    constexpr std::size_t checksum_bytes = 9;
    const auto text = line.substr(std::min(line.size(), checksum_bytes));
    return line.starts_with(checksum_of(text))
               ? daemon::parse_message(std::as_bytes(std::span(text)))
               : control::json();
}

kept_episode read_kept_episode(const control::json& line) {
    kept_episode kept;
    control::read_json(line, kept.episode);
    control::read_member(line, "reported", kept.reported);
    control::read_member(line, "this_boot", kept.is_of_this_boot);
    kept.episode = sound_episode(std::move(kept.episode));
    return kept;
}

std::string loss_text(const std::string& path, const std::string& fault) {
    return fmt::format("{} {}; earlier outages may be known only to the other nodes", path, fault);
}

// A reset between the creation of a new file and its renaming leaves it behind.
void remove_unfinished_records(const std::string& folder) {
    for (const auto& each : entries_of(folder, fmt::format(".{}.", record_file_name))) {
        (void)unlink(each.c_str());
    }
}

std::int64_t milliseconds_of(clockid_t clock) {
    timespec now{};
    (void)clock_gettime(clock, &now);
    return std::int64_t{now.tv_sec} * 1000 + now.tv_nsec / 1'000'000;
}

}  // namespace

control::json compact_json(const control::episode& episode) {
    auto object = control::as_json(episode);
    const auto defaults = control::as_json(control::episode());
    for (const auto& [name, value] : defaults.items()) {
        if (object[name] == value) {
            object.erase(name);
        }
    }
    return object;
}

std::string record_text(const kept_record& record) {
    auto text = checked_line(control::as_json(
        record_head{record_version, record.boot.id, record.boot.began_ms, record.seen_ms,
                    record.dropped_until_ms, record.episodes.size()}));
    for (const auto& kept : record.episodes) {
        auto line = compact_json(kept.episode);
        line["reported"] = kept.reported;
        line["this_boot"] = kept.is_of_this_boot;
        text += checked_line(line);
    }
    return text;
}

saved_record parse_record(std::string_view text, const std::string& path) {
    saved_record saved;
    record_head head;
    const bool has_head =
        control::read_json(read_checked_line(text.substr(0, text.find('\n'))), head) &&
        head.version != 0;
    if (head.version > record_version) {
        saved.keep_as = fmt::format(".v{}", head.version);
        saved.problem = fmt::format(
            "{0} was written by a later version of diskhb (format {1}, not {2}), so its outages "
            "are not shown; the next outage moves it to {0}{3}",
            path, head.version, record_version, saved.keep_as);
        return saved;
    }
    auto& record = saved.record;
    record = {{head.boot, sound_time(head.boot_began_ms)},
              sound_time(head.seen_ms),
              sound_time(head.dropped_until_ms)};
    bool has_bad_line = false;
    for (auto rest = text; !rest.empty() && record.episodes.size() < 2 * episodes_max;) {
        const auto line = read_checked_line(rest.substr(0, rest.find('\n')));
        rest.remove_prefix(std::min(rest.find('\n'), rest.size() - 1) + 1);
        if (!line.is_object()) {
            has_bad_line = true;
        } else if (line.contains("id")) {
            record.episodes.push_back(read_kept_episode(line));
        }
    }
    if (has_head && !has_bad_line && record.episodes.size() == head.episodes) {
        return saved;
    }
    const bool is_cut = has_head && (!has_bad_line || !text.ends_with('\n'));
    const auto count = has_head ? fmt::format("{} of its {}", record.episodes.size(), head.episodes)
                                : fmt::format("{} of its", record.episodes.size());
    saved.problem =
        loss_text(path, text.empty() ? "was empty"
                                     : fmt::format("was {}, and {} entries could be read",
                                                   is_cut ? "cut off" : "damaged", count));
    saved.keep_as = text.empty() ? "" : damaged_suffix;
    return saved;
}

saved_record load_record(const std::string& folder) {
    const auto path = folder + "/" + record_file_name;
    const auto file = host::read_state_file(folder, record_file_name, record_bytes_max);
    if (file.error != 0) {
        return file.error == ENOENT
                   ? saved_record()
                   : saved_record{{}, loss_text(path, file.problem), damaged_suffix};
    }
    auto saved = parse_record(file.content, path);
    if (file.is_cut && !saved.keep_as.starts_with(".v")) {
        saved.problem = loss_text(
            path, fmt::format("was larger than {} MiB, and only {} entries at its begin were read",
                              record_bytes_max >> 20, saved.record.episodes.size()));
        saved.keep_as = damaged_suffix;
    }
    return saved;
}

std::string save_record(const std::string& folder, const std::string& text,
                        const std::string& keep_as) {
    const auto path = folder + "/" + record_file_name;
    try {
        cli::make_folder(folder);
        remove_unfinished_records(folder);
        // The old file gives way only to a whole one, since it may hold the only copy of episodes.
        const auto fresh =
            keep_as.empty() ? path : fmt::format("{}/.{}.new", folder, record_file_name);
        cli::replace_entry(fresh, text, 0640);
        if (!keep_as.empty() &&
            ((rename(path.c_str(), (path + keep_as).c_str()) != 0 && errno != ENOENT) ||
             rename(fresh.c_str(), path.c_str()) != 0)) {
            const auto why = std::generic_category().message(errno);
            return fmt::format("{0}: cannot be moved to {0}{1}: {2}", path, keep_as, why);
        }
        return {};
    } catch (const setup_error& problem) {
        return problem.what();
    }
}

std::int64_t unix_time_ms() { return milliseconds_of(CLOCK_REALTIME); }

// Takes two readings, since a pause between the two clocks would look like a step.
std::int64_t boot_began_ms() {
    const auto read = [] {
        const auto now_ms = unix_time_ms();
        return now_ms - milliseconds_of(CLOCK_BOOTTIME);
    };
    const auto first_ms = read();
    return std::max(first_ms, read());
}

boot_facts this_boot() { return {first_line("/proc/sys/kernel/random/boot_id"), boot_began_ms()}; }

}  // namespace diskhb::history
