// SPDX-License-Identifier: BSD-3-Clause
// What a node shall have in the end, by the command line and by what its owner has chosen before,
// and what it has beyond that. The planners only order the differences. These throw setup_error.
#pragma once

#include "plugin/setup/layout.hpp"

namespace diskhb::cli {

struct wanted_state {
    std::vector<wanted_ring> rings;  // others in diskhb.toml stay as they are
    word_list formatted;             // volumes that are formatted if they are empty
    bool has_device = false;
    bool has_shim = false;
    bool has_relay = false;
    bool has_record = false;   // of corosync.conf before; a new link always gets one
    std::string service_rule;  // to add; see new_service_rule()
    word_list agents;          // their types
};

wanted_state wanted_for(const plan_facts& input);

// A cluster with only a quorum disk gets no ring unasked.
bool wants_ring(const plan_facts& input);

word_list volumes_to_format(const plan_facts& input);
bool is_first_setup(const plan_facts& input);
// Whether the running diskhbd needs a restart for that.
bool changes_relay(const plan_facts& input);

// Whether the cluster has a manager, and diskhb.toml does not say yet what its services do.
bool lacks_service_rule(const plan_facts& input);
bool has_declined_agents(const plan_facts& input);
// The value for the key `services`; empty if that is not written now.
std::string new_service_rule(const plan_facts& input);
bool will_move_services(const plan_facts& input);

enum class surplus_kind { device, ring, all };

struct surplus {
    surplus_kind kind = surplus_kind::device;
    std::vector<const configured_ring*> rings{};
    bool has_device = false;  // in corosync.conf

    bool is_all() const { return kind == surplus_kind::all; }
    std::vector<unsigned> links() const;
};

// Votes cannot change safely in place, so a device with another mode or number is surplus too.
bool has_surplus(const plan_facts& input);
// It points into `input`.
surplus surplus_of(const plan_facts& input);

}  // namespace diskhb::cli
