// SPDX-License-Identifier: BSD-3-Clause
// Arbitrary saved decisions, also with a right checksum, must be read or refused in one printable
// line.
#include "base/printable.hpp"
#include "plugin/traffic/relay/relay_recorder.hpp"
#include "sim/replay/decision_file.hpp"
#include "target.hpp"

namespace diskhb::fuzz::saved_decisions {
namespace {

void read_all(std::string_view bytes) try {
    replay::decision_file file(bytes);
    require(printable(file.title()) == file.title(), "the title is printable");
    while (file.has_step()) {
        require(file.take_step().size() == file.step_layout().size(), "a step has all members");
    }
} catch (const replay::bad_file& problem) {
    require(printable(problem.what()) == problem.what(), "a refusal is one printable line");
}

}  // namespace

void test(input bytes) {
    const std::string_view text = text_of(bytes);
    read_all(text);
    read_all(paths::step_tape::framed(text.substr(text.find('\n') + 1)));
}

std::vector<buffer> seeds() {
    const traffic::relay_policy policy;
    paths::step_tape tape(traffic::relay_recorder::bytes_most);
    traffic::relay_step step;
    for (std::uint32_t node_id = 1; node_id < 30; ++node_id) {
        step.now += std::chrono::seconds(1);
        step.offers[node_id % 4] = {traffic::relay_offer::gateway, step.now};
        step.candidates.assign(node_id % 3, node_id);
        tape.begin_step(policy, step.now);
        tape.end_step(step);
    }
    return {copy_of(tape.file<traffic::relay_policy, traffic::relay_step>("seed"))};
}

}  // namespace diskhb::fuzz::saved_decisions
