// SPDX-License-Identifier: BSD-3-Clause
// quorum_sim: runs the quorum lease with many seeds and summarizes the results.
//
//   quorum_sim --seeds 10000                 runs the seeds 0 to 9999, on all processors
//   quorum_sim --seed 17 --trace             runs one seed and prints its events
//   quorum_sim --seeds 2000 --wrong-timeout  exits with 0 if it finds a violation
//   quorum_sim --sealed --intruder           a writer without the key on one of three volumes
//   quorum_sim --intruder                    exits with 0 if that writer gets two votes
#include <fmt/core.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <mutex>
#include <thread>

#include "trial.hpp"
#include "world.hpp"

namespace {

using namespace diskhb::quorum_sim;

// Each seed runs the chaos of `world`, which asks "never two?", and the single faults of `trial`,
// which also ask "always one?".
run_result run_seed(const run_options& how) {
    run_result result = how.only == "trial" ? run_result() : world(how).run();
    if (how.only != "chaos" && !how.has_intruder && result.violation.empty()) {
        run_trial(how, result);
    }
    return result;
}

struct totals {
    std::uint64_t runs = 0;
    std::uint64_t violations = 0;
    std::uint64_t two_votes = 0;
    std::uint64_t votes_given = 0;
    std::uint64_t blind_votes = 0;
    std::uint64_t formatted_votes = 0;
    std::uint64_t grants_continued = 0;
    std::uint64_t rings_formed = 0;
    std::uint64_t events = 0;
    std::uint64_t hash = 0;
    std::uint64_t slowest_heal_ns = 0;
    std::uint64_t slowest_heal_bound_ns = 0;
    double highest_share = 0;  // longest healing time, relative to the bound of its run
    std::array<std::uint64_t, world_fault_count> world_faults{};
    std::array<std::uint64_t, world_fault_count> seeds_on{};
    std::map<std::string, std::uint64_t> trial_faults;
    std::array<std::uint64_t, diskhb::test::sim_fault_count> device_faults{};
    diskhb::test::intrusion_counts intrusions{};

    void add(const run_result& result) {
        ++runs;
        violations += result.violation.empty() ? 0 : 1;
        two_votes += result.violation.starts_with("two rings have the vote") ? 1 : 0;
        votes_given += result.votes_given;
        blind_votes += result.blind_votes;
        formatted_votes += result.formatted_votes;
        grants_continued += result.grants_continued;
        rings_formed += result.rings_formed;
        events += result.events;
        hash += result.trace_hash;  // independent of the order of the runs
        if (result.healed_after_ns > slowest_heal_ns) {
            slowest_heal_ns = result.healed_after_ns;
            slowest_heal_bound_ns = result.heal_bound_ns;
        }
        highest_share = std::max(highest_share, static_cast<double>(result.healed_after_ns) /
                                                    static_cast<double>(result.heal_bound_ns));
        for (std::size_t i = 0; i < world_faults.size(); ++i) {
            world_faults[i] += result.world_faults[i];
            seeds_on[i] += result.faults_on[i] ? 1 : 0;
        }
        for (const auto& [name, times] : result.trial_faults) {
            trial_faults[name] += times;
        }
        for (std::size_t i = 0; i < device_faults.size(); ++i) {
            device_faults[i] += result.device_faults[i];
        }
        for (std::size_t i = 0; i < intrusions.size(); ++i) {
            intrusions[i] += result.intrusions[i];
        }
    }

    // Returns whether every kind occurred.
    bool print_intrusions() const {
        fmt::print("{} runs had two votes; blocks that the intruder changed:\n", two_votes);
        for (std::size_t i = 0; i < intrusions.size(); ++i) {
            fmt::print("  {:<15} {:>10}\n", name_of(static_cast<diskhb::test::intrusion>(i)),
                       intrusions[i]);
        }
        return !std::ranges::contains(intrusions, 0U);
    }

    // Prints the totals. Returns whether every kind of fault occurred and was enabled in at least a
    // third of the seeds.
    bool print(const run_options& how) const {
        fmt::print("{} runs, {} violations; the vote was given {} times, {} rings, {} events\n",
                   runs, violations, votes_given, rings_formed, events);
        fmt::print(
            "healed: one partition had the vote after at most {} ms (bound of that run {} ms; "
            "at most {:.0f} % of a bound)\n",
            slowest_heal_ns / 1'000'000, slowest_heal_bound_ns / 1'000'000, 100 * highest_share);
        fmt::print(
            "only fencing covers: {} times two rings voted after a pause or a freeze, "
            "before that node had read and its withdrawal was in force\n",
            blind_votes);
        fmt::print("two rings voted {} times after most volumes were formatted under them\n",
                   formatted_votes);
        fmt::print("{} daemons that were started again went on with their grant\n",
                   grants_continued);
        bool all = grants_continued != 0;
        const auto line = [&](const char* name, std::uint64_t times) {
            fmt::print("  {:<15} {:>10}\n", name, times);
            all = all && times != 0;
        };
        for (std::size_t i = 0; i < device_faults.size(); ++i) {
            line(name_of(static_cast<diskhb::test::sim_fault>(i)), device_faults[i]);
        }
        for (std::size_t i = 0; i < world_faults.size(); ++i) {
            if (!how.without[i]) {
                line(name_of(static_cast<world_fault>(i)), world_faults[i]);
                all = all && 3 * seeds_on[i] >= runs;
            }
        }
        fmt::print(
            "single faults after which one partition had the vote in time, and other counts:\n");
        for (const auto& [name, times] : trial_faults) {
            line(name.c_str(), times);
        }
        fmt::print("hash of all traces {:016x}\n", hash);
        return all;
    }
};

totals run_all(std::uint64_t first, std::uint64_t count, const run_options& how, unsigned jobs,
               bool until_violation) {
    totals sum;
    std::mutex lock;
    std::atomic<std::uint64_t> next{first};
    std::vector<std::jthread> workers;
    for (unsigned job = 0; job < jobs; ++job) {
        workers.emplace_back([&] {
            for (std::uint64_t seed = next++; seed < first + count; seed = next++) {
                run_options options = how;
                options.seed = seed;
                const run_result result = run_seed(options);
                const std::lock_guard guard(lock);
                sum.add(result);
                if (!result.violation.empty() && sum.violations <= 20) {
                    fmt::print("seed {}: {}\n", seed, result.violation);
                    next = until_violation ? first + count : next.load();
                }
            }
        });
    }
    workers.clear();
    return sum;
}

}  // namespace

int main(int argc, char** argv) {
    CLI::App app("Simulates the quorum lease with faults of every kind.");
    run_options how;
    std::uint64_t seeds = 100;
    std::uint64_t soak_seeds = 0;
    std::uint64_t first = 0;
    std::int64_t single = -1;
    unsigned jobs = std::max(1U, std::thread::hardware_concurrency());
    bool needs_all_faults = false;
    bool until_violation = false;
    std::vector<std::string> without;
    app.add_option("--seeds", seeds, "how many");
    app.add_option("--soak-seeds", soak_seeds, "how many, if DISKHB_SOAK is in the environment");
    app.add_option("--first", first, "the first seed");
    app.add_option("--seed", single, "only this one, twice, to compare the traces");
    app.add_option("--jobs", jobs, "threads");
    app.add_flag("--trace", how.prints_trace, "print what happens");
    app.add_flag("--wrong-timeout", how.lies_about_timeout,
                 "tell the lease a device timeout and a detection that are too short; fail unless "
                 "that is found out");
    app.add_flag("--sealed", how.is_sealed, "seal the volumes");
    app.add_flag("--intruder", how.has_intruder,
                 "add a writer without the key; without --sealed, fail unless it gets two votes");
    app.add_flag("--all-faults", needs_all_faults, "fail unless every kind of fault happened");
    app.add_option("--without", without, "kinds of faults that shall not happen");
    app.add_option("--only", how.only, "only overlapping faults, or only single ones")
        ->check(CLI::IsMember({"chaos", "trial"}));
    app.add_flag("--until-violation", until_violation, "end at the first one");
    CLI11_PARSE(app, argc, argv);
    if (soak_seeds != 0 && std::getenv("DISKHB_SOAK") != nullptr) {
        seeds = soak_seeds;
    }
    for (std::size_t kind = 0; kind < world_fault_count; ++kind) {
        how.without[kind] = std::ranges::contains(without, name_of(static_cast<world_fault>(kind)));
    }

    if (single >= 0) {
        how.seed = static_cast<std::uint64_t>(single);
        const run_result result = run_seed(how);
        how.prints_trace = false;
        const bool is_same = run_seed(how).trace_hash == result.trace_hash;
        fmt::print("seed {}: trace {:016x}{}, healed after {} ms: {}\n", how.seed,
                   result.trace_hash, is_same ? "" : " BUT ANOTHER ONE THE SECOND TIME",
                   result.healed_after_ns / 1'000'000,
                   result.violation.empty() ? "no violation" : result.violation);
        return is_same && result.violation.empty() ? 0 : 1;
    }
    const auto begin = std::chrono::steady_clock::now();
    const totals sum = run_all(first, seeds, how, jobs, until_violation);
    bool all_faults = sum.print(how);
    if (how.has_intruder) {
        all_faults = sum.print_intrusions();
    }
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin;
    fmt::print("{:.1f} s on {} threads\n", took.count(), jobs);
    if (needs_all_faults && !all_faults) {
        fmt::print("a kind of fault never happened\n");
        return 1;
    }
    if (how.has_intruder && !how.is_sealed) {
        return sum.two_votes != 0 ? 0 : 1;
    }
    return (sum.violations != 0) == how.lies_about_timeout ? 0 : 1;
}
