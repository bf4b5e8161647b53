diskhb.toml(5)

# NAME

diskhb.toml - configuration of the daemons of diskhb

# SYNOPSIS

_/etc/diskhb/diskhb.toml_

# DESCRIPTION

*diskhb setup* writes this TOML file. Keep it the same on all nodes. It is short, because the nodes, their addresses and
the timers come from corosync.conf(5). This is a complete file:

```
[[ring]]
link = 1
volume = "/dev/disk/by-id/wwn-0x5000c500a1b2c3d4"
```

A key that is missing has the value that *diskhb setup* would write, unless this page says otherwise.

A change needs a restart of the daemon, unless this page says that a reload applies it. An unknown key or a wrong value
ends the daemon with exit code 3, so run *diskhbd --check* first. *diskhb check* names the keys that are not in force
yet, and those that wrongly differ between the nodes.

Paths must be absolute. The pages whose names end in .md are in _/usr/share/doc/diskhb_.

# KEYS OF EVERY CLUSTER

## [[ring]]

Each of these tables describes one _ring_, which is a link of Corosync through a shared volume. No two rings may have
the same link, volume or interface.

*link* = _0..7_
	The number of the link in corosync.conf. Required.

*volume* = "_PATH_"
	The shared block device or file. Prefer a name under /dev/disk/by-id or /dev/mapper. Required.

*interface* = "_NAME_"
	The network interface that diskhbd creates, 1 to 15 characters. Default: "dhb0".

*peers* = true | false
	Whether the ring also carries TCP, UDP and ICMP between the nodes while their network is down. Only a sealed volume
	encrypts this traffic. Set the key on one ring only; the others stand in for it.

	*diskhb setup* writes true. If no ring has the key, it is true for the first ring, provided that all rings require a
	seal; see *[seal]*. Otherwise, and on hosts without Corosync, the default is false.

*peer_addresses* = { _ID_ = ["_ADDRESS_", ...], ... }
	Up to 8 addresses of each node, in networks that *peers* does not find by itself. List the networks in the same
	order for each node. A reload applies this key.

*peer_port* = _1024..65534_
	The UDP port on which the nodes probe each other, and the TCP port of *diskhb drill*. The firewall must accept both,
	on the network and on the interface *dhb0r*. Set the key on the ring that has *peers*, or else on the first.
	Default: 5404. If Corosync uses that port, and the file sets neither *peers* nor *avoid_faulty_network* to true,
	diskhbd takes the next lower free one.

*mtu* = _1280..65535_
	The size of the largest packet, in bytes. A higher value speeds up large messages, but adds load to an idle volume,
	since knet sends a probe of this size to each node every 30 s. Default: 16000.

*ttl_ms* = _1..10000_
	The age at which a packet is dropped, since a backlog after a stall would harm Corosync more than the loss. Keep it
	above *beat_interval_ms* plus three times *poll_idle_ms*. The default is a quarter of the link's
	_knet_ping_timeout_, from 50 to 1000. On a loop device it is half, up to 2000, unless corosync.conf turns _sched_rr_
	off.

*max_iops* = _50..1000000_
	The most reads and writes a second that this node makes on each volume of the ring. The quorum disk, the
	heartbeats and a read every 125 ms go on above the limit, and the expert keys win over it. Use the same value on all
	nodes, or a fast one can overrun a slow one. *diskhb measure* says what the cluster needs. Default: 20000, or no
	limit if *poll_hot_us* or *hot_time_ms* is set. For a cloud disk, *diskhb setup* writes 500.

*read_deadline_ms* = _1..60000_
	A node that takes longer to read this node's packets is reported as _late_. Default: no deadline.

*io* = "auto" | "uring" | "posix"
	Whether diskhbd uses io_uring(7), or pread(2) and pwrite(2). Where io_uring is not allowed, "uring" works as
	"posix". Default: "auto", which chooses what suits the volume.

## [paths]

This table decides what diskhbd does when the network fails. *systemctl reload diskhbd* applies all keys but *relay*.

*services* = "close" | "move" | "stay"
	What happens when the network splits the cluster. _outages.md_ has the rules and their exceptions.

	With "close", the ring stays open only while it is proven that a failover would help no client. Otherwise the ring
	closes at once, and the cluster acts as it does without diskhb. On Proxmox VE, the ring closes only while there
	are HA guests.

	"move" is the same, but the relay counts as no proof. Use it if you have clients that the relay cannot carry.
	Without the relay, *diskhb setup* replaces it by "close".

	With "stay", the ring stays open. Only your own location rules then move a service.

	Default: "close" on a node where Pacemaker or Proxmox VE has ever run beside diskhbd, and while any node has a
	virtual IP, a guest, or a NIC with virtual functions. Otherwise the ring stays open.

*client_networks* = ["_INTERFACE_", ...]
	The interfaces by which clients reach the nodes, such as ["eth1"]. In a split, the other networks then count only if
	they have a virtual IP, a guest, virtual functions or storage. Name a bridge or a bond, not its ports. A node that lacks
	one of these networks ignores the whole key, and *diskhb check -v* says so. Default: every network that is not plainly the
	nodes' own.

*relay* = true | false
	Whether a neighbour answers for the addresses of a node whose NIC has failed, and passes its packets through the
	volume. The relay needs *peers* and the capability CAP_BPF, so turn it on with *diskhb setup --relay*. See
	_relay.md_. Default: false.

*avoid_faulty_network* = true | false
	Whether Corosync's packets also go over the ring while a network loses or delays them. Both nodes need this key,
	nft(8), and an open *peer_port*. Default: true. Without the key, diskhbd reports nothing if the host does not allow
	it; with true, as *diskhb setup* writes it, the status names the obstacle.

## [seal]

The blocks of a _sealed_ volume are encrypted and authenticated; see _operating.md_.

*required* = true | false
	Whether the daemons refuse a volume that is not sealed. Without this, anyone who can write to the device can replace
	a sealed volume by an unsealed one. *diskhb setup* writes true for a sealed volume. The default is true for a ring
	that this node has once seen sealed, from the next start of the daemons on. It does not cover a quorum disk on a
	volume of its own.

The keys are in the file _key_ beside diskhb.toml, usually _/etc/diskhb/key_. That file has the owner root, the group
diskhb and the mode 0640. Each line is a key of 64 hexadecimal digits, as *openssl rand -hex 32* prints it. Empty lines
and comments after # are ignored. A new volume gets the last key. If the file has any other content, all of it counts as
one secret, so do not append a key to such a file.

## [process]

*log_level* = "info" | "debug"
	With "debug", the daemons also log the reasons for their decisions. A reload applies this key, and nodes may differ.
	Default: "info".

*realtime* = "auto" | true | false
	Whether diskhbd runs with real-time priority, so that a busy Corosync cannot starve the ring. With "auto", the
	threads that carry Corosync's packets do so if there are two CPUs and corosync.conf does not turn _sched_rr_ off.
	With true, nearly all threads do so. Never use true with one CPU, where a busy Corosync would stop the ring.
	Default: "auto".

## [corosync]

*conf* = "_PATH_"
	Corosync's configuration. Default: "/etc/corosync/corosync.conf".

## [control]

*socket* = "_PATH_"
	The control socket of diskhbd, at most 107 bytes. Default: "/run/diskhb/diskhbd.sock".

# KEYS FOR A QUORUM DISK

diskhb-quorumd(8) reads these tables, and describes what corosync.conf needs.

## [quorum]

*volumes* = ["_PATH_", ...]
	1, 3 or 5 shared volumes, of which a majority must work. All nodes must reach the same devices, so the volumes of a
	single site are refused. The default is the volumes of the rings. Name them here before you change the volume of a
	ring.

*new_volumes* = ["_PATH_", ...]
	1, 3 or 5 volumes that will replace *volumes* in a running cluster; see *quorum volumes* in diskhb(8).

*mode* = "last-man-standing" | "tie-breaker"
	Whether even a single node can have quorum, or the disk only decides between two halves. Default:
	"last-man-standing".

*score* = _0..1000000_
	If two partitions have the same number of nodes, the one with the higher sum of scores wins. This key may differ
	between the nodes. Default: 0.

*tie_breaker* = "lowest" | "highest" | [_ID_, ...]
	If the scores are equal too, the partition with the lowest node id wins, or that with the highest, or that with the
	earliest node in the list. Default: "lowest".

*socket* = "_PATH_"
	The control socket of diskhb-quorumd. Default: "/run/diskhb/diskhb-quorumd.sock".

## [quorum.heuristics]

Heuristics are commands that test a node. If all of them exit with 0 in time, the node's score is one higher. No
decision waits for them: if a run takes longer than *settle_ms*, the previous result counts.

*mode* = "off" | "sync" | "on"
	With "sync", the commands run at the start and when the membership changes. With "on", they also run at intervals.
	Default: "off".

*interval_ms*
	The time between two runs. Default: three times _quorum.device.timeout_.

*timeout_ms*
	The time limit of a run at an interval. Default: half of _quorum.device.timeout_.

*sync_timeout_ms*
	The time limit of a run after a change of the membership. Default: half of _quorum.device.sync_timeout_.

## [quorum.heuristics.commands]

*NAME* = "_PROGRAM ARGUMENT..._"
	One of up to 32 commands, with a name for the log. It runs without a shell, and with the rights of the daemon. Put
	an argument with spaces in double quotes.

# KEYS FOR TWO SITES

If two sites share no disk, each node writes to the _send volume_ of its site. It reads the other site from a _receive
volume_, which is a copy of that site's send volume. Each site then has its own diskhb.toml. See _two-sites.md_.

## In [[ring]]

*send_volume* = "_PATH_"
	The volume of this site, instead of *volume*. Format all send volumes with the same cluster, slots and ring size.

*shared_with* = [_ID_, ...]
	The nodes that write to this send volume.

*copy* = "storage" | "command" | "builtin"
	Who copies this node's writes to the other site: the storage itself, a program of yours, or diskhb-copyd(8). If the
	copies are slow, raise *ttl_ms* above the lag of both directions together.

*copy_target* = "_PATH_"
	With "builtin", the device at the other site that receives the copy.

*copy_rate_mib_s* = _0.1..1000000_
	With "builtin", the highest rate of writes to the target, in MiB a second. Default: no limit.

*copy_command* = ["_PROGRAM_", "_ARGUMENT_", ...]
	With "command", the program; see "COPY COMMAND" in diskhbd(8).

*copy_interval_ms* = _1..3600000_
	With "command", the shortest time between two starts. *ttl_ms* must be longer. Default: 200.

*copy_timeout_ms* = _10..3600000_
	With "command", the time after which a run is killed. Default: 10000.

## [[ring.receive]]

*nodes* = [_ID_, ...], *volume* = "_PATH_"
	The nodes of another site, and the receive volume that shows their writes. Name each node once, here or in
	*shared_with*.

## In [control]

*copy_socket* = "_PATH_"
	The control socket of diskhb-copyd. Default: "/run/diskhb/diskhb-copyd.sock".

*request_port* = _0..65535_
	The UDP port for *diskhb copy now --from*, or 0 for none. Default: 5420.

# KEYS FOR ROUTES

## [[route]]

A route lets a node without network reach hosts outside the cluster. The node normally uses its gateway. While the
gateway does not answer, the packets go over the ring to another node, which forwards them. There can be eight routes.
_by-hand.md_ has the set-up.

*prefixes* = ["_PREFIX_", ...]
	Up to 64 destinations of one IP version, such as "10.1.0.0/16" or "::/0". Required.

*gateway* = "_ADDRESS_"
	The router on the network. Required.

*carriers* = [_ID_, ...]
	The nodes that forward, in order of preference. They need the sysctl _net.ipv4.ip_forward_ or
	_net.ipv6.conf.all.forwarding_. Required.

*nodes* = [_ID_, ...]
	The nodes that use the route. Default: all nodes that are not in *carriers*.

*sources* = { _ID_ = "_ADDRESS_", ... }
	The address from which each node sends. Default: its _ring0_addr_.

*name* = "_NAME_"
	A name for the status and the log, 1 to 32 characters. Default: "route-1" and so on.

*ring* = "_INTERFACE_"
	The ring, if there are several.

*interface* = "_NAME_"
	The interface towards the gateway. Set it if the gateway is link-local, or if the network may be missing when
	diskhbd starts. By default, diskhbd finds it by the gateway's address.

*probe* = "_ADDRESS_"
	The address that must answer pings through that interface. Default: the gateway.

*probe_interval_ms* = _50..60000_
	The time between two pings, which is also their timeout. Default: 500.

*down_after* = _1..100_, *up_after* = _1..100_
	The route leaves the gateway after so many lost replies in a row, and returns after so many replies. Defaults: 3 and
	5.

# KEYS FOR HOSTS WITHOUT COROSYNC

## [cluster]

This table replaces corosync.conf; see _without-corosync.md_. It excludes *[corosync]*, *[quorum]*, and all keys of
*[paths]* but *services*. That key is "auto" here, unless you set "stay".

*name* = "_NAME_"
	The cluster name that the volumes were formatted for.

*nodes* = [{ *id* = _N_, *name* = "_HOST_", *address* = "_ADDRESS_" }, ...]
	Two hosts or more, each with an id from 1 to 254 and its numeric address on the network.

# EXPERT KEYS

A cluster normally needs none of these. A wrong value can make a healthy ring drop packets, or cost a node its vote.
After a change, run the daemon's *--check* and *diskhb drill*.

## In [[ring]]

_engine.md_ explains how diskhbd writes and polls the volume. Times in milliseconds may have decimals.

*beat_interval_ms* = _5..10000_ (expert)
	The longest time between two heartbeats of a node. Default: 100, or half of *ttl_ms* if that is less.

*peer_timeout_ms* = _3 beats..60000_ (expert)
	A node without a heartbeat for this time is reported as silent. Default: 1000, or ten beats if *beat_interval_ms* is
	set and that is more.

*poll_idle_ms* = _0.1..1000_ (expert)
	The longest time between two reads while the ring is in use. It is at most an eighth of *peer_timeout_ms*. The
	default is half of *poll_spare_ms*, up to 20. It is 10 between two sites, and 2 with *poll_hot_us*.

*poll_spare_ms* = _0..1000_ (expert)
	The time between two reads while the ring carries only pings. Default: 50, or 125 with more than 8 nodes. It is 0,
	which means *poll_idle_ms*, if that key or *read_deadline_ms* is set, or if there are receive volumes. It is
	lowered to a quarter of *ttl_ms*, an eighth of *peer_timeout_ms* and a third of *read_deadline_ms*.

*poll_hot_us* = _0..1000000_ (expert)
	The time between two reads just after a packet, at most *poll_idle_ms*. Unless this key or *hot_time_ms* is set, the
	reads follow the gaps between the packets instead. Default: 30.

*hot_time_ms* = _0..1000_ (expert)
	How long after a packet *poll_hot_us* applies. Default: 2.

*flush_when_idle* = true | false (expert)
	Whether a packet is written at once if no write is in progress. With false, packets gather until one of the next two
	limits is reached. Default: true.

*fill_bytes* = _4096..1048576_ (expert)
	The number of waiting bytes that starts a write. Default: 262144.

*flush_deadline_us* = _1..ttl_ (expert)
	The longest time that a packet waits for further packets. Default: 1000.

*queue_bytes* = _1048576..1073741824_ (expert)
	The memory for waiting packets, in each class of priority. Default: 8388608.

*queue_length* = _100..100000_ (expert)
	The number of packets that the interface queues while diskhbd is busy. Default: 4000.

## In [quorum]

_timeouts.md_ explains these times, and *diskhb-quorumd --check* prints how they relate. None may exceed 600000.

*interval_ms* = _100..10000_ (expert)
	The time between two writes of a node. Default: 500.

*drop_ms* (expert)
	A vote expires this long after its write. The minimum is four intervals, and a volume may hang for the time that
	remains. Raise the key if a path failover takes longer. Default: 3000.

*take_ms* (expert)
	A node that has been silent for this time has no vote any more. The default and minimum is the lowest safe value,
	(drop_ms + _quorum.device.timeout_ + _token_ + _consensus_) x 10/9 + margin_ms.

*settle_ms* (expert)
	The time that partitions get to form before the disk decides between them. Default: 1000.

*margin_ms* (expert)
	A reserve for delays of the host and of the volume. Default: 500.

# KEYS OF VERSION 0.6.0

A file may still have these keys under *[paths]*. *diskhb check -v* names them, and *diskhb setup --apply* removes them.

- *services* = "auto" acts as "close" in a cluster with Corosync.
- *max_on_ring_s* sets no time. It makes *services* act as "close", unless that is "move".
- *cut_off_after_s* and *stop_deadline_s* have no effect.

# WHAT COROSYNC.CONF MUST HAVE

*diskhb setup* checks or adds the following.

- The transport is knet, and _cluster_name_ is the name on the volume.
- The node list has this host, by its host name or by one of its addresses.
- Each node has its own _ringN_addr_ for the ring's link N. These addresses have one IP version, and none is a
  multicast, loopback or link-local address. A name must resolve without the network.
- _knet_mtu_, if it is set, is not greater than the ring's *mtu*.

Both files must be UTF-8, and have at most 1 MiB each. corosync.conf may have 128 nodes, and lines of 510 bytes.

# EXAMPLES

_/usr/share/doc/diskhb/examples_ has files with comments, also for two sites and for routes.

Two rings, on volumes of two storage systems:

```
[[ring]]
interface = "dhb0"
link = 1
volume = "/dev/disk/by-id/wwn-0x5000c500a1b2c3d4"

[[ring]]
interface = "dhb1"
link = 2
volume = "/dev/disk/by-id/wwn-0x5000c500d5e6f7a8"
```

A quorum disk on three volumes. Of two halves, the one that reaches the gateway wins:

```
[quorum]
volumes = ["/dev/mapper/a", "/dev/mapper/b", "/dev/mapper/c"]

[quorum.heuristics]
mode = "on"

[quorum.heuristics.commands]
gateway = "/usr/bin/ping -q -c 1 -W 1 192.0.2.1"
```

# SEE ALSO

diskhb(8), diskhbd(8), diskhb-attributes(8), diskhb-quorumd(8), diskhb-copyd(8), corosync.conf(5)
