// SPDX-License-Identifier: BSD-3-Clause
// Errors from Corosync's libraries (corosync/corotypes.h) as boost error codes. Thread-safe.
#pragma once

#include <corosync/corotypes.h>

#include "diskhb/error.hpp"

namespace diskhb::corosync {

using boost::system::error_code;

// Each cs_error_t has a plain-language message that includes the name of the error.
const boost::system::error_category& cs_category() noexcept;

// CS_OK is 1, but an error_code uses 0 for success.
inline error_code to_error(cs_error_t value) noexcept {
    return value == CS_OK ? error_code{} : error_code{static_cast<int>(value), cs_category()};
}

}  // namespace diskhb::corosync
