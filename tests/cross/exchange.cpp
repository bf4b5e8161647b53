// SPDX-License-Identifier: BSD-3-Clause
// exchange VOLUME 1|2: one of two nodes that send each other a long message over a volume, and
// check the one that they receive. The two may have different byte orders.
// exchange VOLUME format: makes an empty file of 16 MiB a volume for them.
#include <chrono>
#include <cstdio>
#include <exception>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include "device/volume_format.hpp"
#include "diskhb/node.hpp"

namespace {

std::vector<std::byte> message_of(std::uint32_t node_id) {
    std::vector<std::byte> message(200'000);  // several frames, which go through the log
    for (std::size_t at = 0; at < message.size(); ++at) {
        message[at] = static_cast<std::byte>(at % 251 + node_id);
    }
    return message;
}

bool format_volume(const std::string& volume) {
    const auto geometry = diskhb::format::make_geometry(4096, 2, 4 << 20, 16 << 20).value();
    const auto content = diskhb::device::make_superblock("tide", geometry, {1, 2, 3}, 1);
    std::fstream file(volume, std::ios::in | std::ios::out | std::ios::binary);
    std::vector<std::byte> block(geometry.block_bytes);
    for (const std::uint64_t offset : {std::uint64_t{0}, geometry.superblock_copy_offset()}) {
        diskhb::format::encode_superblock(block, content, offset);
        file.seekp(static_cast<std::streamoff>(offset));
        file.write(reinterpret_cast<const char*>(block.data()), std::ssize(block));
    }
    return file.flush().good();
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
    if (argc == 3 && std::string(argv[2]) == "format") {
        return format_volume(argv[1]) ? 0 : 1;
    }
    return argc == 3 && exchange(argv[1], argv[2][0] == '1' ? 1 : 2) ? 0 : 1;
} catch (const std::exception& problem) {
    std::puts(problem.what());
    return 1;
}
