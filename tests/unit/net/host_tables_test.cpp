// SPDX-License-Identifier: BSD-3-Clause
// The pure parts of a reading of the host. ringd/sense/host_reader_test.cpp asks a real kernel.
#include <gtest/gtest.h>
#include <linux/rtnetlink.h>
#include <sys/mman.h>
#include <sys/sysmacros.h>

#include "base/owned_fd.hpp"
#include "base/write_all.hpp"
#include "plugin/net/netlink_reply.hpp"
#include "plugin/net/storage_use.hpp"
#include "plugin/net/widest_routes.hpp"

namespace diskhb::net::host_tables_tests {
namespace {

struct reply_message {
    nlmsghdr header;
    int payload;
};

reply_message message_of(std::uint16_t type, int payload = 0, std::uint16_t flags = 0,
                         std::uint32_t sequence = 7) {
    return {{sizeof(reply_message), type, flags, sequence, 0}, payload};
}

// How the reply ends, and the number of its entries.
std::pair<std::optional<int>, unsigned> outcome_of(const std::vector<reply_message>& part) {
    unsigned entries = 0;
    const auto end =
        take_reply_part({reinterpret_cast<const char*>(part.data()), std::span(part).size_bytes()},
                        7, [&](const nlmsghdr&) { ++entries; });
    return {end, entries};
}

TEST(netlink_reply, is_whole_only_if_it_ends_without_an_error) {
    const reply_message entry = message_of(RTM_NEWLINK);
    EXPECT_EQ(outcome_of({entry, entry}), std::pair(std::optional<int>(), 2U));
    EXPECT_EQ(outcome_of({entry, message_of(NLMSG_DONE)}).first, 0);
    EXPECT_EQ(outcome_of({entry, message_of(NLMSG_DONE, -EMSGSIZE)}).first, EMSGSIZE);
    EXPECT_EQ(outcome_of({entry, message_of(NLMSG_DONE, 0, NLM_F_DUMP_INTR)}).first, EINTR);
    EXPECT_EQ(outcome_of({message_of(NLMSG_ERROR, -EBUSY)}).first, EBUSY);
}

TEST(netlink_reply, skips_that_to_an_earlier_request) {
    EXPECT_EQ(outcome_of({message_of(RTM_NEWLINK, 0, 0, 6), message_of(NLMSG_DONE, 0, 0, 6)}),
              std::pair(std::optional<int>(), 0U));
}

TEST(widest_routes, keep_the_default_route_and_say_where_they_are_abridged) {
    widest_routes routes;
    const auto add = [&](int index, ip_family family, std::uint8_t bits) {
        routes.add({{{family}, bits}, {}, index, {}});
    };
    for (std::size_t count = 0; count < widest_routes::kept_most; ++count) {
        add(1, ip_family::v4, 24);
    }
    add(1, ip_family::v6, 64);
    add(2, ip_family::v4, 32);
    EXPECT_TRUE(routes.abridged().empty());
    add(1, ip_family::v4, 0);
    add(1, ip_family::v4, 32);
    EXPECT_EQ(routes.abridged(), std::set{1});
    EXPECT_EQ(routes.all().size(), widest_routes::kept_most + 2);
    EXPECT_EQ(routes.all().front().destination.bits, 0);
}

std::vector<mount_facts> mounts_in(const std::string& text) {
    const owned_fd file(memfd_create("mounts", MFD_CLOEXEC));
    EXPECT_TRUE(write_all(file.get(), text));
    return read_mounts("/proc/self/fd/" + std::to_string(file.get()));
}

TEST(mount_table, decodes_the_blanks_in_mounts_and_swap_files) {
    const auto mounts = mounts_in("36 35 8:17 / /mnt/a\\040b rw shared:1 - ext4 /dev/sdb1 rw\n");
    ASSERT_EQ(mounts.size(), 1U);
    EXPECT_EQ(mounts[0].folder, "/mnt/a b");
    EXPECT_EQ(mounts[0].device, makedev(8, 17));
    const auto swaps = mounts_in(
        "Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n"
        "/var/my\\040swap     file\t\t1020\t\t0\t\t-2\n");
    ASSERT_EQ(swaps.size(), 1U);
    EXPECT_EQ(swaps[0].source, "/var/my swap");
    EXPECT_TRUE(read_mounts("/nonexistent").empty());
}

TEST(mounted_servers, are_those_of_nfs_smb_and_ceph) {
    const auto servers = mounted_servers(
        mounts_in("nas:/a /mnt/a nfs4 rw,vers=4.2,clientaddr=192.0.2.99,addr=192.0.2.1 0 0\n"
                  "nas:/b /mnt/b\\040c nfs rw,mountaddr=192.0.2.98,addr=fe80::2%eth0,hard 0 0\n"
                  "//nas/c /mnt/c cifs rw,addr=2001:db8::3,file_mode=0755 0 0\n"
                  "192.0.2.4:6789,[2001:db8::5]:3300:/ /mnt/d ceph rw,name=admin 0 0\n"
                  "admin@id.fs=/ /mnt/e ceph rw,mon_addr=192.0.2.6:6789/192.0.2.7 0 0\n"
                  "nfsd /proc/fs/nfsd nfsd rw 0 0\n"
                  "192.0.2.97:/ /mnt/f tmpfs rw,addr=192.0.2.96 0 0\n"),
        "NV SERVER   PORT USE HOSTNAME\n"
        "v3 c0000208  801   1 nas\n"
        "v4 20010db8000000000000000000000009  801   2 nas\n");
    std::string text;
    for (const ip_address& each : servers) {
        text += to_string(each) + " ";
    }
    EXPECT_EQ(text,
              "192.0.2.1 192.0.2.4 192.0.2.6 192.0.2.7 192.0.2.8 2001:db8::3 2001:db8::5 "
              "2001:db8::9 fe80::2 ");
}

}  // namespace
}  // namespace diskhb::net::host_tables_tests
