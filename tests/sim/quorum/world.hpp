// SPDX-License-Identifier: BSD-3-Clause
// One run of the simulation: machines, volumes and a network in virtual time, all derived from a
// seed. In the first phase faults of every kind occur, then everything heals. Nodes of two rings
// must never have the vote at the same instant; after healing, one ring must have it on all of its
// nodes, in time.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <string>
#include <vector>

#include "machine.hpp"
#include "quorum_history.hpp"

namespace diskhb::quorum_sim {

inline constexpr std::uint64_t ms = 1'000'000;
// Maximum time between the ring changes of the nodes of one membership.
inline constexpr std::uint64_t skew_ns = 100 * ms;
// Maximum additional time until the last part of the network has formed its ring.
inline constexpr std::uint64_t late_ring_ns = 2 * 600 * ms;

constexpr std::uint64_t in_ns(milliseconds duration) noexcept {
    return static_cast<std::uint64_t>(duration.count()) * ms;
}

// Each read and write takes about this long.
inline test::sim_latency latency_of(std::uint64_t io_ns) noexcept {
    return {io_ns * 9 / 10, io_ns, io_ns * 9 / 10, io_ns};
}

// Faults of the simulated world; those of the devices are test::sim_fault.
enum class world_fault : std::size_t {
    partition,
    part_stands_still,  // one part does not notice a partition; its daemons hang or die
    crash,
    restart,
    freeze,  // a whole node freezes
    daemon_killed,
    daemon_stopped,
    main_hangs,
    votes_hang,
    path_lost,      // one node loses a volume
    volume_lost,    // all nodes lose a volume
    majority_lost,  // all nodes lose a majority of the volumes
    clock_wrong,    // a node's clock is wrong by up to 1 %
    clock_stops,    // a node stops and continues, like a paused virtual machine
    clock_jumps,    // a node's clock jumps forward
    vote_late,      // the token is lost, which delays a withdrawal
    timings_differ,
    device_replaced,   // a volume's path leads to another volume, on one node or on all
    volume_formatted,  // a volume is formatted while the nodes run
    node_list,         // a node is added or leaves
    block_reverted,    // blocks return to an earlier state
    corosync_hangs,    // while the daemon runs
    writes_fail,       // a node reads a volume, but cannot write to it
    clock_slewed,      // NTP makes the timers of Corosync run fast or slow
    last_killed,       // the daemon of the last running node is killed and soon restarted
    volumes_differ,    // a daemon starts with volumes that differ from the others'
    volumes_changed,   // the volumes are changed node by node, while the daemons run
    count_
};
inline constexpr std::size_t world_fault_count = static_cast<std::size_t>(world_fault::count_);
const char* name_of(world_fault which) noexcept;
const char* name_of(test::sim_fault which) noexcept;

struct run_options {
    std::uint64_t seed = 0;
    bool prints_trace = false;
    std::array<bool, world_fault_count> without{};  // faults that are disabled
    bool lies_about_timeout = false;                // the lease gets timeouts that are too short
    std::string only;                               // "chaos" or "trial"; empty: both
    bool is_sealed = false;
    bool has_intruder = false;  // see world_intruder.cpp
};

struct run_result {
    std::uint64_t trace_hash = 0;
    std::string violation;  // empty if there was none
    std::uint64_t healed_after_ns = 0;
    std::uint64_t heal_bound_ns = 0;
    std::uint64_t votes_given = 0;  // number of times a node got the vote
    std::uint64_t rings_formed = 0;
    std::uint64_t events = 0;
    std::uint64_t blind_votes = 0;  // number of times that two rings voted after a pause of a node
    // Number of times that two rings voted after most volumes had been formatted.
    std::uint64_t formatted_votes = 0;
    std::uint64_t grants_continued = 0;  // number of grants that restarted daemons continued
    std::array<std::uint64_t, world_fault_count> world_faults{};
    std::array<bool, world_fault_count> faults_on{};
    std::array<std::uint64_t, test::sim_fault_count> device_faults{};
    test::intrusion_counts intrusions{};
    std::map<std::string, std::uint64_t> trial_faults;  // how often each occurred
};

class world {
  public:
    // A change of the volumes by the simulated administrator, which proceeds node by node.
    struct volume_change {
        enum class step { none, beginning, ending };
        step now = step::none;
        quorumd::volume_mask to_come = 0;
        unsigned next_node = 0;
        bool finishes = false;
        bool takes_back = false;
    };

    explicit world(const run_options& options);
    run_result run();

  private:
    enum class event_kind {
        chaos,
        form_rings,
        change_ring,
        thaw,
        restart,
        start_daemon,
        unhang,
        corosync_back,
        path_back,
        release,
        resume,
        token_back,
        leave,
        revert,
        isolate,
        kill_holder,
        administer,
        start_with_others,
        correct_volumes,
        part_from,
        intrude
    };
    struct event {
        std::uint64_t time_ns = 0;
        std::uint64_t order = 0;
        event_kind kind = event_kind::chaos;
        unsigned node = 0;
        unsigned volume = 0;
        unsigned tries = 0;
        std::uint64_t number = 0;
        quorumd::membership_id ring;
        quorumd::slot_set members;
        bool operator>(const event& other) const noexcept {
            return std::pair(time_ns, order) > std::pair(other.time_ns, other.order);
        }
    };

    void choose_settings();
    settings settings_of_node();
    void build();
    void write_superblocks(test::sim_volume& volume, std::uint8_t uuid, const char* name) const;
    void schedule(std::uint64_t delay_ns, event what);
    void run_until(std::uint64_t end_ns);
    void handle(const event& what);
    void chaos();
    void strike(world_fault which);
    void strike_succession();
    void give_words();
    void slow_down(unsigned node, std::uint64_t io_ns);
    void strike_node(world_fault which, event later, std::uint64_t long_ns);
    void strike_clock(world_fault which, event later);
    void strike_daemon(world_fault which, event later, std::uint64_t long_ns);
    void strike_path(world_fault which, event later, std::uint64_t long_ns);
    void replace_device(event later, std::uint64_t long_ns);
    void format_volume(unsigned volume);
    void change_node_list();
    void lose_token();
    void save_blocks();
    void revert_blocks(std::uint64_t number);
    void isolate(event later);
    void kill_holder(event later);
    void update_tokens();
    bool can_pass_token(unsigned node) const;
    void split_network();
    void note_membership();
    void hold_part();
    void form_rings(unsigned tries);
    void start_daemons();

    // Defined in world_volumes.cpp:
    void choose_volumes();
    std::uint64_t drop_ns() const;
    void boot(unsigned node);
    void start_daemon(unsigned node);
    void start_if_up(unsigned node);
    void write_right_file(unsigned node);
    void note_daemons();
    void watch_volumes();
    void note_path(unsigned node, unsigned volume, bool is_lost);
    bool can_compare(unsigned node, unsigned other) const;
    bool can_compare_with_all(unsigned node) const;
    quorumd::volume_mask common_volumes(unsigned node, unsigned other) const;
    bool has_compared(unsigned node);
    void part_storage(const quorumd::slot_set& part, quorumd::volume_mask one,
                      quorumd::volume_mask other);
    void part_from(unsigned node);
    quorumd::volume_mask draw_volumes(quorumd::volume_mask from);
    void choose_others(event later);
    void start_with_others(const event& what);
    void correct_volumes(event later);

    // Defined in world_change.cpp:
    bool can_administer(unsigned node) const;
    quorumd::volume_mask volumes_in_use() const;
    void plan_change();
    void format_new_volumes(quorumd::volume_mask volumes);
    void end_all_daemons();
    void administer();
    void begin_change();
    void end_change();
    bool is_refused() const;
    void take_abandoned_volumes();
    void follow_blocks();
    void end_contradiction(quorumd::volume_mask other);
    quorumd::volume_mask stated_by(const machine& ended) const;
    bool has_changed() const;
    bool has_gone_back() const;
    void update_file(unsigned node);
    bool has_one_set() const;

    // Defined in world_intruder.cpp:
    void choose_for_intruder();
    void add_intruder();
    void intrude();
    void forge_grant(format::slot_index reader, format::slot_index slot, std::span<std::byte> block,
                     const format::sealer& as) const;
    // Whether the run is to show the worst that the intruder can do, and ignores lesser harm.
    bool wants_two_votes() const { return options_.has_intruder && !options_.is_sealed; }

    void set_path(unsigned node, unsigned volume, bool is_lost);
    void repair_superblocks();
    void heal();
    void heal_volumes();
    void check_votes();
    bool check_pair(const machine& first, const machine& other);
    bool was_majority_formatted(const machine& first, const machine& other) const;
    void fail(const std::string& violation);
    bool has_healed() const;
    std::uint64_t detection_ns() const;
    std::uint64_t heal_bound_ns() const;
    void trace(unsigned node, const char* what, std::uint64_t detail);
    void count(world_fault which) { ++result_.world_faults[static_cast<std::size_t>(which)]; }
    bool draws(world_fault which) const { return rates_[static_cast<std::size_t>(which)] > 0; }

    run_options options_;
    run_result result_;
    test::sim_random random_;
    test::sim_random last_random_;    // only for last_killed, so that other draws stay the same
    test::sim_random volume_random_;  // only for volumes_differ and volumes_changed
    test::sim_random heir_random_;    // only for the mode and strike_succession()
    quorum_history history_;
    test::sim_latency latency_;
    bool has_older_versions_ = false;
    bool has_overrides_ = false;
    bool has_slow_storage_ = false;
    test::sim_clock clock_;
    settings common_;
    quorumd::timings slowest_;  // the maximum of each time over all nodes
    format::geometry geometry_;
    std::uint64_t volume_bytes_ = 0;
    std::vector<std::uint8_t> uuids_;  // by volume
    unsigned nodes_ = 0;
    unsigned volume_count_ = 0;  // number of volumes that daemons may use
    quorumd::volume_mask in_force_ = 0;
    volume_change change_;
    quorumd::volume_mask abandoned_ = 0;  // the new volumes of a change that was given up
    // The volumes in force before the daemons reported different ones.
    quorumd::volume_mask left_ = 0;
    bool had_both_sets_ = false;
    std::optional<unsigned> differing_;  // the node whose volumes differ
    std::uint8_t last_uuid_ = 100;       // uuid of the last volume that was formatted for a change
    // By node: whether its configuration file has changed since its daemon last started.
    std::vector<bool> files_changed_;
    std::vector<bool> had_daemon_;                    // by node
    std::vector<std::uint64_t> ended_ns_;             // by node: end of its last daemon
    std::vector<quorumd::volume_mask> lost_volumes_;  // by node
    // By node: when its daemon and the daemon of the node `differing_` began to compare their
    // volumes.
    std::vector<std::uint64_t> compared_since_ns_;
    std::uint64_t storage_parted_until_ns_ = 0;
    unsigned storage_parts_ = 0;
    // By node: whether Corosync has told the node's membership that its quorum device is alive.
    std::vector<bool> live_devices_;
    // The quorum volumes, followed by an equal number of other volumes, to which a path may lead by
    // mistake.
    std::vector<std::shared_ptr<test::sim_volume>> volumes_;
    std::vector<std::vector<std::shared_ptr<test::sim_port>>> ports_;  // by node, by volume
    std::vector<std::unique_ptr<machine>> machines_;
    std::optional<test::sim_intruder> intruder_;
    std::vector<unsigned> component_;  // by node: its part of the network
    // This part of the network keeps its rings until still_until_ns_.
    unsigned still_part_ = 0;
    std::uint64_t still_until_ns_ = 0;
    std::priority_queue<event, std::vector<event>, std::greater<>> events_;
    std::uint64_t scheduled_ = 0;
    std::uint64_t ring_sequence_ = 0;
    std::array<unsigned, world_fault_count> rates_{};  // relative frequency of each fault; 0: never
    bool is_healed_ = false;
    std::uint64_t chaos_end_ns_ = 0;
    std::vector<bool> is_absent_;               // by node: not in the node list
    std::vector<std::uint64_t> token_lost_ns_;  // by node: time of the loss; 0: not lost
    struct saved_blocks {
        unsigned volume = 0;
        std::uint64_t offset = 0;
        std::vector<std::byte> bytes;
    };
    std::map<std::uint64_t, std::vector<saved_blocks>> saved_;
    std::uint64_t saves_ = 0;
    bool was_formatted_ = false;
    std::vector<std::uint64_t> formatted_ns_;  // by volume: when it was last formatted; 0: never
    std::uint64_t token_ns_ = 0;               // time until new rings form after a change, +- 50 %
    std::vector<bool> last_votes_;
    bool had_blind_votes_ = false;
    bool has_formatted_votes_ = false;
};

}  // namespace diskhb::quorum_sim
