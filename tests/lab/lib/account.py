# SPDX-License-Identifier: BSD-3-Clause
"""The account of the daemons in a lab, and what stands in for the udev rule that gives it the volumes.
A user namespace has no second user, so there the daemons only lose their capabilities (as_unit)."""
import grp
import os
import pathlib
import pwd
import stat
import struct

NAME = "diskhb"
SPARE_ID = 61321
AS_UNIT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "as_unit")
DEFAULT_ACL = "system.posix_acl_default"


def is_possible():
    """Whether there are other users than root."""
    return pathlib.Path("/proc/self/uid_map").read_text("ascii").split()[2] != "1"


def group_id():
    return next((group.gr_gid for group in grp.getgrall() if group.gr_name == NAME), SPARE_ID)


def add_to(node):
    """What the package and udev do. The machine's own accounts and devices stay as they are."""
    if not is_possible():
        return
    if all(user.pw_name != NAME for user in pwd.getpwall()):
        for name, line in (("passwd", f"{SPARE_ID}:{group_id()}::/run/diskhb:/usr/sbin/nologin"), ("group", f"{group_id()}:")):
            with open(node.holder.path(f"/etc/{name}"), "a", encoding="utf-8") as file:
                file.write(f"{NAME}:x:{line}\n")
    if os.path.exists("/dev/net/tun") and not os.stat("/dev/net/tun").st_mode & stat.S_IWOTH:
        give_device(node, "/dev/net/tun")


def give_device(node, path):
    """Covers a device in a node with one that belongs to the group."""
    if is_possible():
        found, copy = os.stat(path), f"/run/lab-devices/{os.path.basename(path)}"
        os.makedirs(node.holder.path(os.path.dirname(copy)), exist_ok=True)
        os.mknod(node.holder.path(copy), stat.S_IFMT(found.st_mode), found.st_rdev)
        os.chown(node.holder.path(copy), 0, group_id())
        os.chmod(node.holder.path(copy), 0o660)
        node.run(["mount", "--bind", copy, path])


def give_folder(path):
    """Lets the group write to the folder and to all that is made in it, which covers each volume of a test."""
    if is_possible():
        # acl(5): u::rwx, g::r-x, g:GROUP:rwx, m::rwx, o::r-x
        entries = ((1, 7, -1), (4, 5, -1), (8, 7, group_id()), (16, 7, -1), (32, 5, -1))
        acl = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)
        for name in ("system.posix_acl_access", DEFAULT_ACL):
            os.setxattr(path, name, acl)


def make_plain_folder(path):
    """Makes a folder for which give_folder() of its parent does not hold."""
    os.makedirs(path, 0o755)
    if DEFAULT_ACL in os.listxattr(path):
        os.removexattr(path, DEFAULT_ACL)
