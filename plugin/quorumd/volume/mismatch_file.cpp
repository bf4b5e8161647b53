// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorumd/volume/mismatch_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <utility>

#include "base/owned_fd.hpp"

namespace diskhb::quorumd {

mismatch_file::mismatch_file(std::string path) : path_(std::move(path)) {
    std::ifstream file(path_);
    file >> std::hex >> content_.digest >> std::dec;
    for (std::uint32_t node_id = 0; file >> node_id;) {
        content_.node_ids.insert(node_id);
    }
}

std::error_code mismatch_file::keep(const volume_mismatch& mismatch) {
    std::error_code error;
    if (mismatch == content_) {
        return error;
    }
    content_ = mismatch;
    if (mismatch.node_ids.empty()) {
        std::filesystem::remove(path_, error);
        return error;
    }
    const std::string line =
        fmt::format("{:016x} {}\n", mismatch.digest, fmt::join(mismatch.node_ids, " "));
    const std::string fresh = path_ + ".new";
    const auto folder = std::filesystem::path(path_).parent_path();
    std::filesystem::create_directory(folder, error);
    const owned_fd file(::open(
        fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_SYNC | O_NOFOLLOW | O_CLOEXEC, 0644));
    if (file.get() < 0 || ::write(file.get(), line.data(), line.size()) != std::ssize(line)) {
        return {errno, std::generic_category()};
    }
    std::filesystem::rename(fresh, path_, error);
    // The new name must outlive a reset of the node, which may be fenced next.
    const owned_fd names(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!error && (names.get() < 0 || ::fsync(names.get()) != 0)) {
        return {errno, std::generic_category()};
    }
    return error;
}

}  // namespace diskhb::quorumd
