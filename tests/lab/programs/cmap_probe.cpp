// SPDX-License-Identifier: BSD-3-Clause
// Connects to cmap and reads the nodelist, again and again. Each time another request is turned
// down, as libqb does while Corosync is flooded: the first, then the second, and at last none.
// Prints a line of JSON for each attempt.
#include <dlfcn.h>
#include <qb/qbipcc.h>

#include <boost/asio/io_context.hpp>
#include <cerrno>
#include <cstddef>
#include <exception>
#include <filesystem>
#include <iostream>
#include <iterator>
#include <nlohmann/json.hpp>

#include "plugin/corosync/cmap.hpp"

namespace lab {
namespace {

// Counts down to the request that is turned down.
int& requests_left() noexcept {
    static int count = 0;
    return count;
}

std::ptrdiff_t descriptors() {
    return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {});
}

nlohmann::json attempt() {
    boost::asio::io_context loop;
    diskhb::corosync::cmap map(loop, {});
    if (const auto error = map.connect()) {
        return {{"failed", "connect"}, {"error", error.message()}};
    }
    const auto nodes = map.nodes();
    if (!nodes) {
        return {{"failed", "nodes"}, {"error", nodes.error().message()}};
    }
    auto list = nlohmann::json::array();
    for (const auto& node : *nodes) {
        list.push_back({node.node_id, node.name, node.votes});
    }
    return {{"nodes", list}};
}

void run() {
    for (int request = 1; requests_left() <= 0; ++request) {
        requests_left() = request;
        const auto before = descriptors();
        auto outcome = attempt();
        outcome["left_open"] = descriptors() - before;
        std::cout << outcome << '\n';
    }
}

}  // namespace
}  // namespace lab

// libqb sends each request through this function. The dynamic linker prefers the program's
// definition.
extern "C" [[gnu::visibility("default")]] ssize_t qb_ipcc_sendv(qb_ipcc_connection_t* c,
                                                                const iovec* iov,
                                                                std::size_t iov_len) {
    static const auto send =
        reinterpret_cast<decltype(&qb_ipcc_sendv)>(::dlsym(RTLD_NEXT, "qb_ipcc_sendv"));
    // Without data, held_requests.cpp only looks at the connection.
    if (iov->iov_base != nullptr && --lab::requests_left() == 0) {
        return -EAGAIN;
    }
    return send(c, iov, iov_len);
}

int main() {
    try {
        lab::run();
        return 0;
    } catch (const std::exception& error) {
        std::cerr << "cmap_probe: " << error.what() << '\n';
        return 1;
    }
}
