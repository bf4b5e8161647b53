// SPDX-License-Identifier: BSD-3-Clause
// Reads a real kernel, in a network namespace of the test's own. Skipped without the right to one.
#include "plugin/sensor/host_reader.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/core.h>
#include <gtest/gtest.h>
#include <sched.h>

#include <cstdio>
#include <thread>

#include "base/owned_fd.hpp"
#include "plugin/net/widest_routes.hpp"

namespace diskhb::sensor::host_reader_tests {
namespace {

using namespace std::chrono_literals;

void batch(const std::string& program, const std::string& lines) {
    // NOLINTNEXTLINE(bugprone-command-processor): the command is fixed
    FILE* const input = popen(("PATH=$PATH:/usr/sbin " + program + " -batch -").c_str(), "w");
    ASSERT_NE(input, nullptr);
    EXPECT_GE(std::fputs(lines.c_str(), input), 0);
    EXPECT_EQ(pclose(input), 0) << lines.substr(0, 200);
}

// The bridge br0 has the gateway behind `out`, and a guest behind `tap`. `second` is another NIC.
class host_reader_test : public testing::Test {
  protected:
    void SetUp() override {
        if (home_.get() < 0 || unshare(CLONE_NEWNET) != 0) {
            GTEST_SKIP() << "cannot make a network namespace";
        }
        batch("ip",
              "link set lo up\nlink add br0 up type bridge\ntuntap add tap mode tap\n"
              "link add out up master br0 type veth peer name far\nlink set far up\n"
              "link add second up type veth peer name far2\nlink set far2 up\n"
              "link set tap master br0\naddress add 192.0.2.1/24 dev br0\n"
              "address add 198.51.100.1/24 dev second\nroute add default via 192.0.2.254\n");
        kernel = std::make_unique<net::netlink>();
    }
    void TearDown() override { (void)setns(home_.get(), CLONE_NEWNET); }

    int index_of(const std::string& name) const {
        net::link_info link;
        EXPECT_EQ(kernel->find_link(name, link), 0) << name;
        return link.index;
    }
    net::host_network read() const {
        const auto host = net::read_host_network(*kernel, {});
        EXPECT_TRUE(host);
        return host.value_or(net::host_network());
    }
    std::set<std::string> with_storage() const {
        std::set<std::string> names;
        for (const net::attached_network& each : net::networks_of(read(), {}, {})) {
            if (each.has_storage) {
                names.insert(each.link.name);
            }
        }
        return names;
    }
    // With a port 0 for `to_port`, it listens.
    void open_socket(const char* from, std::uint16_t from_port, const char* to,
                     std::uint16_t to_port) {
        const auto at = [](const char* text, std::uint16_t port) {
            return sockaddr_in{AF_INET, htons(port), {inet_addr(text)}, {}};
        };
        const int made =
            sockets_.emplace_back(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)).get();
        const int on = 1;
        const sockaddr_in own = at(from, from_port);
        const sockaddr_in other = at(to, to_port);
        ASSERT_EQ(setsockopt(made, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on), 0);
        ASSERT_EQ(bind(made, reinterpret_cast<const sockaddr*>(&own), sizeof own), 0);
        const int result =
            to_port == 0 ? listen(made, 1)
                         : connect(made, reinterpret_cast<const sockaddr*>(&other), sizeof other);
        EXPECT_TRUE(result == 0 || errno == EINPROGRESS);
    }
    void close_sockets() { sockets_.clear(); }

    std::unique_ptr<net::netlink> kernel;

  private:
    owned_fd home_{open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)};
    std::vector<owned_fd> sockets_;
};

TEST_F(host_reader_test, finds_guests_without_the_rest_of_the_bridge_table) {
    std::string entries = "fdb add 02:00:00:00:00:02 dev out master permanent\n";
    for (unsigned each = 0; each < 4094; ++each) {
        entries += fmt::format("fdb add 02:01:00:00:{:02x}:{:02x} dev tap master permanent\n",
                               each / 256, each % 256);
    }
    batch("bridge", entries + "fdb add 02:00:00:00:00:03 dev second self\n");
    batch("ip",
          "neighbour add 192.0.2.7 lladdr 02:01:00:00:00:07 dev br0\n"
          "neighbour add 192.0.2.8 lladdr 02:00:00:00:00:02 dev br0\n");
    const net::host_network host = read();
    EXPECT_LT(host.forwarding.size(), 10U);
    EXPECT_TRUE(host.is_local(index_of("br0"), {2, 1, 0, 0, 0, 7}));
    EXPECT_FALSE(host.is_local(index_of("br0"), {2, 0, 0, 0, 0, 2}));
    EXPECT_TRUE(host.is_local(index_of("second"), {2, 0, 0, 0, 0, 3}));
}

TEST_F(host_reader_test, knows_a_guest_by_its_first_answer) {
    batch("bridge", "fdb add 02:01:00:00:00:07 dev tap master permanent\n");
    host_reader reader(*kernel);
    for (unsigned step = 0; step < 100 && !reader.tables(); ++step) {
        reader.step(false, {});
        std::this_thread::sleep_for(100ms);
    }
    const answer guest{question_kind::arp, index_of("br0"), {}, 0, {2, 1, 0, 0, 0, 7}};
    reader.look_up_senders(std::array{guest});
    ASSERT_TRUE(reader.tables());
    EXPECT_TRUE(reader.tables()->is_local(guest.interface_index, guest.mac));
}

TEST_F(host_reader_test, abridges_a_large_routing_table) {
    std::string routes;
    for (unsigned each = 0; each < 3000; ++each) {
        routes += fmt::format("route add 10.{}.{}.0/24 via 192.0.2.253\n", each / 256, each % 256);
    }
    batch("ip", routes);
    const net::host_network host = read();
    ASSERT_EQ(host.gateways.size(), net::widest_routes::kept_most);
    EXPECT_EQ(host.gateways.front().destination.bits, 0);
    EXPECT_EQ(host.with_more_routes, std::set{index_of("br0")});
}

TEST_F(host_reader_test, is_whole_or_fails_while_interfaces_come_and_go) {
    std::string taps;
    for (unsigned each = 0; each < 200; ++each) {
        taps += fmt::format("tuntap add t{} mode tap\n", each);
    }
    batch("ip", taps);
    const std::size_t links = read().links.size();
    const std::jthread changes([](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            batch("ip", "tuntap add x mode tap\nlink delete x\n");
        }
    });
    unsigned failures = 0;
    for (unsigned round = 0; round < 200; ++round) {
        const auto host = net::read_host_network(*kernel, {});
        failures += host ? 0 : 1;
        EXPECT_TRUE(!host || (host->links.size() >= links && host->gateways.size() == 1));
    }
    EXPECT_LT(failures, 5U);
}

TEST_F(host_reader_test, finds_the_networks_of_storage) {
    if (!with_storage().empty()) {
        GTEST_SKIP() << "this host has network mounts, or does not list its sockets";
    }
    for (const int port : {139, 445, 2049, 3260, 3300, 4420, 6789, 10809, 24007}) {
        open_socket("0.0.0.0", 0, "198.51.100.9", static_cast<std::uint16_t>(port));
        EXPECT_EQ(with_storage(), std::set<std::string>{"second"}) << port;
        close_sockets();
    }
    open_socket("0.0.0.0", 0, "203.0.113.9", 2049);
    EXPECT_EQ(with_storage(), std::set<std::string>{"br0"});
    // As `peers` leads it away from its own network.
    open_socket("198.51.100.1", 0, "203.0.113.9", 2049);
    EXPECT_EQ(with_storage(), (std::set<std::string>{"br0", "second"}));
}

TEST_F(host_reader_test, takes_no_server_and_no_client_for_storage) {
    const auto before = with_storage();
    open_socket("192.0.2.1", 2049, "0.0.0.0", 0);
    open_socket("192.0.2.1", 0, "192.0.2.9", 443);
    open_socket("192.0.2.1", 8080, "0.0.0.0", 0);
    open_socket("192.0.2.1", 8080, "192.0.2.9", 3260);
    EXPECT_EQ(with_storage(), before);
}

}  // namespace
}  // namespace diskhb::sensor::host_reader_tests
