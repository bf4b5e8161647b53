# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Finds out what this host lets the tests do. It must work before any package is installed.
PATH+=:/usr/sbin:/sbin # an ordinary user lacks these

# can_make_node [COMMAND...]: whether the namespaces of a node can be made, under that command.
can_make_node() {
    # shellcheck disable=SC2016  # for the inner shell; bit 12 is CAP_NET_ADMIN
    "$@" unshare --mount --net --uts --ipc --propagation private sh -ec '
        mount -t sysfs sysfs /sys
        [ $((0x$(sed -n "s/^CapEff:\s*//p" /proc/self/status) >> 12 & 1)) = 1 ]' 2>/dev/null
}

# In a user namespace with a single user, root can neither change the account nor own the host's files.
is_root() { ((EUID == 0)) && ! grep -qsE '^ *0 +[0-9]+ +1$' /proc/self/uid_map && can_make_node; }

lacks_toolchain() {
    local gcc cmake
    gcc=$(${CXX:-c++} -dumpfullversion 2>/dev/null) || gcc=
    cmake=$(cmake --version 2>/dev/null | sed -n 's/^cmake version //p') || cmake=
    printf '16\n%s\n' "$gcc" | sort -VC && printf '4.4\n%s\n' "$cmake" | sort -VC ||
        echo "GCC 16 and CMake 4.4 are needed, but ${CXX:-c++} is ${gcc:-no GCC} and cmake is ${cmake:-missing}:" \
            "install them, for example by ha-configs/install-toolchain"
}

# lacks NEED...: prints each need that this host does not meet, with the remedy. A need is `namespaces`,
# `root` (for which a user namespace is not enough), `toolchain`, the build folder, a device, or a program.
lacks() {
    local need
    for need in "$@"; do
        case $need in
            namespaces)
                can_make_node || can_make_node unshare --map-root-user ||
                    echo "namespaces cannot be made: run as root, allow user namespaces, or start the container with --privileged"
                ;;
            root)
                is_root || echo "no root with CAP_SYS_ADMIN and CAP_NET_ADMIN: use sudo, or start the container with --privileged"
                ;;
            toolchain) lacks_toolchain ;;
            */build)
                if ! mkdir -p "$need" 2>/dev/null || [[ $(find "$need" -maxdepth 1 ! -writable) ]]; then
                    echo "$need cannot be written: change its owner, or use a clone of your own"
                fi
                ;;
            /dev/*)
                if [[ ! -c $need ]]; then
                    echo "$need is missing: run \"modprobe ${need##*/}\", or start the container with --device $need"
                elif ! (: <>"$need") 2>/dev/null; then
                    echo "$need cannot be opened: run \"chmod 666 $need\" as root, or start the container with --device $need"
                fi
                ;;
            *) command -v "$need" >/dev/null || echo "$need is not installed: install it; with apt, tests/install-packages does that as root" ;;
        esac
    done
}

# exec_with_namespaces COMMAND...: runs it in a user namespace, unless it can make namespaces as it is.
exec_with_namespaces() {
    ! can_make_node || exec "$@"
    exec unshare --map-root-user "$@"
}
