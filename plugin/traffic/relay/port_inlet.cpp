// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/port_inlet.hpp"

#include <fmt/core.h>
#include <linux/bpf.h>
#include <netinet/in.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstring>
#include <system_error>

#include "plugin/config/route_config.hpp"
#include "plugin/daemon/capabilities.hpp"
#include "plugin/firewall/evaded_filters.hpp"
#include "plugin/net/neighbour_packet.hpp"
#include "plugin/ring/tun_device.hpp"

namespace diskhb::traffic {
namespace {

// return bpf_redirect(the last four bytes of the frame, BPF_F_INGRESS). To IP, they are padding.
owned_fd load_redirection() {
    constexpr std::uint8_t copy = BPF_ALU64 | BPF_MOV | BPF_X;
    constexpr std::array<bpf_insn, 7> code{{{copy, 6, 1, 0, 0},
                                            {BPF_LDX | BPF_MEM, 7, 1, offsetof(__sk_buff, len), 0},
                                            {BPF_LD | BPF_IND, 0, 7, 0, -4},
                                            {copy, 1, 0, 0, 0},
                                            {BPF_ALU64 | BPF_MOV, 2, 0, 0, BPF_F_INGRESS},
                                            {BPF_JMP | BPF_CALL, 0, 0, 0, BPF_FUNC_redirect},
                                            {BPF_JMP | BPF_EXIT, 0, 0, 0, 0}}};
    bpf_attr program;
    std::memset(&program, 0, sizeof program);
    program.prog_type = BPF_PROG_TYPE_SCHED_CLS;
    program.insn_cnt = code.size();
    program.insns = reinterpret_cast<std::uintptr_t>(code.data());
    program.license = reinterpret_cast<std::uintptr_t>("BSD");
    return owned_fd(static_cast<int>(syscall(SYS_bpf, BPF_PROG_LOAD, &program, sizeof program)));
}

}  // namespace

port_inlet::port_inlet(const std::string& ring_interface)
    : name_(ringd::route_interface_of(ring_interface)) {
    name_.back() = 'n';
    try {
        set_up();
    } catch (const setup_error& problem) {
        error_ = problem.what();
    }
    daemon::give_up_capability(CAP_BPF);
}

void port_inlet::set_up() {
    const owned_fd program = load_redirection();
    if (!program) {
        throw setup_error(
            exit_permission,
            fmt::format("diskhbd cannot load a BPF program ({}); diskhb setup --apply gives it "
                        "CAP_BPF, which a container must allow too",
                        std::generic_category().message(errno)));
    }
    tap_ = ringd::open_tun(name_, false, ringd::tun_layer::offloaded_ethernet);
    net::netlink kernel;
    net::link_info link;
    (void)kernel.find_link(name_, link);
    index_ = link.index;
    (void)kernel.disable_address_generation(index_);
    if (const int error = kernel.add_ingress_program(index_, program.get()); error != 0) {
        throw setup_error(
            exit_failed,
            fmt::format("{} cannot get its filter ({}); run modprobe -a sch_ingress cls_bpf, "
                        "and restart diskhbd",
                        name_, std::generic_category().message(error)));
    }
    (void)kernel.set_link(index_, {true, {}, {}});
}

// Without the program, the kernel drops the frame, since it is not for the TAP's own address.
void port_inlet::deliver(int port_index, const net::mac_address& to, const net::mac_address& from,
                         const net::offloaded_packet& packet) const noexcept {
    const auto header =
        net::ethernet_header(to, from, static_cast<net::ip_family>(packet.bytes.front() >> 4));
    const std::uint32_t port = htonl(static_cast<std::uint32_t>(port_index));
    (void)ringd::write_offloaded(tap_, packet.offloads,
                                 {header, packet.bytes, std::as_bytes(std::span(&port, 1))});
}

std::string port_inlet::obstacle(net::netlink& kernel, const net::host_ports& host,
                                 int port_index) const {
    if (!error_.empty()) {
        return error_;
    }
    if (!host.link(index_).up) {
        return name_ + " is down or gone; restart diskhbd";
    }
    const net::link_info port = host.link(port_index);
    if (!port.up) {
        return "it was taken down; set it up";
    }
    const auto filter =
        firewall::evaded_filter(kernel, host, port_index, firewall::packet_entry::port);
    return filter.empty()
               ? ""
               : "relayed packets would evade " + filter + "; see /usr/share/doc/diskhb/relay.md";
}

void port_inlet::release() const noexcept { ringd::release_tun(tap_); }

}  // namespace diskhb::traffic
