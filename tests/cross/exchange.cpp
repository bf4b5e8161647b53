// SPDX-License-Identifier: BSD-3-Clause
// exchange VOLUME 1|2: one of two nodes that send each other a long message over a volume, and
// check the one that they receive. The two may have different byte orders.
#include <chrono>
#include <cstdio>
#include <exception>
#include <string>
#include <thread>
#include <vector>

#include "diskhb/node.hpp"

namespace {

std::vector<std::byte> message_of(std::uint32_t node_id) {
    std::vector<std::byte> message(200'000);  // several frames, which go through the log
    for (std::size_t at = 0; at < message.size(); ++at) {
        message[at] = static_cast<std::byte>(at % 251 + node_id);
    }
    return message;
}

bool exchange(const std::string& volume, std::uint32_t us) {
    using namespace std::chrono_literals;
    const std::uint32_t them = 3 - us;
    diskhb::node_options options;
    options.node_id = us;
    options.peers = {them};
    diskhb::node node(volume, options);
    node.start();
    const auto deadline = std::chrono::steady_clock::now() + 60s;
    while (node.send_message(them, message_of(us))) {
        if (std::chrono::steady_clock::now() > deadline) {
            return false;
        }
        std::this_thread::sleep_for(100ms);
    }
    std::vector<std::byte> message(message_of(them).size());
    const auto got = node.receive_message(message, 60s);
    std::this_thread::sleep_for(3s);  // the other node may still need a frame again
    return got && message == message_of(them);
}

}  // namespace

int main(int argc, char** argv) try {
    return argc == 3 && exchange(argv[1], argv[2][0] == '1' ? 1 : 2) ? 0 : 1;
} catch (const std::exception& problem) {
    std::puts(problem.what());
    return 1;
}
