diskhb.toml(5)

# NAME

diskhb.toml - configuration of diskhbd, diskhb-copyd and diskhb-quorumd

# SYNOPSIS

_/etc/diskhb/diskhb.toml_

# DESCRIPTION

A TOML file with one table *[[ring]]* for each ring of diskhbd(8), one table *[quorum]* for
diskhb-quorumd(8), tables *[[route]]* for other traffic over a ring, and up to five others. It is short, and the
same on all nodes, or on all nodes of a site: nodes, node ids, ring addresses, UDP ports, timers and votes come from
corosync.conf(5). Each daemon reads its own tables and ignores those of the others.

Each daemon reads it at start. A change needs a restart of the daemon, except for *log_level*, and for the nodes of a ring, *peer_addresses* and *[paths]*, which
_systemctl reload diskhbd_ applies. *diskhb check* names each key with which a daemon does not run yet, and each that differs between nodes
although they need the same value. An unknown key, or a value of a wrong type or out of range, ends
the daemon with exit code 3 and a one-line error that names file, line, column, key, value
and the allowed values. The option *--check* of each daemon finds such errors without starting it.

```
[[ring]]
link = 1
volume = "/dev/disk/by-id/wwn-0x5000c500a1b2c3d4"
```

is a complete file.

# LIMITS OF THE FILES

diskhb.toml and corosync.conf must be UTF-8, and have at most 1 MiB each. Only diskhb.toml may begin with a byte order mark.
A key of diskhb.toml has at most 32 parts, and values are nested at most 256 deep. corosync.conf has at most 128 nodes, lines of
at most 510 bytes, and sections that are nested at most 32 deep. A file beyond a limit is refused at once, with exit code 3.

diskhb reads corosync.conf as Corosync does: a _node_ without keys is no node, and _ring01_addr_ belongs to link 1.

# WHAT COROSYNC.CONF MUST HAVE

- *totem.transport* knet (the default) and *totem.cluster_name*, with the cluster name of the
  volume.
- This host in the *nodelist*: found as Corosync does, by the host name, by the host name without its domain,
  or by an address of an interface that is a node's *ring0_addr* or *name*. diskhb does not use reverse name
  look-ups, which Corosync tries last but one.
- For each ring, a *ringN_addr* on every node, N being the ring's link. All of them are IPv4 or all IPv6, all are
  different, and none is a multicast, loopback or link-local address. A name is allowed if every node
  can resolve it without the network.
- A slot on the volume for each node. A node id above the number of slots needs *diskhb slot add*.
- *totem.knet_mtu*, if set, not greater than the ring's *mtu*.

# [corosync]

*conf* = "_PATH_"
	Default: "/etc/corosync/corosync.conf".

# [cluster]

Names the hosts if they have no Corosync, and so excludes *[corosync]*, *[quorum]*, and all keys of *[paths]* but *services*. Unless that is "stay" on all hosts,
the ring joins them only if none could go on without it. See _without-corosync.md_ of the documentation.

*name* = "_NAME_"
	The name that the volumes were formatted for.

*nodes* = [{ *id* = _N_, *name* = "_HOST_", *address* = "_ADDRESS_" }, ...]
	Two hosts or more, each with an id from 1 to 254, and its numeric address on the network.

# [control]

*socket* = "_PATH_"
	The control socket of diskhbd, an absolute path of at most 107 bytes. Default:
	"/run/diskhb/diskhbd.sock". Its directory is created if it is missing.

*copy_socket* = "_PATH_"
	The control socket of diskhb-copyd(8). Default: "/run/diskhb/diskhb-copyd.sock".

*request_port* = _0..65535_
	The UDP port for requests from other nodes to replicate now (diskhbd(8), "REQUESTS OF OTHER NODES"), the
	same on all nodes. Used only if a ring has receive volumes; 0 disables it. Default: 5420.

# [process]

*log_level* = "info" | "debug"
	For diskhbd, diskhb-quorumd, diskhb-copyd and diskhb-standby on this node. Each takes a new value with _systemctl reload_ of
	its unit, and nodes may differ. "debug" adds a line whenever the reason for a decision changes, with the inputs that matter.
	Default: "info". diskhbd and diskhb-copyd before version 0.6.0 refuse this key.

*realtime* = "auto" | true | false
	Which threads run with SCHED_RR, priority 50, below Corosync's 99. Without real-time priority, a client that floods
	Corosync can leave so little CPU time to a ring that its link goes down.

	"auto", the default: the threads that carry Corosync's packets, if diskhbd may use at least two CPUs
	and corosync.conf does not turn _sched_rr_ off.

	true: all threads, except the reader of routed packets. Do not use it with one CPU: a busy Corosync then
	stops the ring completely.

	false: none.

	Each real-time thread of a ring uses at most half of a CPU. If the host does not permit real-time
	scheduling, diskhbd runs without it, and *diskhb check* reports that.

# [seal]

*required* = true | false
	Whether the daemons refuse volumes that are not sealed. Set it when all volumes are sealed: otherwise a daemon that starts
	accepts an unsealed volume, which any writer can put in place of a sealed one. Default: false; *diskhb setup* writes true
	into a new file if the volume is sealed.

The keys of sealed volumes are in the file _key_ beside diskhb.toml, usually _/etc/diskhb/key_, with owner root, group diskhb and
mode 0640. A daemon reads it whenever it opens a sealed volume. It has 32 to 65536 bytes. Each line is a key of 64 hexadecimal digits, as
*openssl rand -hex 32* prints it; empty lines and comments after # are ignored. A volume names its key by an id, and a new
volume gets the last key.

A file with any other content is refused for a new seal, unless it is Corosync's authkey. It still opens a volume that was sealed
with it, with a warning: its whole content is one secret, from which one key is derived. Do not append a key to such a file, since
that changes the derived key. See _security.md_ of the documentation.

# [[ring]]

Each ring has a link, a volume and an interface of its own; no two rings may share one.

*link* = _0..7_
	The number of the link in corosync.conf. Required.

*volume* = "_PATH_"
	The shared block device (or file), an absolute path, preferably a name under /dev/disk/by-id or
	/dev/mapper that is the same on all nodes. Required. The device may be missing at start.

	A ring whose nodes share no volume has *send_volume* instead: see "Send and receive volumes".

*interface* = "_NAME_"
	The network interface that diskhbd creates, 1 to 15 characters. Default: "dhb0".

## Traffic between the nodes

*peers* = true | false
	Whether TCP, UDP and ICMP between the nodes' network addresses use this ring while their network does not work.
	Only a sealed volume encrypts them. Only one ring can have true; the others stand in while it does not reach a node. Default: false; *diskhb setup* writes true.
	See diskhbd(8), "PEERS", and _/usr/share/doc/diskhb/peers.md_.

*peer_addresses* = { _ID_ = ["_ADDRESS_", ...], ... }
	Up to 8 addresses of each node in a network that diskhbd does not find by itself, or refuses. List them in the same order for each node:
	the first ones share a network, and so do the second ones. _systemctl reload diskhbd_ applies a change.

*peer_port* = _1024..65534_
	The UDP port for the probes, and the TCP port for *diskhb drill*; the same on all nodes. Default: 5404.
	The firewall must accept both on the network and on *dhb0r*. If no ring has *peers*, the first ring's *peer_port*
	is that of *avoid_faulty_network*.

## Send and receive volumes

Between sites that share no disk each node writes to its *send volume* and reads the nodes of the other
site from a *receive volume*, which is a replica of their send volume. The file is then the same on all nodes of one
site, except for paths that differ from host to host.

*send_volume* = "_PATH_"
	The volume that this node writes to, instead of *volume*. It has its own superblock; all send
	volumes of a ring must have the same geometry (*diskhb format --slots, --ring-size*) and cluster
	name.

*shared_with* = [_ID_, ...]
	The nodes that write to the same send volume, and are read there. The list may include this node's own
	id. Here and in *nodes*, a node that corosync.conf lacks is ignored. *diskhb setup --apply* writes both lists.

*[[ring.receive]]*, *nodes* = [_ID_, ...], *volume* = "_PATH_"
	A replica of the send volume of these nodes. It is opened read-only. Each node must be named
	once, here or in *shared_with*.

*copy* = "storage" | "command" | "builtin"
	How this node's writes are replicated to the other site: by the storage itself, by a program that diskhbd
	runs after writes, or by diskhb-copyd(8).

*copy_command* = ["_PROGRAM_", "_ARGUMENT_", ...]
	With "command": an absolute path, and its arguments. See diskhbd(8), "COPY COMMAND".

*copy_interval_ms* = _1..3600000_
	With "command": the minimum interval between two starts. Default: 200. It adds to the age of the data that
	the other site reads: *ttl_ms* must be longer.

*copy_timeout_ms* = _10..3600000_
	With "command": a run is killed after this time. Default: 10000.

*copy_target* = "_PATH_"
	With "builtin": the device that diskhb-copyd writes to, made with *diskhb format --copy-of*. The
	nodes of the other site read it as their receive volume.

*copy_rate_mib_s* = _0.1..1000000_
	With "builtin": the maximum write rate to the target, in MiB per second. Default: no limit.

*read_deadline_ms* = _1..60000_
	The maximum time from write to acknowledgement, by the writer's clock. A node that takes longer to read its
	packets is *late* in status and log, until it reads in time again (for a second, before
	the log reports it). Each write that is read too late is counted. Also applies to a ring with one volume. Default:
	no deadline.

## Tuning

The defaults suit a volume with a latency of some milliseconds. *diskhb measure* shows the latency of a
volume, and the matching timers of Corosync. The keys for polling, beats and queues are EXPERT KEYS.

*io* = "auto" | "uring" | "posix"
	How the volume is read and written: by io_uring(7), by pread(2) and pwrite(2), or by the method that
	suits the volume. Where io_uring is not allowed, "uring" works as "posix", with a warning. *diskhb status -v* shows the
	method in use. Default: "auto".

*mtu* = _1280..65535_
	Size of the largest packet in bytes. While only the ring works, knet splits Corosync's messages to this size, so it
	determines the throughput of large messages and of TCP. A higher value also adds load to an idle volume: knet sends a
	probe of this size to each node every 30 s (knet_pmtud_interval), and all nodes read it.
	Default: 16000.

*ttl_ms* = _1..10000_
	Maximum age of a packet. Older packets are dropped before they are written and after they are read, because after a
	stall of the volume a backlog would harm totem more than the loss. Default: a quarter of the
	link's knet_ping_timeout, from 50 to 1000. If the volume is a loop device when diskhbd starts, and
	corosync.conf does not turn sched_rr off, the default is half of that timeout, from 50 to 2000: a busy Corosync can stall such a
	device for a second or more. A new default takes effect at the next start of diskhbd.
	The age of a packet from a replica includes the
	replication lag of both directions: set a higher value for slow replication, such as by a command.
	If you raise *beat_interval_ms* or *poll_idle_ms*, keep this value above one beat plus three polls; otherwise a healthy
	ring can drop packets, and diskhbd warns.

*max_iops* = _50..1000000_
	Reads and writes a second of this node on each volume of the ring, without those of the quorum disk. At the limit,
	packets gather and wait. Beats, a poll every 125 ms and the reads of what it finds are never left out, even above the limit.
	Whatever the value, at most 1333 polls a second find nothing, and a slow volume is polled less often. A shorter *ttl_ms*
	or *beat_interval_ms*, and the *poll_* keys, win over both limits. Use one value on all nodes: a flood from a much faster
	node overruns a slow reader, which then loses Corosync's packets too.
	*diskhb measure* says what a cluster needs. Default: 20000, or no limits at all if *poll_hot_us* or *hot_time_ms* is set.

Times in *\_ms* may have decimals.

# [paths]

Whether Corosync uses network or ring: see diskhbd(8), "PATHS".

*avoid_faulty_network* = true | false
	Whether Corosync's packets also go over the ring while a network loses or delays them. Both nodes of the link need true,
	nft(8), and an open UDP port *peer_port*. *diskhbd --check* names the links whose packets cannot be duplicated.
	Default: false; *diskhb setup* writes true.

*services* = "close" | "auto" | "move" | "stay"
	What happens when the network splits a cluster under Pacemaker or Proxmox VE; see _services.md_ of the documentation. All nodes
	need the same value. *diskhb setup* writes "close"; it writes "auto" with *--standby*, and "stay" with *--no-agents*. Without the key,
	the ring stays open, only location rules move services, and *diskhb check -v* says so.

	With "close", the ring stays open only while diskhbd has evidence that this harms no client: every node reaches its clients,
	itself or by the relay, or no partition would have both quorum and clients. Otherwise it closes within 2 s, and the cluster does what it
	does without diskhb. It opens again when the network has been sound for 30 s. This needs neither a resource nor diskhb-standby(8).
	Versions before 0.6.0 refuse the value.

	That bound has two exceptions. After a loss that all nodes share, the ring stays open for up to _token_ + _consensus_ after the
	latest port has returned. A late close, then or when a relay ends, may cost that wait, _token_ + _consensus_ again, and a stop of
	services. And with a quorum disk, halves that diskhbd cannot rank stay joined.

	With "auto", Pacemaker puts a node that is cut off into standby instead, unless the lost network is known to serve the nodes alone,
	or the relay serves its clients. With "move", it does so in those cases too. A standby can spare the node a fencing, but services
	may return up to *stop_deadline_s* + _token_ + _consensus_ + 2 s later than without diskhb. The ring closes if no diskhb-standby
	acts, and at the deadline if that costs the node its quorum.

	With "stay", the ring stays open, and services stay on a node that has lost its network.

	Proxmox VE has no standby. There "close" and "auto" both close the ring while there are HA guests, and keep it open without them.

*cut_off_after_s* = _1..3600_
	How long a node must be without network before it goes into standby. Default: _token_ + _consensus_. Without the key *services*, it
	delays only the attribute _diskhb-cut-off_, and the default is 2. It does not delay a close; *diskhb check* says so.

*stop_deadline_s* = _1..86400_
	How long a node in standby may take to stop its resources, before this node has it fenced. Default: 10. Set it on all nodes, and
	reload diskhbd. *diskhb check* says if *services* gives it no effect.

*relay* = true | false
	While a node's NIC has failed, a neighbour on the same subnet answers for its addresses, and passes its packets through the volume. Services stay while that works; see _relay.md_
	of the documentation. Needs *peers*, CAP_BPF and a restart of diskhbd, on all nodes. *diskhb setup --relay* sees to the last two. Default: false.

*max_on_ring_s* = _10..86400_
	A node that alone has lost its network leaves the ring after this time if the others are quorate without it, so that
	they take over its resources. It returns with its network, and stays out if it boots without one.
	Needs three nodes, or a quorum device. A restart of diskhbd does not reset the time, but the node leaves no sooner than
	three token timeouts after it. Default: a node leaves only as *services* says.

# [[route]]

Prefixes that a node reaches by a gateway, or, if the gateway does not answer, by another node over a ring. Programs on a
node without a network can then still reach hosts beyond its peers. The table is the same on
all nodes: it defines which nodes use the route and which carry it. Up to eight routes, each for IPv4 or IPv6. _relay.md_
of the documentation describes the additional setup, and which connections survive a switch.

*prefixes* = ["_PREFIX_", ...]
	Up to 64 prefixes of one IP version, like "10.1.0.0/16", "0.0.0.0/0" or "::/0". Required.

*gateway* = "_ADDRESS_"
	The router on the network, for all users. It may be an address of a forwarding node. The host's own route to the same
	prefix comes first. Required.

*carriers* = [_ID_, ...]
	The nodes that forward packets of the others, in order of preference. A forwarding node must be
	heard on the ring, must report that it is ready, and must forward (sysctl _net.ipv4.ip_forward_ or
	_net.ipv6.conf.all.forwarding_); if it also uses the route, its own gateway must answer. Required.

*nodes* = [_ID_, ...]
	The nodes that use the route. Default: all nodes that are not forwarding nodes. A node may be both.

*sources* = { _ID_ = "_ADDRESS_", ... }
	The source address of a user's packets, and the destination of the replies, on either path. It must be an address of
	that node. Default: its *ring0_addr* in corosync.conf.

*name* = "_NAME_"
	1 to 32 characters, for status and log, and the same on all nodes. Default: "route-1" and so on.

*ring* = "_INTERFACE_"
	The interface of the ring. Needed only if there are several.

*interface* = "_NAME_"
	The interface towards the gateway. Default: found by the gateway's address. Needed for a
	link-local gateway, and where the network may be missing when diskhbd starts.

*probe* = "_ADDRESS_"
	The address that must answer an ICMP echo through that interface, instead of the gateway. It must be in one of the
	prefixes, or reachable on the network by another route.

*probe_interval_ms* = _50..60000_
	Interval between two echo requests, and timeout of each reply. diskhbd counts in steps of 100 ms. Default: 500.

*down_after* = _1..100_, *up_after* = _1..100_
	Number of consecutive lost replies after which the route leaves the gateway (default: 3), and of
	consecutive replies after which it returns (default: 5).

# [quorum]

The quorum disk. diskhb-quorumd(8) describes the settings that corosync.conf needs for it.

*volumes* = ["_PATH_", ...]
	1, 3 or 5 shared block devices (or files), absolute paths, of which a majority is needed. Preferably names below
	/dev/disk/by-id or /dev/mapper that are the same on all nodes. Default: the volumes of the rings,
	if there are 1, 3 or 5. All nodes must reach the same volumes: a _send_volume_, a receive volume or a
	_copy_target_ of a ring is refused, since each site has its own.

	All nodes must name the same volumes: a daemon that finds a running node with other volumes ends. To change them in
	a running cluster, use _new_volumes_. If the default is in use, name the volumes here before you change the volume
	of a ring.

*new_volumes* = ["_PATH_", ...]
	1, 3 or 5 volumes that replace _volumes_, see *quorum volumes change* in diskhb(8). A daemon that starts with
	both needs majorities of both, unless the other nodes have completed the change. Needs _volumes_. Default: none.

*mode* = "last-man-standing" | "tie-breaker"
	Whether a partition of any size, down to one node, can be quorate, or whether the device only decides between two
	halves. Default: "last-man-standing". Leave _quorum.device.votes_ out for the first, and set it to 1 for the second.

*tie_breaker* = "lowest" | "highest" | [_ID_, ...]
	Decides between partitions with the same number of nodes and the same score. The partition wins that has the lowest node
	id, the highest node id, or the first node of the list that is in any of them. Default: "lowest".

*score* = _0..1000000_
	Of partitions with the same number of nodes the one with the highest sum of scores wins. This is the only key of
	_[quorum]_ that may differ from node to node. Default: 0.

*socket* = "_PATH_"
	The control socket of diskhb-quorumd. Default: "/run/diskhb/diskhb-quorumd.sock".

The times _interval_ms_, _drop_ms_, _take_ms_, _settle_ms_ and _margin_ms_ are EXPERT KEYS.

# [quorum.heuristics]

*mode* = "off" | "sync" | "on"
	_off_: never. _sync_: at start and when the membership changes. _on_: at intervals as well. Default: "off".

*interval_ms*
	Interval between two runs. Default: three times _quorum.device.timeout_.

*timeout_ms*
	Timeout of a run at an interval. Default: half of _quorum.device.timeout_.

*sync_timeout_ms*
	Timeout of a run that a change of the membership starts. Default: half of _quorum.device.sync_timeout_.

# [quorum.heuristics.commands]

*NAME* = "_PROGRAM ARGUMENT..._"
	A command, up to 32 of them; the name is used in the log. It starts with an absolute path, and is
	split at spaces; put an argument with spaces in double quotes. It runs without a shell.

# EXPERT KEYS

A cluster normally needs none of these. Their defaults depend on each other and on corosync.conf, and a wrong value can make
a healthy ring drop packets, or cost a node its vote. After a change, run the daemon's *--check* and *diskhb drill*.

## In [[ring]]

*queue_length* = _100..100000_ (expert)
	Packets that the interface queues while diskhbd is busy. Default: 4000.

*beat_interval_ms* = _5..10000_ (expert)
	Maximum interval between two signs of life of a node; every packet counts as one. Default:
	100, or half of *ttl_ms* if that is less.

*peer_timeout_ms* = _3 beats..60000_ (expert)
	A node without a new sign of life for this time is reported as silent. After a crash, diskhbd also waits for this time
	before it writes to the node's slot again. Corosync uses its own timers. Default: 1000, or ten beats if
	*beat_interval_ms* is set and that is more.

*poll_idle_ms* = _0.1..1000_ (expert)
	Longest interval between two reads of the volume, unless the ring is spare; at most an eighth of *peer_timeout_ms*.
	A longer interval saves reads, but the first packet after a pause waits longer.
	The default is usually 20: it is half of *poll_spare_ms*, but not more than 20. With hot polling (see *poll_hot_us*)
	it is 2. If *poll_spare_ms* is 10 or less, as between two sites, the default is 10 in both cases. If this key or
	*poll_spare_ms* is set, neither *max_iops* nor a slow volume makes an interval longer than they say.

*poll_spare_ms* = _0..1000_ (expert)
	Interval between two reads while the ring is spare: nothing but knet's pings has passed for 2 s. The first other packet
	waits for at most this time. diskhbd lowers the value to a quarter of *ttl_ms*, an eighth of *peer_timeout_ms* and a third of
	*read_deadline_ms*; *diskhbd --check* shows the result for the next start.
	A value that is not greater than *poll_idle_ms* has no effect.
	Default: 50, or 125 if the cluster has more than 16 nodes when diskhbd starts. The default is 0 if *poll_idle_ms* or
	*read_deadline_ms* is set, or if the ring has receive volumes.

*poll_hot_us* = _0..1000000_ (expert)
	Minimum interval between two reads. This key or *hot_time_ms* turns hot polling on: every packet, Corosync's token
	included, is then followed by reads at this interval. Not greater than *poll_idle_ms*. Default: 30.

*hot_time_ms* = _0..1000_ (expert)
	How long after the last packet *poll_hot_us* remains in use. Default: 2 if *poll_hot_us* is set. Without both keys, the
	interval follows the gaps between the packets.

*flush_when_idle* = true | false (expert)
	Whether a packet is written at once if no write is in progress; further packets are collected meanwhile.
	A message of Corosync waits up to 0.5 ms for the token that follows it.
	Default: true. With false, packets are always collected until *fill_bytes* or *flush_deadline_us*.

*fill_bytes* = _4096..1048576_ (expert)
	Number of waiting bytes that starts a write. Default: 262144.

*flush_deadline_us* = _1..ttl_ (expert)
	Maximum time that a packet waits for further packets. Default: 1000.

*queue_bytes* = _1048576..1073741824_ (expert)
	Memory for waiting packets, for each of three classes: knet's pings and ICMP, Corosync's
	traffic, and all other packets. They are sent in this order; packets of a *[[route]]* come last, with
	their own memory. With *crypto_cipher* or *crypto_hash* in
	corosync.conf pings cannot be distinguished from traffic. Default: 8388608.

## In [quorum]

_timeouts.md_ of the documentation describes the purpose of each time, the relations between them, and their
consequences. *diskhb-quorumd --check* prints the relations with the current values; the daemon raises a _take_ms_
that is too short, and refuses to start if another relation is violated. No time may exceed 600000.

*interval_ms* = _100..10000_ (expert)
	Interval at which every node writes its block. Default: 500.

*drop_ms* (expert)
	A vote expires this long after the block that it is based on. At least four intervals. Default: 3000. A volume may
	hang for drop_ms - 4 x interval_ms without costing a node its vote: if a path failover takes longer, raise _drop_ms_.

*take_ms* (expert)
	A node that has given no sign of life for this time has no vote any more. Default: the lowest safe value,
	(drop_ms + _quorum.device.timeout_ + _token_ + _consensus_) x 10/9 + margin_ms. A lower value is raised to that,
	with a warning.

*settle_ms* (expert)
	Time for partitions to form before the holder of the grant decides between them. Default: 1000.

*margin_ms* (expert)
	Allowance for delays of the host, and for the time for which a volume may return old data. Default: 500.

# EXAMPLES

Two rings on volumes of two storage systems, links 1 and 2 of Corosync:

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

Two sites; this is the file of nodes 1 and 2 (/dev/mapper/remote leads to the other site's array):

```
[[ring]]
link = 1
send_volume = "/dev/mapper/send"
shared_with = [1, 2]
copy = "builtin"
copy_target = "/dev/mapper/remote"

[[ring.receive]]
nodes = [3, 4]
volume = "/dev/mapper/copy-of-other-site"
```

The internet by node 2, which is the gateway of nodes 1 and 3, and over the ring if they do not reach it:

```
[[route]]
name = "internet"
prefixes = ["0.0.0.0/0"]
gateway = "192.0.2.2"
carriers = [2]
```

A quorum disk on three volumes, without a ring; of two halves the one that reaches the gateway wins:

```
[quorum]
volumes = ["/dev/disk/by-id/scsi-A", "/dev/disk/by-id/scsi-B", "/dev/disk/by-id/scsi-C"]

[quorum.heuristics]
mode = "on"

[quorum.heuristics.commands]
gateway = "/usr/bin/ping -q -c 1 -W 1 192.0.2.1"
```

# SEE ALSO

diskhbd(8), diskhb-copyd(8), diskhb-quorumd(8), diskhb(8), corosync.conf(5)
