// SPDX-License-Identifier: BSD-3-Clause
// Handles requests to change the volumes of a running diskhb-quorumd. The steps of a change are in
// lease_change.cpp.
#include <fmt/format.h>
#include <spdlog/logger.h>

#include <string_view>
#include <utility>

#include "plugin/daemon/control_reply.hpp"
#include "plugin/quorumd/quorum_daemon.hpp"

namespace diskhb::quorumd {

using format::volume_set_phase;

namespace {

// Why this node cannot finish a change; empty if it can, or has: the command may be repeated.
std::string why_not_finish(const volume_agreement& agreement) {
    const format::volume_set& ours = agreement.statement();
    if (ours.phase == volume_set_phase::joint) {
        return {};
    }
    if (ours.phase == volume_set_phase::stable && agreement.to_come() != 0) {
        return "this node cannot use the new volumes yet; see diskhb quorum status, or take the "
               "change back";
    }
    if (ours.other == 0) {
        return "no volume change is in progress on this node";
    }
    if (agreement.leaving_towards() == volume_direction::to_old) {
        return "the change was taken back and cannot be finished; change the volumes again";
    }
    return {};
}

std::string why_not_take_back(const volume_agreement& agreement) {
    if (agreement.statement().phase == volume_set_phase::leaving &&
        agreement.leaving_towards() == volume_direction::to_new) {
        return "the change is being finished and cannot be taken back; when it is complete, "
               "change the volumes again";
    }
    return {};
}

}  // namespace

std::string quorum_daemon::handle_change(const quorum_request& request) {
    const volume_set_phase phase = lease_.volumes().statement().phase;
    std::string refusal;
    if (is_stopping_ || phase == volume_set_phase::not_stated || !is_registered_) {
        refusal = "diskhb-quorumd is still starting, or is stopping";
    } else if (request.step == change_step::begin) {
        refusal = begin_change(request.volumes);
    } else {
        const bool is_finish = request.step == change_step::finish;
        refusal = (is_finish ? why_not_finish : why_not_take_back)(lease_.volumes());
        if (!refusal.empty()) {
            std::vector<std::string> in_force;
            for (const auto& volume : snapshot().volumes) {
                if (std::string_view(volume.set) != "new") {
                    in_force.push_back(volume.path);
                }
            }
            refusal += fmt::format(" (in force: {})", fmt::join(in_force, ", "));
        } else {
            step(is_finish ? lease_input(change_was_finished{}) : change_was_taken_back{});
        }
    }
    return refusal.empty() ? quorum_status_reply(config_, lease_, snapshot())
                           : daemon::error_reply(refusal, exit_unsafe);
}

// Returns why the change cannot start; empty if it has started, now or earlier, or is not needed.
std::string quorum_daemon::begin_change(const std::vector<std::string>& paths) {
    const volume_agreement& agreement = lease_.volumes();
    const auto path_of = [this](unsigned index) {
        return disks_[index] == nullptr ? std::string() : disks_[index]->snapshot().path;
    };
    volume_mask mask = 0;
    std::vector<std::pair<unsigned, std::string>> added;
    for (const auto& path : paths) {
        unsigned index = 0;
        while (index < volumes_max && path_of(index) != path) {
            ++index;
        }
        if (index == volumes_max) {
            index = 0;
            while (disks_[index] != nullptr || has_volume(mask, index)) {
                if (++index == volumes_max) {
                    return fmt::format(
                        "too many volumes: at most {} can be in use at once, old and new ones "
                        "together",
                        volumes_max);
                }
            }
            added.emplace_back(index, path);
        }
        mask |= volume_mask{1} << index;
    }
    if (mask == agreement.to_come()) {
        return {};
    }
    if (agreement.to_come() != 0) {
        return "another volume change is in progress; finish it or take it back first";
    }
    if (mask == agreement.in_force()) {
        return {};
    }
    for (const auto& [index, path] : added) {
        start_disk(index, path);
    }
    log_.info("changing the volumes to {}", fmt::join(paths, ", "));
    step(change_was_begun{mask});
    return {};
}

// Closes the volumes that are neither in use nor part of the next set in a volume change.
void quorum_daemon::drop_disks() {
    for (unsigned index = 0; index < disks_.size(); ++index) {
        if (disks_[index] != nullptr && !has_volume(lease_.volumes_in_use(), index) &&
            !has_volume(lease_.volumes().to_come(), index) && is_registered_) {
            log_.info("{}: no longer used", disks_[index]->snapshot().path);
            disks_[index].reset();
            claims_->release(index);
            volume_slots_[index] = format::slot_map(0);
        }
    }
}

}  // namespace diskhb::quorumd
