// SPDX-License-Identifier: BSD-3-Clause
// Helpers for tests of the errors that configuration parsers report.
#pragma once

#include <gtest/gtest.h>

#include <string>

#include "diskhb/error.hpp"
#include "plugin/control/finding.hpp"

namespace diskhb::test {

// Returns the text of the setup_error that `parse` throws, or "no error". Checks that the error has
// this exit code and a text of one line.
template <class Parse>
std::string config_error_of(Parse parse, int exit_code = exit_config) {
    try {
        parse();
    } catch (const setup_error& error) {
        EXPECT_EQ(error.exit_code(), exit_code);
        EXPECT_FALSE(std::string(error.what()).contains('\n')) << error.what();
        return error.what();
    }
    return "no error";
}

// The text with another value in the first place that has `what`.
inline std::string replaced(std::string text, const std::string& what, const std::string& with) {
    const auto at = text.find(what);
    EXPECT_NE(at, std::string::npos) << what;
    return text.replace(at, what.size(), with);
}

inline std::vector<std::string> texts_of(const std::vector<finding>& found,
                                         finding::severity how_bad) {
    std::vector<std::string> texts;
    for (const auto& each : found) {
        if (each.how_bad == how_bad) {
            texts.push_back(each.text);
        }
    }
    return texts;
}

}  // namespace diskhb::test
