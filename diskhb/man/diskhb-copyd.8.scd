diskhb-copyd(8)

# NAME

diskhb-copyd - replicates this node's writes on a diskhb volume to the other site

# SYNOPSIS

*diskhb-copyd* [--config _FILE_] [--check]

# DESCRIPTION

For each *[[ring]]* with *copy* = "builtin" in diskhb.toml(5), *diskhb-copyd* replicates this node's slot of
the *send_volume* to the *copy_target*: any block device or file, such as an iSCSI disk or an
nbdfuse(1) mount of the other site's array. The nodes there read it as their receive volume. Each node
runs its own diskhb-copyd. If it fails, diskhbd(8) continues, and Corosync uses its other links.

diskhb-copyd copies only new blocks, and writes the table block that announces them after all of them are
stored. It can be stopped, killed and started at any time; while it does not run, the other site does not hear
this node over the ring. A device that is lost or missing is opened when it is available.

The blocks of a sealed volume are copied as they are. diskhb-copyd needs _/etc/diskhb/key_ to find the end of the log; the target's
storage needs no key.

Format a target once, with *diskhb format TARGET --copy-of SEND_VOLUME*. diskhb-copyd refuses a target that is not a
replica of the send volume (another uuid or geometry), or that is the send volume itself, and does not write to it.
While it runs, diskhb-copyd reads the superblock of the target again: before the first
write after a pause, at least once a second, and after at most 16 MiB. If the superblock is damaged, or is that of another
volume, no further write starts; the target is opened again, and refused until it is the right one.

# OPTIONS

*--config* _FILE_
	Configuration file, see diskhb.toml(5). Default: _/etc/diskhb/diskhb.toml_.

*--check*
	Checks the configuration and the superblocks of sources and targets, prints what the daemon would do, and
	exits. Writes nothing. Exit codes: 3 for a target that would be refused, or if there is no ring to replicate; 4 for a
	source that cannot be read, or a read-only target; 5 for a device that is not a diskhb volume, or lacks a required seal; 6 for a volume of another
	cluster; 9 for a missing or wrong key. A missing device is not an error.

*--help*, *--version*
	Print a summary of the options, or the version.

# SIGNALS

*SIGTERM*, *SIGINT*
	Copies the remaining new blocks, including the farewell block of a stopped diskhbd, and ends within two seconds.

*SIGHUP*
	Takes *log_level* from diskhb.toml(5). All other keys need a restart.

# START

If the name or address of this node is not available yet, or ring addresses do not resolve yet, diskhb-copyd waits, as
diskhbd(8) does. After an error in a file it ends with exit code 3, and stays down until it is started manually.

# CONTROL SOCKET

_/run/diskhb/diskhb-copyd.sock_, or *copy_socket* of *[control]*, with the same protocol as that of diskhbd(8).

*{"verb":"status"}*
	For each ring: source, target, *state* (waiting_for_source, waiting_for_target, proving, copying,
	refused), *error* and *io_errno* (the error number of the device, as in errno(3)), incarnation and beat of the target's
	block and the time at which it was written, the age of the oldest block that is not copied yet (*behind_ms*), the
	replication lag by the writer's clock (*lag_us_p50*, _p99_, _most_), and counters.

*{"verb":"copy","ring":"dhb0","wait":true,"timeout_ms":10000}*
	Reads the send volume at once; without *ring*, for all rings. With *wait*, the reply is sent
	when all blocks that were there are on the target.

*{"verb":"version"}*
	*{"ok":true,"version":"..."}*

A target is *proving* until it is certain that it is not the send volume under another name. If both contain
the same block, this is decided when the node writes its next block.

# COUNTERS

*laps* counts how often the node overwrote its log before it was copied: the target, or
*copy_rate_mib_s*, is too slow for the traffic. *torn_reads* are normal: a block was read during a
write, and is read again. *restarts* counts how often replication restarted after a device
failure.

# EXIT STATUS

As diskhbd(8); also 3 if no ring has *copy* = "builtin".

# FILES

_/etc/diskhb/diskhb.toml_, _/etc/diskhb/key_, _/etc/corosync/corosync.conf_, _/run/diskhb/diskhb-copyd.sock_

# SEE ALSO

diskhb.toml(5), diskhbd(8), diskhb(8)
