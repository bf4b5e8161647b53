// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/address_keeper.hpp"

#include <spdlog/logger.h>

#include <filesystem>
#include <utility>

#include "plugin/host/name_mark.hpp"
#include "plugin/net/address_manager.hpp"
#include "plugin/paths/policy/network_outlook.hpp"

namespace diskhb::pacemaker {
namespace {

// NetworkManager removes the addresses 6 s after the loss of the carrier.
constexpr std::chrono::seconds reload_timeout{4};
constexpr std::chrono::seconds reload_pause{5};

std::string drop_in_text(const std::set<std::string>& interfaces) {
    std::string text = "# diskhb-attributes(8) holds this file while it is safe.\n";
    for (const std::string& name : interfaces) {
        // The = keeps the name from being a pattern.
        text += fmt::format(
            "[device-diskhb-{0}]\nmatch-device=interface-name:={0}\nignore-carrier=yes\n", name);
    }
    return text;
}

}  // namespace

address_keeper::address_keeper(boost::asio::io_context& loop, spdlog::logger& log)
    : loop_(loop), log_(log) {
    std::error_code error;
    std::filesystem::remove(paths::kept_addresses_mark, error);
    if (std::filesystem::exists(net::network_manager_drop_in, error)) {
        write({});
    }
}

void address_keeper::step(const std::optional<paths::keepable_interfaces>& keepable,
                          const paths::cluster_guards& guards) {
    if (reload_ && reload_->is_over()) {
        end_reload();
    }
    const auto wanted =
        keepable ? paths::interfaces_to_keep(*keepable, guards, kept_) : std::set<std::string>();
    auto still_kept = kept_;
    std::erase_if(still_kept, [&](const std::string& name) { return !wanted.contains(name); });
    publish(std::move(still_kept));
    if (state_ == drop_in_state::loading || this_moment() < retry_at_) {
        return;
    }
    if (wanted != written_) {
        write(wanted);
    }
    if (state_ == drop_in_state::changed) {
        state_ = drop_in_state::loading;
        reload_.emplace(loop_, std::vector<std::string>{"nmcli", "general", "reload", "conf"},
                        reload_timeout);
    }
}

// An empty file stays until the reload, so that ExecStopPost knows that one is due.
void address_keeper::write(const std::set<std::string>& wanted) {
    if (const auto problem = cli::write_record(net::network_manager_drop_in, drop_in_text(wanted));
        !problem.empty()) {
        // A full /run can still lose a file.
        std::error_code error;
        if (std::filesystem::remove(net::network_manager_drop_in, error)) {
            publish({});
            written_.clear();
            state_ = drop_in_state::changed;
        }
        put_off(problem);
        return;
    }
    written_ = wanted;
    state_ = drop_in_state::changed;
}

void address_keeper::end_reload() {
    const auto problem = reload_->finish().problem;
    reload_.reset();
    state_ = problem.empty() ? drop_in_state::loaded : drop_in_state::changed;
    if (!problem.empty()) {
        put_off("nmcli general reload conf has failed: " + problem);
        return;
    }
    if (written_.empty()) {
        std::error_code error;
        std::filesystem::remove(net::network_manager_drop_in, error);
        log_.info("NetworkManager removes addresses with a lost carrier again");
    } else {
        log_.info("NetworkManager keeps the addresses of {} without a carrier",
                  fmt::join(written_, ", "));
    }
    publish(written_);
}

// The former mark must not outlast a write that fails.
void address_keeper::publish(std::set<std::string> kept) {
    if (kept == kept_) {
        return;
    }
    kept_ = std::move(kept);
    std::error_code error;
    if (kept_.empty() || !host::write_mark(paths::kept_addresses_mark, kept_).empty()) {
        std::filesystem::remove(paths::kept_addresses_mark, error);
    }
}

void address_keeper::put_off(const std::string& problem) {
    retry_at_ = this_moment() + reload_pause;
    if (std::exchange(problem_, problem) != problem) {
        log_.warn("cannot tell NetworkManager which addresses to keep, and will try again: {}",
                  problem);
    }
}

}  // namespace diskhb::pacemaker
