# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# A cluster without diskhb on the machines of containers.sh, made with the real pcs or crmsh.
# shellcheck disable=SC2154  # shell, shell_packages, loop: of the test; failures, init: of the other files
both() { "$1" n1 "${@:2}" && "$1" n2 "${@:2}"; } # FUNCTION ARGUMENT...: calls it for each machine
# Like within, but asks less often: each query starts several programs.
eventually() { within 120 or_pause "$@"; }
or_pause() { "$@" || { sleep 0.4 && false; }; }
end_if_failed() {
    local name
    [ "$failures" != 0 ] || return 0
    for name in "${!init[@]}"; do
        echo "== $name"
        on "$name" journalctl --no-pager --lines 40
        [ "$shell" != pcs ] || on "$name" tail --lines 20 /var/log/pcsd/pcsd.log
        on "$name" timeout 20 crm_mon --one-shot --inactive
    done
    finish
    exit
}

# --- a cluster without diskhb -----------------------------------------------------------------------
# Installs the shell once for both machines. The scripts of its packages cannot reach the host's
# processes or network.
install_shell() { # [PACKAGE...]: further ones, which the root has not kept
    layer shell && download_more "$@" &&
        DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8 unshare --net --pid --kill-child --root=shell --mount-proc \
            apt-get install -y -qq --no-install-recommends -o "Dir::Cache::archives=/var/cache/debs/$shell" \
            "${shell_packages[@]}" "$@" || return 1
    # Debian starts a cluster of one node by default.
    chroot shell systemctl --quiet disable corosync pacemaker && rm -f shell/etc/corosync/corosync.conf &&
        printf '127.0.0.1 localhost\n%s n1\n%s n2\n%s n3\n' "$(address n1)" "$(address n2)" "$(address n3)" >shell/etc/hosts || return 1
    # The machines have no mirror, so apt-get finds the packages that diskhb recommends in its cache.
    cp shell/var/cache/debs/recommended/*.deb shell/var/cache/apt/archives/ && umount shell
}
download_more() { # PACKAGE...
    [ $# = 0 ] || { chroot shell apt-get update -qq && chroot shell apt-get install -y -qq --no-install-recommends \
        --download-only -o "Dir::Cache::archives=/var/cache/debs/$shell" "$@"; }
}
start() { layer "$1" shell && boot "$1" "$loop"; }

# A loop device stands in for the LUN. A real-time Corosync could stall it, so the drill would refuse.
without_realtime() { printf 'system {\n    sched_rr: no\n}\n' >>"$1/etc/corosync/corosync.conf"; }
cluster_by_pcs() {
    eventually both active pcsd pcsd-ruby && both on sh -c 'echo hacluster:secret | chpasswd' &&
        on n1 pcs host auth n1 n2 -u hacluster -p secret &&
        on n1 pcs cluster setup tide n1 n2 --enable && both without_realtime && on n1 pcs cluster start --all
}
