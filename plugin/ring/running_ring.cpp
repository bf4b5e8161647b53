// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ring/running_ring.hpp"

#include <spdlog/logger.h>

#include <mutex>
#include <utility>

#include "base/clock.hpp"
#include "base/priority_mutex.hpp"
#include "format/features.hpp"
#include "plugin/daemon/message_ids.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/host/file.hpp"
#include "plugin/host/state_file.hpp"
#include "plugin/ring/datagram_topic.hpp"

namespace diskhb::ringd {

// Messages with an id; tests/admin/references copies these lines to doc/admin/messages.md.
// - interface_down (warning): the ring's interface was taken down, so the ring carries no packets:
//   `ip link set dhb0 up`
// - interface_up (info): the ring's interface is up again

namespace {

net::address_table addresses_of(const ring_config& config) {
    std::vector<net::address_table::entry> peers;
    for (const auto& peer : config.peers) {
        peers.push_back({peer.address, peer.node_id});
    }
    return {config.address, std::move(peers)};
}

node_options options_of(const ring_config& config, tunnel& packets,
                        running_ring::message_function on_message,
                        std::function<node_note()> note) {
    auto options = config.engine;
    options.note = std::move(note);
    options.on_datagram = [&packets](std::uint32_t from, std::span<const std::byte> payload) {
        packets.deliver(from, payload);
    };
    options.classify = [knet = config.knet](std::span<const std::byte> payload) {
        return net::role_of(payload, knet);
    };
    options.on_daemon_message = std::move(on_message);
    return options;
}

spdlog::level::level_enum level_of(log_level level) {
    switch (level) {
        case log_level::info:
            return spdlog::level::info;
        case log_level::warning:
            return spdlog::level::warn;
        case log_level::error:
            break;
    }
    return spdlog::level::err;
}

}  // namespace

struct running_ring::shared_note {
    priority_mutex lock;
    node_note note;
};

running_ring::running_ring(const ring_config& config, net::netlink& kernel,
                           message_function on_message, spdlog::logger& log)
    : config_(config),
      log_(log),
      interface_(config, kernel),
      note_(std::make_shared<shared_note>()),
      tunnel_(config.interface, interface_.fd(), addresses_of(config), config.knet),
      engine_(config.volume, options_of(config, tunnel_, on_message,
                                        [shared = note_] {
                                            const std::lock_guard guard(shared->lock);
                                            return shared->note;
                                        })),
      changes_(config) {
    report_ = interface_.check();
    tunnel_.set_foreign([this, on_message = std::move(on_message)](
                            std::uint32_t from, std::span<const std::byte> packet) {
        if (const auto topic = ring::topic_of_datagram(packet)) {
            on_message(from, *topic, packet);
            return true;
        }
        return other_traffic_ && other_traffic_(from, packet);
    });
}

void running_ring::start() {
    tunnel_.start(
        [this](std::uint32_t to, packet_type type, std::span<const std::byte> payload) {
            return engine_.submit(to, type, payload);
        },
        config_.engine.realtime_priority);
    engine_.start();
}

void running_ring::stop(std::chrono::milliseconds timeout) {
    engine_.stop(timeout);
    tunnel_.stop();
    interface_.release();
}

void running_ring::set_note(const node_note& note) noexcept {
    const std::lock_guard guard(note_->lock);
    note_->note = note;
}

ring_snapshot running_ring::snapshot() const {
    ring_snapshot now;
    now.config = &config_;
    now.engine = engine_.statistics();
    now.packets = tunnel_.statistics();
    now.interface_up = report_.up;
    if (!report_.errors.empty()) {
        now.interface_error = report_.errors.front();
    }
    now.qdisc = report_.qdisc;
    return now;
}

std::string running_ring::log_changes() {
    const auto now = engine_.statistics();
    are_merged_taken_ =
        format::usable_features(format::bit_of(format::node_feature::merged_packets),
                                voices_of(now)) != 0;
    const auto clock = std::chrono::nanoseconds(steady_ns());
    for (const auto& line : changes_.observe(now, clock)) {
        daemon::log_event(log_, level_of(line.level), line.text, line.message_id);
    }
    if (now.seal_key_id.value_or(0) != 0) {
        record_seal();
    }
    return summary(config_, now);
}

// On a thread, since the local disk may hang.
void running_ring::record_seal() {
    if (!std::exchange(has_seen_seal_, true)) {
        seal_problem_ = host::in_background("dhb-seal", [link = config_.link]() -> std::string {
            try {
                if (!daemon::has_seal_record(link)) {
                    cli::replace_entry(daemon::seal_record_path(link), "", 0644);
                }
                return {};
            } catch (const setup_error& problem) {
                return problem.what();
            }
        });
    }
    if (!seal_problem_.valid() ||
        seal_problem_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
        return;
    }
    if (const auto problem = seal_problem_.get();
        !problem.empty() && config_.engine.key.allows_unsealed) {
        log_.warn(
            "{}; so the next diskhbd accepts an unsealed volume, unless diskhb.toml has required = "
            "true under [seal]",
            problem);
    }
}

boost::system::error_code running_ring::take_nodes(const ring_config& fresh) {
    // Update the address table first: as soon as the engine knows a new node, a packet from that
    // node may arrive.
    tunnel_.set_addresses(addresses_of(fresh));
    const auto error = engine_.set_peers(fresh.engine.peers, fresh.engine.receive_from);
    if (error) {
        tunnel_.set_addresses(addresses_of(config_));
    }
    return error;
}

void running_ring::add_routes() { follow_interface(); }

void running_ring::check_interface() {
    follow_interface();
    for (const auto& repair : report_.repairs) {
        log_.warn("{}; repaired", repair);
    }
}

void running_ring::follow_interface() {
    auto found = interface_.check();
    if (!found.is_known) {
        report_.repairs = std::move(found.repairs);
        return;
    }
    const bool was_up = std::exchange(report_, std::move(found)).up;
    if (report_.errors.empty() && report_.up && !was_up) {
        daemon::log_event(log_, spdlog::level::info,
                          "interface " + config_.interface + " is up again",
                          daemon::message_id::interface_up);
    } else if (report_.errors.empty() && !report_.up && was_up) {
        daemon::log_event(
            log_, spdlog::level::warn,
            "interface " + config_.interface +
                " was taken down: the ring carries no traffic until you run 'ip link set " +
                config_.interface + " up'",
            daemon::message_id::interface_down);
    }
    std::set<std::string> errors;
    for (const auto& error : report_.errors) {
        if (!known_errors_.contains(error)) {
            log_.error("{}", error);
        }
        errors.insert(error);
    }
    known_errors_ = std::move(errors);
}

}  // namespace diskhb::ringd
