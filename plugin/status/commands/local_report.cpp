// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/commands/local_report.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>
#include <map>
#include <set>
#include <sstream>

#include "diskhb/copy.hpp"
#include "plugin/config/cluster_config.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/config/host_list.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/host/state_file.hpp"
#include "plugin/status/commands/log_filter.hpp"
#include "plugin/status/commands/report_archive.hpp"
#include "plugin/status/commands/saved_decisions.hpp"
#include "plugin/status/commands/secret_filter.hpp"
#include "plugin/status/group/own_record.hpp"

namespace diskhb::cli {
namespace {

constexpr const char* decisions_folder = "/var/lib/diskhb/decisions";

// Replaces each command below `node` by its program. `is_command`: all values below it are
// commands. Also looks at misplaced keys, since the file may be invalid.
void remove_arguments(toml::node& node, bool is_command, secret_filter& secrets) {
    if (auto* const section = node.as_table()) {
        for (auto&& [key, value] : *section) {
            remove_arguments(value, is_command || key.str().contains("command"), secrets);
        }
    } else if (auto* const list = node.as_array(); list != nullptr && is_command) {
        std::string command;
        for (const auto& word : *list) {
            command += word.value_or(std::string()) + " ";
        }
        list->clear();
        list->push_back(secrets.add_command(command));
    } else if (list != nullptr) {
        for (auto& element : *list) {
            remove_arguments(element, false, secrets);
        }
    } else if (auto* const text = node.as_string(); text != nullptr && is_command) {
        text->get() = secrets.add_command(text->get());
    }
}

control::report_part record_part(const std::string& socket) {
    const auto record = status::own_record(socket, {std::numeric_limits<std::int64_t>::max()});
    return {"record.json",
            "diskhb-watch or its file, and diskhbd",
            {},
            control::json_text(control::as_json(record), 2) + "\n"};
}

class report_collector {
  public:
    explicit report_collector(const report_options& options) : options_(options) {}

    std::vector<control::report_part> collect() {
        const auto settings = read_settings();
        plan_host();
        plan_corosync();
        // Without readable settings, any daemon may be in use.
        if (settings_.contains("ring") || settings_.empty()) {
            plan_rings();
        }
        if (settings_.contains("quorum") || settings_.empty()) {
            plan_quorum();
        }
        plan_volumes();
        const auto until =
            std::chrono::steady_clock::now() + std::chrono::seconds(options_.timeout_s);
        auto decisions = host::in_background(
            "dhb-decisions", [] { return status::saved_decisions(decisions_folder); });
        run();
        if (record_.valid()) {
            parts_.push_back(record_.get());
        }
        parts_.push_back(settings);
        for (auto& part : parts_) {
            part.text = without_secrets(part.name, part.text.value_or(""));
            part.problem = secrets_.apply(part.problem);
        }
        // The filter would damage them, and they hold no text of the user.
        if (decisions.wait_until(until) == std::future_status::ready) {
            std::ranges::move(decisions.get(), std::back_inserter(parts_));
        } else {
            parts_.push_back({"decisions", decisions_folder, "the disk is not responding", {}});
        }
        return std::move(parts_);
    }

  private:
    using word_list = std::vector<std::string>;

    std::string without_secrets(const std::string& name, const std::string& text) const {
        const auto log = logs_.find(name);
        if (log == logs_.end()) {
            return name == "cib.xml" ? secrets_.apply_to_cib(text) : secrets_.apply(text);
        }
        // Pacemaker's lines hold no value any more, while diskhb's may quote its settings.
        const auto kept = status::harmless_log(log->second, text);
        return log->second == status::log_source::pacemaker ? kept : secrets_.apply(kept);
    }

    // The secrets in a file with a syntax error cannot be found, so such a file is left out.
    control::report_part read_settings() {
        control::report_part part{"diskhb.toml", options_.config, {}, {}};
        try {
            const auto written = daemon::read_text(options_.config);
            daemon::refuse_deep_keys(written, options_.config);
            try {
                take(parse_host_config(written, options_.config));
            } catch (const setup_error& refusal) {
                settings_ = toml::parse(written);  // support needs a refused file most
                part.problem = refusal.what();
            }
            remove_arguments(settings_, false, secrets_);
            part.text = (std::ostringstream() << settings_ << "\n").str();
        } catch (const toml::parse_error& error) {
            part.problem = fmt::format("line {} is not valid TOML", error.source().begin.line);
        } catch (const setup_error& problem) {
            part.problem = problem.what();
        }
        return part;
    }

    void take(host_config config) {
        const auto shared = config.shared_volumes();
        volumes_.insert(shared.begin(), shared.end());
        for (const auto& ring : config.rings) {
            volumes_.insert(ring.written.begin(), ring.written.end());
            volumes_.insert(ring.received.begin(), ring.received.end());
        }
        conf_path_ = config.corosync_conf;
        settings_ = std::move(config.root);
    }

    // `negative`: the exit code with which the command reports a bad state, as opposed to a
    // failure.
    void plan(const std::string& name, word_list words, int negative = 0) {
        parts_.push_back({name, fmt::format("{}", fmt::join(words, " ")), {}, {}});
        calls_.push_back({std::move(words)});
        negative_.push_back(negative);
    }
    // `socket_key`: the key in diskhb.toml for the socket of the daemon that the verb queries.
    void plan_verb(const std::string& name, word_list words, const char* socket_key = "") {
        words.insert(words.begin(), daemon::own_program());
        if (const auto socket = settings_.at_path(socket_key).value<std::string>()) {
            words.push_back("--socket=" + *socket);
        }
        plan(name, std::move(words), exit_failed);
    }

    // With --reverse, the limit keeps the newest lines.
    void plan_journal(const std::string& name, status::log_source source, unsigned lines,
                      word_list matches) {
        logs_[name] = source;
        matches.insert(matches.begin(), {"journalctl", "--output=short-iso-precise",
                                         fmt::format("--since=-{}h", options_.hours), "--reverse",
                                         fmt::format("--lines={}", lines)});
        plan(name, std::move(matches));
    }

    void plan_host() {
        plan("versions.txt", {"sh", "-c",
                              "exec 2>&1; \"$0\" --version; corosync -v; pacemakerd --version; cat "
                              "/etc/os-release /proc/uptime; date -Iseconds; uname -a",
                              daemon::own_program()});
        plan("network.txt",
             {"sh", "-c", "ip -s address && ip route show table all && ip rule && tc qdisc"});
        plan("disks.txt", {"lsblk", "--output", "NAME,MAJ:MIN,SIZE,RO,TYPE,TRAN,STATE,GROUP,MODE"});
        // Of the units that run the owner's commands, not what comes by syslog(3): a hook may well
        // call logger -t diskhb.
        plan_journal("journal.log", status::log_source::daemons, 20000,
                     {"--unit=diskhb*", "--unit=corosync", "--unit=sbd", "_TRANSPORT=journal",
                      "_TRANSPORT=stdout", "+", "_SYSTEMD_UNIT=corosync.service",
                      "_SYSTEMD_UNIT=sbd.service", "_SYSTEMD_UNIT=diskhb-drill.service"});
        // Not Pacemaker's own file, which has each change of the CIB with its passwords.
        plan_journal("pacemaker.log", status::log_source::pacemaker, 20000, {"--unit=pacemaker"});
        // A cluster without Pacemaker has a complete report too.
        plan("cib.xml", {"sh", "-c", "cibadmin --query --scope configuration 2>/dev/null || true"});
        plan_journal("kernel.log", status::log_source::kernel, 2000, {"_TRANSPORT=kernel"});
    }

    void plan_corosync() {
        plan("corosync.conf", {"sed", "s/^[[:space:]]*#.*/#/", conf_path_});
        plan("corosync-links.txt", {"corosync-cfgtool", "-n"});
        plan("corosync-quorum.txt", {"corosync-quorumtool", "-s", "-i"}, 2);
        plan("corosync-cmap.txt", {"corosync-cmapctl"});
        try {
            const auto conf = config::read_node_file(conf_path_);
            if (const auto log = conf.find("logging.logfile");
                log && conf.find("logging.to_logfile") == "yes") {
                logs_["corosync.log"] = status::log_source::corosync_file;
                plan("corosync.log", {"tail", "--lines=20000", "--", *log});
            }
        } catch (const setup_error&) {
            // The file itself is in the report, or the reason why it is not.
        }
    }

    void plan_rings() {
        const auto config = "--config=" + options_.config;
        plan_verb("status.txt", {"status", "--verbose", config}, "control.socket");
        plan_verb("check.txt", {"check", "--local", "--verbose", config}, "control.socket");
        plan_verb("status.json", {"status", "--json"}, "control.socket");
        plan_verb("cluster.txt", {"status", "--cluster", config}, "control.socket");
        plan_verb("verdict.txt", {"verdict", config}, "control.socket");
        plan_verb("setup-check.txt", {"setup", "--check", config, "--corosync", conf_path_},
                  "control.socket");
        if (options_.with_history) {
            plan_verb("history.txt", {"history", config}, "control.socket");
        }
        const auto socket =
            settings_["control"]["socket"].value_or(std::string(control_socket_default));
        record_ = host::in_background("dhb-record", [socket] { return record_part(socket); });
        for (std::size_t index = 0; settings_["ring"][index]; ++index) {
            if (settings_["ring"][index]["copy_target"]) {
                plan_verb("copy-status.txt", {"copy", "status"}, "control.copy_socket");
                break;
            }
        }
    }

    void plan_quorum() {
        plan_verb("quorum-status.txt", {"quorum", "status"}, "quorum.socket");
        plan_verb("quorum-status.json", {"quorum", "status", "--json"}, "quorum.socket");
        plan_verb("quorum-check.txt", {"quorum", "check", "--config", options_.config});
    }

    // These verbs print superblocks and tables, never the contents of packets.
    void plan_volumes() {
        unsigned number = 0;
        for (const auto& volume : volumes_) {
            const auto name = fmt::format("volume-{}-", ++number);
            plan_verb(name + "info.txt", {"info", volume});
            plan_verb(name + "dump.txt", {"dump", volume});
            if (settings_.contains("quorum")) {
                plan_verb(name + "quorum-dump.txt", {"quorum", "dump", volume});
            }
        }
    }

    void run() {
        auto results = daemon::run_programs(calls_, std::chrono::seconds(options_.timeout_s));
        for (std::size_t index = 0; index < results.size(); ++index) {
            auto& each = results[index];
            if (each.exit_code != negative_[index] || each.output.empty()) {
                parts_[index].problem = each.problem;
            }
            parts_[index].text = std::move(each.output);
        }
    }

    const report_options& options_;
    std::string conf_path_ = corosync_path_default;
    toml::table settings_;
    secret_filter secrets_;
    std::map<std::string, status::log_source> logs_;  // by the name of the part
    std::set<std::string> volumes_;
    std::future<control::report_part> record_;  // it takes two seconds at most
    // One element for each call of plan().
    std::vector<control::report_part> parts_;
    std::vector<daemon::program_call> calls_;
    std::vector<int> negative_;
};

// crm report and crm_report (pcs cluster report) have no hooks, but both collect the journal. The
// priority keeps the copy out of the way of those who read about an incident.
void copy_to_journal(control::report_node& node) {
    auto shown = node;
    std::erase_if(shown.parts, [](const auto& part) {
        return part.name.ends_with(".log") || part.name.ends_with(".json");
    });
    const daemon::program_call call{
        {"systemd-cat", "--identifier=diskhb-report", "--level-prefix=false", "--priority=debug"},
        parts_text(shown)};
    if (const auto done = daemon::run_one(call, journal_timeout); done.exit_code != 0) {
        node.parts.push_back({"copy in the journal", call.words.front(), done.problem, {}});
    }
}

}  // namespace

control::report_node collect_local_report(const report_options& options) {
    control::report_node node{
        corosync::read_host_identity().node_name, {}, report_collector(options).collect()};
    if (!options.no_journal) {
        copy_to_journal(node);
    }
    return node;
}

}  // namespace diskhb::cli
