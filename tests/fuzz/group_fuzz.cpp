// SPDX-License-Identifier: BSD-3-Clause
// The binary messages of the process groups. The group for maintenance carries no messages.
#include "plugin/health/group_message.hpp"
#include "plugin/quorum/vote/word_exchange.hpp"
#include "target.hpp"

namespace diskhb::fuzz {

// The group of diskhb-watch and the drill.
namespace group_message {

void test(input bytes) {
    if (const auto message = drill::decode(bytes)) {
        require(text_of(drill::encode(*message)) == text_of(bytes),
                "a message is what encodes to the same bytes");
    }
}

std::vector<buffer> seeds() {
    using namespace drill;
    view seen;
    seen.name = "n1";
    seen.members = seen.heard = {1, 2};
    seen.others = {{2, true, true, false}};
    seen.rings = {{1, true, 300, "dhb0", "slow"}};
    drill_report report;
    report.senders.resize(2);
    report.latency.resize(latency_parts);
    report.detected_ms = 1200;
    std::vector<buffer> all;
    for (const drill::group_message& message : std::initializer_list<drill::group_message>{
             view_request{1}, seen, drill_begin{2, 100, 64, 9000, 3000, {{1, 10}, {2, 20}}},
             drill_phase{2, drill_part::during, true, 5000},
             drill_data{2, false, 3, 4, 5, buffer(9)}, drill_end{2}, report, drill_passed{2},
             drill_tcp_report{2, {{2, "192.0.2.2"}}},
             dlm_view{{control::dlm_protocol::tcp, control::dlm_protocol::sctp}},
             note_message{copy_of("{}")}, check_request{6}, drill_spares_pings{7},
             record_request{8, false, 9, 2, 10, "id"}, record_page{8, true, copy_of("{}")}}) {
        all.push_back(encode(message));
    }
    require(all.size() == std::variant_size_v<drill::group_message>, "each kind has a seed");
    return all;
}

}  // namespace group_message

// The group of diskhb-quorumd.
namespace quorum_word {

void test(input bytes) {
    quorumd::word_exchange first;
    const bool is_word = first.hear({1, 10}, bytes);
    const auto heard = first.by_node();
    require(heard.size() == (is_word ? 1U : 0U), "only a word is kept");
    if (!is_word) {
        return;
    }
    require(heard.at(1).volumes.phase <= format::volume_set_phase::leaving, "the phase exists");
    first.set_own(heard.at(1));
    if (const auto again = first.due()) {
        quorumd::word_exchange second;
        require(second.hear({1, 10}, *again) && second.by_node() == heard,
                "a word survives being written");
    }
}

std::vector<buffer> seeds() {
    quorumd::word_exchange own;
    own.set_own({{format::volume_set_phase::joint, 3, 0, 2, 77, 88}, true});
    return {copy_of(own.due().value())};
}

}  // namespace quorum_word
}  // namespace diskhb::fuzz
