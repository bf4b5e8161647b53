# SPDX-License-Identifier: BSD-3-Clause
# For RHEL 10, SLES 16 and Fedora; diskhb/doc/design/hacking.md says what is tested.
# ha-configs/build-packages builds it. It uses only macros of rpm itself, so that tests/admin/rpm
# runs the same scriptlets as these systems.

# --define "prebuilt FOLDER" packages a finished CMake build instead of compiling.
%global build_folder %{?prebuilt}%{!?prebuilt:build/product}
# The static library must also link with another version of the compiler.
%global _lto_cflags %{nil}

# The programs bring their own libstdc++, which is not for other packages.
%global __provides_exclude ^libstdc[+][+]
%global __requires_exclude ^libstdc[+][+]

# Units, agents and messages name these folders, so they are the same on every distribution.
%global programs %{_prefix}/sbin
%global helpers %{_prefix}/libexec/diskhb
%global documents %{_datadir}/doc/diskhb
%global units %{_prefix}/lib/systemd/system
%global ocf %{_prefix}/lib/ocf

%global daemons diskhb-copyd.service diskhbd.service diskhb-quorumd.service
%global monitors diskhb-metrics.service diskhb-watch.service
%global reload_units [ ! -d /run/systemd/system ] || systemctl daemon-reload || :

Name:           diskhb
Version:        0.7.1
Release:        1%{?dist}
Summary:        Corosync links and a quorum device over a shared disk
License:        BSD-3-Clause AND GPL-3.0-or-later WITH GCC-exception-3.1
Source0:        %{name}-%{version}.tar.gz

BuildRequires:  cmake >= 4.4
BuildRequires:  gcc-c++ >= 16
BuildRequires:  gzip
BuildRequires:  scdoc
%if 0%{?suse_version}
BuildRequires:  ninja
%else
BuildRequires:  ninja-build
%endif
BuildRequires:  boost-devel >= 1.78
BuildRequires:  cmake(CLI11)
BuildRequires:  cmake(fmt)
BuildRequires:  cmake(nlohmann_json)
BuildRequires:  cmake(spdlog)
BuildRequires:  cmake(tomlplusplus)
BuildRequires:  pkgconfig(blkid)
BuildRequires:  pkgconfig(glib-2.0)
BuildRequires:  pkgconfig(libcfg)
BuildRequires:  pkgconfig(libcmap)
BuildRequires:  pkgconfig(libcorosync_common)
BuildRequires:  pkgconfig(libcpg)
BuildRequires:  pkgconfig(libisal)
BuildRequires:  pkgconfig(libcrypto)
BuildRequires:  pkgconfig(libmnl)
BuildRequires:  pkgconfig(mount)
BuildRequires:  pkgconfig(libqb)
BuildRequires:  pkgconfig(libquorum)
BuildRequires:  pkgconfig(libsystemd)
BuildRequires:  pkgconfig(liburing) >= 2.3
BuildRequires:  pkgconfig(libvotequorum)
BuildRequires:  pkgconfig(libxml-2.0)
BuildRequires:  pkgconfig(pacemaker)
BuildRequires:  pkgconfig(pacemaker-cib)
BuildRequires:  pkgconfig(pacemaker-fencing)

Requires:       coreutils grep sed systemd
Requires(pre):  /usr/bin/systemd-sysusers
Requires(post): coreutils systemd
Requires(preun): coreutils gawk grep systemd
Requires(postun): systemd
Recommends:     corosync >= 3.1.7
Recommends:     diskhb-resource-agents
Recommends:     (iproute or iproute2)
Recommends:     nftables
Suggests:       openssh-clients

%description
diskhb gives an unmodified Corosync a second knet link that runs through
buffers on a shared block volume. When the network fails, all cluster
traffic goes over the volume until the network is back, and the cluster keeps
its members. If clients can no longer reach a node, diskhb closes that link,
and the cluster fails over as it does without diskhb. A quorum device on shared
volumes decides which partition of a split cluster stays quorate.

%package resource-agents
Summary:        Pacemaker resource agents and alert agent of diskhb
Requires:       diskhb >= %{version}
Requires:       pacemaker-cli
Requires:       resource-agents
Requires(post): diskhb systemd
Requires(preun): coreutils diskhb findutils gawk pacemaker-cli systemd /usr/bin/pidof
Requires(postun): systemd

%description resource-agents
The resource agents publish the state of a diskhb ring and quorum device as
node attributes, and run the replication of a ring between two sites. The
alert agent reports the loss of a network or a spare ring. The unit
diskhb-attributes writes those attributes, cleans up after an outage, and
reports fencings.

%package qdevice-shim
Summary:        Quorum device of diskhb under the name that pcs expects
BuildArch:      noarch
Requires:       diskhb >= %{version}
Conflicts:      corosync-qdevice

%description qdevice-shim
If corosync.conf has a quorum device of any model, pcs starts the service
corosync-qdevice. This package contains a unit of that name that starts and
stops diskhb-quorumd.

%package devel
Summary:        Messages between nodes over a shared disk: headers and library
Provides:       diskhb-static = %{version}-%{release}
Requires:       boost-devel >= 1.78
Requires:       pkgconfig(blkid) pkgconfig(libcrypto) pkgconfig(libisal) pkgconfig(liburing) cmake(fmt)

%description devel
Headers and a static library for programs that send datagrams or messages
over a shared block volume.

%prep
%setup -q

%build
%if %{undefined prebuilt}
%set_build_flags
cmake --preset product -DCMAKE_INSTALL_PREFIX=%{_prefix} -DCMAKE_INSTALL_LIBDIR:PATH=%{_lib}
cmake --build --preset product %{?_smp_mflags}
%endif

%install
DESTDIR=%{buildroot} cmake --install %{build_folder} --prefix %{_prefix}
# Only Debian needs these.
rm -r %{buildroot}%{documents}-* %{buildroot}%{documents}/changelog.gz %{buildroot}%{documents}/copyright
# The daemons do not start without /etc/diskhb/diskhb.toml. A preset in /etc overrides this one.
mkdir -p %{buildroot}%{units}-preset
printf 'enable %%s\n' %{daemons} >%{buildroot}%{units}-preset/80-diskhb.preset

%pre
# The udev rule and Corosync's drop-in name the account.
echo 'u diskhb - "diskhb daemons" /run/diskhb' | systemd-sysusers --replace=%{_prefix}/lib/sysusers.d/diskhb.conf -

# In a scriptlet, $1 is the number of versions of the package that are installed after this step.
%post
%{helpers}/package-hook admit-account
%{helpers}/package-hook move-drop-ins
%{reload_units}
if [ "$1" -eq 1 ]; then
    systemctl --quiet --no-reload preset %{daemons} || :
fi
[ -d /run/systemd/system ] || exit 0
if [ "$1" -eq 1 ]; then
    for unit in %{daemons}; do
        [ $unit != diskhb-quorumd.service ] || systemctl --quiet is-active corosync.service || continue
        ! systemctl --quiet is-enabled $unit || systemctl start $unit || :
    done
else
    systemctl try-restart diskhb-copyd.service diskhbd.service %{monitors} || :
    %{helpers}/package-hook keep-quorumd
fi

%preun
[ "$1" -eq 0 ] || exit 0
# rpm continues with this package even if the agents, which need it, have refused their removal.
%{helpers}/package-hook check-unused || exit 1
[ ! -e %{helpers}/check-agents-removal ] || %{helpers}/check-agents-removal || exit 1
if [ -d /run/systemd/system ]; then
    %{helpers}/package-hook check-removal || exit 1
    # A drill must have restored the network before the ring stops.
    systemctl stop diskhb-drill.timer diskhb-drill.service || :
    systemctl stop %{daemons} %{monitors} diskhb-storage.service || :
fi
systemctl --quiet --no-reload disable %{daemons} %{monitors} diskhb-drill.timer || :

%postun
%{reload_units}

%post resource-agents
%{reload_units}
[ ! -d /run/systemd/system ] || %{helpers}/package-hook restart-attributes || :

%triggerun resource-agents -- %{name}-resource-agents < 0.7.1
[ ! -d /run/systemd/system ] || %{helpers}/package-hook clear-degraded || :

%preun resource-agents
[ "$1" -eq 0 ] || exit 0
%{helpers}/package-hook check-unused || exit 1
%{helpers}/check-agents-removal || exit 1
[ ! -d /run/systemd/system ] || %{helpers}/package-hook end-attributes || :

%postun resource-agents
%{reload_units}

%post qdevice-shim
# Not enabled here: pcs enables the unit if corosync.conf has a quorum device.
%{reload_units}

%preun qdevice-shim
[ "$1" -ne 0 ] || %{helpers}/package-hook check-unused || exit 1
# Not stopped: that would also stop diskhb-quorumd.
[ "$1" -ne 0 ] || systemctl --quiet --no-reload disable corosync-qdevice.service || :

%postun qdevice-shim
%{reload_units}

%files
%license LICENSE
%dir %{_sysconfdir}/diskhb
%{programs}/diskhb
%{programs}/diskhbd
%{programs}/diskhb-copyd
%{programs}/diskhb-quorumd
%dir %{helpers}
%{helpers}/admit-group
%{helpers}/package-hook
%{helpers}/trigger-volumes
%{units}/corosync.service.d
%{units}/diskhb*
%exclude %{units}/diskhb-attributes.service
%{units}-preset/80-diskhb.preset
%{_prefix}/lib/diskhb
%{_prefix}/lib/sysusers.d/diskhb.conf
%{_prefix}/lib/udev/rules.d/66-diskhb.rules
%{_datadir}/bash-completion/completions/diskhb*
%{_datadir}/diskhb
%doc %{documents}
%exclude %{documents}/examples/talk.cpp
%{_mandir}/man5/diskhb.toml.5*
%{_mandir}/man8/diskhb.8*
%{_mandir}/man8/diskhbd.8*
%{_mandir}/man8/diskhb-copyd.8*
%{_mandir}/man8/diskhb-quorumd.8*

%files resource-agents
%{ocf}/lib/diskhb
%{ocf}/resource.d/diskhb
%{programs}/diskhb-alert
%dir %{helpers}
%{helpers}/check-agents-removal
%{helpers}/diskhb-attributes
%{helpers}/pacemaker-state
%{units}/diskhb-attributes.service
%{units}/pacemaker.service.wants
%{_mandir}/man7/ocf_diskhb_*.7*
%{_mandir}/man8/diskhb-alert.8*
%{_mandir}/man8/diskhb-attributes.8*

%files qdevice-shim
%{programs}/corosync-qdevice-tool
%{units}/corosync-qdevice.service

%files devel
%license LICENSE
%{_includedir}/diskhb
%{_libdir}/libdiskhb.a
%{_libdir}/cmake/diskhb
%{_libdir}/pkgconfig/diskhb.pc
%dir %{documents}
%dir %{documents}/examples
%doc %{documents}/examples/talk.cpp

%changelog
* Sat Jan 09 2027 diskhb maintainers <diskhb@example.org> - 0.7.1-1
- See CHANGELOG.md in the manual.

* Wed Jan 06 2027 diskhb maintainers <diskhb@example.org> - 0.7.0-1
- See CHANGELOG.md in the manual.

* Mon Jan 04 2027 diskhb maintainers <diskhb@example.org> - 0.6.0-1
- See CHANGELOG.md in the manual.

* Sun Jan 03 2027 diskhb maintainers <diskhb@example.org> - 0.5.0-1
- See CHANGELOG.md in the manual.

* Fri Jan 01 2027 diskhb maintainers <diskhb@example.org> - 0.4.0-1
- See CHANGELOG.md in the manual.

* Thu Dec 31 2026 diskhb maintainers <diskhb@example.org> - 0.3.0-1
- See CHANGELOG.md in the manual.

* Mon Dec 28 2026 diskhb maintainers <diskhb@example.org> - 0.2.0-1
- See CHANGELOG.md in the manual.

* Mon Nov 23 2026 diskhb maintainers <diskhb@example.org> - 0.1.0-1
- First packages.
