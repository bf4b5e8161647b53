// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/toml_section.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <sstream>

#include "plugin/config/suggestion.hpp"

namespace diskhb::daemon {

namespace {

std::string place(const std::string& file, const toml::source_region& source) {
    return fmt::format("{}:{}:{}", file, source.begin.line, source.begin.column);
}

// " = " and the value as written in TOML; empty for tables and arrays.
std::string value_text(const toml::node& node) {
    std::ostringstream text;
    if (!node.is_table() && !node.is_array()) {
        text << " = " << toml::node_view<const toml::node>(node);
    }
    return text.str();
}

}  // namespace

template <class Value>
const auto* toml_section::take_as(std::string_view key, const std::string& expected) {
    const auto* node = take(key);
    if (node != nullptr && !node->is<Value>()) {
        fail(key, "must be " + expected);
    }
    return table_.get_as<Value>(key);
}

template <class Number>
Number toml_section::in_range(std::string_view key, Number value, Number minimum,
                              Number maximum) const {
    // Written this way, the check also rejects NaN.
    if (!(value >= minimum && value <= maximum)) {
        fail(key, fmt::format("is out of range: it must be between {} and {}", minimum, maximum));
    }
    return value;
}

std::vector<std::string> toml_section::keys() const {
    std::vector<std::string> all;
    for (const auto& [key, node] : table_) {
        all.emplace_back(key.str());
    }
    return all;
}

std::optional<std::string> toml_section::text(std::string_view key) {
    const auto* value = take_as<std::string>(key, "a string in quotes");
    if (value != nullptr && (value->get().empty() || value->get().contains('\0'))) {
        fail(key, "must be a non-empty string without NUL bytes");
    }
    return table_[key].value<std::string>();
}

std::string toml_section::required_text(std::string_view key) {
    auto value = text(key);
    if (!value) {
        fail({}, fmt::format("'{}' is missing", key));
    }
    return *value;
}

std::optional<bool> toml_section::boolean_or_auto(std::string_view key) {
    const auto* node = take(key);
    if (node != nullptr && !node->is_boolean() && node->value<std::string>() != "auto") {
        fail(key, "must be \"auto\", true or false");
    }
    return table_[key].value_exact<bool>();
}

bool toml_section::boolean(std::string_view key, bool fallback) {
    const auto* value = take_as<bool>(key, "true or false");
    return value == nullptr ? fallback : value->get();
}

std::optional<std::int64_t> toml_section::integer(std::string_view key, std::int64_t minimum,
                                                  std::int64_t maximum) {
    const auto* value = take_as<std::int64_t>(key, "a whole number");
    return value == nullptr ? std::nullopt
                            : std::optional(in_range(key, value->get(), minimum, maximum));
}

std::int64_t toml_section::integer(std::string_view key, std::int64_t fallback,
                                   std::int64_t minimum, std::int64_t maximum) {
    return integer(key, minimum, maximum).value_or(fallback);
}

std::optional<double> toml_section::number(std::string_view key, double minimum, double maximum) {
    const auto* node = take(key);
    if (node == nullptr) {
        return std::nullopt;
    }
    const auto* whole = node->as_integer();
    return in_range(key,
                    whole != nullptr ? static_cast<double>(whole->get())
                                     : take_as<double>(key, "a number")->get(),
                    minimum, maximum);
}

std::optional<std::size_t> toml_section::choice(std::string_view key,
                                                const std::vector<std::string_view>& words) {
    const auto word = text(key);
    const auto found = std::ranges::find(words, word.value_or(""));
    if (word && found == words.end()) {
        fail(key, fmt::format("must be \"{}\" or \"{}\"",
                              fmt::join(words.begin(), words.end() - 1, "\", \""), words.back()));
    }
    return word ? std::optional<std::size_t>(found - words.begin()) : std::nullopt;
}

std::optional<std::vector<std::string>> toml_section::texts(std::string_view key) {
    const auto* array = take_as<toml::array>(key, "an array in square brackets");
    if (array == nullptr) {
        return std::nullopt;
    }
    std::vector<std::string> values;
    for (const auto& element : *array) {
        const auto value = element.value_exact<std::string>();
        if (!value || value->empty() || value->contains('\0')) {
            fail(key, "must contain only non-empty strings in quotes");
        }
        values.push_back(*value);
    }
    return values;
}

std::optional<std::vector<std::int64_t>> toml_section::integers(std::string_view key,
                                                                std::int64_t minimum,
                                                                std::int64_t maximum) {
    const auto* array = take_as<toml::array>(key, "an array in square brackets");
    if (array == nullptr) {
        return std::nullopt;
    }
    std::vector<std::int64_t> values;
    for (const auto& element : *array) {
        const auto value = element.value_exact<std::int64_t>();
        if (!value || *value < minimum || *value > maximum) {
            fail(key,
                 fmt::format("must contain only whole numbers from {} to {}", minimum, maximum));
        }
        values.push_back(*value);
    }
    return values;
}

std::vector<toml_section> toml_section::sections(std::string_view key, const std::string& name) {
    std::vector<toml_section> all;
    const auto* node = take(key);
    if (node == nullptr) {
        return all;
    }
    if (!node->is_array_of_tables()) {
        fail(key, fmt::format("must be one or more tables: {}, with double brackets", name));
    }
    for (const auto& element : *node->as_array()) {
        all.emplace_back(*element.as_table(), name, file_);
    }
    return all;
}

toml_section toml_section::section(std::string_view key, const std::string& name) {
    static const toml::table empty;
    const auto title = name.empty() ? fmt::format("[{}]", key) : name;
    const auto* table = take_as<toml::table>(key, "a table: " + title + ", with single brackets");
    return {table == nullptr ? empty : *table, title, file_};
}

void toml_section::refuse_misspelt_keys() const {
    std::vector<std::string> missing;
    std::ranges::copy_if(taken_, std::back_inserter(missing),
                         [&](const auto& key) { return !has(key); });
    for (const auto& [key, node] : table_) {
        if (const auto meant = config::suggestion(key, missing);
            !meant.empty() && !taken_.contains(key.str())) {
            throw setup_error(exit_config,
                              fmt::format("{}: '{}' is not a valid key in {}{}",
                                          place(file_, key.source()), key.str(), name_, meant));
        }
    }
}

void toml_section::refuse_unknown_keys() const {
    refuse_misspelt_keys();
    for (const auto& [key, node] : table_) {
        if (!taken_.contains(key.str())) {
            throw setup_error(
                exit_config,
                fmt::format("{}: '{}' is not a valid key in {}; valid keys are: {}",
                            place(file_, key.source()), key.str(), name_, fmt::join(taken_, ", ")));
        }
    }
}

void toml_section::fail(std::string_view key, const std::string& reason) const {
    if (!has(key)) {
        refuse_misspelt_keys();
    }
    throw setup_error(exit_config, error_text(key, reason));
}

std::string toml_section::error_text(std::string_view key, const std::string& reason) const {
    const auto* node = table_.get(key);
    return node == nullptr ? fmt::format("{}: {}: {}", place(file_, table_.source()), name_, reason)
                           : fmt::format("{}: {}{}: {}", place(file_, node->source()), key,
                                         value_text(*node), reason);
}

const toml::node* toml_section::take(std::string_view key) {
    taken_.emplace(key);
    return table_.get(key);
}

}  // namespace diskhb::daemon
