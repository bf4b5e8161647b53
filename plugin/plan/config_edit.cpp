// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/plan/config_edit.hpp"

#include <sstream>

#include "base/byte_order_mark.hpp"
#include "plugin/config/cluster_config.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::plan {
namespace {

// Replaces each line by what `edit` returns for it. That also gets the line's table and its start,
// both without blanks and quotes.
template <class Edit>
std::string with_lines(const std::string& text, Edit edit) {
    std::string result;
    std::string table;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        std::string bare(without_byte_order_mark(line.substr(0, line.find('#'))));
        std::erase_if(bare, [](char each) { return std::string_view(" \t\r\"'").contains(each); });
        table = bare.starts_with('[') ? bare : table;
        result += edit(line + "\n", table, bare);
    }
    return result;
}

bool is_of_quorum(const std::string& table) {
    return table == "[quorum]" || table.starts_with("[quorum.");
}

std::string proven(const std::string& text, const toml::table& wanted, const std::string& path,
                   const std::string& head) {
    if (daemon::parse_toml(text, path) != wanted) {
        throw setup_error(exit_config, path + ": cannot be edited; write the keys below a line " +
                                           head + ", one on each line");
    }
    return text;
}

// The line of a key with another value, or without the key. Its comment stays.
std::string line_with(const std::string& line, const std::string& value) {
    const auto comment = line.find('#');
    if (value.empty()) {
        return comment == std::string::npos ? "" : line.substr(comment);
    }
    const auto begin = line.find_first_not_of(" \t", line.find('=') + 1);
    const auto end = line.find_last_not_of(" \t\r\n#", comment) + 1;
    return line.substr(0, begin) + value + line.substr(end);
}

// `value` is TOML. An empty one removes the key.
std::string with_key_line(const std::string& text, const std::string& path,
                          const std::string& table, const std::string& key,
                          const std::string& value) {
    auto wanted = daemon::parse_toml(text, path);
    const auto head = "[" + table + "]";
    const auto setting = value.empty() ? "" : key + " = " + value + "\n";
    const bool is_new_table = wanted.insert(table, toml::table()).second;
    const bool is_new_key = !wanted[table][key];
    if (auto* const keys = wanted[table].as_table()) {
        keys->erase(key);
        keys->insert(key, daemon::parse_toml(head + "\n" + setting, path)[table][key]);
    }
    const auto edit = [&](const std::string& line, const auto& its_table, const auto& bare) {
        if (bare == head && is_new_key) {
            return line + setting;
        }
        const bool has_key = its_table.empty() ? bare.starts_with(table + "." + key + "=")
                                               : its_table == head && bare.starts_with(key + "=");
        return has_key ? line_with(line, value) : line;
    };
    return proven(with_lines(is_new_table ? text + "\n" + head : text, edit), wanted, path, head);
}

}  // namespace

std::string quorum_tables(const std::string& text) {
    return with_lines(text, [](const std::string& line, const auto& table, const auto&) {
        return is_of_quorum(table) ? line : "";
    });
}

std::string without_quorum_tables(const std::string& text, const std::string& path) {
    auto wanted = daemon::parse_toml(text, path);
    wanted.erase("quorum");
    const auto edit = [](const std::string& line, const auto& table, const auto& bare) {
        return is_of_quorum(table) && !bare.empty() ? "# " + line : line;
    };
    return proven(with_lines(text, edit), wanted, path, "[quorum]");
}

std::string with_key(const std::string& text, const std::string& path, const std::string& table,
                     const std::string& key, const std::string& word) {
    return with_key_line(text, path, table, key, cli::toml_string(word));
}

std::string without_key(const std::string& text, const std::string& path, const std::string& table,
                        const std::string& key) {
    return with_key_line(text, path, table, key, "");
}

std::string with_flag(const std::string& text, const std::string& path, const std::string& table,
                      const std::string& key, bool is_set) {
    return with_key_line(text, path, table, key, is_set ? "true" : "");
}

std::string with_ring_key(const std::string& text, const std::string& path, std::ptrdiff_t index,
                          const std::string& key, const std::string& value) {
    const auto name = key.substr(key.find('.') + 1);
    const std::string head = name == key ? "[[ring]]" : "[[ring.receive]]";
    const auto setting = name + " = " + value + "\n";
    auto wanted = daemon::parse_toml(text, path);
    const auto ring = wanted["ring"][static_cast<std::size_t>(index)];
    auto& keys = *(name == key ? ring : ring["receive"][0]).as_table();
    const bool is_new = keys.erase(name) == 0;
    const auto parsed = daemon::parse_toml("[[ring]]\n" + setting, path);
    keys.insert(name, parsed["ring"][0][name]);
    std::ptrdiff_t at = -1;
    const auto edit = [&](const std::string& line, const auto& table, const auto& bare) {
        at += bare == "[[ring]]" ? 1 : 0;
        if (at != index || table != head) {
            return line;
        }
        return bare.starts_with(name + "=") ? setting
               : is_new && bare == head     ? line + setting
                                            : line;
    };
    return proven(with_lines(text, edit), wanted, path, head);
}

std::string without_ring(const std::string& text, const std::string& path, std::ptrdiff_t index) {
    auto wanted = daemon::parse_toml(text, path);
    auto& rings = *wanted["ring"].as_array();
    auto leaving = *rings.begin()[index].as_table();
    rings.erase(rings.begin() + index);
    std::ostringstream moved;
    for (const char* const key : {"peers", "peer_port", "peer_addresses"}) {
        if (auto* const table = leaving[key].as_table()) {
            table->is_inline(true);
        }
        if (leaving[key] && rings.front().as_table()->insert(key, leaving[key]).second) {
            moved << key << " = " << leaving[key] << "\n";
        }
    }
    std::ptrdiff_t at = -1;
    const auto edit = [&](const std::string& line, const auto& table, const auto& bare) {
        at += bare == "[[ring]]" ? 1 : 0;
        if (at == index && !bare.empty() && table.contains("[ring")) {
            return "# " + line;
        }
        return bare == "[[ring]]" && at == (index == 0 ? 1 : 0) ? line + moved.str() : line;
    };
    return proven(with_lines(text, edit), wanted, path, "[[ring]]");
}

bool has_former_ring(const std::string& text, const std::string& volume) {
    return text.contains("# volume = " + cli::toml_string(volume));
}

}  // namespace diskhb::plan
