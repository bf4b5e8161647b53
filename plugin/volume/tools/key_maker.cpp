// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/tools/key_maker.hpp"

#include <fmt/format.h>
#include <grp.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "plugin/host/file.hpp"
#include "plugin/host/service_account.hpp"
#include "plugin/volume/tools/volume_access.hpp"

namespace diskhb::volume {
namespace {

// A file that this user may not see counts, so that the error names the permission.
bool is_there(const std::string& path) {
    return access(path.c_str(), F_OK) == 0 || errno != ENOENT;
}

}  // namespace

std::string authkey_of(const corosync::corosync_conf& conf) {
    const auto path = conf.find("totem.keyfile").value_or("/etc/corosync/authkey");
    return is_there(path) ? path : "";
}

std::string key_source(const std::string& file, const std::string& authkey) {
    return is_there(file) ? file : authkey;
}

format::shared_key newest_key(const std::string& file) {
    const auto keys = device::read_keys({file});
    if (keys) {
        return keys->back();
    }
    if (keys.error() == errc::no_cipher) {
        throw device::volume_error(file, keys.error());
    }
    const char* const why =
        keys.error() == errc::key_missing  ? "no such file; make a key with openssl rand -hex 32"
        : keys.error() == errc::key_denied ? "cannot be read; name a file, and run this as root"
                                           : "is not a list of keys, with 64 hexadecimal digits on "
                                             "each line; make a key with openssl rand -hex 32";
    throw setup_error(keys.error() == errc::key_denied ? exit_permission : exit_config,
                      fmt::format("{}: {}", file, why));
}

format::shared_key key_to_seal_with(const std::string& file, const std::string& authkey) {
    auto key = newest_key(file);
    const auto of_corosync = device::read_keys({authkey});
    if (!key->is_listed() && !(of_corosync && of_corosync->back()->line() == key->line())) {
        throw setup_error(exit_config, file +
                                           ": is not a list of keys, with 64 hexadecimal digits on "
                                           "each line; make a key with openssl rand -hex 32");
    }
    return key;
}

std::string random_key() {
    std::array<std::uint8_t, format::seal_key_bytes> bytes{};
    if (getentropy(bytes.data(), bytes.size()) != 0) {
        throw setup_error(exit_failed,
                          "the kernel gives no random numbers; make a key with openssl rand -hex "
                          "32, and copy it to /etc/diskhb/key on all nodes");
    }
    return format::seal_key(bytes).line();
}

void make_key_file(const std::string& file, const std::string& authkey) {
    if (!is_there(file)) {
        write_key_file(file, newest_key(authkey)->line());
    }
}

void write_key_file(const std::string& file, const std::string& content) {
    if (is_there(file)) {
        return;
    }
    cli::make_folder(std::filesystem::absolute(file).parent_path());
    cli::replace_file(file, content, 0640);
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread looks up a group
    const group* const daemons = getgrnam(daemon::service_account);
    if (daemons != nullptr && chown(file.c_str(), geteuid(), daemons->gr_gid) != 0) {
        throw setup_error(exit_permission,
                          fmt::format("{0}: the daemons cannot read it; run chgrp {1} {0} as root",
                                      file, daemon::service_account));
    }
}

}  // namespace diskhb::volume
