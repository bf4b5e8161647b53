// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/plan/manager_facts.hpp"

#include <fmt/format.h>

namespace diskhb::plan {

const char* fleeting_interface::manager() const {
    return remover.kind == net::manager_kind::networkd ? "systemd-networkd" : "NetworkManager";
}

std::string fleeting_interface::drop_in() const {
    return remover.kind == net::manager_kind::networkd
               ? fmt::format("{}/{}.d/{}", networkd_folder, remover.network_file, drop_in_name)
               : fmt::format("/etc/NetworkManager/conf.d/{}", drop_in_name);
}

}  // namespace diskhb::plan
