// SPDX-License-Identifier: BSD-3-Clause
#include "format/extension.hpp"

#include "base/bytes.hpp"
#include "format/features.hpp"

namespace diskhb::format {

namespace {

constexpr std::size_t type_at = 0;
constexpr std::size_t reserved_at = 2;
constexpr std::size_t length_at = 4;

// The first record of an area, and the bytes it occupies there, including padding.
struct located_record {
    record content;
    std::size_t bytes = 0;
};

result<located_record> first_record(std::span<const std::byte> rest) noexcept {
    if (rest.size() < record_header_bytes) {
        return errc::malformed;
    }
    const auto length = load<std::uint32_t>(rest, length_at);
    // The first comparison ensures that record_bytes(length), which rounds up, cannot overflow.
    if (length > rest.size() - record_header_bytes || record_bytes(length) > rest.size()) {
        return errc::malformed;
    }
    const auto type = static_cast<record_type>(load<std::uint16_t>(rest, type_at));
    return located_record{{type, rest.subspan(record_header_bytes, length)}, record_bytes(length)};
}

}  // namespace

bool is_known(record_type type) noexcept {
    return type == record_type::volume_set || type == record_type::note ||
           (has_test_feature() && type == record_type::test);
}

bool append_record(std::span<std::byte> area, std::size_t& offset, const record& content) noexcept {
    const std::size_t size = content.value.size();
    if (offset > area.size() || size > area.size() || area.size() - offset < record_bytes(size)) {
        return false;
    }
    const auto target = area.subspan(offset, record_bytes(size));
    store(target, type_at, static_cast<std::uint16_t>(content.type));
    store(target, reserved_at, std::uint16_t{0});
    store(target, length_at, static_cast<std::uint32_t>(size));
    store_bytes(target, record_header_bytes, content.value);
    store_zeros(target, record_header_bytes + size, target.size() - record_header_bytes - size);
    offset += target.size();
    return true;
}

result<extension_summary> check_extension(std::span<const std::byte> area) noexcept {
    if (area.size() % 8 != 0) {
        return errc::malformed;
    }
    extension_summary found;
    while (!area.empty()) {
        const auto next = first_record(area);
        if (!next) {
            return next.error();
        }
        ++found.records;
        found.unknown_records += is_known(next->content.type) ? 0 : 1;
        area = area.subspan(next->bytes);
    }
    return found;
}

std::optional<std::span<const std::byte>> find_record(std::span<const std::byte> area,
                                                      record_type type) noexcept {
    while (!area.empty()) {
        const auto next = first_record(area);
        if (!next) {
            return std::nullopt;
        }
        if (next->content.type == type) {
            return next->content.value;
        }
        area = area.subspan(next->bytes);
    }
    return std::nullopt;
}

}  // namespace diskhb::format
