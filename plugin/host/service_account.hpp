// SPDX-License-Identifier: BSD-3-Clause
// Checks whether the daemons can open a volume when systemd starts them: they run under a separate
// account, whereas root can open anything. Callable from any thread.
#pragma once

#include <string>

namespace diskhb::daemon {

// The account named by User= in the systemd units, and the group that 66-diskhb.rules assigns to
// volumes.
inline constexpr const char* service_account = "diskhb";

enum class volume_access { read, write };

// Returns why the account cannot open the volume, and the remedy. The text is empty if the account
// can open the volume, if there is no such account, or if we are not root (opening the volume then
// reports the error). If a block device is inaccessible, first triggers udev, as the units do when
// they start (trigger-volumes); this may take a few seconds.
std::string why_closed_to_service(const std::string& path, volume_access how,
                                  const std::string& account = service_account);

// The same for a key file.
std::string why_key_is_closed(const std::string& path);

}  // namespace diskhb::daemon
