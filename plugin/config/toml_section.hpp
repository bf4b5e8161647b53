// SPDX-License-Identifier: BSD-3-Clause
// Strictly reads a table in a TOML file: every value is checked for its type and range, and a key
// that was not read is an error. Errors are thrown as setup_error(exit_config) with the message
// "FILE:LINE:COLUMN: key = value: what is allowed". Used at startup and on reload; not thread-safe.
#pragma once

#include <toml++/toml.h>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "diskhb/error.hpp"

namespace diskhb::daemon {

class toml_section {
  public:
    // `name` is used in error messages, e.g. "[control]". `table` and `file` must
    // outlive this object.
    toml_section(const toml::table& table, std::string name, const std::string& file)
        : table_(table), name_(std::move(name)), file_(file) {}

    bool has(std::string_view key) const { return table_.get(key) != nullptr; }
    bool has_array(std::string_view key) const { return table_[key].is_array(); }
    std::vector<std::string> keys() const;

    // If the key is missing, the functions from text() to number() return nullopt or the fallback,
    // except required_text(), which throws. All of them throw if the value has the wrong type or is
    // an empty string.
    std::optional<std::string> text(std::string_view key);
    std::string required_text(std::string_view key);
    bool boolean(std::string_view key, bool fallback);
    std::optional<bool> boolean_or_auto(std::string_view key);  // nullopt also for "auto"
    std::int64_t integer(std::string_view key, std::int64_t fallback, std::int64_t minimum,
                         std::int64_t maximum);
    std::optional<std::int64_t> integer(std::string_view key, std::int64_t minimum,
                                        std::int64_t maximum);
    // Reads an integer or a decimal fraction, for example a time in milliseconds.
    std::optional<double> number(std::string_view key, double minimum, double maximum);
    // The position of the value among `words`; nullopt if the key is missing.
    std::optional<std::size_t> choice(std::string_view key,
                                      const std::vector<std::string_view>& words);

    // texts() and integers() read an array. They return nullopt if the key is missing. Every
    // element must be a non-empty string, or an integer within the limits.
    std::optional<std::vector<std::string>> texts(std::string_view key);
    std::optional<std::vector<std::int64_t>> integers(std::string_view key, std::int64_t minimum,
                                                      std::int64_t maximum);

    // Reads an array of tables, [[NAME.key]], and returns one section for each table. The result is
    // empty if the key is missing.
    std::vector<toml_section> sections(std::string_view key, const std::string& name);
    // Reads a sub-table, which is empty if the key is missing. `name` defaults to "[key]".
    toml_section section(std::string_view key, const std::string& name = "");

    // Marks a key as known that is read later.
    void take_table(std::string_view key) { (void)take(key); }

    // Throws an error for the first key that has not been read.
    void refuse_unknown_keys() const;

    // If the key is missing, the error is about the table, or about a misspelling in it.
    [[noreturn]] void fail(std::string_view key, const std::string& reason) const;
    // "FILE:LINE:COLUMN: key = value: reason", the text of the error that fail() throws.
    std::string error_text(std::string_view key, const std::string& reason) const;

  private:
    const toml::node* take(std::string_view key);
    template <class Value>
    const auto* take_as(std::string_view key, const std::string& expected);
    template <class Number>
    Number in_range(std::string_view key, Number value, Number minimum, Number maximum) const;
    void refuse_misspelt_keys() const;

    const toml::table& table_;
    std::string name_;
    const std::string& file_;
    std::set<std::string, std::less<>> taken_;
};

// The top level of diskhb.toml.
inline toml_section top_of(const toml::table& root, const std::string& file) {
    return {root, "diskhb.toml", file};
}

}  // namespace diskhb::daemon
