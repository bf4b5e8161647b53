diskhb-quorumd(8)

# NAME

diskhb-quorumd - a quorum device for Corosync on shared volumes

# SYNOPSIS

*diskhb-quorumd* [*--config* _FILE_] [*--check*]

*diskhb-quorumd* *--help* | *--version*

# DESCRIPTION

*diskhb-quorumd* gives Corosync a _quorum disk_, which is a quorum device in the sense of votequorum(5). When the
cluster splits, the nodes use 1, 3 or 5 shared volumes to agree on one partition, and that partition gets the device's
vote. *diskhb setup --quorum*=_MODE_ configures the daemon, and starts it on every node. It needs no ring, but without
diskhb-watch.service the status stays _unknown_.

In the mode _tie-breaker_, the disk decides between two halves of the cluster. In the mode _last-man-standing_, even a
single node can go on.

The partition with more nodes wins, and diskhb.toml(5) has the keys that decide a tie. The winner must reach a majority
of the volumes. It must also hold a node of the last partition that had quorum, unless you run *diskhb quorum override*.
With a tie-breaker, a majority of the nodes gets the vote without these conditions.

Keep fencing, because two partitions can still be quorate, for example when a frozen node resumes. Never put a quorum
volume on replicated storage. _quorum-disk.md_ has the procedures, and _quorum.md_ the algorithm and all its limits.

# OPTIONS

*--config* _FILE_
	The configuration. Default: _/etc/diskhb/diskhb.toml_.

*--check*
	Checks the configuration, corosync.conf and the volumes, prints what the daemon would do, and exits. It stops at the
	first error, whereas *diskhb quorum check* lists all.

*--help*, *--version*
	Print a summary of the options, or the version.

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
	Set this to 1 for a tie-breaker. Leave it out in the mode last-man-standing.

*timeout*
	How long Corosync keeps the last vote of a daemon that no longer answers, in milliseconds. A short time lets the
	others go on sooner when a node dies; see _timeouts.md_. Default: 10000.

*sync_timeout*
	How long Corosync waits for the vote after a change of the membership, in milliseconds. If it is too short, the
	survivors of a failure lose quorum for a while. Default: 30000.

	With SBD, this time must not exceed the watchdog timeout, which is 5 s by default. Raise that to 20 s for the values
	above. If SBD has a device, the timeout on the device (_sbd -1_) overrides SBD_WATCHDOG_TIMEOUT.

A device with a section _disk_ belongs to corosync-qdisk, which has the same model, so diskhb leaves it alone.

Do not set _two_node_, _auto_tie_breaker_, _last_man_standing_ or _allow_downscale_. Each node must have one vote, and
_expected_votes_ must not be below the number of nodes.

A node that ran last and starts alone becomes quorate, and Pacemaker then fences the others. _wait_for_all_ prevents
that. But with it, a node that loses quorum for a moment waits for all nodes, so the last node may be unable to go on
alone.

_by-hand.md_ says how to add the device without *diskhb setup*.

# WHAT IT REFUSES

The daemon ends with exit code 10 if its *volumes* or its *mode* differ from those of a running node. Correct
diskhb.toml, and systemd starts the daemon again.

The daemon remembers that other node, and does not vote until the two agree or that node has stopped cleanly.
_quorum-disk.md_ says what to do if it cannot come back.

The daemon treats the following volumes as lost, and never writes to them. *diskhb quorum status* shows the reason.

- A volume of another cluster, without a slot for this node, or without the right key or seal.
- A read-only device, a DRBD or md device, or one device under two names.
- A copy of a volume, such as a replica.

A volume also counts as a copy if you have moved it to another device without stopping all daemons first. In that case,
stop them all, and format the volume again.

A volume that is missing or fails does not end the daemon, which keeps trying it.

# RESTARTS

Restart the daemon only while all nodes are members. Otherwise the node may need the vote, and then loses its quorum. On
the last remaining node, that lasts 15 s or more.

On that node, use *systemctl kill -s KILL diskhb-quorumd* instead. systemd then restarts the daemon, which goes on with
its vote. Do this only while *diskhb quorum status* says that the grant survives a crash.

At a shutdown, the unit stops after Pacemaker, DLM, lvmlockd and the guests of Proxmox VE. Order any other unit that
needs quorum after it.

# PCS AND CRMSH

With any quorum device, pcs starts and stops the unit corosync-qdevice, and fails without it. The package
diskhb-qdevice-shim has a unit of that name, which stands for diskhb-quorumd. *pcs quorum device add model disk* needs
*--force*.

*crm cluster join* and *crm cluster remove* set _two_node_. Remove it again.

# CONTROL SOCKET

*diskhb quorum* asks the daemon through a socket like that of diskhbd(8). _daemons.md_ lists the requests.

# SIGNALS

*SIGTERM*, *SIGINT*
	The daemon withdraws its vote, tells the other nodes that they need not wait for it, and ends within 13 s.

*SIGHUP*
	The daemon reads *log_level* and the nodes again, and logs the changes that need a restart. To change the volumes,
	use *diskhb quorum volumes* instead of a restart. While _/etc/diskhb/maintenance_ exists, the signal closes the
	volumes.

# EXIT STATUS

[[ *0*
:< A signal has ended the daemon, or *--check* has found no error.
|  *1*
:  Corosync has ended or does not accept the device, or another error has occurred.
|  *2*
:  The command line is wrong.
|  *3*
:  diskhb.toml or corosync.conf is wrong, or *--check* has found a node without a slot.
|  *7*
:  The control socket is in use, or another daemon writes to this node's slot.
|  *9*
:  A permission is missing.
|  *10*
:  The volumes or the mode differ from those of the running nodes.

For a volume that cannot be used, *--check* exits with 4, 5, 6 or 9, as listed in diskhb(8). systemd restarts the daemon
after any error but 2 and 3.

# FILES

_/etc/diskhb/diskhb.toml_, _/etc/diskhb/key_, _/etc/corosync/corosync.conf_
	The configuration, and the keys of sealed volumes.

_/etc/default/sbd_, _/etc/sysconfig/sbd_
	The daemon reads SBD_WATCHDOG_TIMEOUT there if SBD is in use.

_/run/diskhb/diskhb-quorumd.sock_
	The control socket.

_/run/diskhb/diskhb-quorumd.sock.grant_, _/var/lib/diskhb/quorum-farewells_
	What the next daemon needs to know after a crash, and after a clean stop.

_/var/lib/diskhb/quorum-mismatch_
	The nodes that were found to use other volumes.

# SEE ALSO

diskhb(8), diskhb.toml(5), ocf_diskhb_quorum(7), votequorum(5), corosync-quorumtool(8), sbd(8)

The pages whose names end in .md are in _/usr/share/doc/diskhb_.
