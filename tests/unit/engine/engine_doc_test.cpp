// SPDX-License-Identifier: BSD-3-Clause
// Neither doc/admin/metrics.md nor doc/design/engine.md names a counter that does not exist.
#include <gtest/gtest.h>

#include <fstream>
#include <regex>
#include <set>

#include "diskhb/statistics.hpp"
#include "support/source_path.hpp"

namespace diskhb::engine_doc_tests {
namespace {

std::string page(const std::string& name) {
    std::ifstream file(source_path("diskhb/doc/" + name));
    return {std::istreambuf_iterator<char>(file), {}};
}

TEST(engine_doc, names_no_counter_that_does_not_exist) {
    std::set<std::string> known;
    for (std::size_t index = 0; index < counter_count; ++index) {
        known.insert(counter_name(static_cast<counter>(index)));
    }
    const std::string text = page("design/engine.md") + page("admin/metrics.md");
    const std::regex name("`(?:diskhb_ring_)?((dropped|lost|wakes|rejected)_\\w+?)(?:_total)?`");
    std::size_t found = 0;
    for (std::sregex_iterator each(text.begin(), text.end(), name), end; each != end; ++each) {
        EXPECT_EQ(known.count((*each)[1]), 1U) << (*each)[1];
        ++found;
    }
    EXPECT_GT(found, 30U);
}

}  // namespace
}  // namespace diskhb::engine_doc_tests
