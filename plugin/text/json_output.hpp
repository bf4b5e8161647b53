// SPDX-License-Identifier: BSD-3-Clause
// Prints the results of a command that was called with --json. Not thread-safe.
#pragma once

#include "control/record.hpp"

namespace diskhb::cli {

// Prints indented JSON. Replaces invalid UTF-8 instead of throwing, since names and paths may
// contain any bytes.
void print_json(const control::json& value);

// `Output` is a struct declared in plugin/control.
template <class Output>
void print_output(const Output& output) {
    print_json(control::as_json(output));
}

}  // namespace diskhb::cli
