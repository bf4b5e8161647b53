// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/conf/conf_text.hpp"

#include <fmt/format.h>

#include <cctype>
#include <charconv>
#include <span>

#include "base/byte_order_mark.hpp"

namespace diskhb::corosync {

namespace {

// Corosync reads each line into a 512-byte buffer, including the line feed and the
// terminating zero.
constexpr std::size_t line_bytes_max = 510;
constexpr std::size_t path_bytes_max = 254;     // ICMAP_KEYNAME_MAXLEN - 1
constexpr std::size_t depth_max = 32;           // our own limit; Corosync has none
constexpr std::string_view blanks = " \t\xa0";  // the last since Corosync 3.1.8

std::string_view trim_left(std::string_view text) {
    const auto first = text.find_first_not_of(blanks);
    return first == std::string_view::npos ? std::string_view{} : text.substr(first);
}

std::string_view trim_right(std::string_view text, std::string_view what) {
    const auto last = text.find_last_not_of(what);
    return last == std::string_view::npos ? std::string_view{} : text.substr(0, last + 1);
}

// The name before ':' or '{'. Like Corosync, ignores a colon at the end of a section's name:
// "totem: {" opens the section "totem".
std::string_view name_before(std::string_view line, std::size_t mark) {
    return trim_right(trim_left(line.substr(0, mark)), " \t\xa0:{");
}

class text_parser {
  public:
    // A crash can leave zeros at the end of a file; Corosync reads them as empty lines.
    text_parser(std::string_view text, const std::string& path)
        : rest_(trim_right(text, {"\0\n", 2})), path_(path) {}

    corosync_conf parse() {
        if (without_byte_order_mark(rest_) != rest_) {
            throw_conf_error(path_, 1,
                             "begins with a byte order mark, which Corosync refuses; save it as "
                             "UTF-8 without BOM");
        }
        result_.path = path_;
        std::string_view line;
        while (next_line(line)) {
            parse_line(line);
        }
        if (!open_.empty()) {
            fail("Missing closing brace");
        }
        return std::move(result_);
    }

  private:
    struct section {
        std::string path;
        std::size_t first_item = 0;
        unsigned line = 0;
    };

    [[noreturn]] void fail(const std::string& reason) const {
        throw_conf_error(path_, line_number_, reason);
    }

    bool next_line(std::string_view& line) {
        if (rest_.empty()) {
            return false;
        }
        ++line_number_;
        const auto end = rest_.find('\n');
        line = rest_.substr(0, end);
        rest_ = end == std::string_view::npos ? std::string_view{} : rest_.substr(end + 1);
        if (line.size() > line_bytes_max) {
            fail(fmt::format("Line too long: {} bytes (maximum {})", line.size(), line_bytes_max));
        }
        // Corosync ends the line at a zero byte, and then misses the line feed, unless the line is
        // empty.
        line = line.starts_with('\0') ? std::string_view() : line;
        if (line.contains('\0')) {
            fail("Zero byte in the line");
        }
        if (!line.empty() && line.back() == '\r') {
            line.remove_suffix(1);
        }
        line = trim_right(line, blanks);
        return true;
    }

    void parse_line(std::string_view line) {
        const auto kind = kind_of_line(line);
        if (kind == line_kind::opening) {
            open_section(line, line.find('{'));
        } else if (kind == line_kind::item) {
            add_item(line, line.find(':'));
        } else if (kind == line_kind::closing) {
            close_section(trim_left(line));
        } else if (kind == line_kind::invalid) {
            fail("Line is not opening or closing section or key value");
        }
    }

    void open_section(std::string_view line, std::size_t brace) {
        const auto name = name_before(line, brace);
        if (name.empty()) {
            fail("Missing section name before opening bracket '{'");
        }
        if (!trim_left(line.substr(brace + 1)).empty()) {
            fail("Extra characters after opening bracket '{'");
        }
        if (open_.size() >= depth_max) {
            fail(fmt::format("Sections nested too deep (maximum {})", depth_max));
        }
        open_.push_back({path_of(name), result_.items.size(), line_number_});
    }

    void close_section(std::string_view trimmed) {
        if (trimmed != "}") {
            fail("Extra characters before or after closing bracket '}'");
        }
        if (open_.empty()) {
            fail("Unexpected closing brace");
        }
        const auto items = std::span(result_.items).subspan(open_.back().first_item);
        if (open_.back().path == "totem.interface") {
            number(items, link_in(items));
        } else if (open_.back().path == "nodelist.node" && !items.empty()) {
            add_node(items);
        }
        open_.pop_back();
    }

    void add_item(std::string_view line, std::size_t colon) {
        const auto key = name_before(line, colon);
        if (key.empty() && open_.empty()) {
            fail("Missing key name before ':'");
        }
        const auto value = trim_left(line.substr(colon + 1));
        result_.items.push_back({path_of(key), std::string(value), line_number_});
    }

    std::string path_of(std::string_view name) const {
        std::string full = (open_.empty() ? "" : open_.back().path + ".") + std::string(name);
        if (full.size() > path_bytes_max) {
            fail(fmt::format("Total cmap path too long: {} bytes (maximum {})", full.size(),
                             path_bytes_max));
        }
        return full;
    }

    // Adds a number to the path of the section that ends, because the file may have several.
    void number(std::span<conf_item> items, std::size_t value) const {
        for (auto& item : items) {
            item.path.insert(open_.back().path.size(), fmt::format(".{}", value));
        }
    }

    // A section without "linknumber" is link 0.
    std::size_t link_in(std::span<const conf_item> items) const {
        std::size_t link = 0;
        for (const auto& item : items) {
            if (item.path == "totem.interface.linknumber") {
                link = number_of(item, path_, link_count_max - 1);
            }
        }
        return link;
    }

    void add_node(std::span<conf_item> items) {
        if (result_.nodes.size() == node_count_max) {
            fail(fmt::format("Too many nodes: diskhb supports at most {} nodes", node_count_max));
        }
        // Corosync reads the link as a number, so ring01_addr is ring1_addr.
        constexpr std::string_view padded = "nodelist.node.ring0";
        for (auto& item : items) {
            while (item.path.starts_with(padded) &&
                   std::isdigit(item.path[padded.size()] & 0xff) != 0) {
                item.path.erase(padded.size() - 1, 1);
            }
        }
        number(items, result_.nodes.size());
        result_.nodes.emplace_back().line = open_.back().line;
    }

    std::string_view rest_;
    const std::string& path_;
    unsigned line_number_ = 0;
    std::vector<section> open_;
    corosync_conf result_;
};

}  // namespace

line_kind kind_of_line(std::string_view line) {
    const auto trimmed = trim_left(line);
    if (trimmed.empty() || line.starts_with('\0')) {
        return line_kind::empty;
    }
    // The order matters: a brace anywhere in the line makes it a section header, even within a
    // value.
    const auto has = [&](char mark) { return line.contains(mark); };
    return trimmed.front() == '#' ? line_kind::comment
           : has('{')             ? line_kind::opening
           : has(':')             ? line_kind::item
           : has('}')             ? line_kind::closing
                                  : line_kind::invalid;
}

void throw_conf_error(const std::string& path, unsigned line, const std::string& reason) {
    throw setup_error(exit_config, fmt::format("{}:{}: {}", path, line, reason));
}

std::uint32_t number_of(const conf_item& item, const std::string& path, std::uint32_t maximum) {
    const char* const last = item.value.data() + item.value.size();
    long long value = 0;
    const auto [end, error] =
        std::from_chars(item.value.data() + (item.value.starts_with('+') ? 1 : 0), last, value);
    if (error != std::errc() || end != last || value < 0 || value > maximum) {
        throw_conf_error(path, item.line,
                         fmt::format("Value of key \"{}\" is expected to be integer in range "
                                     "(0..{}), but \"{}\" was given",
                                     item.path, maximum, item.value));
    }
    return static_cast<std::uint32_t>(value);
}

corosync_conf parse_conf_text(std::string_view text, const std::string& path) {
    return text_parser(text, path).parse();
}

}  // namespace diskhb::corosync
