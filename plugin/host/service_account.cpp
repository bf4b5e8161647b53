// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/service_account.hpp"

#include <fmt/core.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <vector>

#include "plugin/host/programs.hpp"

namespace diskhb::daemon {

namespace {

constexpr std::chrono::seconds udev_timeout{15};

std::vector<gid_t> groups_of(const passwd& account) {
    int count = 0;
    getgrouplist(account.pw_name, account.pw_gid, nullptr, &count);
    std::vector<gid_t> groups(static_cast<std::size_t>(count));
    getgrouplist(account.pw_name, account.pw_gid, groups.data(), &count);
    return groups;
}

// Whether the account is denied access to `path`. The check runs in a child process that switches
// to the account, so that it includes directory permissions and ACLs.
bool is_closed(const std::string& path, int mode, const passwd& account) {
    const auto groups = groups_of(account);
    const pid_t child = fork();
    if (child == 0) {
        const bool is_changed = setgroups(groups.size(), groups.data()) == 0 &&
                                setgid(account.pw_gid) == 0 && setuid(account.pw_uid) == 0;
        _exit(is_changed && access(path.c_str(), mode) != 0 && errno == EACCES ? 1 : 0);
    }
    int status = 0;
    return child > 0 && TEMP_FAILURE_RETRY(waitpid(child, &status, 0)) == child &&
           WIFEXITED(status) && WEXITSTATUS(status) == 1;
}

}  // namespace

std::string why_closed_to_service(const std::string& path, volume_access how,
                                  const std::string& account) {
    const passwd* const known = geteuid() == 0 ? getpwnam(account.c_str()) : nullptr;
    const int mode = how == volume_access::write ? R_OK | W_OK : R_OK;
    if (known == nullptr || !is_closed(path, mode, *known)) {
        return {};
    }
    struct stat facts{};
    if (stat(path.c_str(), &facts) != 0 || !S_ISBLK(facts.st_mode)) {
        return fmt::format(
            "{}: the daemons' user {} is not allowed to open it: change its group to {}", path,
            account, account);
    }
    const auto udev = run_one({{"udevadm", "trigger", "--settle", path}}, udev_timeout);
    if (!is_closed(path, mode, *known)) {
        return {};
    }
    if (!udev.exit_code) {
        return fmt::format(
            "{}: the daemons' user {} is not allowed to open it yet, and udev has not processed it "
            "within {} s: check that the volume responds, and try again",
            path, account, udev_timeout.count());
    }
    return fmt::format(
        "{}: the daemons' user {} is not allowed to open it, and udev does not set its group to "
        "{}: check that diskhb info {} succeeds and that 66-diskhb.rules is installed",
        path, account, account, path);
}

std::string why_key_is_closed(const std::string& path) {
    const auto why = why_closed_to_service(path, volume_access::read);
    return why.empty() ? why : why + ", and its mode to 640, as diskhb setup --apply does";
}

}  // namespace diskhb::daemon
