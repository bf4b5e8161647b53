// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/commands/harmless_messages.hpp"

#include <algorithm>
#include <array>
#include <span>

#include "plugin/status/commands/message_pattern.hpp"

namespace diskhb::status {
namespace {

// A report shows the longest start of a message that one of these patterns matches. So a pattern
// must end before any command, output, exit reason, parameter or value of an attribute.
// NOLINTBEGIN(bugprone-suspicious-missing-comma): long patterns take several lines
constexpr auto pacemaker_patterns = std::to_array<std::string_view>({
    // The daemons
    "Starting Pacemaker ~",
    "Pacemaker {daemon|controller|scheduler|fencer|CIB manager|local executor|"
    "node attribute manager} successfully started and accepting connections",
    "Caught '~' signal",
    "Shutting down {Pacemaker|and staying down after fatal error|in response to IPC request ~|"
    "because cluster join with leader ~|controller after ~|controller immediately due to ~}",
    "Shutting cluster down because %[#] had fatal failure",
    "{Shutdown complete|Escalating shutdown|Inhibiting respawn|Initiating controller shutdown "
    "sequence|Fast-tracking shutdown in response to errors|Waiting for cluster to shut down}",
    "Stopping {subdaemon |}pacemaker-%",
    "{Still waiting for|Respawning|Not respawning} {subdaemon |cluster-based subdaemon |"
    "cluster-based subdaemon: |}pacemaker-~",
    "{Subdaemon |}pacemaker-%[#] {exited with status|terminated with signal} #{ (~)|}",
    "{Subdaemon |}pacemaker-%[#] {terminated$|is unresponsive to ~}",
    "Forcing immediate exit with status # (~)",
    "High {CPU|CIB} load detected: %",
    "Lost connection to {cluster layer|Corosync process group|the CIB manager}, shutting down",
    "Connection to the {CPG|Quorum} API failed: ~{ (#)|}",
    "Connecting to corosync cluster %",
    "{Disconnected from Corosync|Evicted from CPG membership|CPG queue has grown to #}",

    // Membership, quorum and elections
    "Node % state is now %",
    "Node # is member of group % but was believed offline",
    "Removed # inactive {node|nodes} with cluster layer ID # from the membership cache",
    "Purged # {peer|peers} with id=#{ and/or uname=%|} from the membership cache",
    "{Quorum acquired|Quorum lost|No quorum|On loss of quorum: ~}",
    "State transition S_% -> S_%",
    "Input I_% received in state S_% from %",
    "Our {peer on the DC (%) is dead|DC node (%) left the cluster}",
    "Another DC detected: % (op=%)",
    "{% election|Election} storm detected: # wins in # seconds",
    "{New election needed|Starting new DC election} because ~",
    "We appear to be in an election loop, something may be wrong",
    "Finalizing join-# for # {node|nodes} (sync'ing CIB ~)",
    "# cluster {node|nodes} failed to {confirm join|respond to join offer}",
    "Detected another attribute writer (%), starting new election",
    "Lost attribute writer %",
    "Recorded {local node as attribute writer|new attribute writer: %} (was %)",

    // Attributes: the values of diskhb's own, of fail counts and of requests to Pacemaker
    "Setting %[%]{ in %|}:",
    "Setting {diskhb-%|fail-count-%|last-failure-%|shutdown|terminate}[%]{ in %|}: "
    "{%|(unset)} -> {%|(unset)}$",
    "Removing all % attributes for {node|peer} %",

    // Transitions
    "Calculated transition #{ (with warnings)| (with errors)|}{, saving inputs in %|}",
    "Transition # (Complete=#, Pending=#, Fired=#, Skipped=#, Incomplete=#, Source=%): %",
    "Transition # aborted: ~",
    "Transition # aborted by % doing % %",
    "Transition # aborted by % doing % {diskhb-%|fail-count-%|last-failure-%}=%: ~$",
    "Transition # aborted by {operation |}%{ '%'|}{ on %|}: ~",
    "Transition # aborted by deletion of %{[@id='%']|[@uname='%']|}: ~",
    "Transition # action # (% on %): expected '~{ (%)|}' but got '~{ (%)|}'",
    "Transition failed: %",

    // What the scheduler decides
    "Actions: % % ( ~{ -> ~|} ){ due to ~|}{ (blocked)|}",
    "Actions: {Fence (%) %|Shutdown %}{ (resource: %)|}{ '~'|}",
    "{Cluster|Remote|Guest} node % {is unclean|will be fenced}{: ~|}",
    "{Node |}% is unclean{ but cannot be fenced|}$",
    "Scheduling node % for fencing",
    "{Action |}% on % is unrunnable (node is %)",
    "Stop of failed resource % is implicit % % is fenced",
    "% cannot run on % due to reaching migration threshold{ (~)|}",
    "% resource % might be active on # nodes (~)",
    "Clearing failure of % on % because ~",
    "Forcing the status of all resources to be redetected",
    "Fencing and resource management disabled due to lack of quorum",
    "Unclean nodes will not be fenced until quorum is attained ~",
    "We can fence % without quorum because they're in our membership",
    "Resource start-up disabled since no % resources have been defined",
    "No fencing will be done until there are resources to manage",

    // Actions and their results
    "Initiating % operation %{ locally|} on %",
    "Requesting local execution of % operation for % on %",
    "Result of % operation for %{ on %|}: ~{ (failed)| (degraded)|}",
    "Unexpected result (~{ (failed)| (degraded)|}",
    "Node % did not send % result (via %) within #ms",

    // Fencing
    "Requesting {peer |}fencing (%) {of node|targeting node|targeting} %",
    "Client % wants to fence (%) % using ~",
    "Peer % wants to fence (%) '%' with device '{%|(any)}'",
    "Requesting that % perform '%' action targeting %{ using %|}",
    "Delaying '%' action{ targeting %|} using % for %",
    "Merging fencing action '%' targeting % originating from client ~",
    "Operation '%'{ [#]|}{ targeting %|}{ using %|} {returned #|could not be executed: ~}",
    "Operation '%'{ targeting %|} by {%|unknown node} for %{ (merged)|}: ~{ (~)$| (~:|}",
    "Peer % was{ not|} terminated (%) by {%|the cluster} on behalf of %: ~",
    "Peer's '%' action targeting % for client % timed out",
    "Couldn't find anyone to fence (%) % using ~",
    "Fence operation # for % failed:",
    "Too many failures (#) to fence %, giving up",
    "Waiting % for % to self-fence (%) for client %",
    "Self-fencing (%) by % for % assumed complete",
    "{Forwarding self-fencing request to %|Will handle own fencing because no peer can}",
    "Received manual confirmation that % has been fenced",
    "We were allegedly just fenced by % for %!",
    "{Stonith|Fencing}/shutdown of node % was not expected",
    "Fencing target % {was|may have been} our {DC|leader}",
    "% was unfenced by % at the request of %",
    "Unfencing of % by % failed",
    "Added '%' to device list (# active %)",
    "Fencer {successfully connected|disconnected|connection failed (will retry)}",
    "{Lost fencer connection|Connection to fencer lost}{ (~)|}",
    "{Cluster does not have watchdog fencing device|Watchdog will be used via SBD ~}",
});

constexpr auto systemd_patterns = std::to_array<std::string_view>({
    "{Starting|Started|Stopping|Stopped|Failed to start|Dependency failed for} "
    "{pacemaker.service - |}Pacemaker High Availability Cluster Manager{.|...}",
    "pacemaker.service: {Deactivated successfully|Succeeded|Failed with result '%'|Consumed ~|"
    "Scheduled restart job, restart counter is at #|Start request repeated too quickly}{.|}",
    "pacemaker.service: Main process exited, code=%, status=%",
    "pacemaker.service: {State '%' timed out|Job pacemaker.service/% failed with result '%'}{.|}",
    "pacemaker.service: A process of this unit has been killed by the OOM killer.",
});
// NOLINTEND(bugprone-suspicious-missing-comma)

std::optional<std::string> known_start(std::span<const std::string_view> patterns,
                                       std::string_view message) {
    std::size_t length = 0;
    for (const auto pattern : patterns) {
        length = std::max(length, match_start(pattern, message).value_or(0));
    }
    if (length == 0) {
        return std::nullopt;
    }
    return std::string(message.substr(0, length)) + (length < message.size() ? " (removed)" : "");
}

// "Unexpected result (error: REASON) was recorded for ..." names its resource after the reason.
// That part counts only at the very end, since a reason may look like it.
std::string_view recorded_action(std::string_view message) {
    const auto end = message.substr(std::min(message.size(), message.rfind(") was recorded for ")));
    return match_start(") was recorded for % of % on % at % # #:#:# #$", end) ? end : "";
}

}  // namespace

std::optional<std::string> harmless_pacemaker_message(std::string_view message) {
    if (const auto action = recorded_action(message);
        !action.empty() && message.starts_with("Unexpected result (")) {
        message.remove_suffix(action.size());
        return known_start(pacemaker_patterns, message).transform([&](const std::string& result) {
            return result + std::string(action);
        });
    }
    return known_start(pacemaker_patterns, message);
}

std::optional<std::string> harmless_systemd_message(std::string_view message) {
    return known_start(systemd_patterns, message);
}

}  // namespace diskhb::status
