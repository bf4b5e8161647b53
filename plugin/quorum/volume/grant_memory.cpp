// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/volume/grant_memory.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstring>
#include <type_traits>

#include "base/crc32c.hpp"

namespace diskhb::quorumd {

namespace {

// Must be changed whenever kept_grant changes; only a change in its size is detected automatically.
constexpr std::uint64_t layout = 0x31544e5247484400 + sizeof(kept_grant);

std::uint32_t checksum(const kept_grant& grant) noexcept {
    return crc32c_of(std::as_bytes(std::span(&grant, 1)));
}

}  // namespace

// The content of the file. If the process is killed while writing the grant, the checksum does not
// match.
struct grant_memory::content {
    std::uint64_t layout = 0;  // 0 if no grant is stored
    std::uint64_t sum = 0;
    kept_grant grant;
};

grant_memory::grant_memory(const std::string& path)
    : file_(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600)) {
    static_assert(std::is_trivially_copyable_v<content>);
    if (!file_ || ::flock(file_.get(), LOCK_EX | LOCK_NB) != 0 ||
        ::posix_fallocate(file_.get(), 0, sizeof(content)) != 0) {
        return;
    }
    void* const mapped =
        ::mmap(nullptr, sizeof(content), PROT_READ | PROT_WRITE, MAP_SHARED, file_.get(), 0);
    if (mapped == MAP_FAILED) {
        return;
    }
    mapped_ = static_cast<content*>(mapped);
    if (mapped_->layout == layout && mapped_->sum == checksum(mapped_->grant)) {
        former_ = mapped_->grant;
    }
}

grant_memory::~grant_memory() {
    if (mapped_ != nullptr) {
        ::munmap(mapped_, sizeof(content));
    }
}

void grant_memory::keep(const std::optional<kept_grant>& grant) noexcept {
    if (mapped_ == nullptr) {
        return;
    }
    if (grant) {
        std::memcpy(&mapped_->grant, &*grant, sizeof *grant);
        mapped_->sum = checksum(mapped_->grant);
    }
    mapped_->layout = grant ? layout : 0;
}

}  // namespace diskhb::quorumd
