// SPDX-License-Identifier: BSD-3-Clause
// How structs are written as JSON, and what a struct reads from the JSON of another version.
#include "control/record.hpp"

#include <gtest/gtest.h>

#include "plugin/control/json_schema.hpp"

namespace diskhb::control::record_tests {
namespace {

struct part {
    std::uint32_t node = 0;
    std::vector<std::string> names;
};
BOOST_DESCRIBE_STRUCT(part, (), (node, names))

struct head {
    bool ok = false;
};
BOOST_DESCRIBE_STRUCT(head, (), (ok))

struct whole : head {
    std::int32_t number = 7;
    double share = 0.5;
    std::optional<std::string> omitted;
    nullable<std::uint64_t> empty;
    std::optional<nullable<std::string>> both;
    std::vector<part> parts;
    named_counts counts;
};
BOOST_DESCRIBE_STRUCT(whole, (head), (number, share, omitted, empty, both, parts, counts))

whole read(const char* text) {
    whole record;
    EXPECT_TRUE(read_json(json::parse(text), record)) << text;
    return record;
}

enum class colour { unknown, red };
BOOST_DESCRIBE_ENUM(colour, unknown, red)

TEST(record, has_an_enum_as_its_name_and_ignores_a_name_from_a_later_version) {
    EXPECT_EQ(as_json(colour::red), "red");
    EXPECT_EQ(schema_of<colour>()["type"], "string");
    auto value = colour::unknown;
    EXPECT_FALSE(read_json(json("blue"), value));
    EXPECT_FALSE(read_json(json(1), value));
    EXPECT_EQ(value, colour::unknown);
    EXPECT_TRUE(read_json(json("red"), value));
    EXPECT_EQ(value, colour::red);
}

TEST(record, is_written_in_the_order_of_its_members) {
    whole record;
    EXPECT_EQ(as_json(record).dump(),
              R"({"ok":false,"number":7,"share":0.5,"empty":null,"parts":[],"counts":{}})");
    record.omitted = "x";
    record.empty = 18446744073709551615U;
    record.both = nullable<std::string>();
    record.parts = {{2, {"a", "b"}}};
    record.counts = {{"reads", 3}, {"writes", 0}};
    const auto text = as_json(record).dump();
    EXPECT_EQ(text,
              R"({"ok":false,"number":7,"share":0.5,"omitted":"x","empty":18446744073709551615,)"
              R"("both":null,"parts":[{"node":2,"names":["a","b"]}],)"
              R"("counts":{"reads":3,"writes":0}})");
    EXPECT_EQ(as_json(read(text.c_str())).dump(), text);
    EXPECT_EQ(find_count(record.counts, "reads"), 3U);
    EXPECT_EQ(find_count(record.counts, "other"), std::nullopt);
}

TEST(record, keeps_defaults_for_missing_or_mistyped_members) {
    const std::string before = as_json(whole()).dump();
    for (const char* const text :
         {"{}", R"({"newer":{"number":1}})",
          R"({"number":"1","share":"x","omitted":1,"empty":"1"})",
          R"({"number":2147483648,"empty":-1})", R"({"number":1.5,"empty":1.5,"ok":1})",
          R"({"parts":{},"counts":[1],"both":7})", R"({"parts":null,"counts":null,"ok":null})"}) {
        EXPECT_EQ(as_json(read(text)).dump(), before) << text;
    }
    const auto record = read(R"({"parts":[1,{"node":3},null,{"names":[1,"n",null]}],
                                 "counts":{"a":1,"b":"2","c":-3},"number":-5,"share":2})");
    ASSERT_EQ(record.parts.size(), 2U);
    EXPECT_EQ(record.parts[0].node, 3U);
    EXPECT_EQ(record.parts[1].names, std::vector<std::string>{"n"});
    EXPECT_EQ(record.counts, (named_counts{{"a", 1}}));
    EXPECT_EQ(record.number, -5);
    EXPECT_EQ(record.share, 2);
}

struct inner {
    std::uint32_t node = 7;
};
BOOST_DESCRIBE_STRUCT(inner, (), (node))

struct outer {
    wide_number time_ns;
    nullable<wide_number> first_ns;
    merged<inner> part;
    std::optional<std::string> omitted;
};
BOOST_DESCRIBE_STRUCT(outer, (), (time_ns, first_ns, part, omitted))

TEST(record, flattens_merged_members_and_adds_a_string_for_wide_numbers) {
    outer record;
    record.time_ns = {18446744073709551615U};
    EXPECT_EQ(as_json(record).dump(),
              R"({"time_ns":18446744073709551615,"time_ns_text":"18446744073709551615",)"
              R"("first_ns":null,"first_ns_text":null})");
    record.first_ns = wide_number{5};
    record.part = inner();
    EXPECT_EQ(as_json(record).dump(),
              R"({"time_ns":18446744073709551615,"time_ns_text":"18446744073709551615",)"
              R"("first_ns":5,"first_ns_text":"5","node":7})");
}

TEST(json_schema, requires_the_members_that_are_always_written) {
    const auto schema = schema_of<outer>();
    EXPECT_EQ(schema.at("required"),
              json({"time_ns", "time_ns_text", "first_ns", "first_ns_text"}));
    EXPECT_EQ(schema.at("properties").dump(),
              R"({"time_ns":{"type":"integer","minimum":0},"time_ns_text":{"type":"string"},)"
              R"("first_ns":{"anyOf":[{"type":"integer","minimum":0},{"type":"null"}]},)"
              R"("first_ns_text":{"anyOf":[{"type":"string"},{"type":"null"}]},)"
              R"("node":{"type":"integer","minimum":0},"omitted":{"type":"string"}})");
    EXPECT_EQ(schema_of<whole>().at("properties").at("counts").dump(),
              R"({"type":"object","additionalProperties":{"type":"integer","minimum":0}})");
}

TEST(record, is_read_only_from_objects) {
    whole record;
    for (const char* const text : {"1", "null", "[]", "\"x\""}) {
        EXPECT_FALSE(read_json(json::parse(text), record)) << text;
    }
    EXPECT_FALSE(read_json(json::parse("{", nullptr, false), record));
}

}  // namespace
}  // namespace diskhb::control::record_tests
