// SPDX-License-Identifier: BSD-3-Clause
// Finds the services that would lose their clients together with Corosync's network. Thread-safe.
#pragma once

#include <optional>

#include "plugin/corosync/link_states.hpp"
#include "plugin/health/service_rules.hpp"

namespace diskhb::cli {

// Resolves no names: `links` has the addresses for those in corosync.conf.
service_facts survey_service_rules(const std::string& cib, const corosync::corosync_conf& conf,
                                   const std::optional<corosync::link_report>& links);

// What Pacemaker would do with `changed` but not with `cib`, by crm_simulate(8); usually empty.
std::string effect_of_change(const std::string& cib, const std::string& changed);

}  // namespace diskhb::cli
