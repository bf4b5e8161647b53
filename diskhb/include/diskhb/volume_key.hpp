// SPDX-License-Identifier: BSD-3-Clause
// The key of sealed volumes (doc/design/threats.md). A process that has used a key writes no core
// file from then on, and only root may trace it.
#pragma once

#include <string>

namespace diskhb {

inline constexpr const char* key_file_default = "/etc/diskhb/key";

struct volume_key {
    // Read whenever a sealed volume is opened. It has keys of 64 hexadecimal digits, one on each
    // line, of which the volume names one; or any other secret of at least 32 bytes.
    std::string file{};
    std::string secret{};  // if not empty, stands for the content of the file
    // Whether an unsealed volume is accepted although there is a key. Whoever can write to a
    // sealed volume can put an unsealed one in its place.
    bool allows_unsealed = false;

    bool requires_seal() const noexcept {
        return !allows_unsealed && !(file.empty() && secret.empty());
    }
};

}  // namespace diskhb
