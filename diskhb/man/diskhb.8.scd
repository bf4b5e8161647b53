diskhb(8)

# NAME

diskhb - manage and monitor the volumes of a diskhb ring or quorum device

# EVERYDAY COMMANDS

Run these as root, on any one node.

*diskhb status*
	Says whether the cluster would keep running if its network failed, and shows each node.

*diskhb history*
	Tells each outage: what failed, what diskhb did, and why.

*diskhb check*
	Lists what is unsafe on any node, and how to fix it. Scripts and monitors use its exit code.

*diskhb setup --volume* _VOLUME_ [*--apply*]
	Prints the plan that adds a ring, a second link over a shared volume, to the whole cluster. *--apply* follows it.

*diskhb setup* [*--apply*]
	Repairs a cluster that has diskhb, as after a node or a network was added. In a sound cluster, the plan says how to add a node.

*diskhb drill*
	Cuts Corosync's network on this node for 10 s, to show that the ring takes over.

*diskhb quorum status*
	Shows whether the quorum disk votes for this node, and the state of its volumes.

*diskhb maintenance on --all*, *diskhb maintenance off --all*
	Closes the volumes before work on the storage, and opens them afterwards. The cluster is not protected in between.

*diskhb report*
	Saves the state and logs of all nodes in one archive. After a fault, run it before you restart anything.

# SYNOPSIS

*diskhb setup* [--volume _VOLUME_]... [--copy-to _TARGET_ --receive _COPY_] [--quorum[=_MODE_]] [--quorum-volume _VOLUME_] [--apply] [--local | --pcs | --crm] [--standby | --no-standby | --no-agents] [--no-peers] [--relay | --no-relay] [--network _NETWORK_] [--link _N_] [--json]

*diskhb setup* --remove [--volume _VOLUME_] [--all | --local] [--pcs | --crm] [--apply] [--keep-timers] [--json]

*diskhb status* [-v] [--cluster [--pacemaker-helper _PATH_]] [--config _FILE_] [--socket _PATH_] [--json]

*diskhb history* [--since _WHEN_] [--json] [--config _FILE_] [--socket _PATH_]

*diskhb check* [-v] [--local] [--json | --nagios | --ring-idle] [--config _FILE_] [--socket _PATH_]

*diskhb format* _VOLUME_ --cluster _NAME_ [--slots _N_] [--ring-size _SIZE_] [--seal | --key _FILE_] [--force] [--json]

*diskhb format* _VOLUME_ --copy-of _ORIGINAL_ [--force] [--json]

*diskhb format* _VOLUME_ --upgrade [--json]

*diskhb info* _VOLUME_ [--json]

*diskhb dump* _VOLUME_ [--node _ID_] [--key _FILE_] [--json]

*diskhb slot* list | add [_NODE_]... | remove _NODE_ [--volume _VOLUME_]... [--config _FILE_] [--force] [--json]

*diskhb capture* _VOLUME_ -w _FILE_ [--node _NODE_]... [--live [--duration _SECONDS_]] [-c _N_] [--here _ID_]... [--corosync-conf _FILE_] [--key _FILE_] [--json]

*diskhb ping* _NODE_ [-c _N_] [-i _SECONDS_] [-W _SECONDS_] [--ring _INTERFACE_] [--socket _PATH_] [--json]

*diskhb copy now* [--ring _INTERFACE_] [--from _ID_] [--wait] [--timeout _SECONDS_] [--socket _PATH_] [--json]

*diskhb copy status* [--socket _PATH_] [--json | --attributes [--behind-max _SECONDS_]]

*diskhb measure* [_VOLUME_] [--seconds _N_] [--read-only] [--corosync _FILE_] [--link _N_] [--nodes _N_] [--socket _PATH_] [--report _FILE_] [--json]

*diskhb verdict* [--ring _INTERFACE_] [--socket _PATH_] [--config _FILE_] [--json | --attributes]

*diskhb metrics* [--output _FILE_ | --listen _ADDRESS_:_PORT_] [--socket _PATH_] [--quorum-socket _PATH_]

*diskhb maintenance* [on | off [--all] [--timeout _SECONDS_]] [--config _FILE_] [--socket _PATH_] [--quorum-socket _PATH_] [--copy-socket _PATH_] [--json]

*diskhb top* [-i _SECONDS_] [-c _N_] [--socket _PATH_] [--quorum-socket _PATH_]

*diskhb watch* [--serve [--no-cut]] [--exec _PROGRAM_ [--exec-timeout _SECONDS_]] [--interval _MS_] [--config _FILE_] [--socket _PATH_] [--json]

*diskhb drill* [--all] [--check | --scheduled] [--seconds _N_] [--settle _N_] [--rate _N_] [--size _BYTES_] [--config _FILE_] [--socket _PATH_] [--report _FILE_] [--json]

*diskhb report* [-o _FILE_ | --print] [--local | --node _HOST_...] [--hours _N_] [--timeout _SECONDS_] [--no-journal] [--config _FILE_] [--json]

*diskhb quorum status* [--socket _PATH_] [--json | --attributes]

*diskhb quorum dump* _VOLUME_... [--key _FILE_] [--json]

*diskhb quorum check* [--config _FILE_] [--json]

*diskhb quorum override* --powered-off _NODE_,... [--apply] [--local] [--config _FILE_] [--socket _PATH_] [--timeout _SECONDS_] [--json]

*diskhb quorum volumes* change [--config _FILE_] | finish | take-back [--socket _PATH_] [--timeout _SECONDS_] [--json]

# DESCRIPTION

diskhb gives an unmodified Corosync a second link that runs over a shared block device, the _volume_.
*diskhbd*(8) carries the packets. *diskhb* formats and inspects volumes, and queries the daemons. A volume can also
serve, or serve only, as a quorum disk: *diskhb-quorumd*(8) is a quorum device for Corosync that uses it.

*format*, *info*, *dump*, *slot*, *capture*, *quorum dump* and *measure* access the volume directly and need no daemon.
_VOLUME_ is a block device that all nodes share, preferably named by /dev/disk/by-id, or a regular file. All access uses
O_DIRECT and bypasses the page cache, so a file must be on a file system with direct I/O (ext4, XFS, tmpfs; not ramfs).

The blocks of a _sealed_ volume are encrypted and authenticated; see _security.md_ of the documentation. *dump*, *capture*, *quorum dump*,
*slot add* and *slot remove* need its key. *info*, *slot list*, *measure* and *format --copy-of* do not.

# VERBS

*status*
	Shows in one line whether the cluster is _protected_, _degraded_, _not protected_ or _unknown_, with the reason and what to
	do. During an outage, that line names the node, the fault and what happens next; otherwise the last line is the last
	outage. Then one row for each node: _network_ and _ring_ (ok, lost, partial, faulty, down), _volume_ (ok, lost, silent,
	maintenance) and _vote_ (yes, no); _status.md_ of the documentation explains the words. The exit code is 0 if diskhbd
	answers (without a ring, diskhb-quorumd), whatever the state: scripts use *check*. A line says if the volume of a ring is not sealed; that does not change the state.

	_protected_ holds now and after a reboot of any node: if the present has no fault, all nodes also check themselves as for
	*check*. That takes about a second. A member without diskhb-watch.service makes the state _unknown_.

	*-v*, *--verbose* also shows the rings of the running *diskhbd*. For each peer it shows whether it is alive, when it was last heard, the
	lost packets, the time until the peer has read a packet (_lag_, a round trip), and whether it reads this node's log. A
	peer is _late_ if it takes longer than *read_deadline_ms* of diskhb.toml(5). For a ring between two sites it also shows
	the receive volumes, and how this node's writes are replicated, with lag and last error. A running ring whose volume has
	not answered for a second is _silent_; values that are then unknown are shown as _(not known)_. It is _impaired_ if its
	interface is down, or lacks its address or a route. While the network works, a ring carries only pings,
	and a line says that its volume is read less often; see *poll_spare_ms* in diskhb.toml(5). A terminal that is too
	narrow for all columns shows only the more important ones. *--json* prints this part with all counters, and the first line as _state_ and _reason_.
	There, a ring's _seal_key_id_ names the key of its volume: it is 0 without a seal, and missing until the volume is found. The counter
	_rejected_forged_ counts blocks without a valid seal.

	_paths_ shows whether Corosync reaches each node over _network_, _ring_ or _none_, and why a link is faulty or the ring
	stands back or is closed: see diskhbd(8), "PATHS". A further line says what the key *services* would do in a split. With *peers* = true, it also shows each address of the other nodes as
	_network_, _ring_ or _NO REPLY_ (it does not answer probes, and its traffic does not use the ring).

	*--cluster*
		Like *--verbose*, and also shows the state that every node of the cluster reports: whether it is quorate, whether it runs on network or
		ring, the nodes that it reaches over each and hears on the volume, and its failed rings. The request goes over
		Corosync (process group _diskhb_), and each node answers on which *diskhb watch --serve* runs. It takes at most
		three seconds, or five if Corosync does not answer. Nodes that do not answer are marked; values that a node does
		not know are shown as _(not known)_. As JSON: _cluster.nodes_, and _cluster.error_ if Corosync does not answer.

		Also shows Pacemaker's state on this node: the state of pacemakerd; whether the CIB can be read, its version,
		quorum, DC and nodes, and the cluster options that decide what happens when nodes are lost; and the fencing
		history, newest first. This needs the package diskhb-resource-agents, whose helper program queries Pacemaker's
		libraries (so that diskhb does not depend on them), and the rights of root or of the group haclient. As JSON:
		_cluster.pacemaker_ with _error_, _pacemakerd_, _cib_ and _fencing_.

		Both are shown even if diskhbd does not answer; the exit code depends on diskhbd alone.

	*--config* _FILE_
		The configuration that names the cluster. Default: _/etc/diskhb/diskhb.toml_.

	*--pacemaker-helper* _PATH_
		With *--cluster*: the program that queries Pacemaker. Default: _/usr/libexec/diskhb/pacemaker-state_.

*history*
	Prints the outages of the cluster, the newest first: the fault, what carried the cluster, each action of diskhb with
	its reason, and the end. _history.md_ of the documentation explains what counts as one outage. It merges the
	records of all nodes whose diskhb-watch.service answers through Corosync, and names the others. This node's record needs
	neither. Times are by this node's clock. Exits with 0 also if records are missing, with 3 if no ring is set up, and
	with 9 without the rights of root or of the group diskhb.

	A node keeps 600 entries, or some 50 outages. When they are used up, the middle of a long series of outages goes first,
	and otherwise the oldest. A change is on the disk within a second, in such a series within a minute. Hosts without
	Corosync have no diskhb-watch, so each shows only what its diskhbd has seen since its start.

	*--since* _WHEN_
		Only the outages that were not over by then: an age (30m, 2h, 7d, "2 weeks ago"), _today_, _yesterday_, a date
		(2026-03-01), a time of today (13:30), or both ("2026-03-01 13:30:05"). Times are local unless _UTC_, _Z_ or an
		offset such as +01:00 follows. @SECONDS is a Unix time.

	*--json*
		Prints _outages_, the nodes that are _silent_, and the _problems_ with records and clocks.

*check*
	Checks configuration, ring, quorum, storage and firewall, on this node and, through diskhb-watch.service, on the others,
	and compares their corosync.conf and their volumes. It includes the start checks of the daemons. Each finding is an _error_, _unknown_ (the check was not possible), _advice_ or _note_,
	and names a fix. Exits with 0 if the cluster is protected, which rules out an error or an unknown, and otherwise with 1.
	The configurations of Pacemaker and SBD are checked only on this node. Run it as root.

	It gives advice if *services*, *stop_deadline_s* or *cut_off_after_s* differ between the nodes, or between diskhb.toml and diskhbd, and if
	one of the last two has no effect. A note says if a node could not show in a split that it reaches its clients.

	It reports volumes that are not sealed, a key file that is missing, wrong or has wrong permissions, and sealed rings without
	*required* in *[seal]*. For each ring, a note says how many IOPS the cluster needs, and whether the volume gave them, judged by the
	median latencies of diskhbd. Too few are _advice_.

	*-v*, *--verbose*
		Also prints the notes.

	*--local*
		Does not ask the other nodes.

	*--nagios*
		Prints one line. Exits with 0 (protected), 1 (degraded, or in maintenance), 2 (not protected, or an error) or 3 (unknown).

	*--ring-idle*
		Only checks that nothing needs the ring now: all nodes are members, they are known to reach each other over a
		network, and no traffic of *peers* or a route uses the ring. Otherwise exits with 10. With more than two nodes,
		this needs diskhb-watch.service on the others.

	*--json*
		Prints _safe_, _unknown_ and _findings_, and the _state_, _reason_ and _nodes_ of *status*.

	*--config* _FILE_
		Default: _/etc/diskhb/diskhb.toml_.

*setup*
	Adds a ring to the running cluster: formats and measures the volume, writes diskhb.toml and corosync.conf with a free link
	and a free private network, starts the daemons, reloads Corosync, starts diskhb-watch, and creates the resource agents if
	Pacemaker runs. Without *--apply*, it prints the plan: its cost, the steps and a diff of both files. See _setup.md_ of the
	documentation.

	Without *--volume*, it repairs a cluster that has diskhb: slots, votes, priorities of links, a missing diskhb.toml or key, the
	access to these files, the key *services* and daemons. It deletes the link of a former ring, as *--remove* does. It then never
	formats, and never replaces a key. It exits with 7 if another host writes to this node's slot, and with 6 after a rename of the cluster; both name the next command.
	A value of *services* changes only with *--standby* or *--no-standby*. If there is nothing to change,
	the plan says how to add a node, with a free ring address. See _operating.md_ of the documentation.

	The nodes agree on the new values, and each edits its own corosync.conf. If the files differ otherwise, it exits with 3.

	It runs itself on the other nodes by *ssh*(1). If ssh does not reach a node, or another host answers, it names that node and exits with 0: run the
	same command there. A process waits for that for up to 12 hours, and nothing changes until the last node has come.

	It seals a new volume if the node has a key file, or Corosync has an authkey. Each node without a key file derives it from the
	authkey, and a new diskhb.toml gets *required* = true in *[seal]*.

	Under Pacemaker or Proxmox VE, a diskhb.toml without the key *services* gets the value of the other nodes, or else "close": see
	diskhb.toml(5). That value needs version 0.6.0 on all nodes. If one is older, a new set-up exits with 10, and a repair leaves the key out and says so.

	A new diskhb.toml has *avoid_faulty_network* = true. An existing one gets a missing _[paths]_ at the first set-up, and a missing
	_[quorum]_. It restarts diskhbd if that has other rings or volumes than the file; with *--pcs* or *--crm*, you start a further ring yourself. On Proxmox VE, it also writes _/etc/pve/corosync.conf_.

	*--volume* _VOLUME_
		The shared block device, by an absolute path that is the same on all nodes. Given several times, each volume gets a ring, and a new
		volume replaces one that is not named. Given once, it replaces the volume of a ring that has lost it. That restarts diskhbd, and exits with 10 while a node needs the ring.
		A volume of diskhb.toml that has the former name of the cluster is formatted anew, unless another host writes to it. With *--remove*, only the ring of this
		volume goes, unless it is the last that works. See _two-sites.md_ of the documentation.

	*--copy-to* _TARGET_, *--receive* _COPY_
		For two sites that share no disk. *--volume* is then the send volume of this node's site, _TARGET_ its copy at the other site, and
		_COPY_ this site's copy of the other send volume. _TARGET_ is the word _storage_ if the arrays copy.

	*--quorum-volume* _VOLUME_
		With *--quorum*: a volume that all nodes share, for the quorum disk alone. Default: the *--volume*.
		With several rings or two sites, a new quorum disk needs this option, and its volume belongs at a third site.

	*--apply*
		Takes the steps. Exits with 10 if corosync.conf must change and a node is not a member, or if a node is in
		maintenance. After a failure, fix the cause and run it again; it continues with what is missing. Before it changes
		corosync.conf, it has Corosync check the new text, and saves the old and the new text with the suffixes
		_.before-diskhb_ and _.with-diskhb_, for *--remove*. With *--quorum* on nodes that have pcs, install
		diskhb-qdevice-shim first.

		Before any corosync.conf gains or loses the quorum device, all nodes get the planned text with the suffix _.next-diskhb_. Until the
		command has finished and deleted that file, no minority gets the vote, and *status* says "a set-up or a removal has not finished".

	*--local*
		Does not run itself on the other nodes. It may still fetch a missing key over ssh.

	*--pcs*, *--crm*
		Like *--local*. If Pacemaker runs, that shell copies this node's whole corosync.conf, so a change that neither adds nor removes a quorum device takes
		effect with the first node.

	*--json*
		Prints _state_ (planned, waiting, done or failed), _changed_ (in a plan: whether *--apply* would change anything),
		_price_, _steps_, _notes_, _waiting_for_, _needs_all_, _error_ and _exit_code_, and _firewall_command_ if firewalld or ufw closes the ring. A plan also has the new texts, as
		_corosync_conf_ and _config_, and the present corosync.conf as _present_conf_. After some refusals before the first step, there is only the error on standard error.

	*--link* _N_
		Link number of the ring in corosync.conf. Default: the link in diskhb.toml, or the ring that another node has added, or
		else the first number above all links in use.

	*--quorum*[=_MODE_]
		Also sets up a quorum device on the volume: see diskhb-quorumd(8). _MODE_ is _tie-breaker_, for an even number of nodes;
		_last-man-standing_, the default; or _none_, which removes the device. Another _MODE_ than the present one takes the device
		out and adds it again, while all nodes are members. A bare *--quorum* never changes a mode. Refused if *quorum check*
		would find an error in the result, for example a watchdog timeout of SBD below 15 s, or if _auto_tie_breaker_,
		_last_man_standing_ or _allow_downscale_ is set: a running Corosync cannot turn these off.

	*--network* _NETWORK_
		IPv4 network for the ring's addresses, such as 10.255.77.0/24. The host part of an address is the node id; ids above 254
		get the free numbers from 254 downwards. Default: a
		free private one; with _ip_version: ipv6_ in corosync.conf, a unique local IPv6 network.

	*--interface* _NAME_, *--config* _FILE_, *--corosync* _FILE_
		The interface of the ring, diskhb.toml and corosync.conf. Defaults: dhb0, _/etc/diskhb/diskhb.toml_ and
		the file that the daemons read: _conf_ of _[corosync]_, or _/etc/corosync/corosync.conf_.

	*--seconds* _N_
		Seconds to measure the volume, at most 3600. Default 3. This writes to its scratch block, also in a plan if the volume
		is formatted. With 0, the volume counts as fast.

	*--no-agents*
		Does not create resource agents, although Pacemaker runs. A diskhb.toml without *services* gets "stay". It excludes the next two options.

	*--standby*, *--no-standby*
		*--standby* sets *services* = "auto", so that a node that has lost its clients goes into standby; an existing "move" stays. It
		also creates the agent _ring_, and starts diskhb-standby. *--no-standby* sets "close", the default. Both work on a running cluster,
		also without *--volume*: the nodes then change together, and reload diskhbd. They exit with 3 on a cluster without a ring, or with
		neither Pacemaker nor Proxmox VE, and with 10 unless every node is a member and understands the value.

	*--no-peers*
		Leaves *peers* = true out of a new diskhb.toml, so that the ring carries only Corosync's traffic.

	*--relay*, *--no-relay*
		Turns the relay on or off, also in an existing cluster, and restarts diskhbd; see *relay* in diskhb.toml(5). Without either,
		it stays as it is.

*setup* *--remove*
	Prints the plan that takes the resource agents, the quorum device and all rings of diskhb.toml out of the running cluster;
	*--apply* follows it. No node leaves the membership or loses quorum. With *--all*, it runs itself on the other nodes by ssh;
	otherwise run it on each. With *--pcs* or *--crm*, begin on the node where *setup --apply* ran first. After a failure, run it again.
	A quorum device goes only when the command runs on all nodes. If corosync.conf is gone and Corosync does not run, as after
	*pcs cluster destroy*, it only cleans up this node.

	corosync.conf returns to its state before *setup*. Values and comments that you have changed since then stay. _two_node_ and
	_expected_votes_ return only if the number of nodes is the same; with pcs, a cluster that has shrunk to two nodes gets
	_two_node_ in place of the device. The daemons are stopped and disabled, the interfaces and
	the nftables tables are deleted, and diskhb.toml and the key file get the suffix _.removed_. Volumes and Pacemaker's alerts are not changed.
	A node that boots during an interrupted removal has no vote until the removal is run again.

	Exits with 10, also without *--apply*, unless all nodes are members, have quorum without the device, and are known to reach
	each other over a network. With more than two nodes, this needs diskhb-watch.service on the other nodes; after a
	set-up that has not finished, start it yourself. Also exits with 10
	while a rule or constraint of Pacemaker depends on one of the agents.

	*--keep-timers*
		Takes only the rings and the device out of corosync.conf, and restores no value, not even _two_node_. For a cluster
		that was set up by hand, or whose backups are lost.

*setup* *--check*
	The findings of *check --local*, with the notes. Exits as that command does, but with 3 if a file cannot be read.

*drill*
	Fire drill: cuts the network of this node, or of all nodes, for some seconds while numbered messages stream between all
	nodes over Corosync, restores it, and reports whether the ring carried the messages: when each node detected the cut and
	received messages again, the longest gap, the lost messages (there must be none), and the latency before the cut, on the
	ring and afterwards. Exits with 0 if the drill passed, 1 if it failed, and 10 if it was refused.
	The last line begins with _passed:_ or _FAILED:_. A drill moves no resource, and every node's journal marks it.

	Other nodes need *diskhb watch --serve* (diskhb-watch.service, which *setup* starts). With it, an administrator of one node can
	run a drill on the whole cluster. A drill is refused, with the reason and without touching the network, unless all of
	these conditions hold: this node and all others are quorate members; all answer, and no other drill runs; every node
	reaches every other node over network and ring and hears it on the volume; each ring works, and a token could pass round it
	three times within the token timeout; the timers leave time to switch back if the ring fails; *check --local* finds no
	error; Pacemaker, if it runs, has no failed resource and no node to fence. A check that cannot be made, for example because
	*crm_mon*(8) does not answer, is UNKNOWN, and also refuses the drill. The drill fails without a cut if the network
	fails before it, if a node falls silent, or if the 99th percentile of the latency already exceeds a third of the token timeout.

	The cut drops only UDP and SCTP between the addresses and ports of knet's links that are not rings, with a separate nftables
	table (*inet diskhb_drill*, nft(8)), so ssh keeps working. It lets knet's pings pass if the link would otherwise return too slowly;
	no node detects the cut then. Only one drill runs at a time; if two start at once, Corosync's
	message order decides. Each node restores its network as soon as quorum, a member or the ring is lost, or no message
	arrives for longer than knet may need. If the drill or a watch is interrupted or killed, a guard process in its own session
	restores it, and the other nodes follow at once; if the guard is killed too, the kernel does so when the time is over, because
	the addresses are in sets with timeouts. The empty table then stays. Do not
	start a drill while the network is unstable: for 10 s after the network is back, knet detects a loss up to ten times
	more slowly.

	With *peers* = true, the cut also drops the probes of diskhbd, so all traffic between the nodes' Corosync addresses, such as
	that of DLM and DRBD, uses the ring. The drill then opens a TCP connection between each two nodes, from the source that any
	program would get, and fails if one is lost, or pauses for 4 s or the whole cut. One that cannot be opened is reported as not measured.

	*--all*
		Cuts the network of every node, which tests all paths over the ring. Default: of this node alone.

	*--check*
		Only lists the checks, and reports whether a drill would be safe now.

	*--scheduled*
		Does nothing and exits with 0 if another drill is running, or has passed within the last hour (_skipped_ in JSON). So
		all nodes may start it at once, as diskhb-drill.timer does every week if you enable it; see _drill.md_.

	*--seconds* _N_
		Seconds without the network, 3 to 60. Default 10. The network is back at most 5 s later in any case.

	*--settle* _N_
		Seconds of test traffic before and after the cut, 2 to 60. Default 12: knet's back-off after a link failure. The phase
		before the cut lasts at least as long as it takes to detect that a node's messages are missing.

	*--rate* _N_, *--size* _BYTES_
		Test messages of each node: 10 to 1000 per second, 1 to 16384 bytes each. Defaults 100 and 1024.

	*--report* _FILE_
		Also writes an HTML page that needs no other file: the verdict, a time-line of links, quorum and gaps, the latencies,
		checks, advice, settings and versions. A drill that fails, is refused or is skipped also writes its page. _FILE_ must be
		new, empty or an HTML page; anything else, such as a device or a volume, is refused with exit code 2. The command
		first writes a page that says _Not completed_, and does not start if that fails. If it cannot write the result
		afterwards, the exit code is not 0.

	*--json*
		Prints the result as JSON: _passed_, _failures_, _detected_ms_, _longest_gap_us_, _expected_, _delivered_, _lost_; in
		_nodes_ the same for each node with _latency_ (before, switching, on_ring, after), _senders_ and the changes of quorum,
		membership and ring; in _states_ the state of this node at the end of each phase; _checks_, each with _answer_: yes, no
		or unknown. If refused: _refused_ and _checks_.

*maintenance* [*on* | *off*]
	For planned work on the storage; see _storage.md_ of the documentation. Without an argument, shows the state of this node
	(_off_, _on_, or _incomplete_ with exit code 1) and of its daemons, and which nodes are in maintenance.

	*on* makes diskhb-quorumd, diskhbd and diskhb-copyd of this node close their volumes, in this order. They wait until *off*,
	also after a reboot. Alerts are quiet meanwhile, and diskhb does not protect the node. Exits with 10 if the cluster needs the
	ring, a route over it or the vote now, during a change of the quorum volumes, or if Corosync or a daemon does not answer.
	Exits with 1 if a daemon has not confirmed in time.

	*off* lets the daemons read their configuration and use their volumes again. Exits with 1 if rings and vote are not back in time; the maintenance
	has ended nevertheless.

	*--all*
		On all nodes at once, by *ssh*(1). Exits with 1, and names the nodes, unless all are in the wanted state afterwards.

	*--timeout* _SECONDS_
		How long *on* waits for each daemon, and *off* for rings and vote. Default: 60.

	*--config* _FILE_, *--socket* _PATH_, *--quorum-socket* _PATH_, *--copy-socket* _PATH_
		diskhb.toml, and the control sockets of diskhbd, diskhb-quorumd and diskhb-copyd.

*report*
	Writes a support bundle: an archive with a directory for each node, which holds versions, the status of the daemons and of
	Corosync, the results of the checks, the superblocks and tables of the volumes (no contents of packets), addresses, routes,
	disks, logs, diskhb.toml, corosync.conf, the record of outages, and up to 8 MiB of the decisions that diskhbd has saved.
	This node's directory also has the output of *history*. Run it as root. It reaches the other nodes by *ssh*(1), under their names or
	addresses in corosync.conf, and without a password. A node that ssh does not reach still shows in the tables, and in _cluster.txt_ if
	diskhb-watch is running there.

	A dead volume, daemon or node delays the report by at most the timeout and 15 s. The command and _summary.txt_ in the
	archive name what was not collected, and why. That file also has each node's first line of *status* and the last outage, and _sources.txt_
	lists the commands. Exits with 0 if the report is complete, and with 1 if not; it writes the
	archive in both cases.

	The report omits Corosync's key, the key of the volumes, comments in the settings, the arguments of heuristics and copy commands, and values of
	names that contain "passw" or "secret". It has no copy of the CIB, but may name fence devices and resources.
	It cannot recognize other secrets that a program of yours
	has logged: read it before you share it.

	*crm report* and *pcs cluster report* cannot be extended, but they collect the journal. So each node also writes its
	report, without logs and JSON, to its journal, with the identifier _diskhb-report_ and the priority debug. Run *diskhb report* at least a minute
	before them, and their _journal.log_ of each node contains it.

	*-o*, *--output* _FILE_
		The archive. Default: diskhb-report-_TIME_.tar.gz in the current directory, with mode 0640.
		A block device or a volume is refused.

	*--local*, *--node* _HOST_
		Collects from this node only, or from this node and the named hosts.

	*--print*
		Prints the report of this node instead of writing an archive.

	*--hours* _N_
		Hours of the journal, up to 8760; at most 20000 lines, the newest first. Default 24.

	*--timeout* _SECONDS_
		How long each node waits for its volumes and daemons. Default 20.

	*--no-journal*
		Writes no copy to the journal.

	*--json*
		Prints _file_, _complete_, and _nodes_ with their _parts_; _problem_ says why a node or part is missing.

*format* _VOLUME_ --cluster _NAME_
	Formats a volume for the cluster _NAME_ (_cluster_name_ in corosync.conf, printable ASCII). Writes zeros to the start and the
	end of the device, to the tables of all nodes and to the start of each log (to the whole logs if _VOLUME_ is a
	file), reads them back, and writes the first superblock last. An interrupted format leaves either no volume or a
	complete one. A sealed format also erases the whole logs of an earlier volume on the device.

	Refuses a device, with a one-line error and without writing, if it is mounted, used as swap space, opened by
	*sbd*(8) on this node, part of another device, the backing file of a loop device or held by another program; if it is read-only or
	too small; or if it holds a file system, a partition table, other data that *blkid*(8) recognizes, an *sbd*(8) header,
	a diskhb volume, or anything but zeros in its first or last MiB or where it would be written. It names the data of
	sanlock, OpenSVC, GPFS, VxVM and tar. It cannot see whether SBD or a file system uses the device on another node: check that before you
	use *--force*. Prefer a labelled partition to a whole disk, on which *blkid*(8) shows nothing.

	*--slots* _N_
		The number of nodes that the volume has room for, 2 to 128 (96 if the device has 4 KiB blocks). Default 16.
		Additional slots cost space but almost no time: all slots are read at once. A node id above _N_ needs *slot add*.

	*--ring-size* _SIZE_
		Size of the log of each node, which holds the packets that other nodes have not read yet: a power of two, 256K
		to 1G (at least 512K if the device has blocks of 32 KiB or more). Default: the largest size up to 16M with which
		all logs fit. Sizes may end in K, M, G or T (or KiB, MiB, GiB, TiB), which are powers of 1024.

	*--seal*
		Seals the volume with the last key in _/etc/diskhb/key_. If that file is missing, derives it from Corosync's authkey
		(_totem.keyfile_, or _/etc/corosync/authkey_); without either, exits with 3. Copy the file to every other node, with the
		group diskhb and mode 640. Without this option or *--key*, the volume is not sealed.

	*--key* _FILE_
		Seals the volume with the last key in _FILE_, and writes no key file: put that key into _/etc/diskhb/key_ on every node.
		Exits with 3 unless _FILE_ is a list of keys, as in diskhb.toml(5), or Corosync's authkey.

	*--copy-of* _ORIGINAL_
		Formats a volume as a replica of _ORIGINAL_, a send volume, for *diskhb-copyd*(8) or a copy command to write to:
		it gets the same superblock, including uuid and geometry, and no data. It must be at least as large as
		_ORIGINAL_, and its blocks must not be larger. The replica of a sealed volume is sealed; that needs no key.
		Cannot be combined with *--cluster*, *--slots*, *--ring-size*, *--seal* or *--key*.

	*--force*
		Overwrites what the device holds, after reporting what that is. Never overwrites a device that is mounted or in
		use. A diskhb volume is first observed for some seconds, and refused if diskhbd or diskhb-quorumd on any node
		writes to it.

	*--upgrade*
		Converts a volume of format 1 in place, instead of formatting it: cluster, uuid and layout stay. Refuses while a node
		writes to it, or if it has been given other content. If it is interrupted, run it again. On a volume of format 2, it only
		rewrites a superblock that is damaged. Takes no other option but *--json*.

	*--json*
		Prints the new volume as JSON, as *info* does.

*info* _VOLUME_
	Shows the cluster, uuid, layout and seal of a volume, the state of both superblocks, the size and sector sizes of its
	device, and the nodes that have written to it. If the first superblock is damaged, its copy is used. Also reads format 1.
	Without the key, it cannot tell forged blocks from authentic ones.

*dump* _VOLUME_
	Shows the last blocks of each node: its state, incarnation (a random number drawn at each start), beat, the extent of
	its log, its read position in the log of every other node, the frames in its table block, and the batches in its log.
	Invalid blocks are shown with the reason: see *ERRORS OF BLOCKS*. On a volume in use the blocks are read at
	different moments, so newer batches may appear as _stale_ and overwritten ones as _lapped_.

	*--node* _ID_
		Shows only this node, with all batches in its log.

	*--key* _FILE_
		The key file for a sealed volume, also for *capture* and *quorum dump*. Default: _/etc/diskhb/key_. Without the key, *dump*
		still shows which table blocks are intact or torn, and then exits with 9.

*slot list*
	Shows which node owns which slot on the volumes in diskhb.toml. A slot is _written_ by its node, _reserved_ by
	*slot add*, _damaged_, or _unused_: nothing was written yet, but it is the default slot of a node in corosync.conf.
	Exits with 1 if a volume cannot be opened, or if a node in corosync.conf has no slot, or different ones on two volumes
	or at two sites.

	*--volume* _VOLUME_
		Uses this volume instead of those in diskhb.toml. Repeat it for several volumes. Also for *add* and *remove*.

*slot add* [_NODE_]...
	Gives each _NODE_ (an id, or a name in corosync.conf; default: all nodes there) a slot, the same one on all volumes.
	Node id N has slot N - 1 without this command, if the volume has that slot and no other node owns it. Any other node
	gets the highest free slot. *setup* runs this command, also for a node that was added. By hand, run it on
	one node, or on one node of each site if the sites have their own volumes.

	It takes 2 s for each volume that changes, may be repeated, and may run on several nodes at once. Running daemons find
	the new slot by themselves. To give a new volume the slots of an old one, name both with *--volume*. Exits with 7 if no
	slot is free: the number of slots is fixed by *format*.

	*--force*
		Accepts volumes of another cluster than the one in this host's corosync.conf. Also for *remove*.

*slot remove* _NODE_
	Frees the slot of a node that has left the cluster for good; never use it for a paused node.
	Refuses a node that is still in corosync.conf (exit code 10) or
	that still writes (7). It watches the node for 2 s, or, if diskhb-quorumd did not stop cleanly there, until that node's
	vote has expired.

	*--force*
		Accepts a node that is in corosync.conf. First make sure that its daemons have stopped: a paused node is also silent.

*capture* _VOLUME_ -w _FILE_
	Writes the packets in the logs as pcapng, for *wireshark*(1) and *tshark*(1). Each node is an interface, named as in
	corosync.conf, with the packets that the node has sent. A log is overwritten only when it is full, so it works as a
	flight recorder: after a crash, and without a running daemon, it holds the last packets of every node. It also holds
	packets of earlier incarnations of the daemon that the current one has not overwritten yet. A daemon writes from the
	start of its log when it starts, so run the capture before you start the daemon. Earlier incarnations are separate
	interfaces, such as _n1/1a2b3c4d_ with the first digits of the incarnation.

	Damaged and partly overwritten packets are left out. Missing packets are reported at the end for each node, in the
	file as a comment on the next packet and as packets dropped by the interface, and with *--json* by sequence number.
	Packets that the daemon had written but not yet announced to other nodes when it ended carry a comment. Fragments of
	messages and echoes are not IP packets: they are counted but not written. _FILE_ may be _-_ for stdout:

		diskhb capture VOLUME --live -w - | wireshark -k -i -

	A timestamp is the time at which diskhbd took the packet from its interface, by the clock of that node. Its
	conversion to the time of day is exact for the node of this host (found as Corosync finds it, or named by *--here*) if
	the host has not rebooted since, and accurate to one beat for nodes that are alive. It is not possible for other nodes:
	their timestamps start at 1970 with the boot of the node.

	Equal packets for several nodes can be one frame on the volume. They all have the timestamp of the first one, and are captured
	together, even if that exceeds *--count*. *dump* shows such a frame as _set_datagram_ to _all_.

	Needs as much memory as the logs hold. Exit code 1 means that the file is written but packets are missing.

	*-w*, *--write* _FILE_
		The file to write; _-_: stdout. Required. A block device or a volume is refused.

	*--node* _NODE_
		Only packets that this node (id, or name in corosync.conf) has sent. May be repeated.

	*--live*
		Captures new packets until Ctrl-C, *--duration* or *--count*. Reads the volume 100 times a second; the nodes
		are not affected.

	*-c*, *--count* _N_
		Only the last _N_ frames of all nodes; with *--live*, stops after _N_ packets.

	*--duration* _SECONDS_
		Stops a live capture after _SECONDS_.

	*--here* _ID_
		Id of a node whose diskhbd has run on this host since the last boot. The timestamps of its packets are then exact. May be
		repeated.

	*--corosync-conf* _FILE_
		The file with the names of the nodes. Default: /etc/corosync/corosync.conf, if it exists and is of this cluster.

	*--json*
		Prints for each interface its node, its incarnation, the source of its timestamps (_clock_: _host_, _observed_ or
		_unknown_), the numbers of packets written and left out, and the missing packets.

*ping* _NODE_
	Measures the round trip from the local daemon to the daemon of _NODE_ (id, or name in corosync.conf) over the volume,
	without IP. Runs until it is interrupted, and then prints a summary.

	*-c*, *--count* _N_
		Stops after _N_ pings, at most 1000000. Default 0: until interrupted.

	*-i*, *--interval* _SECONDS_
		Seconds between two pings. Default 1.

	*-W*, *--timeout* _SECONDS_
		Seconds to wait for each reply, up to 10. Default 1.

	*--ring* _INTERFACE_
		The interface of the ring, if there are several.

*copy now*
	Replicates this node's writes to the other site now instead of at the next interval, on rings with *copy* = "command" or
	"builtin" in diskhb.toml(5).

	*--ring* _INTERFACE_
		Only the ring with this interface. Default: all rings that diskhb or a command replicates.

	*--from* _ID_
		Requests the node with this id to replicate its own writes. The request goes over the ring, if it works, and over
		the network. Exits when that node has answered.

	*--wait*
		Waits until the writes are replicated; with *--from*, until this node has read new data of that node. Exits
		with 1 if that does not happen in time, or if the replication fails.

	*--timeout* _SECONDS_
		Maximum time to wait. Default 10.

	Programs can call *diskhb::copy_now* of _diskhb/copy.hpp_ for the same purpose.

*copy status*
	Shows the volumes that the running *diskhb-copyd*(8) replicates, their state and their lag. Exits with 8 if
	diskhb-copyd does not answer.

	*--attributes*
		Prints a line NAME=VALUE for each node attribute of ocf_diskhb_copy(7), and exits with 0, even if
		*diskhb-copyd* does not answer. With *--behind-max* _SECONDS_ (0 to 3600), a replica with a greater lag is
		degraded; 0 allows any lag.

	*--socket* _PATH_
		The control socket of diskhb-copyd. Default: _/run/diskhb/diskhb-copyd.sock_.

*measure* [_VOLUME_]
	Measures the latency of a volume for the reads and writes of a ring (percentiles 50, 99 and 99.9, and maximum). Prints
	the timers of knet and totem that suit it, ready for corosync.conf. Also reports each value in the current corosync.conf
	that is unsafe with such a ring, or that tolerates shorter outages than it could, with a better value. The formulas and
	their reasons are in _suitable-storage.md_ of the documentation.

	It says how many IOPS all nodes need with the default settings, spare and on the ring, and compares them with what
	the volume gave with one request at a time. It does not see a limit of more than 1500 IOPS, nor one that burst credits hide.

	It is safe on a volume that a cluster uses: it reads the node table, as every node does, and writes to a block that
	belongs to no node, each at most 500 times a second, so its throughput is not the volume's capacity. The exit code is 0 regardless of findings in corosync.conf. Measure
	under the expected storage load, and on the slowest node.

	The default _VOLUME_ is that of the first ring in diskhb.toml, or else the first quorum volume. A device that is not
	formatted is only read; thin storage may then answer faster than it will later.

	*--seconds* _N_
		Seconds to measure, at most 3600. Default 10. A short measurement can miss the longest stall.

	*--read-only*
		Measures reads only and writes nothing. Writes are then assumed to take three times as long as reads.

	*--corosync* _FILE_
		The file to check. Default: _/etc/corosync/corosync.conf_, if it exists.

	*--link* _N_
		The ring's link number in corosync.conf, 0 to 7. Default 1.

	*--nodes* _N_
		Number of nodes of the cluster. Default: the nodes that corosync.conf lists, or else the slots of the volume.

	*--report* _FILE_
		Also writes an HTML page: the verdict on corosync.conf, the distribution of the latencies, the throughput during the
		measurement, the advised timers, settings and versions. The rules for _FILE_ are those of *drill --report*.

	For a ring between two sites name the send volume, and measure while diskhbd and the replication run. *measure* asks
	*diskhbd* (at *--socket*) for the round trip to the nodes of the other site, and calculates the timers from that if it is
	longer. Measure on one node of each site and use the longer timers.

*verdict*
	Reports whether this node has lost its network, its storage, or both: _ok_, _network-lost_, _storage-lost_,
	_isolated_ or _unknown_, with the reason and the state of each node. Queries diskhbd and Corosync. Exits with 0 for _ok_, 1 for the
	others, and 8 if Corosync does not answer. The rules are in _pacemaker.md_ of the documentation. During maintenance
	the verdict is _maintenance_, with exit code 0 while the network reaches another node.
	Also names the services that fail with the network although the ring keeps the cluster together (_needs_network_ in
	JSON, absent if not known); see _choosing.md_.

	*--ring* _INTERFACE_
		Only the ring with this interface. Default: all rings of the node; one working ring is enough.

	*--config* _FILE_
		The configuration that names the rings, if diskhbd does not answer. Default: _/etc/diskhb/diskhb.toml_.

	*--attributes*
		Prints a line NAME=VALUE for each node attribute of ocf_diskhb_ring(7), and exits with 0. During a drill,
		the paths that it cuts count as working, and a line says _drill=1_.

*watch*
	Reports whether the cluster runs on network or ring, and each change. Prints a line for each event, with the time in UTC
	and the new state, until SIGTERM or SIGINT. Only members of the cluster count. A node that stops, dies or starts appears
	only in _members_: a lost path is reported once diskhbd has seen the node outlive it. For the network that is about 100 ms
	after knet notices it, or up to 2 s without *peers* and *avoid_faulty_network*. Without diskhbd or its volume, a dead
	node appears as _network-lost_ first.
	If diskhbd finds the link faulty or the ring stands back, _network-lost_ and _ring-lost_ name the cause.
	It also logs the begin and the end of a drill; the events between them end in "a drill is running".

	_started_
		The state at the start, with all faults.
	_network-lost_, _network-back_
		This node no longer reaches the named nodes over the network, or reaches them again.
	_on-ring_
		This node now reaches the named nodes over the ring only.
	_ring-lost_, _ring-back_
		The same for the ring, whether it is the spare link or the one in use.
	_cut-off_
		This node reaches no other node over any link.
	_inquorate_, _quorate_
		This node has lost its quorum, or has gained it. A Corosync that has just started reports only the gain.
	_members_
		The membership has changed; the line lists the new members.
	_corosync-silent_, _corosync-gone_, _corosync-back_
		Silent: Corosync has neither answered nor sent anything for the current token timeout (and for at least 2 s), after which other nodes
		remove a node that has stopped responding. Gone: Corosync has ended. Back: Corosync answers again, and the line shows
		the current state. A Corosync that only answers late, because the host is busy or its clients send more than the
		cluster can process, is not silent. Corosync is also reported as silent if /dev/shm is too full to connect.
	_ring-closed_, _standby_, _fencing_
		The ring to the named node is closed, that node is put into standby, or it is being fenced, at anyone's request.
		The _reason_ is unserved (its clients cannot reach it), no_evidence, uncarried_subnet, time_limit, by_other,
		deadline (its resources have not stopped), not_ours or unknown. Each node that knows of the action reports it, with
		*--serve* only once, also if the watch is restarted.
	_ring-closed-end_, _standby-end_, _fencing-end_
		The _result_ is over (for a fencing: it has succeeded), failed, superseded (as by a fencing), or unknown if this
		node has lost sight of the action for 30 s.

	*--json*
		Prints a line of JSON for each event: _event_, _time_, _time_ms_, _nodes_ (ids), _text_, for an action _reason_
		and _result_, and the new state: _node_,
		_corosync_ (running, silent, gone), _quorate_, _runs_on_ (network, both, ring, nothing), _members_, and _peers_ with
		_member_, _on_network_ and _on_ring_ for each.

	*--exec* _PROGRAM_
		Runs the program, an absolute path, for each event, without a shell. The environment describes the
		event: DISKHB_EVENT, DISKHB_EVENT_NODES (ids), DISKHB_EVENT_TEXT, DISKHB_EVENT_TIME, DISKHB_EVENT_REASON,
		DISKHB_EVENT_RESULT, and the new state:
		DISKHB_NODE, DISKHB_RUNS_ON, DISKHB_QUORATE (1 or 0), DISKHB_MEMBERS (ids), DISKHB_COROSYNC. Only one program runs
		at a time, in the order of the events. It gets no input, and its output is discarded, except for the last line on
		standard error if it fails. It never delays the watch: if more than 16 events wait, the oldest is dropped, and
		this is reported.

	*--exec-timeout* _SECONDS_
		Kills the program and all its child processes after _SECONDS_. Default 10.

	*--interval* _MS_
		Interval between two checks of Corosync's links, 20 to 400. Default 100. With *--serve*, it is four times as long, but
		at most 400, while all links are up and diskhbd, which notices a fault before knet, reports none.

	*--serve*
		Keeps this node's record of outages, and joins the process group _diskhb_: answers *status*, *check* and *history*,
		and takes part in drills that other nodes start. The
		unit diskhb-watch.service uses this option; add further options in _/etc/default/diskhb-watch_.

	*--no-cut*
		With *--serve*: never cuts the network of this node for a drill.

*metrics*
	Prints the metrics of diskhbd and diskhb-quorumd in the text format of Prometheus. A daemon that does not answer has
	_diskhb_up_ 0; this is not an error. All metrics are listed in _metrics.md_ of the documentation.

	_diskhb_protection_ has the state of *status*. It comes from diskhb-watch.service, and is _unknown_ without it. It may be 30 s
	old, and lacks the findings on Pacemaker's configuration and SBD.

	*--output* _FILE_
		Replaces the file atomically, for the textfile collector of node_exporter. Run it from a timer.
		A block device or a volume is refused.

	*--listen* _ADDRESS_:_PORT_
		Serves _/metrics_ over HTTP until SIGTERM. Only a loopback address is allowed, because there is no authentication.
		The unit diskhb-metrics.service does so at 127.0.0.1:9720.

*top*
	Shows a live view of rings, nodes, rates and latencies, updated every second. Press _q_ to quit. If the output is a pipe,
	one screen follows the other. The first screen has no rates yet; a single screen (*-c 1*) waits one interval to have them.

	*-i*, *--interval* _SECONDS_
		Seconds between two screens, 0.1 to 3600. Default 1.

	*-c*, *--count* _N_
		Stops after _N_ screens. Default: never.

*quorum status*
	Shows the state of the running *diskhb-quorumd*(8): whether this node votes and how much longer its vote is valid; the
	holder of the grant, its membership, since when it holds the grant, and when it was last seen alive; the state that Corosync
	reports; the health of each volume; and for each node its state, membership, vote, score and heuristics, when it was last
	seen, and whether it reads this node's blocks. The last vote of a silent node is in brackets.

	*--attributes*
		Prints a line NAME=VALUE for each node attribute of ocf_diskhb_quorum(7), and exits with 0.

*quorum override* *--powered-off* _NODE_,...
	Gives the running nodes quorum, on your word that the named ones are powered off. Name every node that is not a member, by name or id.
	Use it when the disk waits for a node that ran last and cannot return, or when the volumes are lost; _quorum-disk.md_ has the steps.
	What the named nodes wrote alone may be lost. Exits with 10 if one of them is a member or writes to the volumes, or if one is left out;
	with 1 if there is no quorum after *--timeout* (default 300 s), if ssh did not reach another member that needs the command,
	or if the members are too few for the vote of a tie-breaker; it then names a further step.

	*--apply*
		Without it, the command only prints the risk.

	*--local*
		Does not use ssh. While the volumes are lost, each member needs the command.

*quorum dump* _VOLUME_...
	Shows the last quorum block of each node on each volume, or the error of the block: see *ERRORS OF BLOCKS*. Needs no
	daemon. If a volume cannot be read, the others are still shown, and the exit code is that of the error. Times are by the
	clock of the node that wrote them, and cannot be compared with other clocks.

*quorum volumes change*, *quorum volumes finish*, *quorum volumes take-back*
	Replaces the volumes of the quorum disk while the cluster runs. The device keeps its vote throughout, and two partitions
	can never have it at the same time. Each step may take any time, survives a restart of the daemon, and can be repeated.

	1. On each node in turn: add the new volumes as _new_volumes_ of _[quorum]_, beside _volumes_, and run *quorum volumes
	change*. The node then needs majorities of both sets. A volume may be in both lists.

	2. On one node: run *quorum volumes finish*. It waits for nodes that are alive but have not done the first step (the
	output names them). Then all nodes give up the old volumes. To cancel the change instead, run *quorum volumes
	take-back*: all nodes give up the new volumes.

	3. On every node: set _volumes_ to the new volumes, and remove _new_volumes_. The daemons need no reload. On a node
	that was down meanwhile, do this before you start its daemon; with the old file the daemon ends with exit code 10.

	These commands change no file. They wait until the step is complete, for at most *--timeout* (60 s), and then print the
	next step. *finish* and *take-back* succeed only when all live nodes use the volumes that the step is to keep. Exit code 1:
	the step was not complete in time and continues; 10: it is refused, with the reason and the volumes in force.

	They need a majority of the old volumes. If that is lost, see _quorum-disk.md_ of the documentation.

*quorum check*
	Checks the configuration of *diskhb-quorumd*(8), corosync.conf and the volumes, and reports all findings at once, one line
	each with a fix: *error* for a setting that is unsafe or does not work, *unknown* for a check that cannot be made, *advice*
	for a possible improvement, *note* for a consequence of the configuration. Exits with 1 if there is an error or an
	unknown, and with another code and a one-line error if a file cannot be parsed. As root it also checks whether the account
	diskhb, under which the daemon runs, may open the volumes. Writes nothing, and needs no daemon. Run it on a node of the
	cluster, since it must find the local node. As JSON: _safe_ (neither error nor unknown), _unknown_ (their number) and
	_findings_.

	*--config* _FILE_
		The configuration of diskhb-quorumd. Default: _/etc/diskhb/diskhb.toml_.

*--quorum-socket* _PATH_
	The control socket of diskhb-quorumd, for *metrics* and *top*.

*--socket* _PATH_
	The control socket of the daemon, for *setup*, *status*, *check*, *ping*, *copy*, *measure*, *verdict*, *watch*, *drill*, *metrics*, *top* and
	*quorum status*.

*--json*
	Prints JSON on standard output. _/usr/share/diskhb/schema_ has a JSON Schema for each command. Later versions may add
	members; existing members keep their names and meanings, unless _schema_version_ changes. After an
	upgrade, the status of a daemon lacks new members until the daemon is restarted. A time in nanoseconds can exceed 2^53,
	which many readers of JSON round: it is also there as a string, in a member whose name ends in _\_text_. Incarnations
	are hexadecimal strings, since they use all 64 bits.

*--version*, *--help*, *help* [_VERB_]
	Print the version, or the verbs in groups, or the options of a verb. *diskhb* alone prints the verbs, and exits with 2.

An error is one line on standard error that starts with _diskhb:_. It suggests the right name for a mistyped verb, option or
key, and shows control characters as question marks. Colours are used only on a terminal, and not if
NO_COLOR is set. On a terminal, *status*, *top* and *quorum status* continue a long line on the next one, indented. A table
names the columns that do not fit, and *top* counts the lines that do not fit.

# ERRORS OF BLOCKS

_empty_block_
	Never written.
_bad_magic_
	Not a diskhb block, or a block of the wrong kind.
_other_version_
	A format version that this program does not support.
_format_1_
	A volume of format 1: convert it with *format --upgrade*.
_unknown_incompatible_feature_
	The volume has a feature that this program does not support but would need: upgrade diskhb. The message names the bit
	of the feature.
_unknown_read_only_feature_
	The volume has a feature that this program does not support. It can read the volume, with *info* and *dump*, but not
	write to it.
_truncated_
	The block is shorter than its header states.
_torn_
	The checksum does not match: the block is partly written or damaged.
_foreign_
	Intact, but of another volume, or from before this one was formatted again.
_misplaced_
	Intact, but written for another slot or offset.
_forged_
	Intact, but not written with the key of this sealed volume.
_key_missing_
	Intact, but sealed, and read without the key.
_malformed_
	Intact, but a field is out of range.
_stale_
	Intact, but of an earlier incarnation of its node, or not overwritten yet.
_lapped_
	Overwritten by a later lap of the log.

# EXIT STATUS

The exit codes are the same for all diskhb programs; scripts may rely on them. Only *check --nagios* has its own.

|[ *0*
:< Success.
|  *1*
:  The command ran, but the result is negative: for example, no ping was answered, or *quorum check* found an error.
|  *2*
:  Wrong command line.
|  *3*
:  diskhb.toml or corosync.conf is wrong.
|  *4*
:  The volume cannot be opened, read or written, or is too small.
|  *5*
:  Not a diskhb volume, or one of another version, or both superblocks are damaged. Also a forged superblock, an unknown kind of
   seal, or no seal where one is required.
|  *6*
:  A volume of another cluster.
|  *7*
:  The device holds other data, is mounted or in use, or the slot is taken.
|  *8*
:  diskhbd or diskhb-quorumd does not answer.
|  *9*
:  Not permitted, or read-only; or the key of a sealed volume is missing, unreadable or wrong.
|  *10*
:  Refused, because it would not be safe: a drill, a set-up, a removal or maintenance now, a change of the quorum volumes, or a *diskhb-quorumd* with other
   volumes than the running nodes.

# FILES

_/run/diskhb/diskhbd.sock_
	The control socket of diskhbd.

_/run/diskhb/diskhb-quorumd.sock_
	The control socket of diskhb-quorumd.

_/run/diskhb/diskhb-watch.sock_
	The socket on which *watch --serve* tells *metrics* whether the cluster is protected, and the commands this node's record.

_/etc/diskhb/key_
	The keys of sealed volumes; see *diskhb.toml*(5).

_/etc/corosync/corosync.conf.next-diskhb_
	The planned corosync.conf of a set-up or a removal that has not finished.

_/etc/diskhb/maintenance_
	Exists while this node is in maintenance.

_/run/diskhb-setup.json_
	The _pid_ and the state of the last *setup --apply*. SIGTERM ends a process that waits.

_/run/diskhb/drill_
	Renewed every second while a drill cuts the network.

_/var/lib/diskhb/history_
	This node's record of outages, which *watch --serve* writes when it changes. A file that cannot be read whole is kept
	as _history.damaged_ when it is replaced, and one of a later version as _history.vN_. *setup --remove* leaves these
	files; a purge of the Debian package deletes them.

_/var/lib/diskhb/last-drill_
	When this node last took part in a drill that passed, for *check* and *metrics*.

_/usr/share/diskhb/schema/\*.json_
	The JSON Schemas of what the commands print with *--json*.

_/etc/corosync/corosync.conf_
	The file that *measure* and *quorum check* check.

_/etc/diskhb/diskhb.toml_
	The configuration of diskhbd, diskhb-copyd and diskhb-quorumd; see *diskhb.toml*(5).

# EXAMPLES

Protect a running cluster, and prove it:

```
diskhb setup --volume /dev/disk/by-id/wwn-0x5000c500a1b2c3d4 --apply
diskhb drill
```

Format a volume on a shared disk, on one node only, and inspect it from another:

```
node1# diskhb format /dev/disk/by-id/wwn-0x5000c500a1b2c3d4 --cluster west
node2# diskhb info /dev/disk/by-id/wwn-0x5000c500a1b2c3d4
```

Show which nodes were alive on a volume when the cluster went down:

```
diskhb dump /dev/disk/by-id/wwn-0x5000c500a1b2c3d4 --json |
    jq '.nodes[] | select(.block == "ok") | {node, state, beat}'
```

Check whether node 2 is reachable over the volume:

```
diskhb ping 2 -c 3 && echo yes
```

Check whether the timers of this cluster suit the volume:

```
diskhb measure /dev/disk/by-id/wwn-0x5000c500a1b2c3d4 --seconds 60
```

Two sites: format the send volume of this site and its replica on the array of the other site, and check that writes of
node 3 arrive here:

```
diskhb format /dev/mapper/send --cluster west
diskhb format /dev/mapper/remote --copy-of /dev/mapper/send
diskhb copy now --from 3 --wait
```

Check the quorum disk, and show which node held its grant when the cluster went down:

```
diskhb quorum check
diskhb quorum dump /dev/disk/by-id/wwn-0x5000c500a1b2c3d4 --json |
    jq '.volumes[].nodes[] | select(.grant) | {node, vote, grant}'
```

Run an alarm script when the interconnect fails, and test whether the ring carries the cluster:

```
diskhb watch --exec /usr/local/sbin/interconnect-alarm
diskhb drill --check && diskhb drill --all
```

# SEE ALSO

*diskhbd*(8), *diskhb-copyd*(8), *diskhb-quorumd*(8), *diskhb.toml*(5), *ocf_diskhb_ring*(7), *ocf_diskhb_copy*(7), *diskhb-alert*(8), *corosync.conf*(5), *blkid*(8), *losetup*(8)

The documentation is in _/usr/share/doc/diskhb_; _README.md_ there lists all pages.
