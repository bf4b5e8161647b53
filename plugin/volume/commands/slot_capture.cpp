// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/commands/slot_capture.hpp"

#include <algorithm>
#include <utility>

#include "base/bytes.hpp"
#include "plugin/volume/tools/volume_text.hpp"

namespace diskhb::cli {
namespace {

// If a volume returns old data, the table block may refer to a batch that cannot be read yet. Skip
// the batch after this many failed reads.
constexpr unsigned failures_max = 50;

// The frames of a batch or a table block, up to the first damaged one.
std::vector<captured_frame> frames_in(std::span<const std::byte> area, std::uint64_t sequence) {
    std::vector<captured_frame> frames;
    for (format::frame_reader reader(area); !reader.at_end(); ++sequence) {
        const auto frame = reader.next();
        if (!frame) {
            break;
        }
        frames.push_back({sequence,
                          frame->submitted_ns,
                          frame->kind,
                          {frame->payload.begin(), frame->payload.end()}});
    }
    return frames;
}

// Frames of one incarnation, by sequence number.
using frame_map = std::map<std::uint64_t, captured_frame>;

void collect(std::span<const std::byte> area, std::uint64_t first_sequence, frame_map& into) {
    for (auto& frame : frames_in(area, first_sequence)) {
        const auto sequence = frame.sequence;
        into.try_emplace(sequence, std::move(frame));
    }
}

// A batch that may belong to any incarnation and lap.
struct any_batch {
    std::uint64_t incarnation = 0;
    format::batch_view view;
};
result<any_batch> batch_of_any_incarnation(std::span<const std::byte> rest, std::uint64_t offset,
                                           const format::superblock& volume,
                                           const format::sealer& sealer, format::slot_index slot) {
    const auto fields = format::unseal(rest, format::block_kind::batch);
    if (!fields) {
        return fields.error();
    }
    if ((fields->place & (volume.geometry.log_bytes - 1)) != offset) {
        return errc::misplaced;
    }
    const auto batch = format::decode_batch(
        rest, volume.geometry,
        {volume.volume_uuid, slot, fields->incarnation, fields->place, &sealer});
    if (!batch) {
        return batch.error();
    }
    return any_batch{fields->incarnation, *batch};
}

captured_incarnation finish(std::uint64_t incarnation, frame_map frames,
                            const std::optional<std::uint64_t>& end_sequence) {
    captured_incarnation one;
    one.incarnation = incarnation;
    std::optional<std::uint64_t> next;
    for (auto& [sequence, frame] : frames) {
        frame.missing_before = next ? sequence - *next : 0;
        frame.is_announced = !end_sequence || sequence < *end_sequence;
        one.missing += frame.missing_before;
        next = sequence + 1;
        one.frames.push_back(std::move(frame));
    }
    if (end_sequence && next && *next < *end_sequence) {
        one.missing += *end_sequence - *next;
    }
    return one;
}

}  // namespace

slot_capture capture_slot(std::span<const std::byte> table_block, std::span<const std::byte> ring,
                          const format::superblock& volume, format::slot_index slot) {
    slot_capture found;
    std::map<std::uint64_t, frame_map> incarnations;
    const format::sealer sealer(volume);
    const auto table = format::decode_table(table_block, volume.geometry, sealer, slot);
    std::optional<std::uint64_t> end_sequence;
    if (table) {
        found.header = *table;
        // Collect the table's inline frames before the log's: if a frame is in both, the table's
        // copy wins.
        collect(table->inline_frames, table->head_sequence, incarnations[table->incarnation]);
        end_sequence = table->head_sequence + table->inline_count;
    } else {
        found.table_error = table.error();
    }
    const auto block_bytes = volume.geometry.block_bytes;
    for (std::uint64_t offset = 0; offset < ring.size();) {
        const auto batch =
            batch_of_any_incarnation(ring.subspan(offset), offset, volume, sealer, slot);
        if (batch) {
            collect(batch->view.frames, batch->view.first_sequence,
                    incarnations[batch->incarnation]);
            offset += batch->view.length_bytes;
            continue;
        }
        if (batch.error() != errc::empty_block) {
            ++found.unreadable[volume::block_state_text(batch.error())];
        }
        offset += block_bytes;
    }
    for (auto& [incarnation, frames] : incarnations) {
        const bool is_latest = found.header && found.header->incarnation == incarnation;
        found.incarnations.push_back(
            finish(incarnation, std::move(frames), is_latest ? end_sequence : std::nullopt));
        found.incarnations.back().is_latest = is_latest;
    }
    // The volume does not record the order of incarnations. The node's clock reveals the order,
    // unless the node has rebooted between two of them.
    std::sort(found.incarnations.begin(), found.incarnations.end(),
              [](const auto& left, const auto& right) {
                  const auto last = [](const captured_incarnation& one) {
                      return one.frames.empty() ? 0 : one.frames.back().submitted_ns;
                  };
                  return left.is_latest != right.is_latest ? right.is_latest
                                                           : last(left) < last(right);
              });
    if (!found.header && !found.incarnations.empty()) {
        found.incarnations.back().is_latest = true;
    }
    return found;
}

std::optional<slot_follower::range> slot_follower::on_table(std::span<const std::byte> block) {
    const auto table = format::decode_table(block, volume_->geometry, sealer_, slot_);
    if (!table) {
        return std::nullopt;
    }
    const bool is_first = header_.incarnation == 0;
    const bool is_new_incarnation = table->incarnation != header_.incarnation;
    if (!is_new_incarnation && compare_wrapping(table->sequence, header_.sequence) <= 0) {
        return wanted();
    }
    header_ = *table;
    inline_frames_.assign(table->inline_frames.begin(), table->inline_frames.end());
    if (is_first) {
        position_ = header_.head;
        next_sequence_ = header_.head_sequence + table->inline_count;
        inline_frames_.clear();
    } else if (is_new_incarnation) {
        position_ = header_.tail;
        next_sequence_ = header_.tail_sequence;
        failures_ = 0;
    }
    if (header_.head - position_ > header_.head - header_.tail) {
        position_ = header_.tail;  // the frames before the tail no longer exist
        failures_ = 0;
    }
    return wanted();
}

std::optional<slot_follower::range> slot_follower::wanted() {
    if (header_.incarnation == 0) {
        return std::nullopt;
    }
    if (position_ == header_.head) {
        add_area(inline_frames_, header_.head_sequence);
        inline_frames_.clear();
        return std::nullopt;
    }
    const auto log_bytes = volume_->geometry.log_bytes;
    const auto to_end = log_bytes - (position_ & (log_bytes - 1));
    return range{position_, std::min(header_.head - position_, to_end)};
}

std::optional<slot_follower::range> slot_follower::on_ring(std::span<const std::byte> bytes) {
    while (!bytes.empty()) {
        const auto batch = format::decode_batch(
            bytes, volume_->geometry,
            {volume_->volume_uuid, slot_, header_.incarnation, position_, &sealer_});
        if (!batch) {
            if (++failures_ < failures_max) {
                return std::nullopt;
            }
            const auto block_bytes = volume_->geometry.block_bytes;
            position_ += block_bytes;
            bytes = bytes.subspan(std::min<std::size_t>(block_bytes, bytes.size()));
            continue;
        }
        failures_ = 0;
        add_area(batch->frames, batch->first_sequence);
        position_ += batch->advance_bytes;
        bytes = bytes.subspan(std::min<std::uint64_t>(batch->advance_bytes, bytes.size()));
    }
    return wanted();
}

void slot_follower::add_area(std::span<const std::byte> area, std::uint64_t first_sequence) {
    for (auto& frame : frames_in(area, first_sequence)) {
        if (compare_wrapping(frame.sequence, next_sequence_) >= 0) {
            frame.missing_before = frame.sequence - next_sequence_;
            missing_ += frame.missing_before;
            next_sequence_ = frame.sequence + 1;
            found_.push_back(std::move(frame));
        }
    }
}

std::vector<captured_frame> slot_follower::take() { return std::exchange(found_, {}); }

}  // namespace diskhb::cli
