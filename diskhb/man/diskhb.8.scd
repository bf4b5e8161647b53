diskhb(8)

# NAME

diskhb - set up and monitor a disk heartbeat for Corosync

# SYNOPSIS

*diskhb* _COMMAND_ [_OPTION_]...

*diskhb* *help* [_COMMAND_] | *--help* | *--version*

# DESCRIPTION

diskhb gives Corosync a second link, the _ring_, through a block device that all nodes share, the _volume_. When the
network fails, the nodes still hear each other. The daemon *diskhbd*(8) carries the packets, and the command *diskhb*
sets it up and shows its state.

Run the commands as root, on any one node. Most clusters need only these:

```
diskhb setup --volume /dev/disk/by-id/LUN           # prints the plan
diskhb setup --volume /dev/disk/by-id/LUN --apply   # formats the LUN
diskhb drill      # tests the ring
diskhb status     # protected or not
diskhb check      # what is unsafe, and how to fix it
diskhb history    # past outages
```

Below, a _NODE_ is an id or a name from corosync.conf. A _VOLUME_ is a block device, or a file on a file system with
direct I/O. The pages whose names end in .md are in _/usr/share/doc/diskhb_.

# COMMON OPTIONS

*--json*
	Prints JSON. All commands but *top* and *metrics* have this option, and _/usr/share/diskhb/schema_ describes each
	output. Later versions may add members, but keep the existing ones unless _schema_version_ changes or the changelog
	names them. After an upgrade, a daemon lacks the new ones until its restart. Since many readers round large numbers,
	a time in nanoseconds is also there as a string, in a member whose name ends in "\_text".

*--config* _FILE_
	The configuration, for commands that read it. Default: _/etc/diskhb/diskhb.toml_.

*--socket* _PATH_
	The control socket of the daemon that the command asks; see *FILES*. *top*, *metrics* and *maintenance* also have
	*--quorum-socket*, and *maintenance* has *--copy-socket*.

*--attributes*
	Makes *verdict*, *quorum status* and *copy status* print NAME=VALUE lines for their resource agents, and exit with
	0.

# EVERYDAY COMMANDS

## diskhb setup

Adds a ring to the running cluster. The command formats and measures the volume, writes diskhb.toml and corosync.conf,
starts the daemons, and reloads Corosync. If Pacemaker runs, it also creates the resource agents. On Proxmox VE, it also
writes _/etc/pve/corosync.conf_. The new volume is _sealed_, which means encrypted and authenticated. See _setup.md_.

The command runs itself on the other nodes by *ssh*(1). If ssh does not reach a node, the command names that node, and
exits with 0, or with 1 if a node is no member. Run the same command there within 12 hours. Nothing changes until the
last node has done so.

Without *--volume*, the command repairs a cluster that has diskhb, for example after you have added a node or a network.
A repair never formats a volume or replaces a key. If nothing needs a repair, the plan says how to add a node.

The command exits with 3 if the nodes' corosync.conf files differ, with 6 if the cluster was renamed, and with 7 if
another host writes to this node's part of the volume. It exits with 10 if a step would not be safe now.

*--volume* _VOLUME_
	The shared block device, by an absolute path that is the same on all nodes. If a ring has lost its volume, this one
	replaces it. Repeat the option for one ring on each volume; a new volume then replaces one that you leave out.
	A volume that has the former name of a renamed cluster is formatted anew.

*--apply*
	Takes the steps. Without this option, the command only prints its plan. All nodes must be members, and none may be
	in maintenance. After a failure, fix the cause and run the command again.

*--relay*, *--no-relay*
	Turns the relay on or off, and restarts diskhbd. With the relay, a node whose NIC has failed keeps its services,
	because a neighbour passes its traffic through the volume. See _relay.md_.

Under Pacemaker and Proxmox VE, the command writes *services* = "close" into *diskhb.toml*(5), unless you have chosen
another value. A node that may have lost its clients is then treated as it is without diskhb; see _outages.md_.

*--no-standby*
	Sets *services* to "close" on all nodes, in place of "stay" or "move".

*--no-agents*
	Creates no resource agents. The ring closes all the same. A comment in diskhb.toml keeps this choice for later
	repairs; delete it on all nodes to get the agents.

These options add a quorum disk; see _quorum-disk.md_. On nodes with pcs, install diskhb-qdevice-shim first.

*--quorum*[=_MODE_]
	Also uses the volume as a quorum disk. The mode _tie-breaker_ lets half of an even number of nodes go on. The mode
	_last-man-standing_ lets a single node go on, but while a node is down, even a majority needs the volume. The mode
	_none_ removes the quorum disk. A new disk needs its mode; without one, an existing disk keeps its own.

	To change the mode of a running cluster, name the new one. The command refuses a quorum disk in which *quorum check*
	would find an error, such as a watchdog timeout of SBD below 15 s.

*--quorum-volume* _VOLUME_
	Gives the quorum disk a volume of its own. A cluster with several rings or two sites needs this option.

These options join two sites that share no disk; see _two-sites.md_. *--volume* then names the volume of this site.

*--copy-to* _TARGET_
	The copy of this site's volume at the other site, or the word _storage_ if the arrays copy it.

*--receive* _COPY_
	This site's copy of the other site's volume.

The remaining options are rarely needed.

*--local*
	Does not run the command on the other nodes, so you run it on each. A missing key may still be fetched by ssh.

*--pcs*, *--crm*
	Like *--local*, but that shell copies this node's whole corosync.conf to the others.

*--no-peers*
	Lets a new ring carry only Corosync's traffic, by *peers* = false; see *diskhb.toml*(5).

*--link* _N_
	The ring's link in corosync.conf. The default for a new ring is the first number above all links in use.

*--network* _NETWORK_
	The IPv4 network for the ring's addresses, such as 10.255.77.0/24. Default: a free private network, or a unique
	local one if corosync.conf has _ip_version: ipv6_.

*--interface* _NAME_
	The ring's network interface. Default: dhb0.

*--corosync* _FILE_
	The corosync.conf to change. Default: the file that the daemons read.

*--seconds* _N_
	How long to measure the volume, up to 3600. With 0, the volume counts as fast. Default: 3. Even a plan writes to the
	scratch block of a formatted volume.

*--check*
	Prints the findings of *check --local -v* instead of a plan.

With *--json*, the member _state_ is planned, waiting, done or failed. In a plan, _changed_ says whether *--apply* would
change anything. _firewall_command_ is there if firewalld or ufw would close the ring. Some early refusals print no
JSON.

## diskhb setup --remove

Prints the plan that takes the resource agents, the quorum disk and the rings out of the running cluster. *--apply*
follows the plan, and no node loses its membership or its quorum. corosync.conf returns to its state before the set-up,
apart from your own changes. diskhb.toml and the key file get the suffix _.removed_. All other state is
deleted, except the record of outages. The volumes are not changed.

All nodes must be members, reach each other over a network, and have quorum without the disk. No rule of Pacemaker may
depend on the agents. Otherwise the command exits with 10. After a failure, run it again.

*--all*
	Runs the command on the other nodes by ssh. Without this option, run it on each node. With *--pcs* or *--crm*, begin
	on the node where the set-up ran first.

*--volume* _VOLUME_
	Removes only the ring of this volume, unless it is the last ring that works.

*--keep-timers*
	Restores no value in corosync.conf, not even _two_node_. Use it if the cluster was set up by hand.

## diskhb status

Says whether the cluster is _protected_, _degraded_, _not protected_ or _unknown_, with the reason and what to do. One
row for each node follows; _monitoring.md_ explains its words. During an outage, the first line names the node, the
fault and what happens next.

The exit code says only whether diskhbd answers, or diskhb-quorumd in a cluster without a ring. In maintenance, it is 8.
Scripts should use *check* instead.

*-v*, *--verbose*
	Also shows this node's rings, and the path over which Corosync reaches each other node. _glossary.md_ explains the
	words of this part. *--json* prints it with all counters, and the first line as _state_ and _reason_.

*--cluster*
	Like *--verbose*, and adds each node's own view. With the package diskhb-resource-agents, it also shows Pacemaker's
	state and its fencing history.

*--pacemaker-helper* _PATH_
	The program that asks Pacemaker. Default: _/usr/libexec/diskhb/pacemaker-state_.

## diskhb check

Checks the configuration, the ring, quorum, storage and the firewall on all nodes. Pacemaker and SBD are checked only on
this node. Each finding names a fix, and is an _error_, _advice_, a _note_, or _unknown_ if the check was not possible.
The command exits with 0 if the cluster is protected, and otherwise with 1. Only for root does it have Corosync test
corosync.conf.

*-v*, *--verbose*
	Also prints the notes, and the table "What happens if", which says for each common fault whether anything would move.
	*setup --apply* ends with the same table.

*--local*
	Does not ask the other nodes.

*--nagios*
	Prints one line. Exits with 0 (protected), 1 (degraded, or in maintenance), 2 (not protected, or an error) or 3
	(unknown, also without root).

*--ring-idle*
	Only checks that nothing needs the ring now. Exits with 10 unless all nodes are members, reach each other over a
	network, and send no other traffic over the ring.

With *--json*, the member _safe_ is true if the cluster is protected. The output also has the _state_ and the
_reason_ of *status*.

## diskhb history

Prints the outages of the cluster, the newest first: what failed, what diskhb did, and why. Each node remembers about 50
outages; a host without Corosync, only those since the start of its diskhbd. The command names the nodes that do not
answer, and still exits with 0. It exits with 3 if no ring is set up, and with 9 unless you are root or in the group
diskhb.

*--since* _WHEN_
	Leaves out the outages that were over by then. _WHEN_ is an age (30m, 2h, 7d, "2 weeks ago"), _today_, _yesterday_,
	a date (2026-03-01), a time (13:30), a date with a time, or a Unix time after @. Times are local, unless _UTC_, _Z_
	or an offset such as +01:00 follows.

## diskhb drill

Cuts Corosync's network on this node for some seconds, and reports whether the ring has carried all test messages. The
traffic of clients is not cut, and no resource moves. The network returns at once if quorum, a member or the ring is
lost, and also if the command is killed. With *peers* in *diskhb.toml*(5), traffic such as that of DLM and DRBD also
runs over the ring during the drill.

The drill is refused unless the cluster is healthy and diskhb-watch.service runs on the other nodes. Do not start it
while the network is unstable. The command exits with 0 if the drill passed, 1 if it failed, and 10 if it was refused.

*--all*
	Cuts the network of every node.

*--check*
	Only says whether a drill would be safe now.

*--scheduled*
	Does nothing if another drill is running, or has passed within the last hour. If you enable diskhb-drill.timer, it
	starts such a drill every week, with the options in _/etc/default/diskhb-drill_.

*--seconds* _N_
	Seconds without the network, 3 to 60. Default: 10.

*--settle* _N_
	Seconds of test traffic before and after the cut, 2 to 60. Default: 12.

*--rate* _N_, *--size* _BYTES_
	Each node sends 10 to 1000 test messages a second, of 1 to 16384 bytes. Defaults: 100 and 1024.

*--report* _FILE_
	Also writes the result as an HTML page. _FILE_ must be new, empty, or an HTML page.

With *--json*, the members _passed_ and _failures_ have the result. A drill that did not run has _refused_ or _skipped_.

## diskhb maintenance [on | off]

*on* makes the daemons of this node close their volumes, so that you can work on the storage. The volumes stay closed
until *off*, even after a reboot. Meanwhile alerts are quiet, and diskhb does not protect the node. *on* exits with 10
if the cluster needs the ring or the quorum disk now, or if Corosync or a daemon does not answer.

Without an argument, the command shows the state of this node: _off_, _on_, or _incomplete_ with exit code 1.

*--all*
	Acts on all nodes, by ssh. Exits with 1 unless all of them reach the wanted state.

*--timeout* _SECONDS_
	How long to wait for the daemons before exiting with 1. Default: 60. *off* ends the maintenance in any case.

## diskhb report

Saves the state, settings and logs of all nodes in one archive. After a fault, run it before you restart anything. It
needs ssh without a password. If a part is missing, the command writes the archive anyway, and exits with 1.

The archive omits keys, the contents of packets, comments, the arguments of heuristics and copy commands, and values
whose names contain "passw" or "secret". Of the CIB, it omits the descriptions, the options of containers, and all values
but those that are known to be harmless.

The logs keep only lines of the kernel and of the cluster's daemons, and of Pacemaker only messages that are known to be
harmless. They omit the commands, output and exit reasons of agents, the values of parameters and attributes, and the output
of hooks and copy commands. Each log says how many lines were left out. The lines of SBD are in _journal.log_.

Names and addresses remain, so the archive has mode 0600. Read it before you share it.

*-o*, *--output* _FILE_
	The archive. Default: diskhb-report-_TIME_.tar.gz.

*--print*
	Prints this node's report instead of writing an archive.

*--local*, *--node* _HOST_
	Collects only from this node, or from this node and the named hosts.

*--hours* _N_
	Hours of the journal, up to 8760. The newest 20000 lines are kept. Default: 24.

*--timeout* _SECONDS_
	How long each node waits for its volumes and daemons. A volume on which diskhbd has hung for 2 s is not read.
	Default: 20.

*--no-journal*
	Writes no copy of the report to the journal. *crm report* and *pcs cluster report* collect that copy if you run them
	at least a minute later.

# COMMANDS FOR MONITORING

## diskhb top

Shows a live view of rings, nodes, rates and latencies. Press _q_ to quit.

*-i*, *--interval* _SECONDS_
	The time between two screens, 0.1 to 3600. Default: 1.

*-c*, *--count* _N_
	Stops after _N_ screens.

## diskhb ping NODE

Measures the round trip to another node over the volume. Exits with 1 if no ping was answered.

*-c*, *--count* _N_
	Stops after _N_ pings, up to 1000000. The default, 0, goes on until you interrupt it.

*-i*, *--interval* _SECONDS_
	The time between two pings. Default: 1.

*-W*, *--timeout* _SECONDS_
	How long to wait for each reply, up to 10. Default: 1.

*--ring* _INTERFACE_
	The ring, if there are several.

## diskhb verdict

Gives the state of this node in one word, for scripts: _ok_, _network-lost_, _storage-lost_, _isolated_, _maintenance_
or _unknown_. *ocf_diskhb_ring*(7) explains the words. The command exits with 0 for _ok_, and for _maintenance_ while
the network reaches another node. It exits with 8 if Corosync does not answer, and otherwise with 1.

*--ring* _INTERFACE_
	Judges only this ring. By default, one working ring is enough.

## diskhb metrics

Prints the metrics of the daemons in the text format of Prometheus; _metrics.md_ lists them. A daemon that does not
answer has _diskhb_up_ 0, which is no error.

*--output* _FILE_
	Replaces the file atomically, for the textfile collector of node_exporter.

*--listen* _ADDRESS_:_PORT_
	Serves _/metrics_ over HTTP. There is no authentication, so only a loopback address is allowed. The unit
	diskhb-metrics.service listens at 127.0.0.1:9720.

## diskhb watch

Prints a line for each of the following events, with the time in UTC, until you interrupt it. The set-up starts this
command as diskhb-watch.service. You can add options for that unit in _/etc/default/diskhb-watch_.

_started_
	The watch has begun. The line has the present state.

_network-lost_, _network-back_, _ring-lost_, _ring-back_
	This node has lost that path to the named nodes, or has it again.

_on-ring_, _cut-off_
	This node reaches the named nodes only over the ring, or reaches no node at all.

_members_, _quorate_, _inquorate_
	The membership or the quorum has changed.

_corosync-silent_, _corosync-gone_, _corosync-back_
	Corosync has not answered for a token timeout, has ended, or answers again. A full /dev/shm makes it seem silent.

_ring-closed_, _fencing_
	The ring to the named node is closed, or that node is being fenced. The _reason_ is unserved (its clients cannot
	reach it), no_evidence, uncarried_subnet, by_other, not_ours or unknown.

_ring-closed-end_, _fencing-end_
	That action has ended. The _result_ is over (a fencing has then succeeded), failed, superseded or unknown.

The command has these options:

*--exec* _PROGRAM_
	Runs this program, an absolute path, for one event after the other. The program runs without a shell, and its output
	is discarded. If more than 16 events wait, the oldest is dropped.

	The environment describes the event in DISKHB_EVENT, DISKHB_EVENT_NODES (ids), DISKHB_EVENT_TEXT, DISKHB_EVENT_TIME,
	DISKHB_EVENT_REASON and DISKHB_EVENT_RESULT. It has the new state in DISKHB_NODE, DISKHB_RUNS_ON (network, both,
	ring or nothing), DISKHB_QUORATE (1 or 0), DISKHB_MEMBERS (ids) and DISKHB_COROSYNC (running, silent or gone).

*--exec-timeout* _SECONDS_
	Kills the program and its children after this time. Default: 10.

*--interval* _MS_
	The time between two checks of Corosync's links, 20 to 400. Default: 100.

*--serve*
	Records this node's outages, answers *status*, *check* and *history* of other nodes, and takes part in their drills.
	The unit uses this option.

*--no-cut*
	With *--serve*, never cuts this node's network for a drill.

# COMMANDS FOR VOLUMES

These commands use the volume directly, and need no daemon. On a sealed volume, *dump*, *capture*, *slot add* and
*slot remove* need the key in _/etc/diskhb/key_.

## diskhb measure [VOLUME]

Measures the latency of a volume, prints the timers of Corosync that suit it, and names the unsuitable values in
corosync.conf. It also says how many IOPS the cluster needs. Its findings do not change the exit code. The default
_VOLUME_ is the first one in diskhb.toml.

The command is safe on a volume that a cluster uses. If the device is not formatted, it writes nothing. Run it on the
slowest node, while the storage has its usual load. It makes at most 500 reads and 500 writes a second, so it does not
show the volume's capacity, and a short run can miss the longest stall. Thin storage may answer faster before it is
formatted. With two sites, run it on each send volume while the copying runs, and use the longer timers.

*--seconds* _N_
	How long to measure, up to 3600. Default: 10.

*--read-only*
	Writes nothing, and assumes that a write takes three times as long as a read.

*--corosync* _FILE_
	The file to check. Default: _/etc/corosync/corosync.conf_.

*--link* _N_
	The ring's link in that file, 0 to 7. Default: 1.

*--nodes* _N_
	The number of nodes. Default: those in corosync.conf, or else the slots of the volume.

*--report* _FILE_
	Also writes the result as an HTML page.

## diskhb format VOLUME --cluster NAME

Prepares a volume, if you do not use *setup*. Run it on one node only. The command refuses a device that is in use,
read-only or too small, or that holds other data. Unlike *setup*, it only warns of an unsafe logical volume. Without
*--seal* or *--key*, the volume is not sealed. If the command is interrupted, run it again.

*--cluster* _NAME_
	The _cluster_name_ of corosync.conf. Leave it out with *--copy-of* or *--upgrade*.

*--slots* _N_
	The number of nodes that the volume has room for: 2 to 128, or to 96 on a device with 4 KiB blocks. You cannot
	change it later. Default: 16.

*--ring-size* _SIZE_
	The size of each node's _log_, which holds the packets that the node has sent. It is a power of two from 256K to 1G,
	and at least 512K with blocks of 32 KiB or more. Default: the largest size up to 16M that fits.

*--seal*
	Seals the volume with the last key in _/etc/diskhb/key_. If that file is missing, the command derives it from
	Corosync's authkey. Copy the file to every other node, with the group diskhb and mode 640.

*--key* _FILE_
	Seals the volume with the last key in _FILE_. Put that key into _/etc/diskhb/key_ on every node.

*--force*
	Overwrites other data, unless the device is in use on this node or a daemon of diskhb writes to it. The command
	cannot see whether SBD or a file system uses the device on another node, so check that first.

*--copy-of* _ORIGINAL_
	Formats the volume as the copy of _ORIGINAL_ for another site. The copy must be at least as large, and its blocks
	must not be larger. It gets the cluster, layout and seal of _ORIGINAL_.

*--upgrade*
	Converts a volume of format 1 in place, while no node writes to it. On a volume of format 2, it rewrites a damaged
	superblock.

## diskhb info VOLUME

Shows the cluster, uuid, layout and seal of a volume, and the nodes that have written to it. Without the key, it cannot
tell forged blocks from authentic ones.

## diskhb slot list | add [NODE]... | remove NODE

Each node writes to its own part of a volume, its _slot_. A node with id N has slot N - 1 by default. If that slot does
not exist or is taken, the node needs *slot add*. *setup* does that for you.

*list* shows who owns each slot. It exits with 1 if a volume cannot be opened, or if a node lacks a slot or has
different ones on two volumes.

*add* gives the named nodes a slot, or all nodes in corosync.conf. Run it on one node of each site. It exits with 7 if
no slot is free.

*remove* frees the slot of a node that has left the cluster for good. It exits with 10 if the node is still in
corosync.conf, and with 7 if the node still writes.

*--volume* _VOLUME_
	Uses this volume instead of those in diskhb.toml. You can repeat the option.

*--force*
	Accepts the volumes of another cluster, and lets *remove* accept a node in corosync.conf. First make sure that its
	daemons have stopped, since a paused node is silent too.

## diskhb dump VOLUME

Shows what each node wrote last, and how far it has read the others. For a block that is not valid, it shows an error,
which _format.md_ explains. The errors _stale_ and _lapped_ are normal on a volume that is in use. _key_missing_ means
that the block is sealed, _format_1_ that the volume needs *format --upgrade*, and an unknown feature that it needs a
newer diskhb.

*--node* _ID_
	Shows only this node, with its whole log.

*--key* _FILE_
	Uses another key file. *capture* and *quorum dump* have this option too.

## diskhb capture VOLUME -w FILE

Saves the packets in the logs as pcapng, for *wireshark*(1). After a crash, the logs hold the last packets of every
node. Capture them before you start the daemons again, which overwrite them. The command needs as much memory as the logs
hold. Exit code 1 means that the file is written, but packets are missing; a comment marks each gap.

*-w*, *--write* _FILE_
	The file to write, or _-_ for standard output. The packets are decrypted, so the file gets mode 0600.

*--node* _NODE_
	Saves only the packets that this node has sent. You can repeat the option.

*--live*
	Captures new packets until you interrupt the command.

*--duration* _SECONDS_
	Ends a live capture after this time.

*-c*, *--count* _N_
	Saves only the last _N_ packets. With *--live*, stops after _N_ packets.

*--here* _ID_
	Names a node whose diskhbd has run on this host since the last boot, so that its timestamps are exact. Otherwise,
	the timestamps of a dead node count from its boot.

*--corosync-conf* _FILE_
	The file with the names of the nodes. Default: _/etc/corosync/corosync.conf_.

# COMMANDS FOR A QUORUM DISK

*diskhb-quorumd*(8) explains the quorum disk, and _quorum-disk.md_ has the procedures.

## diskhb quorum status

Shows whether the quorum disk votes for this node, and the state of each volume and each node.

## diskhb quorum check

Checks diskhb.toml, corosync.conf and the volumes, and names a fix for each finding. It needs no daemon. It exits with 1
if it finds an error, or if a check was not possible.

## diskhb quorum dump VOLUME...

Shows the last quorum block of each node on each volume. It needs no daemon. Each time is by the clock of its writer.

## diskhb quorum override --powered-off NODE,...

Gives the running nodes quorum, on your word that the named nodes are powered off. Use it if the volumes are lost, or if
the disk waits for a node that cannot return. What the named nodes wrote alone may be lost.

Name every node that is not a member. The command exits with 10 if you leave one out, or if a named node is a member or
still writes. It exits with 1 if the nodes do not get quorum, or if ssh does not reach a member that needs the command.

*--apply*
	Takes the step. Without this option, the command only prints the risk.

*--local*
	Does not use ssh. While the volumes are lost, you must then run the command on each member.

*--timeout* _SECONDS_
	How long to wait for quorum. Default: 300.

## diskhb quorum volumes change | finish | take-back

Replaces the volumes of the quorum disk while it keeps its vote. A majority of the old volumes must work.

. On each node in turn, add *new_volumes* to *[quorum]* in diskhb.toml, and run *quorum volumes change*.
. On one node, run *quorum volumes finish*. To cancel the change instead, run *quorum volumes take-back*.
. After *finish*, set *volumes* to the new list on every node, and remove *new_volumes*. On a node that was down, do this
  before you start its daemon.

You can repeat each step. Exit code 10 means that the step is refused, and 1 that it is still going on.

*--timeout* _SECONDS_
	How long to wait for the step. Default: 60.

# COMMANDS FOR TWO SITES

## diskhb copy status

Shows the volumes that *diskhb-copyd*(8) copies to the other site, with their state and their lag.

*--behind-max* _SECONDS_
	With *--attributes*, reports a copy with a greater lag as degraded. The range is 0 to 3600, and the default, 0,
	allows any lag.

## diskhb copy now

Copies this node's writes to the other site at once. The ring must have *copy* = "command" or "builtin".

*--ring* _INTERFACE_
	Copies only this ring.

*--from* _ID_
	Asks that node to copy its writes instead.

*--wait*
	Waits until the writes are copied, or with *--from* until this node has read them. Exits with 1 if they are not.

*--timeout* _SECONDS_
	How long to wait. Default: 10.

# EXIT STATUS

Scripts may rely on these codes, which the daemons use too. Only *check --nagios* has its own.

|[ *0*
:< Success.
|  *1*
:  The command ran, but its result is negative.
|  *2*
:  The command line is wrong.
|  *3*
:  diskhb.toml or corosync.conf is wrong.
|  *4*
:  The volume cannot be opened, read or written, or is too small.
|  *5*
:  The device is no diskhb volume of this version, its superblocks are damaged or forged, or its seal is unknown or
   missing although required.
|  *6*
:  The volume belongs to another cluster.
|  *7*
:  The device holds other data or is in use, or the slot is taken.
|  *8*
:  A daemon does not answer.
|  *9*
:  A permission is missing, the device is read-only, or the key is missing or wrong.
|  *10*
:  The action is refused, because it would not be safe now.

# ENVIRONMENT

*NO_COLOR*
	Turns off the colours on a terminal.

# FILES

_/etc/diskhb/diskhb.toml_, _/etc/diskhb/key_
	The configuration, and the keys of sealed volumes; see *diskhb.toml*(5).

_/etc/diskhb/maintenance_
	Exists while this node is in maintenance.

_/etc/corosync/corosync.conf.before-diskhb_, _/etc/corosync/corosync.conf.with-diskhb_
	corosync.conf before and after the set-up, which the removal needs.

_/etc/corosync/corosync.conf.next-diskhb_
	The planned corosync.conf of a set-up or a removal that has not finished.

_/run/diskhb-setup.json_
	The _pid_ and the state of the last *setup --apply*. SIGTERM ends a set-up that waits.

_/run/diskhb/diskhbd.sock_, _/run/diskhb/diskhb-quorumd.sock_, _/run/diskhb/diskhb-copyd.sock_
	The control sockets of the daemons.

_/run/diskhb/diskhb-watch.sock_
	The socket on which diskhb-watch.service answers the commands of this node.

_/run/diskhb/drill_
	Is renewed every second while a drill cuts the network.

_/var/lib/diskhb/history_, _/var/lib/diskhb/last-drill_
	This node's record of outages, and the time of its last successful drill. A record that cannot be read is kept as
	_history.damaged_, or as _history.vN_ if a later version has written it.

# EXAMPLES

Run a script at each change of network, ring or membership:

```
diskhb watch --exec /usr/local/sbin/interconnect-alarm
```

Watch the packets on the ring:

```
diskhb capture /dev/disk/by-id/LUN --live -w - | wireshark -k -i -
```

Show which nodes were alive when the cluster went down:

```
diskhb dump /dev/disk/by-id/LUN --json |
    jq '.nodes[] | select(.block == "ok") | {node, state, beat}'
```

With two sites, format this site's volume and its copy at the other site:

```
diskhb format /dev/mapper/send --cluster west
diskhb format /dev/mapper/remote --copy-of /dev/mapper/send
```

# SEE ALSO

*diskhbd*(8), *diskhb.toml*(5), *diskhb-attributes*(8), *diskhb-quorumd*(8), *diskhb-copyd*(8), *diskhb-alert*(8),
*ocf_diskhb_ring*(7), *corosync.conf*(5)

_README.md_ lists all pages of the manual.
