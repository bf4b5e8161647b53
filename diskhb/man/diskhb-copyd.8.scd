diskhb-copyd(8)

# NAME

diskhb-copyd - copies this node's writes on a diskhb volume to the other site

# SYNOPSIS

*diskhb-copyd* [*--config* _FILE_] [*--check*]

*diskhb-copyd* *--help* | *--version*

# DESCRIPTION

If two sites share no disk, each reads a copy of the other's volume. *diskhb-copyd* keeps that copy current, for each
ring with *copy* = "builtin" in diskhb.toml(5). It runs on every node, and copies that node's writes from the
*send_volume* to the *copy_target*.

The target can be any block device or file, such as an iSCSI disk of the other site's array. Format it once with
*diskhb format TARGET --copy-of SEND_VOLUME*. The daemon refuses any other target. A sealed volume stays sealed, so the
target's storage needs no key.

You can stop or kill the daemon at any time. While it does not run, the other site does not hear this node over the
ring.

# OPTIONS

*--config* _FILE_
	The configuration. Default: _/etc/diskhb/diskhb.toml_.

*--check*
	Checks the configuration and the volumes, prints what the daemon would do, and exits. A missing device is no error.

*--help*, *--version*
	Print a summary of the options, or the version.

# STATES

*diskhb copy status* shows one of these states for each ring.

_copying_
	The daemon works.

_waiting_for_source_, _waiting_for_target_
	That device is missing or has failed. The daemon goes on when it returns.

_proving_
	The daemon is making sure that the target is not the send volume under another name. That can take until the node's
	next write.

_refused_
	The target is not a copy of the send volume, so the daemon does not write to it.

If the counter _laps_ grows, the target or *copy_rate_mib_s* is too slow for the traffic. _torn_reads_ are normal.
_restarts_ counts the recoveries from a failed device.

# SIGNALS

*SIGTERM*, *SIGINT*
	The daemon copies what remains, and ends within two seconds.

*SIGHUP*
	The daemon reads *log_level* again. All other keys need a restart.

# EXIT STATUS

The codes are those of diskhbd(8). Code 3 also means that no ring has *copy* = "builtin", or that *--check* would refuse
a target.

# FILES

_/etc/diskhb/diskhb.toml_, _/etc/diskhb/key_, _/etc/corosync/corosync.conf_
	The configuration, and the keys of sealed volumes.

_/run/diskhb/diskhb-copyd.sock_
	The control socket. _daemons.md_ lists its requests.

# SEE ALSO

diskhb(8), diskhbd(8), diskhb.toml(5), ocf_diskhb_copy(7), _/usr/share/doc/diskhb/two-sites.md_
