// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/findings/protection.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "plugin/quorum/findings/quorum_waits.hpp"
#include "plugin/text/path_text.hpp"
#include "plugin/text/table.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/findings/seal_check.hpp"

namespace diskhb::status {
namespace {

// The medians cover a quarter of an hour, and so hide a volume that has just become slow.
double slow_volume_ms_of(const control::ring_daemon_status& status) {
    constexpr double slow_request_ms = 100;
    constexpr double slow_lag_ms = 500;
    double slowest_ms = 0;
    for (const auto& ring : status.rings) {
        const double request_ms = std::max({ring.io_pending_ms, ring.write_latency_us_p99 / 1000,
                                            ring.read_latency_us_p99 / 1000});
        slowest_ms = std::max(slowest_ms, request_ms >= slow_request_ms ? request_ms : 0);
        for (const auto& peer : ring.peers) {
            const double lag_ms = peer.lag_us_recent_most.value_or(0) / 1000;
            slowest_ms = std::max(slowest_ms, lag_ms >= slow_lag_ms ? lag_ms : 0);
        }
    }
    return slowest_ms;
}

using node_way = health::fault_kind;
constexpr node_way by_network = health::fault_kind::no_network;
constexpr node_way by_ring = health::fault_kind::no_link;
constexpr const char* not_known = "unknown";

// How a node reaches the other members in one way.
enum class way_state { ok, lost, partial, faulty, unused, not_told };
constexpr std::array way_words = {"ok", "lost", "partial", "faulty", "-", not_known};
bool is_broken(way_state state) { return state == way_state::lost || state == way_state::partial; }

// Words the faults for a person: one finding for each cause.
class cluster_judge {
  public:
    explicit cluster_judge(const health::cluster_picture& picture)
        : picture_(picture),
          faults_(health::faults_of(picture)),
          wants_ring_(!picture.wants_vote ||
                      std::ranges::any_of(picture.views, [](const auto& each) {
                          return !each.second.rings.empty();
                      })) {
        for (const auto& [node_id, name] : picture.names) {
            if (!faults_.has(health::fault_kind::absent, node_id)) {
                members_.push_back(node_id);
            }
        }
    }

    cluster_state make() {
        judge_corosync();
        judge_unloaded_rings();
        // A site that is down takes no copy, so its absence is the cause.
        const bool is_whole = members_.size() == picture_.names.size() || has_lost_ring();
        if (is_whole) {
            judge_copies();
        }
        judge_choices(true);
        judge_problems();
        for (const auto& [node_id, view] : picture_.views) {
            if (!picture_.silence || picture_.silence->how_bad == error) {
                judge_daemon(node_id, view);
            }
        }
        for (const auto& [node_id, name] : picture_.names) {
            if (!picture_.silence) {
                state_.rows.push_back(is_member(node_id) ? judge_member(node_id)
                                                         : judge_absent(node_id));
            }
        }
        if (!is_whole) {
            judge_copies();
        }
        judge_links();
        judge_choices(false);  // a lost network is worse than a faulty one
        for (const auto& [node_id, note] : picture_.notes) {
            for (const auto& text : note.relay) {
                add(protection::degraded, {advice, text, "", "network"},
                    is_network_told() && std::ranges::contains(note.relay_actions, text));
            }
            if (!note.ring_use.empty() && !has_concern()) {
                add_of_network(protection::degraded,
                               {advice, of(node_id, note.ring_use), "", "network"});
            }
        }
        // No fault goes unsaid.
        if (!has_concern() && !faults_.all().empty()) {
            add(protection::degraded, {advice, faults_.all().begin()->text(picture_.names),
                                       "check the storage and its load", "storage"});
        }
        judge_services();
        state_.reason = fmt::format("cluster {} {}", printable(picture_.cluster_name),
                                    wants_ring_ ? "keeps running if its network fails"
                                                : "has the vote of its quorum disk, and no ring");
        tell_story();
        state_.add(std::move(concerns_));
        state_.local_node_id = picture_.local_node_id;
        state_.unsealed = volume::unsealed_rings(picture_.daemon);
        state_.forbids_stop = would_stop_cost_quorum();
        return std::move(state_);
    }

  private:
    using enum finding::severity;

    // `is_told`: the story says it better, so it only sets the level.
    void add(protection level, finding found, bool is_told = false) {
        found.text = printable(found.text);
        (is_told ? told_ : concerns_).push_back(std::move(found).leaving(level));
    }
    void add_of_network(protection level, finding found) {
        add(level, std::move(found), is_network_told());
    }
    bool has_concern() const { return !concerns_.empty() || !told_.empty(); }
    bool is_network_told() const { return picture_.story.is_of_network; }
    bool is_told_away(std::uint32_t node_id) const {
        return std::ranges::contains(picture_.story.away, node_id);
    }

    // The story leads on every node, and is as bad as what it tells. It also leads a node's lack of
    // quorum or Corosync, which only that node could put first.
    void tell_story() {
        state_.last_outage = picture_.story.last_outage;
        state_.story = picture_.story.line;
        if (state_.story.empty()) {
            return;
        }
        finding story{advice, state_.story, "", is_network_told() ? "network" : "quorum"};
        for (const auto& each : told_) {
            story.how_bad = std::min(story.how_bad, each.how_bad);
            story.at_best = std::min(story.at_best, each.level());
        }
        story.at_best = std::min({story.at_best, own_level_, led_level_});
        state_.reason = state_.story;
        state_.add({story});
    }
    bool is_member(std::uint32_t node_id) const { return std::ranges::contains(members_, node_id); }
    bool is_in_maintenance(std::uint32_t node_id) const {
        return std::ranges::contains(picture_.in_maintenance, node_id);
    }
    std::string of(std::uint32_t node_id, const std::string& text) const {
        return picture_.silence ? text : picture_.name(node_id) + ": " + text;
    }
    const drill::view* view(std::uint32_t node_id) const {
        const auto found = picture_.views.find(node_id);
        return found == picture_.views.end() ? nullptr : &found->second;
    }
    bool is_blind(std::uint32_t node_id) const {
        return faults_.has(health::fault_kind::blind, node_id) ||
               (view(node_id) != nullptr && view(node_id)->rings.empty());
    }
    bool is_heard(std::uint32_t node_id) const {
        return std::ranges::any_of(picture_.views, [&](const auto& each) {
            return std::ranges::contains(each.second.heard, node_id);
        });
    }

    // On the volume, and this node would know otherwise.
    bool is_silent(std::uint32_t node_id) const {
        return view(node_id) == nullptr && !is_heard(node_id) &&
               !is_blind(picture_.local_node_id) &&
               !std::ranges::contains(picture_.unseen, node_id);
    }

    // The other members for which reach() gives this answer.
    std::vector<std::uint32_t> where(std::uint32_t node_id, node_way way, answer wanted) const {
        std::vector<std::uint32_t> found;
        std::ranges::copy_if(members_, std::back_inserter(found), [&](auto other) {
            return other != node_id && faults_.reach(node_id, other, way) == wanted;
        });
        return found;
    }

    // A node that is itself cut off cannot tell that of a node that has not answered.
    bool is_cut_off(std::uint32_t node_id, node_way way) const {
        const auto own = picture_.local_node_id;
        return where(node_id, way, answer::yes).empty() &&
               !where(node_id, way, answer::no).empty() &&
               (view(node_id) != nullptr || members_.size() == 2 ||
                !where(own, way, answer::yes).empty());
    }

    // The members that this one does not reach, although they are not cut off.
    std::vector<std::uint32_t> gaps(std::uint32_t node_id, node_way way) const {
        auto found = where(node_id, way, answer::no);
        std::erase_if(found, [&](auto other) { return is_cut_off(other, way); });
        return found;
    }

    way_state state_of(std::uint32_t node_id, node_way way) const {
        using enum way_state;
        if (is_cut_off(node_id, way)) {
            return lost;
        }
        if (!gaps(node_id, way).empty()) {
            return partial;
        }
        if (members_.size() == 1 || (way == by_ring && !wants_ring_)) {
            return unused;
        }
        return where(node_id, way, answer::yes).empty() ? not_told : ok;
    }

    // Whether a member that lacks the disk's vote needs the votes of another member.
    bool would_stop_cost_quorum() const {
        if (!picture_.votes || !picture_.votes->is_quorate || !picture_.votes->has_device) {
            return false;
        }
        const auto& members = picture_.votes->members;
        std::uint64_t present = 0;
        for (const auto& [node_id, votes] : members) {
            present += votes;
        }
        return std::ranges::any_of(faults_.select({health::fault_kind::no_vote}),
                                   [&](const health::fault& each) {
                                       return std::ranges::any_of(members, [&](const auto& other) {
                                           return other.first != each.node &&
                                                  present - other.second < picture_.votes->needed;
                                       });
                                   });
    }

    // A daemon that stops says so on the volume.
    bool lacks_quorum_daemon(std::uint32_t node_id) const {
        if (!picture_.quorum) {
            return node_id == picture_.local_node_id;
        }
        return picture_.quorum->ready &&
               std::ranges::any_of(picture_.quorum->nodes, [&](const auto& each) {
                   return each.node == node_id && each.state == "stopped";
               });
    }

    // It comes before the lost connections that it causes, and so needs their level.
    void judge_unloaded_rings() {
        for (const unsigned link : picture_.unloaded_rings) {
            add(has_lost_ring() ? protection::none : protection::degraded,
                {error, fmt::format("the running Corosync lacks link {}, a ring", link),
                 run_setup_text, "ring"});
        }
    }

    void judge_corosync() {
        if (picture_.is_unfinished) {
            add(protection::none, {error, "a set-up or a removal has not finished",
                                   "run the same diskhb setup again", "configuration"});
        }
        for (const auto& wait :
             picture_.quorum ? quorumd::quorum_waits(*picture_.quorum) : std::vector<finding>()) {
            add(picture_.quorum->corosync.quorate ? protection::degraded : protection::none, wait);
        }
        if (picture_.silence) {
            own_level_ =
                picture_.silence->how_bad == error ? protection::none : protection::unknown;
            add(own_level_, *picture_.silence);
        } else if (faults_.has(health::fault_kind::no_quorum, picture_.local_node_id)) {
            own_level_ = protection::none;
            add(own_level_, {error, picture_.name(picture_.local_node_id) + " has no quorum",
                             picture_.wants_vote ? "see /usr/share/doc/diskhb/quorum-disk.md"
                             : is_network_told() ? ""
                                                 : "start the other nodes, or repair the network",
                             "quorum"});
        } else if (picture_.votes && picture_.wants_vote && !picture_.votes->has_device) {
            add(protection::degraded,
                {error, "the running Corosync lacks the quorum device of corosync.conf",
                 run_setup_text, "quorum"});
        }
        if (!picture_.in_maintenance.empty()) {
            add(protection::planned,
                {error,
                 fmt::format("{} {} in maintenance",
                             watch::names_of_nodes(picture_.in_maintenance, picture_.names),
                             picture_.in_maintenance.size() == 1 ? "is" : "are"),
                 "end it with diskhb maintenance off --all", "storage"});
        }
    }

    void judge_services() {
        if (!picture_.evidence.empty()) {
            add_of_network(protection::degraded, {advice, picture_.evidence, "", "network"});
        }
    }

    void judge_choices(bool of_standing_back) {
        const auto own = note_from(picture_.local_node_id);
        // Both ends of a link report the choice; this node's report is enough.
        const bool is_told_here = !own.choice.empty() && own.ring_stands_back >= of_standing_back;
        for (const auto& [node_id, note] : picture_.notes) {
            const bool is_own = node_id == picture_.local_node_id;
            if (note.choice.empty() || note.ring_stands_back != of_standing_back ||
                (is_told_here && !is_own)) {
                continue;
            }
            const auto text = is_own ? note.choice : of(node_id, note.choice);
            if (of_standing_back) {
                // The text then says when the ring opens.
                const bool only_waits = note.is_ring_closed && is_network_whole();
                add_of_network(protection::none,
                               {error, text, only_waits ? "" : "repair the network", "network"});
            } else {
                add_of_network(protection::degraded,
                               {advice, text, "repair the network", "network"});
            }
        }
    }

    bool is_network_whole() const {
        return members_.size() == picture_.names.size() && faults_.select({by_network}).empty();
    }

    bool has_lost_ring() const {
        return std::ranges::any_of(faults_.select({by_ring}), [&](const health::fault& each) {
            return is_member(each.node) && is_member(each.other);
        });
    }

    // Once for both ends, and only if no volume explains it.
    void judge_links() {
        const auto is_explained = [&](std::uint32_t node_id) {
            return !is_member(node_id) || is_in_maintenance(node_id) ||
                   faults_.has(health::fault_kind::broken_ring, node_id);
        };
        for (const auto& each : faults_.select({health::fault_kind::lost_link})) {
            if (!is_explained(each.node) && !is_explained(each.other) &&
                (each.node < each.other || !faults_.has(each.kind, each.other, each.node))) {
                add(protection::degraded,
                    {error, each.text(picture_.names),
                     unconnected_fix("run diskhb check, or diskhb setup --apply"), "ring"});
            }
        }
    }

    // It comes before the lost links that it causes, and so needs their level.
    void judge_copies() {
        for (const auto& [node_id, note] : picture_.notes) {
            if (!note.copy_fault.empty() && !is_in_maintenance(node_id)) {
                add(has_lost_ring() ? protection::none : protection::degraded,
                    {error, of(node_id, note.copy_fault), "", "storage"});
            }
        }
    }

    void judge_problems() {
        for (const auto& [node_id, note] : picture_.notes) {
            for (const auto& problem : note.problems) {
                add(protection::degraded, {error, of(node_id, problem), "", "ring"});
            }
        }
    }

    bool finds_faulty(std::uint32_t node_id, std::uint32_t other) const {
        const auto note = note_from(node_id);
        return !note.ring_stands_back && std::ranges::contains(note.faulty, other);
    }

    control::node_note note_from(std::uint32_t node_id) const {
        const auto found = picture_.notes.find(node_id);
        return found == picture_.notes.end() ? control::node_note() : found->second;
    }

    bool has_copy_fault() const {
        return std::ranges::any_of(picture_.notes, [&](const auto& each) {
            return !each.second.copy_fault.empty() && !is_in_maintenance(each.first);
        });
    }

    bool does_ring_stand_back() const {
        return std::ranges::any_of(picture_.notes,
                                   [](const auto& each) { return each.second.ring_stands_back; });
    }

    finding ring_finding(std::uint32_t node_id, const drill::ring_view& ring) const {
        const auto text = of(node_id, ring.problem);
        if (ring.interface.empty()) {  // diskhbd does not answer
            return {error, text, "diskhb setup --apply starts it", "ring"};
        }
        // Otherwise diskhbd itself holds the ring back, and its reason has the remedy.
        if (!std::ranges::contains(note_from(node_id).storage_faults, ring.link)) {
            return {error, text, "", "storage"};
        }
        return {error, text.substr(0, text.find_last_not_of('.') + 1), "check its storage",
                "storage"};
    }

    void judge_daemon(std::uint32_t node_id, const drill::view& seen) {
        if (seen.rings.empty() && wants_ring_) {
            add(protection::none, {error, of(node_id, "diskhb.toml has no [[ring]]"),
                                   "run diskhb setup --volume LUN --apply", "configuration"});
        }
        for (const auto& ring : seen.rings) {
            if (!ring.works && !is_in_maintenance(node_id)) {
                add(is_blind(node_id) ? protection::none : protection::degraded,
                    ring_finding(node_id, ring));
                if (picture_.story.is_of_volume && !ring.interface.empty()) {
                    led_level_ = std::min(led_level_, concerns_.back().level());
                }
            }
        }
    }

    control::node_row judge_absent(std::uint32_t node_id) {
        add(protection::degraded,
            {unknown, picture_.name(node_id) + " is not a member, and may be down",
             is_heard(node_id) ? "repair its network, or start Corosync there if it is stopped"
                               : "start Corosync there",
             "quorum"},
            is_told_away(node_id) || std::ranges::contains(picture_.story.parted, node_id) ||
                (is_network_told() && own_level_ == protection::none &&
                 std::ranges::contains(picture_.story.nodes, picture_.local_node_id)));
        return {
            node_id, picture_.name(node_id), "down", "down", is_heard(node_id) ? "ok" : not_known,
            "-"};
    }

    struct member {
        std::uint32_t node = 0;
        std::string name;
        way_state network{};
        way_state ring{};
    };

    control::node_row judge_member(std::uint32_t node_id) {
        member row{node_id, picture_.name(node_id), state_of(node_id, by_network),
                   state_of(node_id, by_ring)};
        if (is_broken(row.network)) {
            judge_network(row);
        }
        if (is_broken(row.ring) || (view(node_id) == nullptr && !is_heard(node_id))) {
            judge_ring(row);
        }
        const bool is_waiting = picture_.quorum && picture_.quorum->succession &&
                                !picture_.quorum->succession->waits_for.empty() &&
                                !lacks_quorum_daemon(node_id);
        if (faults_.has(health::fault_kind::no_vote, node_id) && !is_in_maintenance(node_id) &&
            !is_waiting) {
            add(protection::degraded,
                {error, row.name + " has no vote of the quorum disk",
                 lacks_quorum_daemon(node_id)
                     ? "start diskhb-quorumd there, or read its journal"
                     : "check its storage, or run diskhb setup --apply there",
                 "quorum"},
                is_told_away(node_id));
        }
        const auto word = [](way_state state) {
            return way_words.at(static_cast<std::size_t>(state));
        };
        return {node_id,
                row.name,
                word(row.network),
                word(row.ring),
                wants_ring_ ? volume_word(node_id) : "-",
                picture_.votes && picture_.wants_vote ? name_of(picture_.disk_vote(node_id)) : "-"};
    }

    std::string volume_word(std::uint32_t node_id) const {
        if (is_in_maintenance(node_id)) {
            return "maintenance";
        }
        if (const auto* const seen = view(node_id)) {
            const auto is_lost = [](const auto& ring) {
                return !ring.works && !ring.interface.empty();
            };
            return std::ranges::any_of(seen->rings, is_lost) ? "lost"
                   : is_blind(node_id)                       ? not_known
                                                             : "ok";
        }
        if (!is_heard(node_id)) {
            return is_silent(node_id) ? "silent" : not_known;
        }
        // Another host may be heard in its slot.
        return is_cut_off(node_id, by_ring) && !does_ring_stand_back() ? not_known : "ok";
    }

    // Nothing shows that the network is why a node is silent on both paths. When it returns, knet
    // needs some pings to find it, and diskhbd knows whether that takes too long.
    bool may_stand_still(std::uint32_t node_id, std::uint32_t missed_by) const {
        const auto paths = text::node_paths(picture_.daemon);
        const bool is_here = node_id == picture_.local_node_id;
        const auto path = std::ranges::find(paths, is_here ? missed_by : node_id,
                                            &control::node_path_status::node);
        return is_silent(node_id) || ((is_here || missed_by == picture_.local_node_id) &&
                                      path != paths.end() && path->lost && !path->lost->network &&
                                      faults_.reach(missed_by, node_id, by_ring) == answer::no);
    }

    void judge_network(member& row) {
        const auto missing = where(row.node, by_network, answer::no);
        const bool is_carried = std::ranges::any_of(missing, [&](auto other) {
            return faults_.reach(row.node, other, by_ring) == answer::yes;
        });
        const bool is_general =
            std::ranges::all_of(members_, [&](auto each) { return is_cut_off(each, by_network); });
        const auto is_faulty = [&](std::uint32_t other) {
            return finds_faulty(row.node, other) || finds_faulty(other, row.node);
        };
        if (row.network == way_state::lost
                ? std::ranges::any_of(missing, is_faulty)
                : std::ranges::all_of(gaps(row.node, by_network), is_faulty)) {
            // Only this node's view tells faulty from sound. It has sound ways too, so its own
            // port works.
            const bool is_witness =
                row.node == picture_.local_node_id && row.network == way_state::partial;
            row.network = is_witness ? way_state::ok : way_state::faulty;
            return;
        }
        if (std::ranges::all_of(missing, [&](auto other) {
                return may_stand_still(row.node, other) || may_stand_still(other, row.node);
            })) {
            row.network = is_silent(row.node) ? row.network : way_state::not_told;
            return;
        }
        const auto what =
            is_general ? "the cluster has lost its network"
            : row.network == way_state::lost
                ? row.name + " has lost its network"
                : fmt::format("{} has no network to {}", row.name,
                              watch::names_of_nodes(gaps(row.node, by_network), picture_.names));
        add_of_network(
            is_carried ? protection::degraded : protection::none,
            {is_carried ? advice : error, what + (is_carried ? " and runs only on the ring" : ""),
             "repair the network", "network"});
    }

    // A slow volume delays knet's pings. Whether a firewall drops them, only the check can tell.
    std::string unconnected_fix(const std::string& otherwise) const {
        const double slow_ms = slow_volume_ms_of(picture_.daemon);
        return slow_ms > 0 ? fmt::format(
                                 "the volume is slow, and has lately taken up to {:.0f} ms: check "
                                 "the storage and its load",
                                 slow_ms)
                           : otherwise;
    }

    // Without a view of its own, the node's Corosync may hang, or another host is heard in its
    // place.
    void judge_unconnected(std::uint32_t node_id) {
        if (!picture_.unloaded_rings.empty()) {
            return;
        }
        add(protection::none,
            {error,
             picture_.name(node_id) +
                 " is heard over the volume, but Corosync has no connection over the ring",
             unconnected_fix(view(node_id) == nullptr
                                 ? "unless its Corosync hangs, run diskhb setup --apply there, "
                                   "which finds another host in its slot"
                                 : "diskhb check looks for a cause in the set-up of each node"),
             "ring"},
            is_told_away(node_id));
    }

    // Adds nothing if another finding has the cause.
    void judge_ring(const member& row) {
        auto missing = where(row.node, by_ring, answer::no);
        std::erase_if(missing, [&](auto other) {
            return is_blind(other) || is_in_maintenance(other) ||
                   (is_cut_off(other, by_ring) && row.ring != way_state::lost);
        });
        const bool is_unheard =
            view(row.node) == nullptr && !is_heard(row.node) && !is_blind(picture_.local_node_id);
        if ((missing.empty() && !is_unheard) || is_blind(row.node) || is_in_maintenance(row.node) ||
            does_ring_stand_back() || (!missing.empty() && has_copy_fault())) {
            return;
        }
        // Without another witness, nothing is known about how this node is heard.
        const bool is_only_witness =
            row.node == picture_.local_node_id && picture_.views.size() == 1;
        for (const auto node_id : is_only_witness ? missing : std::vector{row.node}) {
            const auto name = picture_.name(node_id);
            if (std::ranges::contains(picture_.unseen, node_id)) {
                add(protection::unknown,
                    {unknown,
                     fmt::format("cannot check whether {} is heard over the volume: the volume is "
                                 "not responding on this node",
                                 name),
                     "", "storage"});
            } else if (is_heard(node_id)) {
                judge_unconnected(node_id);
            } else if (is_cut_off(node_id, by_network)) {
                add(protection::none,
                    {error, name + " is not heard over the volume or the network, and may be down",
                     "", "ring"},
                    is_told_away(node_id));
            } else {
                add(protection::none,
                    {error, name + " is not heard over the volume",
                     "if it still runs, check its storage, or run diskhb setup --apply there",
                     "ring"},
                    is_told_away(node_id));
            }
        }
    }

    const health::cluster_picture& picture_;
    const health::fault_list faults_;
    const bool wants_ring_;  // a quorum disk alone is a set-up too
    std::vector<std::uint32_t> members_;
    std::vector<finding> concerns_;
    std::vector<finding> told_;
    protection own_level_ = protection::full;  // for this node's lack of quorum or Corosync
    protection led_level_ = protection::full;  // of the rings that add their errors to the story
    cluster_state state_;
};

}  // namespace

cluster_state judge_cluster(const health::cluster_picture& picture) {
    return cluster_judge(picture).make();
}

void cluster_state::add(std::vector<finding> more) {
    std::ranges::stable_sort(more, {}, &finding::level);
    if (!more.empty() && more.front().level() < level) {
        level = more.front().level();
        const auto line = more.front().line();
        reason = story.empty() || line == story ? line : story + "; also, " + line;
        findings.insert(findings.begin(), more.front());
    }
    std::ranges::copy_if(more, std::back_inserter(findings), [&](const finding& each) {
        return each.level() != protection::full &&
               !std::ranges::contains(findings, each.line(), &finding::line);
    });
}

std::string headline(const cluster_state& state) {
    return cli::in_colour(state.level == protection::full ? cli::colour::good : cli::colour::bad,
                          name_of(state.level)) +
           ": " + state.reason + "\n";
}

std::string to_text(const cluster_state& state) {
    cli::table rows({{"node", 0, true},
                     {"network", 0, true},
                     {"ring", 0, true},
                     {"volume", 0, true},
                     {"vote", 0, true}});
    const auto cell = [](const std::string& word) {
        return word == "ok" || word == "yes" || word == "-"
                   ? word
                   : cli::in_colour(cli::colour::bad, word);
    };
    for (const auto& row : state.rows) {
        rows.add({printable(row.name) + (row.node == state.local_node_id ? " (here)" : ""),
                  cell(row.network), cell(row.ring), cell(row.volume), cell(row.vote)});
    }
    auto text = headline(state) + (state.rows.empty() ? "" : rows.text(0));
    // Five nodes fit 24 lines.
    const std::size_t further_shown =
        3U - (state.forbids_stop ? 1U : 0U) - (state.fencing.empty() ? 0U : 1U);
    std::vector<std::string> further;
    for (const auto& each : state.findings) {
        if (&each != &state.findings.front() && each.line() != state.story) {
            further.push_back(each.line());
        }
    }
    for (std::size_t index = 0; index < std::min(further.size(), further_shown); ++index) {
        text += "also: " + further[index] + "\n";
    }
    if (state.forbids_stop) {
        text += cli::in_colour(cli::colour::bad, "stop no node") +
                ": those without the disk's vote would lose their quorum\n";
    }
    if (!state.fencing.empty()) {
        text += "advice: " + printable(state.fencing) + "\n";
    }
    if (!state.unsealed.empty()) {
        const auto worst = std::ranges::min(state.unsealed, {}, &finding::how_bad);
        text += fmt::format("{}: {}\n", name_of(worst.how_bad), printable(worst.text));
    }
    text += further.size() > further_shown ? "diskhb check lists more\n" : "";
    return text + (state.last_outage.empty() ? "" : "last outage: " + state.last_outage + "\n");
}

}  // namespace diskhb::status
