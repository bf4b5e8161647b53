// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/diskhbd/daemon.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/logger.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <csignal>
#include <memory>
#include <optional>
#include <thread>
#include <tuple>
#include <utility>

#include "plugin/daemon/control_reply.hpp"
#include "plugin/daemon/log_level.hpp"
#include "plugin/daemon/main_loop.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/diskhbd/last_resort.hpp"
#include "plugin/host/corosync_answer.hpp"
#include "plugin/sensor/running_settings.hpp"

namespace diskhb::ringd {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constexpr std::chrono::milliseconds change_interval{100};
static_assert(change_interval == peer_policy::step_interval);
constexpr std::chrono::milliseconds interface_interval{2000};
constexpr std::chrono::seconds resolve_interval{10};
constexpr std::chrono::milliseconds stop_timeout{1000};  // maximum wait for a hung volume
constexpr std::chrono::milliseconds stop_at_most{1900};  // limit for the entire shutdown
constexpr std::size_t ping_thread_count = 2;

// Less than the four lost probes after which the other nodes give up on ours (peer_policy.hpp).
constexpr std::chrono::milliseconds netlink_request_wait{500};
// Less than half of WatchdogSec in diskhbd.service.
constexpr std::chrono::milliseconds netlink_total_wait{3000};
// A busy processor causes shorter stalls, which say nothing about drivers.
constexpr std::chrono::seconds netlink_stall_shown{2};

std::vector<peer_path> configured_in(std::vector<peer_path> paths) {
    std::erase_if(paths, [](const auto& each) { return each.origin != path_origin::configured; });
    return paths;
}

}  // namespace

ring_daemon::ring_daemon(daemon_config config, toml::table root, std::string config_path,
                         spdlog::logger& log)
    : config_(std::move(config)),
      root_(std::move(root)),
      config_path_(std::move(config_path)),
      log_(log),
      started_(std::chrono::steady_clock::now()),
      inlet_(config_.peers.relays ? std::make_unique<traffic::port_inlet>(config_.peers.ring)
                                  : nullptr),
      signals_(loop_, SIGTERM, SIGINT, SIGHUP),
      ping_threads_(ping_thread_count),
      nodes_(config_.corosync_conf_path) {
    // Create the control socket first, because this fails if another diskhbd is running.
    control_ = std::make_unique<daemon::control_server>(
        loop_, "diskhbd", config_.control_socket,
        std::bind_front(&ring_daemon::handle_request, this));
    remove_stale_routes(config_, kernel_);
    reconciler_.clear();
    for (const auto& ring : config_.rings) {
        rings_.push_back(std::make_unique<running_ring>(
            ring, kernel_,
            [this](std::uint32_t from, daemon_topic topic, std::span<const std::byte> bytes) {
                if (topic == daemon_topic::copy) {
                    copies_->on_ring_message(from, bytes);
                } else if (topic == daemon_topic::routes && !traffic::is_subnet_list(bytes)) {
                    routes_->on_ring_message(from, bytes);
                } else if (peers_ &&
                           (topic == daemon_topic::peers || topic == daemon_topic::routes)) {
                    peers_->on_ring_message(from, bytes);
                }
            },
            log_));
        traffic_.push_back(
            std::make_unique<traffic::ring_traffic>(*rings_.back(), config_, kernel_, log_));
    }
    paths_ = std::make_unique<paths::path_service>(
        rings_, sensor_, episodes_, log_, [this](const peer_probe& probe) {
            if (peers_) {
                asio::post(loop_, [this, probe] { peers_->on_firewall_test(probe); });
            }
        });
    for (const auto& ring : traffic_) {
        if (ring->config().interface == config_.peers.ring) {
            peers_ = std::make_unique<peer_service>(loop_, config_, *ring, *paths_, sensor_,
                                                    reconciler_, kernel_, log_);
        }
    }
    for (const auto& ring : traffic_) {
        if (peers_ && ring->config().interface != config_.peers.ring) {
            peers_->add_spare(*ring);
        }
    }
    copies_ = std::make_unique<copy_service>(loop_, config_, ring_accesses(), log_);
    routes_ = std::make_unique<route_service>(loop_, config_, traffic_, sensor_, reconciler_,
                                              kernel_, log_);
}

ring_daemon::~ring_daemon() {
    // The threads of the rings call into the services, so the rings must be destroyed first.
    paths_->stop();
    if (relay_) {
        relay_->stop();
    }
    // They also call each other. After an exception, they still run.
    for (const auto& ring : traffic_) {
        if (std::uncaught_exceptions() != 0) {
            ring->ring().stop(std::chrono::seconds(1));
            ring->stop();
        }
    }
    rings_.clear();
    traffic_.clear();
}

std::vector<ring_access> ring_daemon::ring_accesses() {
    std::vector<ring_access> all;
    for (const auto& ring : rings_) {
        node* const engine = &ring->engine();
        all.push_back(
            {&ring->config(), [engine] { return engine->statistics(); },
             [engine] { return engine->count_of(counter::table_writes); },
             [engine](std::uint32_t to, packet_type type, std::span<const std::byte> bytes) {
                 (void)engine->submit_daemon_message(to, type, daemon_topic::copy, bytes);
             }});
    }
    return all;
}

void ring_daemon::make_relay() {
    for (const auto& ring : traffic_) {
        if (inlet_ && ring->config().interface == config_.peers.ring) {
            relay_ = std::make_unique<traffic::relay_service>(
                loop_, *ring,
                traffic::relay_service::parts{config_, *paths_, sensor_, reconciler_, *inlet_,
                                              kernel_, log_});
        }
    }
}

void ring_daemon::follow_network() {
    sensor_.step();
    if (peers_) {
        peers_->tick();
    }
    if (relay_) {
        relay_->step();
        paths_->take_relayed(relay_->report().ports);
    }
    reconciler_.step();
}

void ring_daemon::run() {
    // The setup had to wait for the kernel. But the rings need no netlink request to carry packets,
    // so from now on, systemd's watchdog must not end the daemon while the kernel does not answer.
    kernel_.limit_waiting(netlink_request_wait, netlink_total_wait);
    daemon::name_threads(ping_threads_, ping_thread_count, "dhb-requests");
    make_relay();
    for (auto& ring : traffic_) {
        ring->start();
        ring->ring().start();
        const auto& config = ring->config();
        log_.info("ring {}: link {} at {}, {} peers, volume {}", config.interface, config.link,
                  net::to_string(config.address), config.peers.size(), config.volume);
    }
    keep_last_resort();
    paths_->start(config_, former_);
    copies_->start();
    sensor_.step();
    routes_->start();
    if (peers_) {
        peers_->start();
    }
    daemon::handle_signals(
        signals_, log_, [this] { reload(reload_cause::administrator); }, [this] { loop_.stop(); });
    daemon::repeat(loop_, change_interval, [this] {
        follow_stall();
        follow_network();
        if (auto text = log_changes(); text != status_text_) {
            status_text_ = std::move(text);
            daemon::notify_status(status_text_);
        }
    });
    daemon::repeat(loop_, interface_interval, [this] {
        check_interfaces();
        keep_last_resort();
        follow_settings();
        follow_corosync();
    });
    daemon::repeat(loop_, resolve_interval, [this] {
        if (!config_.unresolved.empty() ||
            (diskhbd::has_host_names(config_.nodes) && is_between_corosyncs())) {
            reload(reload_cause::names);
        }
        resolve_qnetd();
    });
    daemon::feed_watchdog(loop_);
    daemon::notify_ready("starting");
    loop_.run();
    stop();
}

// Reads diskhb.toml and corosync.conf on the thread pool, because resolving names may take a long
// time.
void ring_daemon::reload(reload_cause cause) {
    const bool was_asked = cause != reload_cause::names;
    if (std::exchange(is_reloading_, true)) {
        // The running reload may have read the files before they were changed.
        if (was_asked) {
            waiting_reload_ = std::max(waiting_reload_.value_or(cause), cause);
        }
        return;
    }
    const auto host = diskhbd::with_addresses(
        daemon::real_host(), diskhbd::running_addresses(config_.nodes, paths_->corosync().links));
    asio::post(ping_threads_, [this, cause, was_asked, host, root = root_]() mutable {
        auto fresh = std::make_shared<std::optional<daemon_config>>();
        std::string error;
        try {
            auto now = daemon::parse_toml(daemon::read_text(config_path_), config_path_);
            // The file may list a new node. But its rules can move services, so an edit of them
            // waits for the administrator.
            root = cause == reload_cause::administrator
                       ? std::move(now)
                       : sensor::with_paths_of(root, std::move(now));
            *fresh = config_in(root, config_path_, host);
        } catch (const setup_error& problem) {
            error = problem.what();
        }
        asio::post(loop_, [this, was_asked, fresh, root = std::move(root), error] {
            is_reloading_ = false;
            if (*fresh) {
                on_reload(**fresh, root, was_asked);
            } else if (was_asked) {
                reload_error_ = error;
                log_.error("nothing was reloaded, and a restart of diskhbd would fail: {}", error);
            }
            if (const auto waiting = std::exchange(waiting_reload_, std::nullopt)) {
                reload(*waiting);
            }
        });
    });
}

daemon_config ring_daemon::in_force(const daemon_config& config, const toml::table& root) const {
    try {
        return sensor::with_settings(config, root, settings_);
    } catch (const setup_error& problem) {
        log_.error("cannot follow Corosync's settings: {}; correct that, and reload Corosync",
                   problem.what());
        return config;
    }
}

// Touches neither the rings nor the files, so it also works during a fault.
void ring_daemon::follow_settings() {
    const auto settings = paths_->corosync().settings;
    if (std::exchange(settings_, settings) == settings) {
        return;
    }
    const auto next = in_force(config_, root_);
    if (const auto text = sensor::timers_and_votes(next.paths.rules);
        text != sensor::timers_and_votes(config_.paths.rules)) {
        log_.info("following Corosync: {}", text);
    }
    const auto crypto_of = [](const net::knet_traits& knet) {
        return std::tuple(knet.encrypted, knet.has_cipher, knet.hash_bytes);
    };
    if (crypto_of(next.paths.knet) != crypto_of(config_.paths.knet) &&
        crypto_of(next.paths.knet) != crypto_of(config_.rings.front().knet)) {
        log_.warn(
            "Corosync's encryption has changed; restart diskhbd to apply the change (Corosync can "
            "keep running)");
    }
    config_.paths = next.paths;
    config_.peers.knet_delay = next.peers.knet_delay;
    apply_config();
    resolve_qnetd();
}

void ring_daemon::apply_config() {
    if (peers_) {
        peers_->take_config();
    } else {
        paths_->take_config(config_);
    }
    keep_last_resort();
}

// The sensor asks qnetd, since its vote ends only seconds after Corosync would have acted.
void ring_daemon::resolve_qnetd() {
    const std::string& name = config_.paths.qnetd_host;
    if (name.empty() || config_.paths.qnetd || std::exchange(is_resolving_, true)) {
        return;
    }
    asio::post(ping_threads_, [this, name] {
        asio::post(loop_, [this, name, address = net::resolve(name, net::ip_preference::v4_first)] {
            is_resolving_ = false;
            if (name == config_.paths.qnetd_host) {
                config_.paths.qnetd = address;
            }
        });
    });
}

void ring_daemon::on_reload(const daemon_config& read, const toml::table& root, bool was_asked) {
    const auto fresh = in_force(read, root);
    if (!was_asked && compare_nodes(config_.nodes, fresh.nodes) != node_list_difference()) {
        // diskhbd started this reload by itself, to resolve names. It applies changes to the
        // nodelist only when Corosync has them, or when the administrator asks.
        return;
    }
    followed_ = fresh.nodes;
    auto change = ringd::take_nodes(config_, fresh);
    const auto nodes = to_text(change.nodes);
    const auto needs_restart = change.needs_restart;
    const bool has_other_paths =
        configured_in(change.config.peers.paths) != configured_in(config_.peers.paths);
    const bool has_other_rules = describe(change.config.paths) != describe(config_.paths);
    const bool has_read_paths = change.has_read_paths;
    take_nodes(std::move(change));
    if (has_read_paths && reload_error_.empty()) {
        root_ = root;
    }
    if (!was_asked) {
        return;
    }
    const bool has_other_level =
        reload_error_.empty() && daemon::take_log_level(log_, root, config_path_);
    if (!reload_error_.empty()) {
        log_.error("nothing was reloaded: {}", reload_error_);
    } else if (!nodes.empty()) {
        log_.info("reloaded: {}", nodes);
    } else if (has_other_rules) {
        log_.info("reloaded: [paths] has changed");
    } else if (has_other_paths) {
        log_.info("reloaded: the addresses for peers have changed");
    } else if (needs_restart.empty() && !has_other_level) {
        log_.info("{} and {} have no change that diskhbd must apply", config_path_,
                  config_.corosync_conf_path);
    }
    if (!needs_restart.empty()) {
        log_.warn(
            "{} or {} has changed; restart diskhbd to apply the change (Corosync can keep "
            "running); {}",
            config_path_, config_.corosync_conf_path, needs_restart);
    }
    look_at_nodes();
}

// Applies the new node list to all rings, or to none of them if one ring rejects it.
void ring_daemon::take_nodes(node_list_change change) {
    reload_error_.clear();
    for (std::size_t index = 0; index < rings_.size(); ++index) {
        const auto error = rings_[index]->take_nodes(change.config.rings[index]);
        if (!error) {
            continue;
        }
        reload_error_ = fmt::format("ring {}: {}: {}", rings_[index]->config().interface,
                                    to_text(change.nodes), error.message());
        for (std::size_t before = 0; before < index; ++before) {
            (void)rings_[before]->take_nodes(config_.rings[before]);
        }
        return;
    }
    const bool has_other_nodes = !change.nodes.empty();
    // Replace only the node lists, because other threads read the other members.
    std::swap(config_.nodes, change.config.nodes);
    std::swap(config_.network, change.config.network);
    std::swap(config_.cluster_addresses, change.config.cluster_addresses);
    std::swap(config_.unresolved, change.config.unresolved);
    std::swap(config_.peers.paths, change.config.peers.paths);
    std::swap(config_.peers.network_ports, change.config.peers.network_ports);
    config_.paths = change.config.paths;
    config_.settings = change.config.settings;
    config_.peers.knet_delay = change.config.peers.knet_delay;
    for (std::size_t index = 0; index < rings_.size(); ++index) {
        set_nodes(config_.rings[index], change.config.rings[index]);
        traffic_[index]->set_cluster_addresses(config_.cluster_addresses);
        if (has_other_nodes) {
            rings_[index]->add_routes();
        }
    }
    if (has_other_nodes) {
        remove_stale_routes(config_, kernel_);
    }
    apply_config();
}

void ring_daemon::follow_corosync() {
    constexpr unsigned patience = 5;  // looks
    const auto difference = nodes_.look(config_.nodes).difference;
    const auto running = paths_->corosync().links;
    // A reload that has failed may succeed later: the node gets its slot, or the file is put back.
    const bool has_failed = !reload_error_.empty();
    const bool is_new = !compare_nodes(followed_, nodes_.nodes_in_file()).empty();
    const bool is_due = difference.empty()
                            ? has_failed && is_new
                            : is_new || (has_failed && ++looks_since_followed_ % patience == 0);
    // The address of a stopped cluster's node may go to another host long before Corosync starts.
    const bool has_moved = is_new && diskhbd::has_same_links(config_.nodes, nodes_.nodes_in_file());
    if (is_due &&
        (is_in_force(nodes_.nodes_in_file(), running) || (has_moved && is_between_corosyncs()))) {
        followed_ = nodes_.nodes_in_file();
        reload(reload_cause::nodes);
        return;
    }
    if (difference.empty()) {
        follow_addresses(running);
    }
    look_at_nodes();
    // pcs deletes the file of a node that it removes. The next node with this id needs the slot.
    looks_without_cluster_ =
        nodes_.is_file_gone() && running.local_node_id == 0 && !cli::is_corosync_running()
            ? looks_without_cluster_ + 1
            : 0;
    if (looks_without_cluster_ == patience) {
        log_.warn(
            "{} is gone, and Corosync does not run: stopping; diskhb setup --remove --apply cleans "
            "up",
            config_.corosync_conf_path);
        loop_.stop();
    }
}

void ring_daemon::follow_addresses(const corosync::link_report& running) {
    const auto addresses = diskhbd::running_addresses(config_.nodes, running);
    if (std::exchange(followed_addresses_, addresses) != addresses &&
        !diskhbd::uses(config_, addresses)) {
        log_.info("following Corosync: a host name in its nodelist has another address");
        reload(reload_cause::nodes);
    }
}

// Then no address is in force, and the next Corosync will take those of its file.
bool ring_daemon::is_between_corosyncs() const {
    return !config_.paths.has_host_list() && paths_->corosync().links.local_node_id == 0 &&
           !cli::is_corosync_running();
}

void ring_daemon::look_at_nodes() {
    auto text = to_text(nodes_.look(config_.nodes), config_.corosync_conf_path);
    if (text != nodes_text_) {
        if (!text.empty()) {
            log_.warn("{}", text);
        }
        nodes_text_ = std::move(text);
    }
}

control::node_list_status ring_daemon::node_list() {
    const auto& difference = nodes_.look(config_.nodes).difference;
    return {nodes_text_.empty(), nodes_text_,        difference.added,
            difference.removed,  difference.changed, reload_error_};
}

std::string ring_daemon::log_changes() {
    std::vector<std::string> parts;
    for (auto& ring : rings_) {
        parts.push_back(ring->log_changes());
    }
    return fmt::format("{}", fmt::join(parts, "; "));
}

void ring_daemon::check_interfaces() {
    if (std::exchange(checked_changes_, reconciler_.changes()) != reconciler_.changes()) {
        for (auto& ring : rings_) {
            ring->check_interface();
        }
    }
}

// Logs the begin and the end of a stall of netlink.
void ring_daemon::follow_stall() {
    if (const auto text = stall_text(); text && !std::exchange(is_stall_logged_, true)) {
        log_.warn("{}", *text);
    }
    has_stalled_ = has_stalled_ || kernel_.stall();
    kernel_.recover();
    if (!kernel_.stall() && std::exchange(has_stalled_, false)) {
        if (std::exchange(is_stall_logged_, false)) {
            log_.info("the kernel answers netlink requests again");
        }
        remove_stale_routes(config_, kernel_);  // a reload may have failed to
        reconciler_.doubt_all();
    }
}

std::optional<std::string> ring_daemon::stall_text() const {
    const auto stall = kernel_.stall();
    if (!stall || *stall < netlink_stall_shown) {
        return std::nullopt;
    }
    return fmt::format(
        "the kernel has not answered a netlink request for {:.1f} s, so interfaces and routes "
        "cannot be changed; look in dmesg for a network driver that hangs, and do not restart "
        "diskhbd",
        std::chrono::duration<double>(*stall).count());
}

std::vector<ring_snapshot> ring_daemon::snapshots() const {
    std::vector<ring_snapshot> all;
    for (const auto& ring : traffic_) {
        all.push_back(ring->ring().snapshot());
        all.back().routed = ring->counts();
        all.back().copy = copies_->report(ring->config());
        if (auto problem = stall_text()) {
            all.back().interface_error = std::move(problem);
        }
    }
    return all;
}

void ring_daemon::handle_request(const std::string& line,
                                 const daemon::control_server::answer_function& answer) {
    const auto request = control::parse_request(line);
    switch (request.verb) {
        case control::request_verb::status:
            look_at_nodes();
            answer(status_reply(config_, node_list(), snapshots(), routes_->report(),
                                peers_ ? std::optional(peers_->report()) : std::nullopt,
                                std::chrono::duration_cast<std::chrono::seconds>(
                                    std::chrono::steady_clock::now() - started_),
                                paths_->report(),
                                relay_ ? std::optional(relay_->report()) : std::nullopt));
            return;
        case control::request_verb::version:
            answer(daemon::version_reply());
            return;
        case control::request_verb::ping:
            handle_ping(request, answer);
            return;
        case control::request_verb::copy:
            copies_->handle(request, answer);
            return;
        case control::request_verb::services:
            episodes_.take_request(line);
            answer(paths_->manager().answer());
            return;
        case control::request_verb::episodes:
            episodes_.answer(request.after, answer);
            return;
        case control::request_verb::invalid:
            break;
    }
    answer(daemon::error_reply(request.error, exit_usage));
}

void ring_daemon::handle_ping(const control::control_request& request,
                              const daemon::control_server::answer_function& answer) {
    const auto found = std::find_if(rings_.begin(), rings_.end(), [&](const auto& ring) {
        return ring->config().interface == request.ring ||
               (request.ring.empty() && rings_.size() == 1);
    });
    if (found == rings_.end()) {
        answer(daemon::error_reply(request.ring.empty() ? "there are multiple rings: specify one"
                                                        : fmt::format("no ring {}", request.ring),
                                   exit_usage));
        return;
    }
    const auto& peers = (*found)->config().peers;
    if (std::none_of(peers.begin(), peers.end(),
                     [&](const ring_peer& peer) { return peer.node_id == request.node_id; })) {
        answer(ping_error_reply(errc::no_such_node, request.node_id, request.timeout));
        return;
    }
    asio::post(ping_threads_, [ring = found->get(), request, answer] {
        const auto round_trip = ring->engine().echo(request.node_id, request.timeout);
        answer(round_trip ? ping_reply(*round_trip)
                          : ping_error_reply(round_trip.error(), request.node_id, request.timeout));
    });
}

void ring_daemon::stop() {
    daemon::end_at_the_latest(stop_at_most);
    daemon::notify_stopping();
    paths_->stop();
    if (relay_) {
        relay_->stop();
    }
    routes_->stop();
    reconciler_.clear();
    // Stop the rings in parallel, because multiple volumes may be hung at the same time.
    std::vector<std::jthread> stoppers;
    for (auto& ring : traffic_) {
        stoppers.emplace_back([&ring] {
            ring->ring().stop(stop_timeout);
            ring->stop();
        });
    }
    stoppers.clear();  // joins them
    control_.reset();
    ping_threads_.stop();
    ping_threads_.join();
    log_.info("stopped; the interfaces remain");
}

// If that cannot be set, knet finds a loss by its pings.
void ring_daemon::keep_last_resort() {
    reconciler_.want(traffic::reconciler::owner::last_resort,
                     diskhbd::last_resort(config_, rings_.front()->interface_index()));
}

}  // namespace diskhb::ringd
