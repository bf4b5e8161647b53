// SPDX-License-Identifier: BSD-3-Clause
// Gathers all that the checks judge on this node. Not thread-safe.
#pragma once

#include "plugin/config/host_config.hpp"
#include "plugin/health/host_facts.hpp"
#include "plugin/status/findings/setup_check.hpp"

namespace diskhb::cli {

// `is_watch`: leaves out what diskhb-watch has no access to. Throws setup_error if corosync.conf
// cannot be read.
setup_check_facts survey_node(const host_config& config, const std::string& socket,
                              bool is_watch = false);

// Adds the notes of health/warnings.hpp. That can take seconds, and no level depends on it.
void add_warnings(const host_config& config, setup_check_facts& input);

// Compares the protocols of DLM on all nodes, if this one has DLM. Call after ask_others().
void add_dlm_of_cluster(setup_check_facts& input);

// The file that another program copies over this corosync.conf. Throws setup_error.
std::optional<corosync::corosync_conf> master_of(const std::string& conf_path);

health::qdevice_unit find_qdevice_unit();

}  // namespace diskhb::cli
