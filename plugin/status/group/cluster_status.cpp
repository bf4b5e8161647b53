// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/group/cluster_status.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <random>
#include <set>

#include "plugin/command/daemon_status.hpp"
#include "plugin/daemon/json_message.hpp"
#include "plugin/status/group/cluster_session.hpp"
#include "plugin/status/group/record_exchange.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {

namespace {

using steady = std::chrono::steady_clock;
constexpr std::chrono::seconds membership_timeout{5};
constexpr std::chrono::milliseconds services_timeout{3000};
constexpr std::chrono::milliseconds history_timeout{20000};

// Corosync passes no message until it has dropped a member that is silent on both paths.
constexpr std::chrono::milliseconds stall_suspected{600};

// Asks all members of the process group for their views of the cluster, and collects the replies.
class question {
  public:
    question(const host_config& config, const std::string& socket, std::chrono::seconds for_checks,
             const history::record_span& span)
        : socket_(socket),
          span_(span),
          for_checks_(for_checks),
          with_checks_(for_checks.count() != 0),
          session_({config, socket, std::chrono::milliseconds(100), true}, handlers()) {
        picture_.cluster_name = session_.conf().totem.cluster_name;
    }

    health::cluster_picture ask() {
        session_.run();
        if (token_ == 0 && silent_ != 0) {
            throw setup_error(exit_no_daemon,
                              fmt::format("Corosync waits for {}, which is silent; ask again later",
                                          watch::name_of_node(silent_, session_.names())));
        }
        if (token_ == 0) {
            throw setup_error(exit_no_daemon,
                              fmt::format("Corosync has not responded for {} s; is it running?",
                                          membership_timeout.count()));
        }
        picture_.local_node_id = session_.state().local_node_id;
        picture_.names = session_.names();
        picture_.records = records_.records(steady::now());
        std::erase_if(picture_.records,
                      [&](const auto& each) { return each.node == picture_.local_node_id; });
        return std::move(picture_);
    }

  private:
    cluster_session::handlers handlers() {
        cluster_session::handlers call;
        call.on_tick = [this] { look(); };
        call.group.on_message = [this](const auto& from, const auto& message, auto delivered) {
            if (const auto* const page = std::get_if<drill::record_page>(&message)) {
                records_.take(from, *page, delivered);
                look();
            } else {
                take(from, message);
            }
        };
        return call;
    }

    void take(const corosync::group_member& from, const drill::group_message& message) {
        if (const auto* const view = std::get_if<drill::view>(&message);
            view != nullptr && view->token == token_ && token_ != 0) {
            // If multiple processes on one node reply, prefers the view of a service to that of a
            // short-lived command, which has just started and knows less about its node.
            const auto found = picture_.views.find(from.node_id);
            if (found == picture_.views.end() || found->second.is_passing) {
                picture_.views[from.node_id] = *view;
            }
            answered_.insert(from);
            look();
        } else if (const auto* const dlm = std::get_if<drill::dlm_view>(&message)) {
            picture_.dlm[from.node_id] = dlm->protocols;
        } else if (const auto* const sent = std::get_if<drill::note_message>(&message)) {
            const auto note = read_status<control::node_note>(daemon::parse_message(sent->json));
            auto& known = picture_.notes[from.node_id];
            const auto check = note.check ? note.check : known.check;
            known = note.check ? known : note;
            known.check = check;
            look();
        }
    }

    // A service that has sent no note is too old to check its node.
    bool owes_check(std::uint32_t node_id, const drill::view& view) const {
        const auto note = picture_.notes.find(node_id);
        return with_checks_ && node_id != session_.state().local_node_id && !view.is_passing &&
               note != picture_.notes.end() && !note->second.check;
    }

    // 0 if there is none.
    std::uint32_t silent_member() const {
        const auto status = ring_status_if_any(socket_).value_or(control::ring_daemon_status());
        const auto paths = status.peers.value_or(control::peers_status()).paths;
        for (const std::uint32_t node_id : session_.state().members) {
            const auto is = [&](bool is_silent) {
                return health::any_ring_shows(status, node_id, [&](const auto&, const auto& entry) {
                    return (entry.state == "silent") == is_silent;
                });
            };
            if (is(true) && !is(false) && std::ranges::none_of(paths, [&](const auto& each) {
                    return each.node == node_id && each.network_answers;
                })) {
                return node_id;
            }
        }
        return 0;
    }

    void look() {
        if (steady::now() >= suspect_at_) {
            silent_ = silent_member();
            suspect_at_ = steady::now() + stall_suspected;
        }
        if (silent_ != 0) {
            return session_.stop();
        }
        const auto waited = steady::now() - since_;
        const auto& members = session_.agent().members();
        if (token_ == 0) {
            if (session_.has_started() && !members.empty()) {
                std::random_device source;
                token_ = (std::uint64_t{source()} << 32) | (source() << 2) | 2;  // even: no pings
                since_ = steady::now();
                const auto request = status::first_record_request(token_, span_);
                records_ = status::record_collector(request);
                session_.agent().send(request);
                session_.agent().send(drill::view_request{token_});
                if (with_checks_) {
                    session_.agent().send(drill::check_request{token_});
                }
            } else if (waited > membership_timeout) {
                session_.stop();
            }
            return;
        }
        const bool has_views =
            waited > services_timeout || std::ranges::all_of(members, [&](const auto& each) {
                return answered_.contains(each);
            });
        const bool has_checks =
            waited > for_checks_ || std::ranges::none_of(picture_.views, [&](const auto& each) {
                return owes_check(each.first, each.second);
            });
        if (const auto request = records_.next_request(members)) {
            session_.agent().send(*request);
        }
        const bool has_records =
            !records_.is_waiting() || waited > (span_.age_ms ? history_timeout : services_timeout);
        if (has_views && has_checks && has_records) {
            session_.stop();
        }
    }

    const std::string socket_;
    const history::record_span span_;
    status::record_collector records_{drill::record_request()};
    const std::chrono::seconds for_checks_;
    const bool with_checks_;
    health::cluster_picture picture_;
    cluster_session session_;
    std::set<corosync::group_member> answered_;
    steady::time_point since_ = steady::now();
    std::uint64_t token_ = 0;
    steady::time_point suspect_at_ = since_ + stall_suspected;
    std::uint32_t silent_ = 0;
};

// Returns "all" if `reached` contains every node other than `node_id`; otherwise lists the missing
// nodes, for example "not n2 n3".
std::string others_text(const health::cluster_picture& picture, std::uint32_t node_id,
                        const std::vector<std::uint32_t>& reached) {
    std::vector<std::string> missing;
    for (const auto& [other, name] : picture.names) {
        if (other != node_id && !std::ranges::contains(reached, other)) {
            missing.push_back(watch::name_of_node(other, picture.names));
        }
    }
    return missing.empty() ? "all"
                           : in_colour(colour::bad, fmt::format("not {}", fmt::join(missing, " ")));
}

std::vector<std::uint32_t> reached(const drill::view& view, bool watch::node_view::* way) {
    std::vector<std::uint32_t> nodes;
    for (const auto& other : view.others) {
        if (other.*way) {
            nodes.push_back(other.node_id);
        }
    }
    return nodes;
}

// Whether a view contains usable data: the states of the links require a responding Corosync, and
// the list of heard nodes requires a working ring.
bool knows_links(const drill::view& view) {
    return view.corosync == watch::corosync_state::running;
}
bool knows_heard(const drill::view& view) {
    return std::ranges::any_of(view.rings, &drill::ring_view::works);
}

std::string view_text(const health::cluster_picture& picture, std::uint32_t node_id,
                      const drill::view& view) {
    const auto others = [&](bool is_known, const std::vector<std::uint32_t>& nodes) {
        return is_known ? others_text(picture, node_id, nodes)
                        : in_colour(colour::bad, "(not known)");
    };
    const bool has_links = knows_links(view);
    const auto state =
        view.corosync != watch::corosync_state::running
            ? in_colour(colour::bad, fmt::format("Corosync is {}", watch::name_of(view.corosync)))
        : view.is_quorate ? in_colour(colour::good, "quorate")
                          : in_colour(colour::bad, "NOT quorate");
    std::string text = fmt::format(
        "  {}: {}, runs on {}; reachable over the network: {}, over the ring: {}; heard over the "
        "volume: {}\n",
        in_colour(colour::bold, watch::name_of_node(node_id, picture.names)), state,
        has_links ? watch::name_of(view.runs_on) : "(not known)",
        others(has_links, reached(view, &watch::node_view::on_network)),
        others(has_links, reached(view, &watch::node_view::on_ring)),
        others(knows_heard(view), view.heard));
    for (const auto& ring : view.rings) {
        if (!ring.works) {
            text += "    " + in_colour(colour::bad, printable(ring.problem)) + "\n";
        }
    }
    return text;
}

control::cluster_view view_output(const drill::view& view, std::uint32_t node_id,
                                  const watch::node_names& names) {
    const watch::interconnect_state state{view.corosync, view.runs_on, view.is_quorate,
                                          node_id,       view.members, view.others};
    control::cluster_view output;
    static_cast<control::interconnect_output&>(output) = watch::output_of(state, names);
    output.knows_links = knows_links(view);
    output.heard = view.heard;
    output.knows_heard = knows_heard(view);
    output.serves = !view.is_passing;
    for (const auto& ring : view.rings) {
        output.rings.push_back(
            {ring.interface, ring.link, ring.works, ring.round_trip_us, ring.problem});
    }
    return output;
}

}  // namespace

health::cluster_picture ask_cluster(const host_config& config, const std::string& socket,
                                    std::chrono::seconds for_checks,
                                    const history::record_span& span) {
    return question(config, socket, for_checks, span).ask();
}

std::string cluster_text(const health::cluster_picture& picture) {
    std::string text =
        fmt::format("cluster {}, as each node sees it\n", printable(picture.cluster_name));
    for (const auto& [node_id, name] : picture.names) {
        const auto found = picture.views.find(node_id);
        if (found == picture.views.end()) {
            text += fmt::format(
                "  {}: {}\n", watch::name_of_node(node_id, picture.names),
                in_colour(colour::bad,
                          "no response: the node is down, or diskhb-watch is not running there"));
        } else {
            text += view_text(picture, node_id, found->second);
        }
    }
    return text;
}

control::cluster_output output_of(const health::cluster_picture& picture) {
    control::cluster_output output;
    output.cluster_name = picture.cluster_name;
    output.node = picture.local_node_id;
    for (const auto& [node_id, name] : picture.names) {
        auto& node = output.nodes.emplace_back();
        node.node = node_id;
        node.name = watch::name_of_node(node_id, picture.names);
        if (const auto found = picture.views.find(node_id); found != picture.views.end()) {
            node.answers = true;
            node.view = view_output(found->second, node_id, picture.names);
        }
    }
    return output;
}

}  // namespace diskhb::cli
