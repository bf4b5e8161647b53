// SPDX-License-Identifier: BSD-3-Clause
// Startup of diskhb-quorumd: creates the control socket and opens the volumes.
#include <algorithm>
#include <boost/asio/post.hpp>

#include "plugin/daemon/process.hpp"
#include "plugin/quorumd/quorum_daemon.hpp"
#include "plugin/quorumd/volume_check.hpp"

namespace diskhb::quorumd {

namespace {

// Total time that startup waits for all volumes. A volume that hangs longer is opened later.
constexpr std::chrono::seconds open_timeout{5};
constexpr std::chrono::milliseconds open_check{50};

}  // namespace

std::unique_ptr<daemon::control_server> quorum_daemon::make_control() {
    return std::make_unique<daemon::control_server>(
        loop_, "diskhb-quorumd", config_.control_socket,
        [this](const std::string& line, const daemon::control_server::answer_function& answer) {
            handle_request(line, answer);
        });
}

void quorum_daemon::start_disk(std::size_t index, const std::string& path) {
    // The number distinguishes results for this volume from queued results for a
    // previous volume with the same index.
    const std::uint64_t number = ++disks_started_;
    disk_numbers_[index] = number;
    views_[index] = {};
    disks_[index] = std::make_unique<disk_thread>(
        disk_options_for(config_, path, index, incarnation_),
        std::make_unique<device::path_source>(path, device::path_source::access::read_write,
                                              device::backend::posix),
        [path] { return identify_device(path); }, claims_, clock_,
        [this, number](const disk_result& result) {
            boost::asio::post(loop_, [this, number, result] {
                if (disk_numbers_[result.index] == number && disks_[result.index] != nullptr) {
                    handle_disk(result);
                }
            });
        });
}

void quorum_daemon::open_volumes() {
    const auto paths = volume_paths(config_);
    for (std::size_t index = 0; index < paths.size(); ++index) {
        start_disk(index, paths[index]);
    }
    const auto deadline = std::chrono::steady_clock::now() + open_timeout;
    // With a kept grant, votequorum still counts the last vote, but not for long.
    const std::size_t needed = memory_.former() ? paths.size() / 2 + 1 : paths.size();
    const auto is_open = [](const auto& disk) {
        return disk != nullptr && disk->wait_opened(open_check);
    };
    while (static_cast<std::size_t>(std::ranges::count_if(disks_, is_open)) < needed &&
           std::chrono::steady_clock::now() < deadline) {
        // If the daemon had to wait for its configuration, it has already reported READY to
        // systemd, so the watchdog is active.
        daemon::notify_watchdog();
    }
    for (std::size_t index = 0; index < paths.size(); ++index) {
        const auto failure = disks_[index]->failure();
        if (failure && failure->is_lasting &&
            (!failure->lacks_slot || claims_->slot() == format::no_slot)) {
            throw setup_error(failure->exit_code, failure->text);
        }
    }
    for (std::size_t index = 0; index < disks_.size(); ++index) {
        watch_volume(index);
    }
}

}  // namespace diskhb::quorumd
