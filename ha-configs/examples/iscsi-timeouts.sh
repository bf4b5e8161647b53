#!/bin/sh
# Shortens the stall of a diskhb volume when one of its iSCSI paths fails. Run it on all nodes, while they are
# logged in. The values are in force from the next login on, and diskhb check -v shows those.
#
#   sh iscsi-timeouts.sh TARGET
#
# iscsid's timeouts apply to every LUN of a target, and would make the LUNs of your data fail sooner. So this
# refuses a target with more than one LUN. Do not add another to that target later.
set -e
target=${1:?usage: iscsi-timeouts.sh TARGET}

luns=0
for session in /sys/class/iscsi_session/session*; do
    grep -qsxF "$target" "$session/targetname" || continue
    set -- "$session"/device/target*/*/block/*
    [ ! -e "$1" ] || [ $# -le "$luns" ] || luns=$#
done
if [ "$luns" != 1 ]; then
    echo "$target: this node sees $luns LUNs there; give the volume a target of its own, and log in" >&2
    exit 1
fi

# iscsid pings a target that has sent nothing for the interval, and gives the session up after the timeout.
iscsiadm -m node -T "$target" -o update -n 'node.conn[0].timeo.noop_out_interval' -v 1
iscsiadm -m node -T "$target" -o update -n 'node.conn[0].timeo.noop_out_timeout' -v 1
# How long a lost session then holds its I/O. multipathd replaces this with its fast_io_fail_tmo, by default 5 s.
iscsiadm -m node -T "$target" -o update -n 'node.session.timeo.replacement_timeout' -v 0
