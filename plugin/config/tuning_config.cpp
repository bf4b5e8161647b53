// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/tuning_config.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace diskhb::ringd {

namespace {

using std::chrono::nanoseconds;

constexpr nanoseconds peer_timeout_max = std::chrono::seconds(60);
constexpr nanoseconds beat_min = std::chrono::milliseconds(5);
constexpr nanoseconds poll_work_default = std::chrono::milliseconds(2);
// With a budget, only a cluster that has fallen silent is polled this slowly.
constexpr nanoseconds poll_silent_default = std::chrono::milliseconds(20);

double to_ms(nanoseconds value) { return std::chrono::duration<double, std::milli>(value).count(); }

nanoseconds from_ms(double value_ms) {
    return nanoseconds(static_cast<std::int64_t>(value_ms * 1e6));
}

// Sets `target` if the key is given. The limits are in milliseconds.
void take_ms(daemon::toml_section& section, std::string_view key, double minimum_ms,
             double maximum_ms, nanoseconds& target) {
    if (const auto value = section.number(key, minimum_ms, maximum_ms); value) {
        target = from_ms(*value);
    }
}

void take_bytes(daemon::toml_section& section, std::string_view key, std::int64_t minimum,
                std::int64_t maximum, std::size_t& target) {
    target = static_cast<std::size_t>(
        section.integer(key, static_cast<std::int64_t>(target), minimum, maximum));
}

bool is_hot_given(const daemon::toml_section& section) {
    return section.has("poll_hot_us") || section.has("hot_time_ms");
}

// Explicit keys win: hot polling by hand needs no budget, and given intervals are not stretched.
void read_budget(daemon::toml_section& section, node_options& engine) {
    engine.max_iops =
        static_cast<std::uint32_t>(section.integer("max_iops", 50, 1'000'000)
                                       .value_or(is_hot_given(section) ? 0 : max_iops_default));
    if (!is_hot_given(section)) {
        engine.hot_time = {};
    }
    if (!section.has("poll_idle_ms") && !section.has("poll_spare_ms")) {
        engine.poll_slowest = poll_spare_max(engine);
    }
}

void read_polling(daemon::toml_section& section, node_options& engine) {
    if (const auto value = section.number("poll_hot_us", 0, 1e6); value) {
        engine.poll_hot = from_ms(*value / 1000);
    }
    // The lag of a peer includes the polls of both nodes. So slower polls could exceed a deadline,
    // or the TTL of packets from a replica, that has sufficed so far.
    if (section.has("poll_idle_ms") || !engine.receive_from.empty() ||
        engine.read_deadline.count() != 0) {
        engine.poll_spare = {};
    }
    // No error above the maximum: it depends on the TTL, and so on corosync.conf.
    take_ms(section, "poll_spare_ms", 0, 1000, engine.poll_spare);
    engine.poll_spare = std::min(engine.poll_spare, poll_spare_max(engine));
    if (engine.poll_spare > engine.poll_idle) {
        engine.poll_idle = !is_hot_given(section)
                               ? std::min(poll_silent_default, engine.poll_spare / 2)
                               : std::clamp(engine.poll_hot, poll_work_default, engine.poll_idle);
    }
    // With slower polling, this node could miss a peer's beat and consider a live peer silent.
    const auto slowest_poll =
        std::min<nanoseconds>(std::chrono::seconds(1), engine.peer_timeout / 8);
    take_ms(section, "poll_idle_ms", 0.1, to_ms(slowest_poll), engine.poll_idle);
    engine.poll_idle = std::min(engine.poll_idle, slowest_poll);
    if (engine.poll_hot > engine.poll_idle) {
        section.fail(section.has("poll_hot_us") ? "poll_hot_us" : "poll_idle_ms",
                     fmt::format("hot polling ({} ms) must not be slower than idle polling ({} ms)",
                                 to_ms(engine.poll_hot), to_ms(engine.poll_idle)));
    }
    take_ms(section, "hot_time_ms", 0, 1000, engine.hot_time);
}

}  // namespace

void read_tuning(daemon::toml_section& section, node_options& engine) {
    constexpr std::array backends = {io_backend::automatic, io_backend::uring, io_backend::posix};
    engine.backend = backends.at(section.choice("io", {"auto", "uring", "posix"}).value_or(0));
    take_ms(section, "ttl_ms", 1, 10000, engine.ttl);
    // A reader knows the age of a peer's first frames only to within about one beat interval, so
    // this interval should be shorter than the TTL.
    engine.beat_interval = std::clamp<nanoseconds>(engine.ttl / 2, beat_min, engine.beat_interval);
    take_ms(section, "beat_interval_ms", to_ms(beat_min), 10000, engine.beat_interval);
    const bool beat_given = section.has("beat_interval_ms");
    const auto three_beats = 3 * engine.beat_interval;
    if (beat_given && !section.has("peer_timeout_ms")) {
        engine.peer_timeout = std::clamp<nanoseconds>(10 * engine.beat_interval,
                                                      engine.peer_timeout, peer_timeout_max);
    }
    take_ms(section, "peer_timeout_ms", to_ms(three_beats), to_ms(peer_timeout_max),
            engine.peer_timeout);
    take_ms(section, "read_deadline_ms", 1, 60000, engine.read_deadline);
    read_budget(section, engine);
    read_polling(section, engine);
    engine.flush_when_idle = section.boolean("flush_when_idle", engine.flush_when_idle);
    if (const auto value = section.number("flush_deadline_us", 1, to_ms(engine.ttl) * 1000);
        value) {
        engine.flush_deadline = from_ms(*value / 1000);
    }
    engine.flush_deadline = std::min(engine.flush_deadline, engine.ttl);
    take_bytes(section, "fill_bytes", 4096, static_cast<std::int64_t>(engine.batch_bytes),
               engine.fill_bytes);
    take_bytes(section, "queue_bytes", 1 << 20, 1 << 30, engine.queue_bytes);
}

std::string ttl_warning(const std::string& interface, const node_options& engine) {
    // What a reader may add to the age of a fresh packet (engine.md, "Ages and the TTL").
    const auto needed = engine.beat_interval + 3 * engine.poll_idle;
    if (engine.ttl >= needed) {
        return {};
    }
    return fmt::format(
        "ring {}: ttl_ms is {}, so a healthy ring can drop packets; set it to at least {} "
        "(beat_interval_ms + 3 * poll_idle_ms)",
        interface, to_ms(engine.ttl), std::chrono::ceil<std::chrono::milliseconds>(needed).count());
}

std::string tuning_text(const node_options& engine) {
    auto text = fmt::format(
        "  packets are dropped after {} ms; a beat every {} ms; a node is silent after {} ms "
        "without one\n  the volume is read every {} ms, but ",
        to_ms(engine.ttl), to_ms(engine.beat_interval), to_ms(engine.peer_timeout),
        to_ms(engine.poll_idle));
    text +=
        engine.hot_time.count() == 0
            ? fmt::format("up to every {} us while packets arrive\n", to_ms(engine.poll_hot) * 1000)
            : fmt::format("every {} us while packets arrive and for {} ms afterwards\n",
                          to_ms(engine.poll_hot) * 1000, to_ms(engine.hot_time));
    if (engine.max_iops != 0) {
        text += fmt::format(
            "  at most {} reads and writes a second, unless beats and polls need more{}\n",
            engine.max_iops,
            engine.poll_slowest.count() == 0 ? "" : "; a slow volume is read less often");
    }
    if (engine.poll_spare > engine.poll_idle) {
        text += fmt::format("  while the ring carries only pings, the volume is read every {} ms\n",
                            to_ms(engine.poll_spare));
    }
    text += fmt::format(
        "  packets are written {}when {} B are waiting or after {} us; queues of {} B\n",
        engine.flush_when_idle ? "immediately or, if a write is in progress, " : "",
        engine.fill_bytes, to_ms(engine.flush_deadline) * 1000, engine.queue_bytes);
    if (engine.read_deadline.count() != 0) {
        text += fmt::format(
            "  a warning is logged if a node takes more than {} ms to read this node's "
            "writes\n",
            to_ms(engine.read_deadline));
    }
    return text;
}

}  // namespace diskhb::ringd
