// SPDX-License-Identifier: BSD-3-Clause
// Volumes of a simulated daemon and their changes, as in quorum_daemon.cpp.
#include <algorithm>

#include "machine.hpp"

namespace diskhb::quorum_sim {

using format::volume_set_phase;
using quorumd::has_volume;
using quorumd::volume_mask;

void machine::add_volume(unsigned index, unsigned place) {
    quorumd::disk_options options;
    options.index = index;
    options.path = "volume";
    options.cluster_name = cluster_name;
    options.node_id = index_ + 1;
    options.incarnation = daemon_->logic.block().incarnation;
    options.poll_interval = own_.times.interval / 2;
    options.reopen_interval = own_.times.interval;
    daemon_->volumes[index] = std::make_unique<volume_io>(place, options, daemon_->claims);
}

// Whether no set of the lease contains this volume any more.
bool machine::has_dropped(unsigned index) const {
    const quorumd::lease& logic = daemon_->logic;
    return !has_volume(logic.volumes_in_use() | logic.volumes().to_come(), index);
}

void machine::drop_volumes() {
    for (unsigned index = 0; daemon_ && index < daemon_->volumes.size(); ++index) {
        auto& volume = daemon_->volumes[index];
        if (volume && !volume->is_busy && has_dropped(index)) {
            volume.reset();
            daemon_->claims->release(index);
        }
    }
}

volume_mask machine::places_of(volume_mask indices) const {
    volume_mask places = 0;
    for (unsigned index = 0; index < daemon_->volumes.size(); ++index) {
        if (has_volume(indices, index) && daemon_->volumes[index]) {
            places |= volume_mask{1} << daemon_->volumes[index]->place;
        }
    }
    return places;
}

volume_file machine::volumes() const {
    if (!daemon_) {
        return {};
    }
    const quorumd::volume_agreement& agreement = daemon_->logic.volumes();
    return {places_of(agreement.in_force()), places_of(agreement.to_come())};
}

bool machine::is_changing() const {
    const volume_set_phase phase =
        daemon_ ? daemon_->logic.volumes().statement().phase : volume_set_phase::not_stated;
    return phase == volume_set_phase::joint || phase == volume_set_phase::leaving;
}

bool machine::takes_commands() const noexcept {
    return takes_part() && !daemon_->stops && !daemon_->main_hangs;
}

void machine::begin_change(volume_mask to_come, std::uint64_t now_ns) {
    if (!takes_commands() ||
        daemon_->logic.volumes().statement().phase != volume_set_phase::stable ||
        daemon_->logic.volumes().to_come() != 0 || volumes().in_force == to_come) {
        return;
    }
    volume_mask indices = 0;
    std::vector<unsigned> added;
    for (unsigned place = 0; place < ports_.size(); ++place) {
        if (!has_volume(to_come, place)) {
            continue;
        }
        auto& volumes = daemon_->volumes;
        const auto known = std::find_if(volumes.begin(), volumes.end(), [=](const auto& each) {
            return each && each->place == place;
        });
        unsigned index = static_cast<unsigned>(known - volumes.begin());
        if (known == volumes.end()) {
            index = 0;
            while (index < volumes.size() && volumes[index]) {
                ++index;
            }
            if (index == volumes.size()) {
                break;
            }
            add_volume(index, place);
            added.push_back(index);
        } else if (has_dropped(index)) {
            indices = 0;  // the daemon is still closing this volume
            break;
        }
        indices |= volume_mask{1} << index;
    }
    if (places_of(indices) != to_come) {
        for (const unsigned index : added) {
            daemon_->volumes[index].reset();
        }
        return;
    }
    trace("change is begun for", to_come);
    step(quorumd::change_was_begun{indices}, clock_.local(now_ns));
}

void machine::finish_change(std::uint64_t now_ns) {
    if (takes_commands()) {
        trace("change is finished", 0);
        step(quorumd::change_was_finished{}, clock_.local(now_ns));
    }
}

void machine::take_back_change(std::uint64_t now_ns) {
    if (takes_commands()) {
        trace("change is taken back", 0);
        step(quorumd::change_was_taken_back{}, clock_.local(now_ns));
    }
}

void machine::add_word(words& told) const {
    if (daemon_ && daemon_->is_registered && is_running()) {
        told[index_ + 1] = daemon_->logic.volumes().word();
    }
}

void machine::see_devices(const quorumd::slot_set& with_device, const words& told,
                          std::uint64_t now_ns) {
    if (with_device == with_device_ && told == told_) {
        return;
    }
    with_device_ = with_device;
    told_ = told;
    if (daemon_) {
        daemon_->devices_ns = clock_.local(now_ns) + random_.between(100'000, 20'000'000);
    }
}

// Reports to the lease which nodes have a live quorum device. Does nothing while the lease has not
// been told of the current ring, or our own device has not been announced.
void machine::tell_devices(std::uint64_t local_ns) {
    daemon_->devices_ns = never_ns;
    if (!daemon_->is_registered || daemon_->news || !daemon_->plan.is_announced()) {
        return;
    }
    daemon_->inbox.push_back(
        quorumd::votes_were_counted{corosync_.ring(), is_in_full_ring(), is_quorate_});
    if (own_.compares_volumes) {
        daemon_->inbox.push_back(
            quorumd::devices_were_counted{corosync_.ring(), with_device_, told_});
    }
    daemon_->wake_ns = local_ns;
}

// Reports to each node which members of its ring have a live device, as votequorum does, and what
// their daemons say. `live`: by node, whether its membership was told that its device is alive.
void exchange_devices(std::span<const std::unique_ptr<machine>> machines, std::vector<bool>& live,
                      std::uint64_t now_ns) {
    const auto is_heard = [](const machine& each) {
        return each.has_corosync() && each.has_token();
    };
    for (unsigned node = 0; node < machines.size(); ++node) {
        const machine& each = *machines[node];
        live[node] = is_heard(each) ? each.has_live_device() : live[node] && each.is_up();
    }
    for (const auto& each : machines) {
        if (!is_heard(*each)) {
            continue;
        }
        quorumd::slot_set with_device;
        machine::words told;
        for (format::slot_index other = 0; other < machines.size(); ++other) {
            if (each->members().test(other) && live[other]) {
                with_device.set(other);
                machines[other]->add_word(told);
            }
        }
        each->see_devices(with_device, told, now_ns);
    }
}

}  // namespace diskhb::quorum_sim
