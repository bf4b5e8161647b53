// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/commands/override_verb.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>

#include "base/printable.hpp"
#include "control/control_client.hpp"
#include "plugin/command/daemon_sockets.hpp"
#include "plugin/host/remote.hpp"
#include "plugin/quorum/keys/quorum_config.hpp"
#include "plugin/text/reply_text.hpp"

namespace diskhb::quorumd {
namespace {

class overrider {
  public:
    explicit overrider(const override_command& command)
        : command_(command),
          config_(read_quorum_config(command.config, real_quorum_host())),
          status_(cli::ask_status<control::quorum_daemon_status>(command.socket)) {
        for (const auto& word : command.powered_off) {
            if (!std::ranges::contains(request_.powered_off, id_of(word))) {
                request_.powered_off.push_back(id_of(word));
            }
        }
        // A daemon that has no volume may not know the members yet. It checks this again.
        const auto why =
            why_not_the_absent(config_, status_.corosync.members, request_.powered_off);
        if (!status_.corosync.members.empty() && !why.empty()) {
            throw setup_error(exit_unsafe, why);
        }
    }

    int run() {
        control::override_outcome outcome;
        outcome.risk = fmt::format(
            "What {0} wrote without the running nodes may be lost, such as changes of the CIB, of "
            "/etc/pve or of replicated data. Keep {0} off until the network to it works: two "
            "partitions could have quorum otherwise.",
            printable(node_names(config_, request_.powered_off)));
        say(outcome.risk);
        if (command_.apply) {
            give_word();
            outcome.applied = true;
            outcome.waiting_for = tell_others();
            outcome.next = step_for_minority();
            say(outcome.next.empty() ? "This node has quorum." : outcome.next);
        } else {
            say("Nothing was changed. To accept that, add --apply.");
        }
        if (!outcome.waiting_for.empty()) {
            say(fmt::format("Run the same command with --local on {}, unless you have.",
                            fmt::join(outcome.waiting_for, ", ")));
        }
        if (command_.json) {
            cli::print_output(outcome);
        }
        return outcome.waiting_for.empty() && outcome.next.empty() ? exit_ok : exit_failed;
    }

  private:
    using steady = std::chrono::steady_clock;

    void say(const std::string& line) const {
        if (!command_.json) {
            fmt::print("{}\n", line);
            (void)std::fflush(stdout);
        }
    }

    // A node that ran last may have left the nodelist since.
    std::uint32_t id_of(const std::string& word) const {
        auto nodes = config_.nodes;
        for (const auto node_id : succession().waits_for) {
            nodes.push_back({node_id, ""});
        }
        for (const auto& node : nodes) {
            if (!word.empty() && (word == node.name || word == std::to_string(node.node_id))) {
                return node.node_id;
            }
        }
        throw setup_error(exit_usage,
                          fmt::format("--powered-off: {} has no node '{}'; give its name or its id",
                                      config_.corosync_conf_path, printable(word)));
    }

    control::quorum_succession succession() const {
        return status_.succession.value_or(control::quorum_succession());
    }

    void give_word() {
        const auto begin = steady::now();
        for (unsigned round = 0;; ++round) {
            if (round == 0 || !succession().overridden) {
                control::control_client client(command_.socket, "diskhb-quorumd");
                status_ = cli::read_status<control::quorum_daemon_status>(
                    client.demand(control::as_json(request_), cli::status_timeout));
            }
            const bool votes = status_.vote.basis.value_or("none") != "none";
            if (votes && (status_.corosync.quorate || !step_for_minority().empty())) {
                return;
            }
            const std::chrono::duration<double> waited = steady::now() - begin;
            if (waited.count() >= command_.timeout_s) {
                throw setup_error(
                    exit_failed,
                    fmt::format(
                        "no quorum after {:.0f} s; see diskhb quorum status, and run this again",
                        waited.count()));
            }
            if (round % 50 == 5) {
                say("Waiting until no vote of those nodes can count any longer.");
            }
            std::this_thread::sleep_for(std::chrono::milliseconds(200));
            status_ = cli::ask_status<control::quorum_daemon_status>(command_.socket);
        }
    }

    // The one vote of a tie-breaker does not make a minority quorate. Lower expected votes would
    // outlast the override, and let a later half be quorate without the disk. So that step is the
    // administrator's, as it is without diskhb. Returns it, or nothing if it is not needed.
    std::string step_for_minority() const {
        const auto votes = status_.corosync.members.size() + status_.device_votes;
        return status_.corosync.quorate || 2 * votes > status_.corosync.expected_votes.value_or(0)
                   ? ""
                   : fmt::format(
                         "The disk's vote is not enough for so few nodes. Also run "
                         "corosync-quorumtool -e {}. Undo that with corosync-cfgtool -R as soon as "
                         "half of the nodes are back: until then, two partitions can have quorum.",
                         votes);
    }

    // A grant reaches the other members through the volumes, but the word does not. Returns those
    // that still need it.
    std::vector<std::string> tell_others() const {
        if (command_.local || !succession().overridden) {
            return {};
        }
        auto conf = corosync::read_corosync_conf(config_.corosync_conf_path);
        std::erase_if(conf.nodes, [&](const auto& node) {
            return !std::ranges::contains(status_.corosync.members, node.node_id);
        });
        auto others = host::other_nodes(conf);
        host::run_on(others,
                     {"quorum", "override", "--apply", "--local", "--config",
                      std::filesystem::absolute(command_.config), "--socket", command_.socket,
                      fmt::format("--powered-off={}", fmt::join(request_.powered_off, ","))},
                     std::chrono::seconds(static_cast<std::int64_t>(command_.timeout_s)));
        std::vector<std::string> left;
        for (const auto& node : others) {
            if (node.result.exit_code != 0) {
                fmt::print(stderr, "diskhb: {}: {}\n", printable(node.name),
                           printable(node.result.problem));
                left.push_back(printable(node.name));
            }
        }
        return left;
    }

    const override_command& command_;
    const quorum_config config_;
    control::quorum_daemon_status status_;
    control::override_request request_;
};

}  // namespace

int run_override(const override_command& command) { return overrider(command).run(); }

}  // namespace diskhb::quorumd
