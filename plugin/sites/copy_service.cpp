// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sites/copy_service.hpp"

#include <fmt/format.h>
#include <spdlog/logger.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/clock.hpp"
#include "control/copy_status.hpp"
#include "plugin/daemon/control_call.hpp"
#include "plugin/daemon/control_reply.hpp"
#include "plugin/daemon/main_loop.hpp"

namespace diskhb::ringd {

namespace asio = boost::asio;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

namespace {

constexpr milliseconds run_look_interval{5};
constexpr milliseconds copyd_interval{1000};
constexpr milliseconds copyd_timeout{2000};
constexpr milliseconds repeat_interval{300};  // retry interval for unanswered requests
constexpr unsigned datagrams_most = 16;

bool copies_on_request(const ring_config& ring) noexcept {
    return ring.roles.copy.mode == copy_mode::command || ring.roles.copy.mode == copy_mode::builtin;
}

std::string cannot_copy_text(const ring_config& ring) {
    return ring.roles.copy.mode == copy_mode::storage
               ? fmt::format(
                     "ring {}: copy = \"storage\": the storage copies the volume itself; diskhb "
                     "cannot trigger a copy",
                     ring.interface)
               : fmt::format("ring {}: all nodes share one volume, so nothing is copied",
                             ring.interface);
}

}  // namespace

// A pending request to another node. The handler of its timer holds a reference, which keeps the
// object alive.
class copy_service::errand : public std::enable_shared_from_this<errand> {
  public:
    errand(copy_service& service, copied_ring& ring, const control::control_request& request,
           daemon::control_server::answer_function answer)
        : service_(service),
          ring_(ring),
          wait_(request.wait),
          timeout_(request.timeout),
          timer_(service.loop_),
          answer_(std::move(answer)) {
        message_.cluster_name = service.config_.cluster_name;
        message_.from = service.config_.node_id;
        message_.to = request.node_id;
        message_.link = ring.access.config->link;
        message_.token = random_incarnation();
    }

    std::uint64_t token() const noexcept { return message_.token; }

    void look() {
        if (!answer_) {
            return;
        }
        const auto took = steady_clock::now() - begun_;
        // The other node's writes have arrived once we have read a beat from that node after its
        // reply.
        if (wait_ && is_accepted_ && has_heard(steady_clock::now() - accepted_)) {
            finish(daemon::copied_reply(true, took));
            return;
        }
        if (took >= timeout_) {
            finish(daemon::error_reply(
                fmt::format("ring {}: node {} {} within {} ms", ring_.access.config->interface,
                            message_.to,
                            is_accepted_
                                ? "accepted the request to copy, but none of its new writes arrived"
                                : "did not respond over either the ring or the network",
                            timeout_.count()),
                exit_failed));
            return;
        }
        const bool repeats = !is_accepted_ && took >= repeat_interval * sent_;
        if (repeats) {
            ++sent_;
            service_.send(ring_, message_);
        }
        daemon::run_after(timer_, run_look_interval, [self = shared_from_this()] { self->look(); });
    }

    void on_reply(const copy_message& reply) {
        if (reply.from != message_.to || is_accepted_ || !answer_) {
            return;
        }
        if (!reply.error.empty()) {
            finish(daemon::error_reply(fmt::format("node {}: {}", reply.from, reply.error),
                                       exit_failed));
            return;
        }
        is_accepted_ = true;
        accepted_ = steady_clock::now();
        if (!wait_) {
            finish(daemon::copied_reply(false, accepted_ - begun_));
        }
    }

  private:
    bool has_heard(steady_clock::duration within) const {
        const auto now = ring_.access.statistics();
        return std::any_of(now.peers.begin(), now.peers.end(), [&](const peer_status& peer) {
            return peer.node_id == message_.to && peer.incarnation != 0 && peer.heard_ago < within;
        });
    }
    void finish(const std::string& reply) {
        service_.errands_.erase(message_.token);
        std::exchange(answer_, nullptr)(reply);
    }

    copy_service& service_;
    copied_ring& ring_;
    copy_message message_;
    bool wait_;
    milliseconds timeout_;
    asio::steady_timer timer_;
    daemon::control_server::answer_function answer_;
    const steady_clock::time_point begun_ = steady_clock::now();
    steady_clock::time_point accepted_{};
    bool is_accepted_ = false;
    unsigned sent_ = 0;
};

copy_service::copy_service(asio::io_context& loop, const daemon_config& config,
                           std::vector<ring_access> rings, spdlog::logger& log)
    : loop_(loop),
      config_(config),
      log_(log),
      copyd_timer_(loop),
      network_(loop, config,
               [this](const copy_message& message) { on_message(message, message_path::network); }),
      inbox_(loop, datagrams_most, [this](std::uint32_t from, std::span<const std::byte> bytes) {
          const auto message = parse_copy_message(bytes);
          if (message && message->from == from) {
              on_message(*message, message_path::ring);
          }
      }) {
    for (auto& access : rings) {
        copied_ring ring;
        ring.access = std::move(access);
        const auto& ring_config = *ring.access.config;
        if (ring_config.roles.copy.mode == copy_mode::command) {
            ring.command = std::make_unique<copy_command>(loop_, config_, ring_config,
                                                          ring.access.count_writes,
                                                          ring.access.statistics, log_);
        }
        rings_.push_back(std::move(ring));
    }
}

copy_service::~copy_service() = default;

void copy_service::start() {
    bool has_builtin = false;
    for (auto& ring : rings_) {
        if (ring.command) {
            ring.command->start();
        }
        has_builtin = has_builtin || ring.access.config->roles.copy.mode == copy_mode::builtin;
    }
    if (has_builtin) {
        watch_copyd();
    }
    if (const auto error = network_.open(); !error.empty()) {
        log_.warn("cannot receive other nodes' copy requests over the network: {}", error);
    }
}

control::replication_status copy_service::report(const ring_config& ring) const {
    const copy_mode mode = ring.roles.copy.mode;
    control::replication_status report;
    for (const auto& each : rings_) {
        if (each.access.config != &ring || mode == copy_mode::none) {
            continue;
        }
        if (each.command) {
            report = command_report(each.command->status(), steady_ns());
        } else if (mode == copy_mode::builtin) {
            report = each.builtin;
        }
        if (mode != copy_mode::storage) {
            report.requests = each.requests;
        }
        report.peer_requests = each.peer_requests;
    }
    report.mode = copy_mode_name(mode);
    return report;
}

void copy_service::watch_copyd() {
    daemon::control_call(
        loop_, config_.copy_socket, R"({"verb":"status"})", copyd_timeout,
        [this](const std::string& reply, const std::string& error) {
            for (auto& ring : rings_) {
                ring.builtin = builtin_report(reply, error, ring.access.config->interface);
            }
            daemon::run_after(copyd_timer_, copyd_interval, [this] { watch_copyd(); });
        });
}

// Copying on this node ----------------------------------------------------------------------

void copy_service::handle(const control::control_request& request,
                          const daemon::control_server::answer_function& answer) {
    const bool is_known =
        request.ring.empty() || std::any_of(rings_.begin(), rings_.end(), [&](const auto& ring) {
            return ring.access.config->interface == request.ring;
        });
    if (!is_known) {
        answer(daemon::error_reply(fmt::format("no ring {}", request.ring), exit_usage));
    } else if (request.node_id == 0 || request.node_id == config_.node_id) {
        copy_here(request, answer);
    } else {
        ask_node(request, answer);
    }
}

void copy_service::copy_here(const control::control_request& request,
                             const daemon::control_server::answer_function& answer) {
    std::vector<copied_ring*> wanted;
    for (auto& ring : rings_) {
        const auto& ring_config = *ring.access.config;
        if (request.ring == ring_config.interface ||
            (request.ring.empty() && copies_on_request(ring_config))) {
            wanted.push_back(&ring);
        }
    }
    if (wanted.empty()) {
        answer(daemon::error_reply("no ring is copied by diskhb or by a command", exit_usage));
        return;
    }
    if (!copies_on_request(*wanted.front()->access.config)) {
        answer(daemon::error_reply(cannot_copy_text(*wanted.front()->access.config), exit_usage));
        return;
    }
    struct outcome {
        std::size_t left;
        std::string error;
        int exit_code = exit_ok;
    };
    auto all = std::make_shared<outcome>(outcome{wanted.size(), {}});
    for (copied_ring* ring : wanted) {
        ++ring->requests;
        copy_ring(*ring, request.wait, request.timeout,
                  [all, answer, wait = request.wait, begun = steady_clock::now()](
                      const std::string& error, int exit_code) {
                      if (!error.empty()) {
                          all->error = error;
                          all->exit_code = exit_code;
                      }
                      if (--all->left == 0) {
                          answer(all->error.empty()
                                     ? daemon::copied_reply(wait, steady_clock::now() - begun)
                                     : daemon::error_reply(all->error, all->exit_code));
                      }
                  });
    }
}

void copy_service::copy_ring(copied_ring& ring, bool wait, milliseconds timeout,
                             done_function done) {
    if (ring.command) {
        const std::uint64_t run = ring.command->request();
        if (wait) {
            wait_for_run(ring, run, steady_clock::now() + timeout, std::move(done));
        } else {
            done({}, exit_ok);
        }
        return;
    }
    const nlohmann::ordered_json request{{"verb", "copy"},
                                         {"ring", ring.access.config->interface},
                                         {"wait", wait},
                                         {"timeout_ms", timeout.count()}};
    daemon::control_call(
        loop_, config_.copy_socket, control::json_text(request), timeout + copyd_timeout,
        [done = std::move(done)](const std::string& reply, const std::string& error) {
            if (!error.empty()) {
                done("diskhb-copyd is not responding: " + error, exit_no_daemon);
                return;
            }
            const auto problem = builtin_copy_error(reply);
            done(problem.value_or(""), problem ? exit_failed : exit_ok);
        });
}

void copy_service::wait_for_run(copied_ring& ring, std::uint64_t run, steady_clock::time_point end,
                                done_function done) {
    const auto outcome = ring.command->outcome_of(run);
    const auto& interface = ring.access.config->interface;
    if (outcome == copy_runner::answer::succeeded) {
        done({}, exit_ok);
    } else if (outcome == copy_runner::answer::failed) {
        done(fmt::format("ring {}: {}", interface, ring.command->status().error), exit_failed);
    } else if (steady_clock::now() >= end) {
        done(fmt::format("ring {}: the copy command did not finish in time", interface),
             exit_failed);
    } else {
        const auto timer = std::make_shared<asio::steady_timer>(loop_);
        daemon::run_after(*timer, run_look_interval,
                          [this, &ring, run, end, done = std::move(done), timer] {
                              wait_for_run(ring, run, end, done);
                          });
    }
}

// Other nodes ---------------------------------------------------------------------------------

copy_service::copied_ring* copy_service::find_link(std::uint32_t link) {
    const auto found = std::find_if(rings_.begin(), rings_.end(), [&](const auto& ring) {
        return ring.access.config->link == link;
    });
    return found == rings_.end() ? nullptr : &*found;
}

void copy_service::ask_node(const control::control_request& request,
                            const daemon::control_server::answer_function& answer) {
    copied_ring* chosen = nullptr;
    for (auto& ring : rings_) {
        const auto& ring_config = *ring.access.config;
        const bool reads_copies = std::ranges::any_of(
            ring_config.roles.receive_from,
            [&](const auto& area) { return std::ranges::contains(area.nodes, request.node_id); });
        if (reads_copies && (request.ring.empty() || request.ring == ring_config.interface)) {
            chosen = chosen == nullptr ? &ring : chosen;
        }
    }
    if (chosen == nullptr) {
        answer(daemon::error_reply(
            fmt::format("this node does not read from a replica for node {} on {}", request.node_id,
                        request.ring.empty() ? "any ring" : "ring " + request.ring),
            exit_usage));
        return;
    }
    auto made = std::make_shared<errand>(*this, *chosen, request, answer);
    errands_[made->token()] = made;
    made->look();
}

void copy_service::send(const copied_ring& ring, const copy_message& message) {
    const auto text = encode(message);
    // Use the type `bulk`, so that the message is sent after all queued Corosync packets.
    ring.access.send(message.to, packet_type::bulk, std::as_bytes(std::span(text)));
    network_.send(message.to, text);
}

void copy_service::on_message(const copy_message& message, message_path path) {
    if (message.cluster_name != config_.cluster_name || message.to != config_.node_id ||
        message.from == config_.node_id) {
        return;
    }
    if (!message.is_reply) {
        on_request(message, path);
        return;
    }
    const auto found = errands_.find(message.token);
    if (found == errands_.end()) {
        return;
    }
    if (const auto asked = found->second.lock()) {
        asked->on_reply(message);
    }
}

void copy_service::on_request(const copy_message& message, message_path path) {
    copied_ring* const ring = find_link(message.link);
    copy_message reply = message;
    reply.is_reply = true;
    std::swap(reply.from, reply.to);
    if (ring == nullptr) {
        return;
    }
    if (!copies_on_request(*ring->access.config)) {
        reply.error = cannot_copy_text(*ring->access.config);
        if (gate_.may_answer(message.from, path, steady_ns())) {
            send(*ring, reply);
        }
        return;
    }
    using decision = copy_request_gate::decision;
    const auto judged = gate_.judge(message, path, steady_ns());
    if (judged == decision::answer_again) {
        reply.error = gate_.error_of(message);
        send(*ring, reply);
    }
    if (judged != decision::act) {
        return;
    }
    ++ring->peer_requests;
    log_.info("ring {}: node {} requested an immediate copy", ring->access.config->interface,
              message.from);
    copy_ring(*ring, false, control::copy_timeout_default,
              [this, ring, message, reply](const std::string& error, int) mutable {
                  gate_.on_done(message, error);
                  reply.error = error;
                  send(*ring, reply);
              });
}

}  // namespace diskhb::ringd
