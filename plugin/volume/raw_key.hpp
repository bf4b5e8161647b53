// SPDX-License-Identifier: BSD-3-Clause
// The warning about a key file that is no list of keys, for both diskhbd and the command.
#pragma once

#include <string>

namespace diskhb::volume {

// Such a file still opens the volumes that were sealed with it.
inline std::string raw_key_text(const std::string& file) {
    return file +
           " is not a list of keys, so its whole content serves as the key; unless that is random, "
           "change the key as in /usr/share/doc/diskhb/operating.md";
}

}  // namespace diskhb::volume
