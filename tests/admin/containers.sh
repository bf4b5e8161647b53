# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# The machines n1, n2 and so on: containers that systemd boots from layers of debian.sh, and queries of
# their cluster. Sourced after debian.sh. Skips the test if the host has no cgroup2.
# shellcheck disable=SC2154  # root, folder, pid: of the test and checks.sh
declare -A init=() # the process 1 of each machine, as seen from here
# As in tests/lab/run: other tests compute meanwhile, and must not delay a cluster.
renice -n -10 -p $$ >/dev/null 2>&1

clean_more() {
    local name
    for name in "${!init[@]}"; do
        kill -KILL "${init[$name]}"
    done
    for name in "${!pid[@]}"; do
        [ -n "${init[$name]:-}" ] || kill -KILL "${pid[$name]}" # interrupted while it booted
        wait "${pid[$name]}"
        unset "pid[$name]"
    done
    unlayer n[1-9]
    # The groups are empty as soon as the last process is gone. Removes them from the leaves up.
    within 5 empty_cgroups
    umount "$folder/cgroup"
}
empty_cgroups() {
    find "$folder/cgroup/$cgroup" -depth -type d -exec rmdir {} \; 2>/dev/null
    [ ! -d "$folder/cgroup/$cgroup" ]
}

cgroup=${folder##*/} # process ids are not unique if tests run in several PID namespaces
mkdir cgroup
if ! mount -t cgroup2 none "$folder/cgroup" || ! mkdir "$folder/cgroup/$cgroup"; then
    echo "no control groups for systemd can be had here (cgroup2)"
    exit 77
fi

# Creates a container (systemd.io/CONTAINER_INTERFACE) with its own /proc, /sys, /dev and /run.
# shellcheck disable=SC2317  # called by its text
enter_machine() { # NAME ROOT LOOP...
    local name=$1 machine=$2 device
    shift 2
    mount --make-rprivate / && mount -t proc proc "$machine/proc" && mount -t sysfs sysfs "$machine/sys" &&
        mount -t cgroup2 cgroup2 "$machine/sys/fs/cgroup" && mount -t tmpfs -o mode=755 none "$machine/dev" &&
        mount -t tmpfs -o mode=755 none "$machine/run" || exit 1
    # The machine must not change the settings of the kernel.
    mount --bind "$machine/proc/sys" "$machine/proc/sys" && mount -o remount,bind,ro "$machine/proc/sys" || exit 1
    # A Pacemaker that panics would reset the host by this file.
    [ ! -e "$machine/proc/sysrq-trigger" ] || mount --bind /dev/null "$machine/proc/sysrq-trigger" || exit 1
    mkdir "$machine/dev/net" "$machine/dev/shm" "$machine/dev/pts"
    for device in null:1:3 zero:1:5 full:1:7 random:1:8 urandom:1:9 tty:5:0 net/tun:10:200; do
        IFS=: read -r path major minor <<<"$device"
        mknod -m 666 "$machine/dev/$path" c "$major" "$minor" || exit 1
    done
    for device in "$@"; do
        mknod -m 660 "$machine$device" b 7 "${device#/dev/loop}" && chgrp 6 "$machine$device" || exit 1
    done
    mount -t tmpfs none "$machine/dev/shm" && mount -t devpts -o newinstance,ptmxmode=666 none "$machine/dev/pts"
    ln -s pts/ptmx "$machine/dev/ptmx"
    ln -s /proc/self/fd "$machine/dev/fd"
    hostname "$name"
    mkdir -p "$machine/old" && cd "$machine" && pivot_root . old && umount -l old && rmdir old
    exec env -i container=lab PATH=/usr/sbin:/usr/bin:/sbin:/bin /lib/systemd/systemd </dev/null >/dev/null 2>&1
}
boot() { # NAME LOOP...: boots the layer of this name, with these disks
    rm -f "$1/usr/sbin/policy-rc.d" && echo "$1" >"$1/etc/hostname" &&
        printf '%032x\n' "$((${1#n} + 4711))" >"$1/etc/machine-id" || return 1
    # Do not trigger events for the devices of the host.
    ln -sf /dev/null "$1/etc/systemd/system/systemd-udev-trigger.service"
    mkdir "$folder/cgroup/$cgroup/$1" || return 1
    # Enters a control group before the namespace is created: it becomes the root of the machine's
    # groups.
    # shellcheck disable=SC2016  # for the shell inside
    sh -c 'echo $$ >"$1/cgroup.procs" && shift && exec "$@"' - "$folder/cgroup/$cgroup/$1" \
        unshare --mount --uts --ipc --net --cgroup --pid --fork --kill-child bash -c \
        "$(declare -f enter_machine); enter_machine \"\$@\"" - "$1" "$folder/$1" "${@:2}" &
    pid[$1]=$!
    # By its name: the first children are the shell's own.
    init[$1]=$(within 60 pgrep -P "${pid[$1]}" -x systemd)
}
on() { # NAME COMMAND...
    local name=$1
    shift
    nsenter -t "${init[$name]}" --mount --uts --ipc --net --cgroup --pid env -i HOME=/root LC_ALL=C.UTF-8 \
        PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive "$@"
}
property() { on "$1" systemctl show --value -p "$2" "$3"; } # NAME PROPERTY UNIT
active() { # NAME UNIT...: whether all these units are active
    local unit
    for unit in "${@:2}"; do
        on "$1" systemctl --quiet is-active "$unit" || return 1
    done
}
said() { on "$1" journalctl --no-pager -o cat -u "$2"; } # NAME UNIT

address() { echo "192.0.2.${1#n}"; }
cable() {
    nsenter -t "${init[n1]}" --net \
        ip link add eth0 type veth peer name eth0 netns "${init[n2]}" || return 1
    for name in n1 n2; do
        on "$name" ip address add "$(address "$name")/24" dev eth0 &&
            on "$name" ip link set eth0 up || return 1
    done
}
cut() { on n1 ip link set eth0 "$1"; } # up|down

# --- the cluster ------------------------------------------------------------------------------------
stats() { on "$1" corosync-cmapctl -m stats 2>/dev/null; }
other() { [ "$1" = n1 ] && echo 2 || echo 1; }
link() { # NAME LINK KEY
    stats "$1" | sed -n "s/^stats.knet.node$(other "$1").link$2.$3 (.*) = //p"
}
connected() { [ "$(link "$1" "$2" connected)" = 1 ]; }
votes() { on "$1" diskhb quorum status --json | jq -e '.vote.state == "yes" and .corosync.quorate' >/dev/null; }
online() { [ "$(on n1 crm_mon -1 --output-as=xml | grep -c '<node name=.* online="true".* pending="false"')" = "${cluster_size:-2}" ]; }
dc_rests() { on "$1" sh -c "$(<"$root/tests/support/dc-rests")"; } # NAME
check_rest() {
    local name
    for name in "${!init[@]}"; do
        check "the DC of $name has come to rest" dc_rests "$name"
    done
}
alone() { ! connected n1 0 && ! connected n2 0 && connected n1 1 && connected n2 1; }
ring_id() { on "$1" corosync-quorumtool -s | sed -n 's/^Ring ID: *//p'; }
members() { on "$1" corosync-quorumtool -s | sed -n 's/^Nodes: *//p'; }
audit() { # ignores errors about timers: on a busy machine, measured latencies demand longer ones
    on n1 diskhb setup --check --json >audit.json
    cat audit.json
    jq -e '[.findings[] | select(.severity == "error" and (.text | test("^(totem\\.|link [0-9] )") | not))] == []' audit.json
}
