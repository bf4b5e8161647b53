// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/vote/vote_session.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstring>
#include <utility>

#include "base/thread_name.hpp"
#include "plugin/quorum/lease/withdrawal.hpp"
#include "plugin/quorum/vote/settings_watch.hpp"

namespace diskhb::quorumd {

using corosync::error_code;
using corosync::to_error;

namespace {

// How long the membership must have been unchanged before the device is registered: whole_for_ns if
// all nodes have joined, partial_for_ns if some are missing and may still join.
constexpr std::uint64_t whole_for_ns = 500'000'000;
constexpr std::uint64_t partial_for_ns = 3'000'000'000;
// Every diskhb-quorumd in the cluster joins this group, and receives the marker messages
// (withdrawal.hpp) from all the others.
constexpr const char* marker_group = "diskhb-quorumd";
constexpr std::chrono::milliseconds join_wait{20};
constexpr const char* lost_text = "Corosync has stopped or closed the connection";

bool is(const error_code& error, cs_error_t value) { return error == to_error(value); }

session_failure cannot_connect(const char* service, const error_code& error) {
    const bool is_forbidden = is(error, CS_ERR_ACCESS) || is(error, CS_ERR_SECURITY);
    return {fmt::format("cannot connect to Corosync's {}: {}{}", service, error.message(),
                        is_forbidden ? "; run /usr/libexec/diskhb/admit-group running" : ""),
            !is_forbidden};
}

}  // namespace

std::string difference(const device_options& in_force, const device_options& expected) {
    const auto text = [](const char* key, const auto& found, const auto& wanted) {
        return fmt::format("Corosync uses {}{} = {}, but diskhb-quorumd expects {}", device_prefix,
                           key, found, wanted);
    };
    if (in_force.model.empty()) {
        return "Corosync has no quorum device";
    }
    if (in_force.model != expected.model) {
        return text("model", in_force.model, expected.model);
    }
    if (in_force.timeout != expected.timeout) {
        return text("timeout", in_force.timeout.count(), expected.timeout.count());
    }
    if (in_force.sync_timeout != expected.sync_timeout) {
        return text("sync_timeout", in_force.sync_timeout.count(), expected.sync_timeout.count());
    }
    return {};
}

vote_session::vote_session(boost::asio::io_context& context, const vote_thread_options& options,
                           call_meter& meter, handlers call)
    : options_(options),
      meter_(meter),
      cmap_(context, {}),
      votequorum_(context,
                  {[this, on_nodelist = call.on_nodelist](const corosync::membership_id& ring,
                                                          std::span<const std::uint32_t> node_ids) {
                       ring_ = {ring.node_id, ring.sequence};
                       has_reported_quorum_ = false;
                       members_.assign(node_ids.begin(), node_ids.end());
                       on_nodelist({ring.node_id, ring.sequence}, node_ids);
                   },
                   [this, on_quorum = call.on_quorum](bool is_quorate) {
                       has_reported_quorum_ = is_quorate;
                       on_quorum();
                   },
                   [on_lost = call.on_lost](const error_code&) { on_lost(lost_text); }}),
      cpg_(context, {[this, on_words = call.on_words](const corosync::group_member& from,
                                                      std::span<const std::byte> message) {
                         words_.hear(from, message) ? on_words() : handle_message(message);
                     },
                     [this, on_words = call.on_words](auto members) {
                         words_.change_members(members);
                         on_words();
                     },
                     [this, on_lost = call.on_lost](const error_code&) {
                         has_joined_ = false;
                         if (is_registered_) {
                             on_lost(lost_text);
                         }
                     }}),
      on_marker_(std::move(call.on_marker)),
      marker_key_(random_incarnation()) {}

std::optional<session_failure> vote_session::open() {
    std::optional<session_failure> failure = connect();
    if (failure) {
        joined_since_ns_ = 0;  // after a restart, Corosync forms a new membership
    } else {
        failure = check_settings();
    }
    if (!failure) {
        failure = wait_for_members();
    }
    if (!failure) {
        failure = register_device();
    }
    cmap_.close();
    // While we only wait, we stay in the group to which our marker returns.
    if (failure && !failure->is_expected) {
        close();
    }
    return failure;
}

// cmap comes last: a sync phase that begins while it is in use blocks us, see join_group().
std::optional<session_failure> vote_session::connect() {
    if (const error_code error = meter_.measure([&] { return votequorum_.connect(); })) {
        return cannot_connect("votequorum", error);
    }
    if (const error_code error = meter_.measure([&] { return cmap_.connect(); })) {
        return cannot_connect("cmap", error);
    }
    return std::nullopt;
}

std::optional<session_failure> vote_session::check_settings() {
    const result<device_options> found = settings();
    if (!found) {
        return cannot_connect("votequorum and cmap", found.error());
    }
    // A device that Corosync does not count yet may register. So it votes from the moment of the
    // reload that adds it, and the cluster never expects votes that nobody casts.
    const std::string differs = difference(*found, options_.expected);
    if (differs.empty() || found->model.empty()) {
        return std::nullopt;
    }
    return session_failure{
        fmt::format("{}: corosync.conf was changed, but not reloaded: run corosync-cfgtool -R",
                    differs),
        false};
}

result<device_options> vote_session::settings() {
    const auto info = meter_.measure([&] { return votequorum_.info(); });
    if (!info) {
        return info.error();
    }
    return meter_.measure([&] { return read_device_options(cmap_, info->qdevice_votes); });
}

// When a device is registered, Corosync sends all nodes a message about the device, and only then
// one about this node. A node that is just joining, while Corosync synchronizes its services, knows
// neither the device nor this node. Its Corosync then fails an assertion (sender_node != NULL in
// exec/votequorum.c, also in 3.1.9). We therefore register only after the synchronization. Another
// synchronization may start between this check and the registration, so we also wait until the
// membership has settled: when the entire cluster starts, the nodes join one after another. If the
// device is already registered, Corosync sends no such message, and a synchronization may be
// waiting for our poll, so we do not wait.
std::optional<session_failure> vote_session::wait_for_members() {
    const auto info = meter_.measure([&] { return votequorum_.info(); });
    if (info && (info->flags & VOTEQUORUM_INFO_QDEVICE_REGISTERED) != 0) {
        return std::nullopt;
    }
    const auto nodes = meter_.measure([&] { return cmap_.nodes(); });
    if (!info || !nodes) {
        return cannot_connect("votequorum and cmap", info ? nodes.error() : info.error());
    }
    std::vector<std::uint32_t> joined;
    for (const auto& node : *nodes) {
        const auto key = fmt::format("runtime.members.{}.status", node.node_id);
        const auto status = meter_.measure([&] { return cmap_.text(key); });
        if (status && *status == "joined") {
            joined.push_back(node.node_id);
        }
    }
    std::sort(joined.begin(), joined.end());
    const std::uint64_t now_ns = meter_.now_ns();
    if (joined_since_ns_ == 0 || joined != joined_) {
        joined_ = joined;
        joined_since_ns_ = now_ns;
    }
    const std::uint64_t least_ns = joined.size() == nodes->size() ? whole_for_ns : partial_for_ns;
    if (now_ns < joined_since_ns_ + least_ns) {
        return session_failure{"the membership has just changed", true, true};
    }
    return wait_for_sync();
}

// Corosync accepts no group messages while it is synchronizing its services. A message sent later,
// even while the next membership is being formed, is delivered after the synchronization of that
// membership (waiting_trans_ack in exec/totemsrp.c).
// Our marker must also have come back, because the messages with which an earlier daemon
// unregistered may still wait for the token. After our registration they would wipe its name.
std::optional<session_failure> vote_session::wait_for_sync() {
    const error_code error = send_marker(plain_marker);
    if (is(error, CS_ERR_TRY_AGAIN)) {
        return session_failure{"Corosync is synchronizing its services", true, true};
    }
    if (error) {
        return cannot_connect("cpg", error);
    }
    if (!is_queue_empty_) {
        return session_failure{"Corosync has not delivered its earlier messages yet", true, true};
    }
    return std::nullopt;
}

std::optional<session_failure> vote_session::register_device() {
    const std::string& name = options_.device_name;
    const error_code error = meter_.measure([&] { return votequorum_.register_device(name); });
    if (is(error, CS_ERR_EXIST)) {
        // A message about our device was sent before the device was unregistered, but arrived after
        // that. This leaves the device registered without a name until another node sends the name.
        const auto info = meter_.measure([&] { return votequorum_.info(); });
        if (info && info->qdevice_name[0] == '\0') {
            return session_failure{
                "Corosync still lists this node's stopped quorum device, but without a name: "
                "retrying until the next membership change; if that does not help, restart "
                "Corosync",
                true};
        }
        return session_failure{
            fmt::format(
                "Corosync has a quorum device with a name other than '{}': all nodes must use the "
                "same device; stop the other one (corosync-quorumtool shows its name)",
                name),
            false};
    }
    if (is(error, CS_ERR_ACCESS)) {
        return session_failure{
            "Corosync refused to register a quorum device: it rejects the quorum section of "
            "corosync.conf; check the Corosync log",
            false};
    }
    if (error) {
        return session_failure{
            fmt::format("cannot register the quorum device '{}': {}", name, error.message()),
            is(error, CS_ERR_TRY_AGAIN) || is(error, CS_ERR_LIBRARY)};
    }
    is_registered_ = true;
    if (const error_code not_tracked = meter_.measure([&] { return votequorum_.track(); })) {
        return cannot_connect("votequorum", not_tracked);
    }
    return std::nullopt;
}

error_code vote_session::register_again() {
    return meter_.measure([&] { return votequorum_.register_device(options_.device_name); });
}

error_code vote_session::poll(const membership_id& ring, bool cast_vote) {
    return meter_.measure([&] {
        return votequorum_.poll_device(options_.device_name, cast_vote,
                                       {ring.node_id, ring.sequence});
    });
}

// Any message does that, but a sync phase takes none of a group. A new name that equals the old one
// changes nothing on any node.
void vote_session::wake_token() {
    (void)meter_.measure(
        [&] { return votequorum_.rename_device(options_.device_name, options_.device_name); });
}

result<quorum_news> vote_session::news() {
    const auto info = meter_.measure([&] { return votequorum_.info(); });
    if (!info) {
        return info.error();
    }
    quorum_news news;
    news.is_quorate = (info->flags & VOTEQUORUM_INFO_QUORATE) != 0;
    news.expected_votes = info->highest_expected;
    news.total_votes = info->total_votes;
    news.quorum = info->quorum;
    news.is_device_alive = (info->flags & VOTEQUORUM_INFO_QDEVICE_ALIVE) != 0;
    news.has_device_vote = (info->flags & VOTEQUORUM_INFO_QDEVICE_CAST_VOTE) != 0;
    const auto with_device = count_devices();
    if (!with_device) {
        return with_device.error();
    }
    news.ring = ring_;
    news.with_device = *with_device;
    news.nodes_suffice = members_.size() >= info->quorum;
    news.has_reported_quorum = has_reported_quorum_;
    news.device_votes = info->qdevice_votes;
    news.words = words_.by_node();
    return news;
}

// Returns the members whose device is registered and alive. A device that is registered but not
// alive casts no vote: its daemon has exited.
result<std::vector<std::uint32_t>> vote_session::count_devices() {
    constexpr std::uint32_t wanted =
        VOTEQUORUM_INFO_QDEVICE_REGISTERED | VOTEQUORUM_INFO_QDEVICE_ALIVE;
    std::vector<std::uint32_t> nodes;
    for (const std::uint32_t node_id : members_) {
        const auto info = meter_.measure([&] { return votequorum_.info(node_id); });
        if (info && (info->flags & wanted) == wanted) {
            nodes.push_back(node_id);
        } else if (!info && !is(info.error(), CS_ERR_NOT_EXIST)) {
            return info.error();
        }
    }
    return nodes;
}

error_code vote_session::send_marker(std::uint64_t number) {
    const std::array<std::uint64_t, 2> message{marker_key_, number};
    return send(std::as_bytes(std::span(message)));
}

bool vote_session::tell(const volume_word& word) {
    words_.set_own(word);
    if (const auto message = words_.due()) {
        if (send(*message)) {
            return false;
        }
        words_.was_sent();
    }
    return true;
}

error_code vote_session::send(std::span<const std::byte> message) {
    if (const error_code error = has_joined_ ? error_code() : join_group()) {
        return error;
    }
    return meter_.measure([&] { return cpg_.send(message); });
}

// A sync phase holds back the requests of each older connection, except those to votequorum
// (cs_ipcs_check_for_flow_control), and it may wait for our poll. So another thread asks.
error_code vote_session::join_group() {
    if (!joining_.valid()) {
        joining_ = std::async(std::launch::async, [this] {
            name_this_thread("dhb-join");
            const error_code error = cpg_.connect();
            return error ? error : cpg_.ask_to_join(marker_group);
        });
    }
    if (joining_.wait_for(join_wait) != std::future_status::ready) {
        return to_error(CS_ERR_TRY_AGAIN);
    }
    const error_code refused = joining_.get();
    const error_code error = refused ? refused : cpg_.watch();
    has_joined_ = !error;
    return error;
}

void vote_session::handle_message(std::span<const std::byte> message) {
    std::array<std::uint64_t, 2> marker{};
    if (message.size() == sizeof marker) {
        std::memcpy(marker.data(), message.data(), sizeof marker);
        if (marker[0] == marker_key_) {
            is_queue_empty_ = true;
            on_marker_(marker[1]);
        }
    }
}

// Messages of a sync phase overtake those that have waited for the token. An older one would then
// register the device again, without its name and without the timer that ends its vote.
void vote_session::try_to_unregister() {
    if (!is_registered_) {
        return;
    }
    if (ring_.known()) {
        poll(ring_, false);
    }
    if (!is(send_marker(plain_marker), CS_ERR_TRY_AGAIN)) {
        is_registered_ = false;
        // If this fails, the device loses its vote after quorum.device.timeout.
        meter_.measure([&] { return votequorum_.unregister_device(options_.device_name); });
    }
}

void vote_session::close() {
    is_registered_ = false;
    has_joined_ = false;
    if (joining_.valid()) {
        (void)joining_.get();
    }
    cpg_.close();
    votequorum_.close();
    cmap_.close();
}

}  // namespace diskhb::quorumd
