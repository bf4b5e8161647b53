diskhb-quorumd(8)

# NAME

diskhb-quorumd - a quorum device for Corosync on shared volumes

# SYNOPSIS

*diskhb-quorumd* [*--config* _FILE_] [*--check*]

*diskhb-quorumd* *--help* | *--version*

# DESCRIPTION

*diskhb-quorumd* gives an unmodified Corosync a quorum disk: a quorum device in the sense of votequorum(5), whose
votes go to one partition of the cluster. A lease on 1, 3 or 5 shared volumes, of which a majority is
needed, decides which one. With it a cluster of two nodes does not need _two_node_, the last of many
nodes can continue alone (mode _last-man-standing_), or one of two halves can (mode _tie-breaker_).

It runs on every node, beside Corosync. Each node writes only its own block in the quorum table of each volume. The
volumes can be those of a diskhb ring or separate ones; no ring is needed. Format the volumes once with
*diskhb format*, see diskhb(8).

_quorum.md_ of the documentation explains how it decides, and under which assumptions only one partition has the vote.
_quorum-disk.md_ lists the cases in which two can be quorate.
_timeouts.md_ describes all times, with a timeline for each kind of failure.

In short:

- As a tie-breaker, it answers more than half of the nodes, and fewer than half, at once and without a volume.
- Otherwise a partition gets the vote only if it holds a node of the last one that had quorum. *diskhb quorum override* lifts that rule.
- A node begins to cast the device's vote when the volumes hold a fresh grant that names its current
  membership and the node itself. The vote lasts while the node's own blocks reach the volumes, and for
  30 s on a lone survivor.
- If exactly one partition has working nodes that reach the volumes, it gets the vote within the time that
  *diskhb quorum check* prints. A majority of such nodes keeps its quorum meanwhile.
- A node whose Corosync has not answered for _quorum.device.timeout_ leaves grant and vote to the others.
- A node that cannot write or read a majority of the volumes in time, that hangs, or that is stopped, withdraws
  its vote by its own clock. If the daemon is dead, Corosync discards its vote after
  _quorum.device.timeout_.
- Another partition gets the vote when the nodes of the first have released it on the volume, or have been
  silent for so long that none of their votes can still matter.
- A majority wins, then the partition with more nodes, then the one with the higher score, then the one that the
  tie-breaker selects. Only nodes that reach the volumes count.
- A quorum device does not replace fencing. See *LIMITS*.

# COROSYNC.CONF

```
quorum {
    provider: corosync_votequorum
    device {
        model: disk
        votes: 1
        timeout: 4000
        sync_timeout: 15000
    }
}
```

*votes*
	1 in mode _tie-breaker_. Leave it out in mode _last-man-standing_: Corosync then uses the number of nodes minus one.
	With another value the daemon warns, and gives no vote to a partition beside which the others could be quorate.

*timeout*
	In ms; default 10000. How long Corosync keeps the last vote of a daemon that has stopped responding. If it is
	short enough (4440 with two nodes and the default token timeout), a death in a membership that is quorate without the device costs
	only a ballot. Otherwise the others wait for _take_ms_.

*sync_timeout*
	In ms; default 30000. How long Corosync waits for the device after a change of the membership. If it is
	too short, the survivors of a failure can lose quorum for a while; *diskhb quorum check* names the value. Must
	not exceed SBD's watchdog timeout if SBD is used. That is 5 s by default: set it to 20 s with the values
	above. If SBD has a device, the timeout on the device (_sbd -1_) overrides SBD_WATCHDOG_TIMEOUT, and only
	*diskhb quorum check* compares it.

_two_node_, _auto_tie_breaker_, _last_man_standing_ and _allow_downscale_ must not be set, nor a
_quorum_votes_ other than 1, nor a _quorum.expected_votes_ below the number of nodes. Every node needs the same slot
on all volumes (*diskhb slot list*). *diskhb quorum check* reports all errors at once.

At its start and after each reload the daemon compares the active model and timeouts of the device with those
in the file, and ends if they differ. A device that Corosync does not count yet is no difference. So to add the device,
start the daemons on all nodes, and then run *corosync-cfgtool -R* on one. *corosync-quorumtool* shows the device under the name _disk_.
Let no node reboot between the change of its file and that reload: it could be quorate by the device, beside a majority that does not
count the device yet.

*diskhb setup* covers that case with a planned file, _corosync.conf.next-diskhb_. The daemon reads it instead of a corosync.conf that has
no device, so it runs before any corosync.conf names the device. While the file exists, in a set-up or a removal, a new membership
with fewer than half of the nodes gets no vote.

_take_ms_ is calculated from _token_ and _consensus_. If *corosync-cfgtool -R* or a new node raises them in a running
cluster, the daemon uses the longer times at once, and logs this. It uses shorter times only after a restart.

Without _wait_for_all_ a node that ran last, starts alone and reaches the volumes becomes quorate, and Pacemaker then fences
the nodes that it has not seen. With _wait_for_all_, a node that has lost quorum for a moment waits for all nodes, so
the last node may not be able to continue alone.

# OPTIONS

*--config* _FILE_
	Configuration file, see diskhb.toml(5). Default: _/etc/diskhb/diskhb.toml_.

*--check*
	Checks the configuration, corosync.conf and the volumes, prints what the daemon would do and how all times relate,
	with their values, and exits. If the daemon would not start, or would refuse a volume, it prints only the first reason
	and exits with its code.
	As root it also checks that the account diskhb, under which the service runs, may open the volumes.
	*diskhb quorum check* lists all errors.

*--help*, *--version*
	Print a summary of the options, or the version.

# WHAT IT REFUSES

The daemon casts no vote, and ends with a one-line error and an exit code, if it finds:

- a configuration that violates one of the relations in _timeouts.md_ (but a _take_ms_ that is too short is raised),
  or an even number of volumes;
- a second daemon on the node, or a second host that writes to the same slot;
- other volumes, or another mode, than those of a running node. The daemon detects this on a volume, or the other
  daemon tells it through Corosync. Exit code 10: the running nodes keep their votes. Set _volumes_ and _mode_ of
  _[quorum]_ to the values of these nodes; systemd then starts the daemon automatically. If both have voted already,
  both withdraw their votes and keep running; *diskhb quorum status* shows the reason.

The daemon records such a node in _/var/lib/diskhb/quorum-mismatch_. It then casts no vote, even after a restart, until its
own volumes have changed, or that node is seen to use the same ones or to have stopped. If that node cannot come back,
switch it off; then stop the daemon, delete the file, and start the daemon.

The daemon never writes to the following volumes. It logs the reason and treats them as lost, so that the vote by count and
*diskhb quorum override* still work. *--check* ends with an error for them:

- a volume of another cluster or without a slot for this node, a device that is not a diskhb volume, a read-only
  device;
- a sealed volume whose key is missing or wrong, or whose superblock is forged; an unsealed one, if *[seal]* requires a seal;
- two volumes with the same uuid, one device under two names, a DRBD or md device;
- a copy of a volume, such as a replica: its blocks show that a node that has not stopped writes to another
  device. (A host identifies a device by its WWID or serial, or a file by its inode number while it runs. If it cannot
  identify the device, it does not refuse it.) A volume that was moved to another device with its contents is also
  refused, unless all daemons were stopped before the move: stop them all, and format the volume again.

A volume that is replaced by another one while the daemon runs is lost too.

A volume that is missing, does not answer or fails does not end the daemon. Without a majority of the volumes it
has no vote, logs that, and retries at every interval. The log and *diskhb quorum status* show the error of the device (a
SCSI reservation, no space, read-only ...) and what to do; the metrics show the error. A volume that can be read but fails
every write also counts as lost. In mode _last-man-standing_, the daemon registers its device only after its first block has reached the volumes.

# HEURISTICS

In mode _sync_ the commands of _[quorum.heuristics.commands]_ run at start and when the membership changes, in
mode _on_ also at intervals. They run without a shell, in parallel, with the rights of the daemon. A node passes if
all commands exit with 0 in time; a command that exceeds its timeout is killed. A node that passes counts as if its score
were one higher.

No decision waits for the commands. If a command takes longer than _settle_ms_, its result is too late for the membership
change that started it, and the previous result counts.

# SIGNALS

*SIGTERM*, *SIGINT*
	Withdraws the vote, releases the grant, writes a farewell block to the volumes when Corosync no longer counts the
	vote, unregisters the device, and ends: at once if all respond, after 13 s at the latest. After a farewell block the
	other nodes need not wait for this one; on a sealed volume, that holds only for those that have exchanged blocks with
	this run of the daemon. While Corosync has lost its token, it drops the vote only in
	its next membership.

*SIGHUP*
	Takes *log_level* from diskhb.toml(5). Reads the nodes in corosync.conf again and uses them, as it also does when Corosync reloads the file
	(*corosync-cfgtool -R*) and when an unknown node joins. Logs whether a restart would fail, and whether one is needed
	for other changes. It does not apply a change of _volumes_; do not restart, but use *diskhb quorum volumes*
	for that. If a node joins
	that is not in the file, the daemon logs an error, and does not count it.
	While _/etc/diskhb/maintenance_ exists, the daemon releases its volumes instead, and waits: see *maintenance* in diskhb(8).

# CONTROL SOCKET

A unix stream socket, by default _/run/diskhb/diskhb-quorumd.sock_, with the same protocol as that of diskhbd(8):

*{"verb":"status"}*
	Vote, grant, Corosync, volumes, nodes and times; *diskhb quorum status --json* prints this reply. Memberships
	are written as Corosync prints them: node id and sequence, both hexadecimal.

*{"verb":"volumes","step":"begin","new_volumes":["*_PATH_*", ...]}*, or the step "finish" or "take-back"
	As *diskhb quorum volumes*, but answered at once, like a status request.

*{"verb":"override","powered_off":[*_ID_*, ...]}*
	As *diskhb quorum override*, but answered at once. A daemon that has just started takes no action yet, so repeat the request
	until the reply shows _succession.overridden_ or the vote.

*{"verb":"version"}*
	*{"ok":true,"version":"..."}*

# SYSTEMD

The unit has Type=notify. It is ready when Corosync has accepted the first vote, or as soon as it has to wait for
Corosync, for a majority of the volumes, or for an address of this node, and after 10 s in any
case, so Pacemaker does not wait for a volume. If the main loop does not respond for WatchdogSec, systemd kills the
daemon with SIGKILL, which works even if the daemon hangs. With a token above 5 s, the daemon raises WatchdogSec to the token,
but not beyond _quorum.device.timeout_. The unit stops after Pacemaker, DLM, lvmlockd and the guests of Proxmox VE. Order any other user of
quorum after it. *systemctl status* shows vote and grant.

After exit codes 2 and 3 the daemon stays down until it is started manually; after any other error systemd restarts it
every second. If Corosync's process ends, the daemon writes its farewell block, ends, is restarted, and waits for Corosync.

The daemon logs a warning if it cannot watch that process, keep its grant in _/run/diskhb_ or write to _/var/lib/diskhb_. The
status lists these as _missing_safeguards_, and *diskhb check* reports them.

Restart the daemon only while all nodes are members. Otherwise the node may need the device's votes, and the restart costs
it its quorum: for a moment if other nodes are present, but for _take_ms_, 15 s or more, on the last remaining node. On that
node use *systemctl kill -s KILL diskhb-quorumd*: systemd restarts the daemon, and it continues with its vote. Do this only
while *diskhb quorum status* says that the grant survives a crash (_kept_ in its JSON).

# PCS AND CRMSH

With a _quorum.device.model_ in corosync.conf, *pcs cluster start*, *stop* and *enable* also start, stop and
enable the unit _corosync-qdevice_, regardless of the model, and fail if it does not exist. The package
diskhb-qdevice-shim contains a unit of that name that represents diskhb-quorumd; without it, use systemctl for
Corosync and Pacemaker. *pcs quorum device add model disk* needs *--force*. crmsh does not change models other than net,
but *crm cluster join* and *remove* set _two_node_: remove it again.

# LIMITS

Keep fencing, because two partitions can be quorate in spite of the quorum disk. That can happen, for example, when a frozen
node resumes, when the daemon hangs while the membership changes, or when a volume returns old data. Never put a quorum
volume on replicated storage.

A partition that does not reach a majority of the volumes gets no vote, unless it is the majority of a tie-breaker.

_/usr/share/doc/diskhb/quorum-disk.md_ lists the cases, with how long each lasts and what to do.

# EXIT STATUS

[[ *Code*
:< *Meaning*
|  0
:  ended by a signal, or --check found no error
|  1
:  Corosync has ended or does not accept the device; or another error, see the message
|  2
:  wrong command line
|  3
:  diskhb.toml or corosync.conf is wrong, or *--check* finds a node without a slot
|  4
:  *--check*: a volume must not be used, or cannot be opened, and a retry would not help
|  5
:  *--check*: not a diskhb volume, or one of another version; a forged superblock, or no seal where one is required
|  6
:  *--check*: a volume of another cluster
|  7
:  the control socket is taken, or another daemon writes to this node's slot
|  9
:  no permission for a file, the control socket or, with *--check*, a volume: the unit runs as diskhb, to whose group udev assigns
   the volumes; if you start it manually, run it as root. *--check*: also a key that is missing or wrong
|  10
:  its volumes or its mode differ from those of the running nodes: see *WHAT IT REFUSES*

# FILES

_/etc/diskhb/diskhb.toml_
	The configuration, diskhb.toml(5).

_/etc/diskhb/key_
	The keys of sealed volumes, diskhb.toml(5).

_/etc/corosync/corosync.conf_
	Nodes, votes, _timeout_ and _sync_timeout_, token and consensus.

_/etc/corosync/corosync.conf.next-diskhb_
	The planned file of *diskhb setup*: see *COROSYNC.CONF*.

_/etc/default/sbd_, _/etc/sysconfig/sbd_
	SBD_WATCHDOG_TIMEOUT; read if SBD runs or starts with Corosync.

_/run/diskhb/diskhb-quorumd.sock_
	The control socket.

_/run/diskhb/diskhb-quorumd.sock.grant_
	The grant, for a daemon that restarts after a crash.

_/var/lib/diskhb/quorum-mismatch_
	The nodes that were found to use other volumes: a digest of this node's volumes, then their ids. Exists only
	while there are any.

_/var/lib/diskhb/quorum-farewells_
	The proof of a clean stop, which spares the next daemon a wait on a sealed volume. Exists only while no daemon runs.

# SEE ALSO

diskhb(8), diskhb.toml(5), votequorum(5), corosync.conf(5), corosync-quorumtool(8), corosync-qdevice(8),
sbd(8)
