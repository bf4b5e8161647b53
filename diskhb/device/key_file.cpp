// SPDX-License-Identifier: BSD-3-Clause
#include "device/key_file.hpp"

#include <fcntl.h>
#include <openssl/crypto.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cerrno>

#include "base/owned_fd.hpp"

namespace diskhb::device {

result<std::vector<format::shared_key>> read_keys(const volume_key& source) {
    // Without O_NONBLOCK, opening a pipe would wait for a writer.
    const owned_fd file(
        source.secret.empty() ? open(source.file.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1);
    if (source.secret.empty() && !file) {
        return errno == ENOENT ? errc::key_missing : errc::key_denied;
    }
    // OpenSSL keeps expanded keys on the heap and in registers, so no mapping can be left out.
    prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
    if (!file) {
        return format::parse_keys(source.secret);
    }
    (void)fcntl(file.get(), F_SETFL, 0);
    std::vector<char> content(format::key_file_bytes_max + 1);
    std::size_t size = 0;
    ssize_t got = 0;
    do {
        size += static_cast<std::size_t>(got);
        got = TEMP_FAILURE_RETRY(read(file.get(), content.data() + size, content.size() - size));
    } while (got > 0);
    auto keys = got < 0 ? errc::key_denied : format::parse_keys({content.data(), size});
    OPENSSL_cleanse(content.data(), size);
    return keys;
}

boost::system::error_code unlock(format::superblock& volume, const volume_key& source) {
    if (!volume.is_sealed()) {
        return source.requires_seal() ? errc::not_sealed : boost::system::error_code();
    }
    const auto keys = read_keys(source);
    return keys ? format::unlock_superblock(volume, *keys) : keys.error();
}

}  // namespace diskhb::device
