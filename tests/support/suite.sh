# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# For scripts that make a Debian root. Sets `suite` to the host's, and `cache` to the folder for roots.
# shellcheck disable=SC2034  # used by the scripts that source this file
cache=${DISKHB_DEBIAN_CACHE:-/var/cache/diskhb-debian}
suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
# The mirror that this host uses; if unknown, debootstrap chooses one.
# shellcheck disable=SC2016  # a field of apt-get
mirror=$(apt-get indextargets --format '$(REPO_URI)' "Codename: $suite" "Component: main" \
    "Identifier: Packages" 2>/dev/null | sed -n 1p)

bootstrap() { # FOLDER [OPTION...]: makes a minimal root of `suite`
    # The root need not survive a power failure, so there is no fsync per file.
    export DPKG_FORCE=unsafe-io
    debootstrap --variant=minbase "${@:2}" "$suite" "$1" ${mirror:+"$mirror"} &&
        printf '#!/bin/sh\nexit 101\n' >"$1/usr/sbin/policy-rc.d" &&
        chmod 755 "$1/usr/sbin/policy-rc.d"
}
