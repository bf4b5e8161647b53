// SPDX-License-Identifier: BSD-3-Clause
#include <cmath>

#include "control/control_client.hpp"
#include "control/copy_status.hpp"
#include "diskhb/copy.hpp"

namespace diskhb {

namespace {

constexpr std::chrono::milliseconds answer_timeout{5000};  // extra time allowed for the reply

}  // namespace

copy_outcome copy_now(const copy_request& request) {
    control::request question;
    question.verb = "copy";
    question.wait = request.wait;
    question.timeout_ms = request.timeout.count();
    if (!request.ring.empty()) {
        question.ring = request.ring;
    }
    if (request.from_node != 0) {
        question.node = request.from_node;
    }
    control::control_client daemon(request.socket_path);
    control::copy_reply reply;
    control::read_json(daemon.demand(control::as_json(question), request.timeout + answer_timeout),
                       reply);
    copy_outcome outcome;
    outcome.was_copied = reply.copied;
    outcome.took = std::chrono::nanoseconds(std::llround(reply.took_ms.value_or(0) * 1e6));
    return outcome;
}

}  // namespace diskhb
