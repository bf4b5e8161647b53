// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/group_message.hpp"

#include <algorithm>
#include <boost/describe.hpp>
#include <boost/mp11.hpp>
#include <concepts>
#include <type_traits>
#include <utility>

#include "base/bytes.hpp"

// The fields in their order on the wire. Nodes of other versions depend on it.
namespace diskhb::control {
BOOST_DESCRIBE_STRUCT(dlm_protocols, (), (configured, running))
}  // namespace diskhb::control

namespace diskhb::corosync {
BOOST_DESCRIBE_STRUCT(group_member, (), (node_id, pid))
}
namespace diskhb::watch {
BOOST_DESCRIBE_STRUCT(node_view, (), (node_id, is_member, on_network, on_ring))
}
namespace diskhb::drill {
BOOST_DESCRIBE_STRUCT(view_request, (), (token))
BOOST_DESCRIBE_STRUCT(ring_view, (), (link, works, round_trip_us, interface, problem))
BOOST_DESCRIBE_STRUCT(view, (),
                      (token, corosync, runs_on, is_quorate, is_passing, name, members, others,
                       heard, rings, refusal, cut_refusal))
BOOST_DESCRIBE_STRUCT(drill_begin, (),
                      (drill, messages_per_s, message_bytes, time_limit_ms, silence_ms,
                       participants))
BOOST_DESCRIBE_STRUCT(drill_phase, (), (drill, part, for_all, hold_ms))
BOOST_DESCRIBE_STRUCT(drill_data, (), (drill, is_last, sequence, sent_ns, checksum, payload))
BOOST_DESCRIBE_STRUCT(drill_end, (), (drill))
BOOST_DESCRIBE_STRUCT(sender_book, (),
                      (node_id, received, lost, duplicated, reordered, corrupt, is_complete,
                       longest_gap_us))
BOOST_DESCRIBE_STRUCT(part_latency, (), (messages, us_p50, us_p99, us_max))
BOOST_DESCRIBE_STRUCT(drill_report, (),
                      (drill, name, senders, latency, quorum_losses, membership_changes,
                       ring_losses, detected_ms, back_ms, problem))
BOOST_DESCRIBE_STRUCT(drill_passed, (), (drill))
BOOST_DESCRIBE_STRUCT(tcp_book, (), (node_id, address, was_connected, is_lost, longest_pause_ms))
BOOST_DESCRIBE_STRUCT(drill_tcp_report, (), (drill, connections))
BOOST_DESCRIBE_STRUCT(dlm_view, (), (protocols))
BOOST_DESCRIBE_STRUCT(note_message, (), (json))
BOOST_DESCRIBE_STRUCT(check_request, (), (token))
BOOST_DESCRIBE_STRUCT(drill_spares_pings, (), (drill))
BOOST_DESCRIBE_STRUCT(record_request, (), (token, is_latest, age_ms, node_id, before_ms, before_id))
BOOST_DESCRIBE_STRUCT(record_page, (), (token, has_more, json))

namespace {

constexpr std::uint32_t magic = 0x31676864;  // "dhg1"

// The highest value of each type that takes one byte.
constexpr auto highest(bool) { return true; }
constexpr auto highest(watch::corosync_state) { return watch::corosync_state::gone; }
constexpr auto highest(watch::carrier) { return watch::carrier::ring; }
constexpr auto highest(drill_part) { return drill_part::after; }
constexpr auto highest(control::dlm_protocol) { return control::dlm_protocol::sctp; }
template <class Field>
concept is_choice = std::is_enum_v<Field> || std::same_as<Field, bool>;

// Texts and payloads are lists, too.
template <class Element>
constexpr std::size_t count_max = std::same_as<Element, char>           ? text_bytes_max
                                  : std::same_as<Element, std::byte>    ? payload_bytes_max
                                  : std::same_as<Element, ring_view>    ? rings_max
                                  : std::same_as<Element, part_latency> ? latency_parts
                                  : std::same_as<Element, tcp_book>     ? nodes_max * rings_max
                                                                        : nodes_max;
template <class Element>
using count_type =
    std::conditional_t<std::same_as<Element, std::byte>, std::uint32_t, std::uint16_t>;

template <class Struct>
using members_of = boost::describe::describe_members<Struct, boost::describe::mod_public>;

template <class Field>
void put_field(std::vector<std::byte>& bytes, const Field& value) {
    if constexpr (is_choice<Field> || std::same_as<Field, char>) {
        bytes.push_back(static_cast<std::byte>(value));
    } else if constexpr (std::integral<Field>) {
        using number = std::make_unsigned_t<Field>;
        bytes.resize(bytes.size() + sizeof value);
        store<number>(bytes, bytes.size() - sizeof value, static_cast<number>(value));
    } else if constexpr (requires { value.has_value(); }) {
        put_field(bytes, value.has_value());
        put_field(bytes, value.value_or(0));
    } else if constexpr (requires { value.size(); }) {
        using element = typename Field::value_type;
        const auto count = std::min(value.size(), count_max<element>);
        put_field(bytes, static_cast<count_type<element>>(count));
        std::for_each_n(value.begin(), count, [&](const auto& each) { put_field(bytes, each); });
    } else {
        boost::mp11::mp_for_each<members_of<Field>>(
            [&](auto member) { put_field(bytes, value.*member.pointer); });
    }
}

// Decodes the fields of a message. Reads no further fields after the first error.
class reader {
  public:
    explicit reader(std::span<const std::byte> bytes) : rest_(bytes) {}

    template <class Field>
    void field(Field& value) {
        if constexpr (std::same_as<Field, std::byte> || std::same_as<Field, char>) {
            value = static_cast<Field>(number<std::uint8_t>());
        } else if constexpr (is_choice<Field>) {
            const auto byte = number<std::uint8_t>();
            value =
                static_cast<Field>(require(byte <= static_cast<int>(highest(value))) ? byte : 0);
        } else if constexpr (std::integral<Field>) {
            value = static_cast<Field>(number<std::make_unsigned_t<Field>>());
        } else if constexpr (requires { value.has_value(); }) {
            bool is_there = false;
            field(is_there);
            field(value.emplace());
            require(is_there || value == 0U);
            value = is_there ? value : std::nullopt;
        } else if constexpr (requires { value.size(); }) {
            using element = typename Field::value_type;
            const std::size_t count = number<count_type<element>>();
            value.resize(require(count <= count_max<element>) ? count : 0);
            std::ranges::for_each(value, [this](auto& each) { field(each); });
        } else {
            boost::mp11::mp_for_each<members_of<Field>>(
                [&](auto member) { field(value.*member.pointer); });
        }
    }
    template <std::unsigned_integral Number>
    Number number() {
        if (!require(rest_.size() >= sizeof(Number))) {
            return 0;
        }
        return load<Number>(std::exchange(rest_, rest_.subspan(sizeof(Number))), 0);
    }
    bool is_whole() const noexcept { return is_good_ && rest_.empty(); }

  private:
    bool require(bool is_so) noexcept { return is_good_ = is_good_ && is_so; }

    std::span<const std::byte> rest_;
    bool is_good_ = true;
};

// The kind of a message is its index in the variant.
template <std::size_t Kind = 0>
std::optional<group_message> decode_kind(std::uint8_t kind, reader& from) {
    if constexpr (Kind == std::variant_size_v<group_message>) {
        return std::nullopt;
    } else {
        if (kind != Kind) {
            return decode_kind<Kind + 1>(kind, from);
        }
        std::variant_alternative_t<Kind, group_message> message;
        from.field(message);
        return from.is_whole() ? std::optional<group_message>(std::move(message)) : std::nullopt;
    }
}

}  // namespace

std::vector<std::byte> encode(const group_message& message) {
    std::vector<std::byte> bytes;
    put_field(bytes, magic);
    put_field(bytes, static_cast<std::uint8_t>(message.index()));
    std::visit([&](const auto& each) { put_field(bytes, each); }, message);
    return bytes;
}

std::optional<group_message> decode(std::span<const std::byte> bytes) {
    reader from(bytes);
    const bool is_ours = from.number<std::uint32_t>() == magic;
    return is_ours ? decode_kind(from.number<std::uint8_t>(), from) : std::nullopt;
}

}  // namespace diskhb::drill
