// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ring/tun_device.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace diskhb::ringd {

namespace {

constexpr const char* tun_path = "/dev/net/tun";

[[noreturn]] void throw_open_error(int error) {
    if (error == EACCES || error == EPERM) {
        throw setup_error(
            exit_permission,
            fmt::format("{}: {}; {}", tun_path, std::strerror(error),
                        geteuid() == 0 ? "allow this device in the container's configuration or in "
                                         "the systemd unit (DeviceAllow=/dev/net/tun rw)"
                                       : "run as root"));
    }
    throw setup_error(exit_failed, fmt::format("{}: {}; is the kernel module tun loaded?", tun_path,
                                               std::strerror(error)));
}

[[noreturn]] void throw_attach_error(const std::string& interface, int error) {
    switch (error) {
        case EBUSY:
            throw setup_error(
                exit_in_use,
                fmt::format("interface {} is held by another process; is diskhbd already running?",
                            interface));
        case EINVAL:
            throw setup_error(exit_in_use,
                              fmt::format("interface {} exists and is not a plain TUN interface; "
                                          "choose another name in diskhb.toml, or remove it",
                                          interface));
        case EPERM:
        case EACCES:
            throw setup_error(exit_permission,
                              fmt::format("interface {}: this process is not allowed to create or "
                                          "use it; it needs CAP_NET_ADMIN",
                                          interface));
        default:
            throw setup_error(exit_failed, fmt::format("interface {}: cannot be created: {}",
                                                       interface, std::strerror(error)));
    }
}

// Anyone can open /dev/net/tun, and many kernels let anyone attach to an interface without an owner
// (tun_not_capable in drivers/net/tun.c). CAP_NET_ADMIN overrides the owner, so it can be root,
// except in a user namespace that has no root.
bool set_owner(int fd) {
    return ioctl(fd, TUNSETOWNER, 0UL) == 0 ||
           ioctl(fd, TUNSETOWNER, static_cast<unsigned long>(geteuid())) == 0;
}

}  // namespace

void release_tun(const owned_fd& fd) noexcept {
    const owned_fd nowhere(open("/dev/null", O_RDWR | O_CLOEXEC));
    if (nowhere) {
        (void)dup3(nowhere.get(), fd.get(), O_CLOEXEC);
    }
}

bool write_offloaded(const owned_fd& fd, const net::offload_header& offloads,
                     const std::array<std::span<const std::byte>, 3>& parts) noexcept {
    const auto vector_of = [](std::span<const std::byte> part) {
        return iovec{const_cast<std::byte*>(part.data()), part.size()};
    };
    const std::array all{vector_of(std::as_bytes(std::span(&offloads, 1))), vector_of(parts[0]),
                         vector_of(parts[1]), vector_of(parts[2])};
    return writev(fd.get(), all.data(), all.size()) >= 0;
}

owned_fd open_tun(const std::string& interface, bool persistent, tun_layer layer) {
    owned_fd fd(open(tun_path, O_RDWR | O_NONBLOCK | O_CLOEXEC));
    if (!fd) {
        throw_open_error(errno);
    }
    ifreq wanted{};
    std::strncpy(wanted.ifr_name, interface.c_str(), IFNAMSIZ - 1);
    const bool has_offloads = layer != tun_layer::ip;
    wanted.ifr_flags =
        static_cast<short>((layer == tun_layer::offloaded_ethernet ? IFF_TAP : IFF_TUN) |
                           IFF_NO_PI | (has_offloads ? IFF_VNET_HDR : 0));
    if (ioctl(fd.get(), TUNSETIFF, &wanted) != 0) {
        throw_attach_error(interface, errno);
    }
    // An earlier owner may have enabled other offloads.
    const unsigned long offloads = has_offloads ? TUN_F_CSUM | TUN_F_TSO4 | TUN_F_TSO6 : 0;
    if (ioctl(fd.get(), TUNSETOFFLOAD, offloads) != 0 || !set_owner(fd.get()) ||
        ioctl(fd.get(), TUNSETPERSIST, persistent ? 1UL : 0UL) != 0) {
        throw_attach_error(interface, errno);
    }
    return fd;
}

}  // namespace diskhb::ringd
