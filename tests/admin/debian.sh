# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Creates a clean root of the host's suite, and builds our packages. Sourced after checks.sh, by tests
# that run in their own mount namespace. Creating the root takes longest, so it is created once a
# month for all checkouts and kept in DISKHB_DEBIAN_CACHE (default /var/cache/diskhb-debian). The
# root never changes: each test machine is an overlay on it, whose changes are kept in memory.
# shellcheck disable=SC2154  # build, folder: of checks.sh
# shellcheck source=tests/support/suite.sh
. "$root/tests/support/suite.sh"

# Dependencies of our packages, and other packages of a node, so that a test run needs no network.
beside=(corosync pacemaker pacemaker-cli-utils resource-agents man-db bash-completion iproute2 libxml2-utils
    liburing2 libisal2 libmnl0 libblkid1 libssl3 libsystemd0
    libcfg7 libcmap4 libquorum5 libvotequorum8 libcorosync-common4 libqb100 libstdc++6 procps)
case $suite in
    bookworm) beside+=(libfmt9 libspdlog1.10 libtomlplusplus3) ;;
    *) beside+=(libfmt10 libspdlog1.15 libtomlplusplus3t64) ;;
esac
# Packages whose services would disturb the test machines: they are only downloaded, and a test that
# needs them installs them into a layer.
later=(sbd multipath-tools)

# download NAME ARGUMENT...: downloads packages for first_setup into /var/cache/debs/NAME of the root.
download() {
    mkdir -p "$base.new/var/cache/debs/$1/partial" &&
        chroot "$base.new" apt-get install -y -qq --download-only -o "Dir::Cache::archives=/var/cache/debs/$1" "${@:2}"
}
debian_root() { # creates the root with the newest packages of the suite
    rm -rf "$base.new"
    bootstrap "$base.new" --include=systemd,systemd-sysv,udev,dbus,adduser &&
        DEBIAN_FRONTEND=noninteractive chroot "$base.new" apt-get install -y -qq \
            --no-install-recommends "${beside[@]}" &&
        chroot "$base.new" apt-get clean &&
        chroot "$base.new" apt-get install -y -qq --download-only --no-install-recommends "${later[@]}" &&
        download pcs --no-install-recommends pcs &&
        download crm --no-install-recommends crmsh openssh-server sudo &&
        download recommended nftables &&
        mv "$base.new" "$base"
}
# The name depends on the content, so that checkouts with different contents do not conflict.
base=$cache/$({ declare -f bootstrap download debian_root && echo "$suite ${beside[*]} ${later[*]}" && date +%Y-%m; } | md5sum | cut -c 1-12)
make_base() {
    # Tests run in parallel: one creates the root, the others wait.
    mkdir -p "$cache" && (
        flock 9
        [ -d "$base" ] && exit
        find "$cache" -mindepth 1 -maxdepth 1 -type d -mtime +40 -exec rm -rf {} +
        debian_root
    ) 9>"$cache/lock"
}

version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$build/CMakeCache.txt")
architecture=$(dpkg --print-architecture)
build_packages() { # or takes those in the folder DISKHB_PACKAGES
    if [ -n "${DISKHB_PACKAGES:-}" ]; then
        cp -r "$DISKHB_PACKAGES" packages
    else
        mkdir -p packages && cpack --config "$build/CPackConfig.cmake" -B "$folder/packages"
    fi
}
package() { # NAME: prints the path of its .deb file
    case $1 in
        diskhb-qdevice-shim) echo "$folder/packages/$1_${version}_all.deb" ;;
        *) echo "$folder/packages/$1_${version}_$architecture.deb" ;;
    esac
}
# newer NAME FOLDER: builds NAME.deb in that folder, with the same files and a later version.
newer() {
    dpkg-deb -R "$(package "$1")" "again-$1" &&
        sed -i "s/^Version: .*/Version: $version+1/" "again-$1/DEBIAN/control" &&
        dpkg-deb -b -Znone --root-owner-group "again-$1" "$2/newer-$1.deb"
}

# layer NAME [BELOW]: mounts the root at $folder/NAME, with all changes kept in memory. It starts with
# the changes of the layer BELOW, which must be unmounted.
layer() {
    local lower=${2:+$folder/layer-$2/upper:}$base
    mkdir -p "$1" "layer-$1" && mount -t tmpfs none "$folder/layer-$1" &&
        mkdir "layer-$1/upper" "layer-$1/work" &&
        mount -t overlay -o "lowerdir=$lower,upperdir=$folder/layer-$1/upper,workdir=$folder/layer-$1/work" \
            overlay "$1"
}
# Installs `later` into the layer "machine", which has its own /run and /dev.
install_later() {
    layer machine && mount -t proc proc machine/proc && mount -t sysfs sysfs machine/sys || return 1
    DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8 chroot machine \
        sh -c 'dpkg -i /var/cache/apt/archives/*.deb' || return 1
    cp "$root/ha-configs/examples/beside-sbd.default" machine/etc/default/sbd
}
unlayer() { # NAME...: unmounts these layers and everything mounted in them
    local name
    for name in "$@"; do
        umount -R "$folder/$name"
        umount "$folder/layer-$name"
    done
}
