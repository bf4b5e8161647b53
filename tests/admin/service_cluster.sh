# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Machines of containers.sh, `cluster_size` or two, with Pacemaker, a virtual IP, a service and a fence device. Their
# switch is also their gateway and their client. Sourced after shell_cluster.sh.
# shellcheck disable=SC2154,SC2086  # folder, pid, init, loop: of the other files; the names of nodes are single words
vip=192.0.2.100 plugs=0
declare -A port=()
read -ra machines < <(seq -s ' ' -f n%g "${cluster_size:-2}")

each() { # FUNCTION ARGUMENT...: calls it for each machine
    local machine
    for machine in "${machines[@]}"; do
        "$1" "$machine" "${@:2}" || return 1
    done
}

must() { # as check, but a failure ends the test
    local former=$failures
    check "$@"
    [ "$failures" = "$former" ] || end
}
end() {
    local name
    [ "$failures" != 0 ] || check_rest
    for name in "${!init[@]}"; do
        [ "$failures" = 0 ] || on "$name" journalctl --no-pager --output short-precise --lines 60 --unit 'diskhb*'
    done
    end_if_failed
    finish
    exit
}
# shellcheck disable=SC2034  # message: for check
at_most() { # MILLISECONDS LIMIT
    message="is $1 ms, but the limit is $2 ms"
    [ "$1" -le "$2" ]
}
slowly() { "$@" || { sleep 1 && false; }; }
now() { date +%s%3N; }
seconds() { printf '%d.%d s' $(($1 / 1000)) $(($1 % 1000 / 100)); } # MILLISECONDS
in_switch() { nsenter --net -t "${pid[switch]}" "$@"; }

make_switch() {
    mkfifo ready || return 1
    unshare --net sh -c 'echo >ready; exec sleep infinity' &
    pid["switch"]=$!
    read -r <ready
    in_switch sh -ec 'ip link add switch address 02:00:00:00:00:fe up type bridge; ip address add 192.0.2.254/24 dev switch' || return 1
    nsenter --net -t "${pid[switch]}" ping -Dni 0.1 $vip >pings 2>&1 &
    pid["client"]=$!
}
switch_on() { # NAME
    port[$1]=port$((plugs += 1))
    boot "$1" "$loop" ${sbd_loop:-} &&
        in_switch ip link add "${port[$1]}" master switch up type veth \
            peer name eth0 address "02:00:00:00:00:0${1#n}" netns "${init[$1]}" &&
        give_address "$1" && eventually on "$1" systemctl start pacemaker
}
give_address() { # NAME; a test with a network manager replaces this
    on "$1" sh -ec "ip address add $(address "$1")/24 dev eth0; ip link set eth0 up; ip route add default via 192.0.2.254"
}
switch_off() { # NAME
    kill -KILL "${init[$1]}"
    wait "${pid[$1]}"
    unset "init[$1]" "pid[$1]"
    within 10 find "$folder/cgroup/$cgroup/$1" -depth -type d -exec rmdir {} +
}

# The agents and the test talk through files in /srv of each machine.
add_agents() { # NAME
    install -D /dev/stdin "$1/usr/lib/ocf/resource.d/lab/service" <<'END' || return 1
#!/bin/sh
case $1 in
    meta-data) echo '<resource-agent name="service"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
    start) touch /srv/runs /run/service ;;
    monitor) [ -e /run/service ] || exit 7 ;;
    stop)
        date +%s%3N >/srv/stop-began
        rm -f /srv/runs /run/service
        ;;
esac
END
    install /dev/stdin "$1/usr/sbin/fence_lab" <<'END'
#!/bin/sh
while read -r line; do case $line in action=*) action=${line#*=} ;; nodename=* | plug=*) node=${line#*=} ;; esac; done
case ${action:-metadata} in
    metadata) echo '<resource-agent name="fence_lab"><parameters><parameter name="plug"><content type="string"/></parameter>
        </parameters><actions><action name="off"/><action name="reboot"/><action name="monitor"/></actions></resource-agent>' ;;
    off | reboot)
        echo "$node" >>/srv/attempts
        touch "/srv/fence-$node"
        while [ -e "/srv/fence-$node" ]; do sleep 0.05; done
        ;;
esac
END
}
node_entry() { printf 'node {;name: %s;nodeid: %s;ring0_addr: %s;};' "$1" "${1#n}" "$(address "$1")"; } # NAME
add_configuration() { # NAME
    [ -e authkey ] || head -c 256 /dev/urandom >authkey
    install -m 400 authkey "$1/etc/corosync/" || return 1
    tr ';' '\n' >"$1/etc/corosync/corosync.conf" <<END
totem {;version: 2;cluster_name: tide;transport: knet;crypto_cipher: aes256;crypto_hash: sha256;}
nodelist {;$(each node_entry)}
quorum {;provider: corosync_votequorum;$([ ${#machines[@]} != 2 ] || echo 'two_node: 1;')}
logging {;to_syslog: yes;}
END
    without_realtime "$1"
    # Without load-threshold, Pacemaker takes the load of this host for its own, and delays its actions.
    chroot "$1" sh -ec 'cd /var/lib/pacemaker/cib; umask 077; cat >cib.xml; chown hacluster:haclient cib.xml' <<END
<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="o1" name="dc-deadtime" value="10s"/>
  <nvpair id="o2" name="load-threshold" value="10000%"/><nvpair id="o3" name="stonith-max-attempts" value="2"/>
</cluster_property_set></crm_config><nodes/>
<resources><group id="web">
  <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="v">
    <nvpair id="v1" name="ip" value="$vip"/><nvpair id="v2" name="cidr_netmask" value="24"/></instance_attributes>
    <operations><op id="v3" name="monitor" interval="10s" timeout="20s"/></operations></primitive>
  <primitive id="service" class="ocf" provider="lab" type="service"><operations>
    <op id="s1" name="stop" interval="0s" timeout="300s"/></operations></primitive></group>
  <primitive id="fence" class="stonith" type="fence_lab"><instance_attributes id="f">
    <nvpair id="f1" name="pcmk_host_list" value="${machines[*]}"/></instance_attributes></primitive>
</resources><constraints/>
<rsc_defaults><meta_attributes id="d"><nvpair id="d1" name="resource-stickiness" value="100"/></meta_attributes></rsc_defaults>
</configuration><status/></cib>
END
}
prepare() { :; } # NAME: what a test changes before the first boot
new_machine() { # NAME
    layer "$1" ${shell:+shell} && add_agents "$1" && add_configuration "$1" && prepare "$1" &&
        chroot "$1" systemctl --quiet disable corosync pacemaker &&
        cp "$1"/var/cache/debs/recommended/*.deb "$1/var/cache/apt/archives/" &&
        rm -f "$1/var/lib/man-db/auto-update" && switch_on "$1" # that index would prolong each installation
}
install_from() { # NAME FOLDER
    rm -f "$1"/root/*.deb && cp "$2"/diskhb{_,-resource-agents_}*.deb "$1/root/" &&
        on "$1" sh -c 'apt-get install -y -qq --reinstall --allow-downgrades /root/*.deb' </dev/null
}
form_cluster() { # FOLDER: of the packages
    must "the machines boot" each new_machine
    must "they get the packages" each install_from "$1"
    must "Pacemaker has them all" eventually online
    must "and serves the client" eventually is_served
    on n1 pacemakerd --version | head -n 1
}
pacemakers() { each property MainPID pacemaker | xargs; }
change_version() { # NAME FOLDER
    local former
    former=$(pacemakers)
    must "$1 gets version $(dpkg-deb --field "$2"/diskhb_*.deb Version)" install_from "$1" "$2"
    check "Pacemaker was not restarted" is "$(pacemakers)" "$former"
}

# --- what the cluster does ----------------------------------------------------------------------------
# Sets `here` to the node with the service, and `there` to the next one.
locate() {
    for here in "${machines[@]}"; do
        [ ! -e $here/srv/runs ] || break
    done
    there=${machines[${here#n} % ${#machines[@]}]}
}
serves() { [ -e "$1/srv/runs" ] && in_switch ping -c 1 -W 1 $vip; } # NAME
is_served() { compgen -G "n?/srv/runs" && in_switch ping -c 1 -W 1 $vip; }
standbys() { on n1 cibadmin --query --scope status | grep -c 'name="standby"'; }
is_protected() { on "$1" diskhb status | tee said && grep -q '^protected: ' said; }
has_vote() { on "$1" diskhb quorum status | tee said && grep -Eq 'vote +yes' said; }
is_plain_and_whole() { online && is_served && on n1 crm_resource --wait --timeout 5s; } # without diskhb
is_well() {
    online && is_served && is "$(standbys)" 0 && on n1 crm_resource --wait --timeout 5s && each is_protected &&
        [ "$(on n1 crm_mon -1 --output-as=xml | grep -c '<resource id="diskhb-ring".* role="Started"')" = ${#machines[@]} ]
}
# What has lived for some seconds in our units, and in Pacemaker's beside its own daemons.
our_processes() { # NAME
    on "$1" ps -e -o etimes=,unit:40=,comm= | awk '$1 >= 4 && $2 ~ /^(diskhb|pacemaker)/ && $3 !~ /^pacemaker/ { print $3 }' |
        LC_ALL=C sort | xargs
}
has_three_processes() { is "$(our_processes "$1")" "diskhb diskhb-attribut diskhbd"; } # the kernel keeps 15 characters
has_no_failed_unit() { is "$(on "$1" systemctl list-units --failed --plain --no-legend 'diskhb*' 'pacemaker*' 'corosync*')" ""; }
attempts() { cat n?/srv/attempts 2>/dev/null | xargs; }
# The longest time without an answer for the client since `began`, in milliseconds.
outage() {
    { sed -n 's/^.\([0-9]*\)\.\(...\).*. 64 bytes.*/\1\2/p' pings && now; } |
        awk -v last="$began" '$1 > last { if ($1 - last > most) most = $1 - last; last = $1 } END { print most + 0 }'
}
begin() {
    locate
    rm -f n?/srv/{attempts,stop-began}
    began=$(now)
}
# Since `begin`, the service was not stopped, and nobody has tried to fence.
is_undisturbed() { serves $here && is "$(cat n?/srv/stop-began 2>/dev/null)$(attempts)" ""; }

# --- faults: each leaves the time without service in `outage_ms` ----------------------------------------
set_cable() { in_switch ip link set "${port[$here]}" "$1"; } # up|down
expect_takeover() {
    must "$there takes over" within 60 test -e $there/srv/runs
    must "and serves the client" within 10 serves $there
    sleep 0.5 # for the next ping
    outage_ms=$(outage)
    echo "        $(seconds "$outage_ms") without service"
}
expect_request() { must "$there asks the device to fence $here" within 60 test -e $there/srv/fence-$here; }
# Only the node with a network reaches the device.
carry_out_request() {
    check_law "the service does not run there yet" test ! -e $there/srv/runs
    switch_off $here 2>/dev/null
    rm -f $here/srv/runs n?/srv/fence-*
    expect_takeover
    must "$here boots" switch_on $here
}
