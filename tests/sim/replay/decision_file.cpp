// SPDX-License-Identifier: BSD-3-Clause
#include "decision_file.hpp"

#include <fmt/format.h>

#include <sstream>

#include "base/printable.hpp"
#include "plugin/paths/replay/step_tape.hpp"

namespace diskhb::replay {
namespace {

using paths::step_tape;

constexpr int depth_most = 32;

// The checksum was right, so only a faulty writer gets here.
void require(bool is_so, const char* otherwise) {
    if (!is_so) {
        throw bad_file(fmt::format("the file is malformed: {}", otherwise));
    }
}

std::string_view content_in(std::string_view bytes) {
    if (!step_tape::magic.starts_with(bytes.substr(0, step_tape::magic.size()))) {
        throw bad_file(
            "this is no file of saved decisions; take one from /var/lib/diskhb/decisions");
    }
    const std::size_t end = bytes.find('\n');
    if (end == std::string_view::npos) {
        throw bad_file("the file is cut off in its first line; copy it again");
    }
    unsigned version = step_tape::version;
    std::size_t length = 0;
    std::istringstream head(std::string(bytes.substr(0, end).substr(step_tape::magic.size())));
    if (head >> version && version != step_tape::version) {
        throw bad_file(
            fmt::format("the file has version {}, and this program reads version {}; build the "
                        "release that wrote it",
                        version, step_tape::version));
    }
    const std::string_view content = bytes.substr(end + 1);
    if (head >> length && content.size() < length) {
        throw bad_file(fmt::format("the file is cut off after {} of {} bytes; copy it again",
                                   content.size(), length));
    }
    if (step_tape::framed(content) != bytes) {
        throw bad_file(
            "the file is damaged: its checksum is wrong; copy it again, and not as text");
    }
    return content;
}

json name_or_number(const std::string& names, std::uint64_t number) {
    if (names.empty()) {
        return number;
    }
    const std::string key = fmt::format(" {}=", number);
    const std::size_t found = (' ' + names).find(key);
    if (found == std::string::npos) {
        return number;
    }
    const std::size_t begin = found + key.size() - 1;
    return printable(names.substr(begin, names.find(' ', begin) - begin));
}

// Each layout takes at least one number, so the numbers bound the size of the result.
json take_by(const json& layout, std::span<const std::uint64_t>& numbers) {
    if (layout.is_object()) {
        require(!layout.empty(), "a struct has no members");
        json members = json::object();
        for (const auto& [name, each] : layout.items()) {
            members[name] = take_by(each, numbers);
        }
        return members;
    }
    require(!numbers.empty(), "a value has fewer numbers than its layout");
    const std::uint64_t number = numbers.front();
    numbers = numbers.subspan(1);
    if (layout.is_string()) {
        return name_or_number(layout.get_ref<const std::string&>(), number);
    }
    require(layout.is_array() && layout.size() == 1, "a layout has an unknown type");
    json list = json::array();
    while (list.size() < number) {
        list.push_back(take_by(layout.front(), numbers));
    }
    return list;
}

}  // namespace

json unflatten(const json& layout, std::span<const std::uint64_t> numbers) {
    json value = take_by(layout, numbers);
    require(numbers.empty(), "a value has more numbers than its layout");
    return value;
}

decision_file::decision_file(std::string_view bytes)
    : rest_(content_in(bytes)),
      title_(printable(take_line())),
      policy_name_(printable(take_line())),
      state_layout_(take_layout()),
      step_layout_(take_layout()) {
    state_ = take_value(state_layout_);
    require(has_step(), "it has no step");
}

std::string decision_file::take_line() {
    const std::size_t end = rest_.find('\n');
    require(end != std::string_view::npos, "a line of its head is missing");
    std::string line(rest_.substr(0, end));
    rest_.remove_prefix(end + 1);
    return line;
}

json decision_file::take_layout() {
    const auto limit_depth = [](int depth, json::parse_event_t, json&) {
        require(depth <= depth_most, "a layout is too deep");
        return true;
    };
    json layout = json::parse(take_line(), limit_depth, /*allow_exceptions=*/false);
    require(layout.is_object(), "a layout is no object of JSON");
    return layout;
}

std::uint64_t decision_file::take_number() {
    std::uint64_t number = 0;
    for (unsigned shift = 0;; shift += 7) {
        require(!rest_.empty() && shift < 64, "a number does not end");
        const auto byte = static_cast<unsigned char>(rest_.front());
        rest_.remove_prefix(1);
        number |= std::uint64_t{byte & 0x7fU} << shift;
        if (byte < 0x80) {
            return number;
        }
    }
}

std::uint64_t decision_file::take_signed() {
    const std::uint64_t number = take_number();
    return (number >> 1) ^ (0 - (number & 1));
}

void decision_file::take_row(row& numbers) {
    const std::uint64_t size = take_number();
    numbers.resize(std::min<std::uint64_t>(size, numbers.size()));
    for (std::uint64_t next = 0, skip = 0; (skip = take_number()) != 0;) {
        require(skip <= numbers.size() - next, "a change lies outside its row");
        next += skip;
        numbers[next - 1] += take_signed();
    }
    while (numbers.size() < size) {
        numbers.push_back(take_signed());
    }
}

json decision_file::take_value(const json& layout) {
    if (const bool continues = take_number() != 0; !continues) {
        rows_.clear();
    }
    const std::uint64_t count = take_number();
    require(count <= rows_.size() + rest_.size(), "a value has more rows than bytes");
    rows_.resize(count);
    for (std::uint64_t next = 0, skip = 0; (skip = take_number()) != 0;) {
        require(skip <= count - next, "a row lies outside its value");
        next += skip;
        take_row(rows_[next - 1]);
    }
    row numbers;
    for (const row& each : rows_) {
        numbers.append_range(each);
    }
    return unflatten(layout, numbers);
}

}  // namespace diskhb::replay
