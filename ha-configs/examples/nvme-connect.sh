#!/bin/sh
# Connects a diskhb volume on NVMe over TCP with two paths, by nvme(1), with the multipathing of the kernel and
# without multipathd. The same on all nodes; run it at boot.
#
# A dead path stalls the volume for up to three keep-alive timeouts and 2 s: 5 s here, 17 s by default. That is
# longer than the example timers of the ring's link and the quorum device tolerate; storage.md has values that fit.
#
# When all paths are lost, I/O fails after fast_io_fail_tmo, so that diskhb can open the volume again when it is back;
# by default I/O would wait for ctrl-loss-tmo, 600 s. ctrl-loss-tmo is also how long the kernel tries to reconnect
# (-1: without limit). diskhb check shows the values in force.
set -e
modprobe nvme-tcp
subsystem=nqn.2014-08.org.example:diskhb
for address in 192.0.2.101 198.51.100.101; do
    nvme connect --transport=tcp --traddr="$address" --trsvcid=4420 --nqn="$subsystem" \
        --keep-alive-tmo=1 --reconnect-delay=2 --ctrl-loss-tmo=-1
done
# By sysfs, because nvme-cli of Debian 12 has no option for it.
for controller in /sys/class/nvme/nvme*; do
    if [ "$(cat "$controller/subsysnqn")" = "$subsystem" ]; then
        echo 5 >"$controller/fast_io_fail_tmo"
    fi
done
