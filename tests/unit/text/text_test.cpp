// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/text/text.hpp"

#include <gtest/gtest.h>

#include <sstream>

#include "diskhb/error.hpp"
#include "plugin/text/table.hpp"
#include "plugin/volume/tools/volume_access.hpp"
#include "plugin/volume/tools/volume_text.hpp"

namespace diskhb::cli::text_tests {
namespace {

TEST(size_text, uses_the_largest_unit_that_gives_a_whole_number) {
    EXPECT_EQ(size_text(0), "0 B");
    EXPECT_EQ(size_text(1000), "1000 B");
    EXPECT_EQ(size_text(1024), "1 KiB");
    EXPECT_EQ(size_text(1536 * 1024), "1536 KiB");
    EXPECT_EQ(size_text(16 << 20), "16 MiB");
    EXPECT_EQ(size_text(1ULL << 50), "1024 TiB");
}

TEST(parse_size, reads_numbers_with_and_without_units) {
    EXPECT_EQ(parse_size("--x", "65536"), 65536U);
    EXPECT_EQ(parse_size("--x", "512b"), 512U);
    EXPECT_EQ(parse_size("--x", "64K"), 65536U);
    EXPECT_EQ(parse_size("--x", "64kib"), 65536U);
    EXPECT_EQ(parse_size("--x", "16M"), 16U << 20);
    EXPECT_EQ(parse_size("--x", "16MB"), 16U << 20);
    EXPECT_EQ(parse_size("--x", "1GiB"), 1U << 30);
    EXPECT_EQ(parse_size("--x", "16383T"), 16383ULL << 40);
}

TEST(parse_size, refuses_anything_else_and_names_the_option) {
    for (const char* text : {"", "K", "-1", "1.5M", "1 M", "1X", "1Kx", "1bb", "16777216T",
                             "99999999999999999999", "0x10", "1K\n"}) {
        try {
            parse_size("--ring-size", text);
            ADD_FAILURE() << "accepted: " << text;
        } catch (const setup_error& refused) {
            EXPECT_EQ(refused.exit_code(), exit_usage);
            EXPECT_TRUE(std::string(refused.what()).starts_with("--ring-size "));
        }
    }
}

TEST(printable, keeps_untrusted_bytes_off_the_terminal) {
    EXPECT_EQ(printable("plain ~text"), "plain ~text");
    EXPECT_EQ(printable("\x1b[31m\n\xc3\xa4\x7f"), "?[31m?\xc3\xa4?");
    EXPECT_EQ(printable(""), "");
}

TEST(table, omits_the_least_important_columns_if_too_wide) {
    table rows({{"node", 0, true}, {"address", 2, true}, {"lost", 1}});
    rows.add({"1 (n1)", "\x1b[31m10.9.1.1\x1b[0m", "7"});
    EXPECT_EQ(rows.text(0), "  node    address   lost\n  1 (n1)  \x1b[31m10.9.1.1\x1b[0m     7\n");
    EXPECT_EQ(rows.text(24), rows.text(0));
    EXPECT_EQ(rows.text(23), "  node    lost\n  1 (n1)     7\n  (hidden columns: address)\n");
    EXPECT_EQ(rows.text(3), "  node\n  1 (n1)\n  (hidden columns: address, lost)\n");
}

TEST(folded, breaks_between_clauses_or_words_and_indents) {
    EXPECT_EQ(folded("one two; three four\n\nfive\n", 16), "one two;\n    three four\n\nfive\n");
    EXPECT_EQ(folded("  one two three four\n", 15), "  one two three\n      four\n");
    EXPECT_EQ(folded("\x1b[1mabcd\x1b[0m\n", 4), "\x1b[1mabcd\x1b[0m\n");
    EXPECT_EQ(folded("abcd", 0), "abcd");
    EXPECT_EQ(folded("it loses over 25 %\n", 17), "it loses over\n    25 %\n");
}

TEST(folded, drops_only_spaces_at_any_width) {
    const auto letters = [](std::string text) {
        std::erase_if(text, [](char each) { return each == ' ' || each == '\n'; });
        return text;
    };
    const std::string text = "    volume /dev/disk/by-id/nœud: \x1b[31mlost, again\x1b[0m;   7  \n";
    for (std::size_t width = 1; width < 60; ++width) {
        std::istringstream lines(folded(text, width));
        EXPECT_EQ(letters(lines.str()), letters(text));
        for (std::string line; std::getline(lines, line);) {
            EXPECT_LE(visible_length(line), width) << line;
        }
    }
}

TEST(first_lines, counts_the_hidden_lines) {
    EXPECT_EQ(first_lines("a\nb\nc\n", 2), "a\n(hidden lines: 2)\n");
    EXPECT_EQ(first_lines("a\nb\nc\n", 3), "a\nb\nc\n");
    EXPECT_EQ(first_lines("a\nb\nc\n", 0), "a\nb\nc\n");
}

TEST(time_text, is_rfc_3339_in_utc) {
    EXPECT_EQ(time_text(0), "1970-01-01T00:00:00Z");
    EXPECT_EQ(time_text(1'700'000'000), "2023-11-14T22:13:20Z");
    EXPECT_EQ(time_text(UINT64_MAX / 2), "unknown");
}

TEST(block_state_text, names_errors_of_blocks_and_of_devices) {
    EXPECT_EQ(volume::block_state_text({}), "ok");
    EXPECT_EQ(volume::block_state_text(errc::torn), "torn");
    EXPECT_EQ(volume::block_state_text({EIO, boost::system::system_category()}),
              "Input/output error");
}

TEST(volume_error, gives_each_kind_of_failure_its_exit_code) {
    const auto exit_code = [](const boost::system::error_code& error) {
        return volume_error("/dev/x", error).exit_code();
    };
    const auto system = [](int error) {
        return boost::system::error_code(error, boost::system::system_category());
    };
    EXPECT_EQ(exit_code(system(ENOENT)), exit_volume);
    EXPECT_EQ(exit_code(system(ENOTBLK)), exit_volume);
    EXPECT_EQ(exit_code(system(EINVAL)), exit_volume);
    EXPECT_EQ(exit_code(system(EIO)), exit_volume);
    EXPECT_EQ(exit_code(system(EACCES)), exit_permission);
    EXPECT_EQ(exit_code(system(EPERM)), exit_permission);
    EXPECT_EQ(exit_code(errc::timed_out), exit_volume);
    EXPECT_EQ(exit_code(errc::truncated), exit_volume);
    EXPECT_EQ(exit_code(errc::bad_magic), exit_format);
    EXPECT_EQ(exit_code(errc::empty_block), exit_format);
    EXPECT_EQ(exit_code(errc::other_version), exit_format);
    EXPECT_EQ(exit_code(errc::torn), exit_format);
    EXPECT_TRUE(std::string(volume_error("/dev/x", errc::torn).what()).starts_with("/dev/x: "));
}

TEST(printable, keeps_valid_utf8_without_control_characters) {
    EXPECT_EQ(printable("nœud-節点-𝟙"), "nœud-節点-𝟙");
    // CSI, an overlong ESC, a line separator, a surrogate, too high, truncated, stray, Latin-1.
    for (const std::string_view bad : {"\xc2\x9b", "\xc0\x9b", "\xe2\x80\xa8", "\xed\xa0\x80",
                                       "\xf4\x90\x80\x80", "\xe7\xaf", "\x80", "\xe4\xf6\xfc"}) {
        EXPECT_EQ(printable(bad), std::string(bad.size(), '?'));
    }
    EXPECT_EQ(visible_length("nœud"), 4U);
    EXPECT_EQ(folded("nœœ\n", 2), "nœ\n œ\n");
}

TEST(node_named, prefers_a_name_of_digits_to_an_id) {
    const std::map<std::uint32_t, std::string> names{{1, "101"}, {2, "b"}, {3, ""}};
    EXPECT_EQ(node_named("101", names), 1U);
    EXPECT_EQ(node_named("b", names), 2U);
    EXPECT_EQ(node_named("4294967295", names), UINT32_MAX);
    for (const char* const word : {"", "c", "2b", "4294967296"}) {
        EXPECT_EQ(node_named(word, names), 0U) << word;
    }
}

}  // namespace
}  // namespace diskhb::cli::text_tests
