diskhbd(8)

# NAME

diskhbd - carries a Corosync link over a shared volume

# SYNOPSIS

*diskhbd* [*--config* _FILE_] [*--check*]

*diskhbd* *--help* | *--version*

# DESCRIPTION

*diskhbd* gives Corosync a second link, the _ring_, through a block device that all nodes share, the _volume_. It
creates the network interface *dhb0*, writes the packets that Corosync sends there to the volume, and reads those of the
other nodes. Corosync uses the ring when the network fails.

diskhbd also watches the network. When that splits, diskhbd closes the ring, unless it is proven that a failover
would help no client; see _outages.md_.

The daemon runs on every node, and starts before Corosync. *diskhb setup* configures and starts it. It takes the nodes
and their addresses from corosync.conf(5), and all other settings from diskhb.toml(5).

A volume that is missing, fails or hangs stops only its ring, which starts again when the volume returns. Corosync can
keep running while you restart diskhbd.

# OPTIONS

*--config* _FILE_
	The configuration. Default: _/etc/diskhb/diskhb.toml_.

*--check*
	Checks the configuration, corosync.conf and the volumes, prints what the daemon would do, and exits. A missing
	volume is no error. As root, it also checks that the account diskhb may open the volumes, and that Corosync accepts
	its file.

*--help*, *--version*
	Print a summary of the options, or the version.

# CHANGES OF THE CONFIGURATION

diskhbd follows the nodes, timers and votes of the running Corosync by itself. So an edit of corosync.conf takes effect
when Corosync reloads the file. A change of Corosync's encryption needs a restart of diskhbd.

*systemctl reload diskhbd* applies *log_level*, *peer_addresses* and the keys of *[paths]*, and loses no packet. *relay*
and all other keys need a restart.

If corosync.conf is gone and Corosync does not run for about ten seconds, diskhbd stops.

# WHAT IT CHANGES ON THE HOST

Other software must leave the following alone. Configure the interfaces as unmanaged in NetworkManager or
systemd-networkd. The latter can still remove rules and routes, which diskhbd then restores. _daemons.md_ explains each
table and rule.

*dhb0*
	The ring's interface. It stays when diskhbd ends, and *ip link delete dhb0* removes it. The firewall must pass UDP
	on it, at port 5405 plus the number of the link.

*dhb0r*, *dhb0n*
	The interfaces for other traffic between the nodes, and for the relay. They disappear with diskhbd.

Routes and rules
	Those of diskhbd have the protocol numbers 216 and 217. Do not give your own rules a priority from 1 to 25.

nftables
	diskhbd makes the tables _inet diskhb_tap_, _inet diskhb_peers_ and _inet diskhb_avoid_.

If the log says that the kernel does not answer netlink, a network driver hangs. The ring goes on working. Do not
restart diskhbd then, because it cannot start until the kernel answers.

# PEERS

With *peers* in diskhb.toml(5), the ring also carries other traffic between the nodes while their network is down, such
as that of DLM and DRBD. diskhbd probes the other nodes on UDP port 5404 to learn when that is needed.

If the writes of DRBD or a cluster file system wait for the ring, a kernel that is short of memory can stall diskhbd.
diskhbd prevents this by CAP_SYS_RESOURCE, which the unit grants, and which diskhbd gives up after its start.

# COPY COMMAND

A ring between two sites can leave the copying of its volume to a program of yours; see *copy* in diskhb.toml(5).
diskhbd runs that program after it has written to the volume, never twice at once. The program runs without a shell, as
the user of diskhbd. Keep it on a local file system, since a start from a file system that hangs would block diskhbd.

The program must exit with 0. After a failure, diskhbd tries again at growing intervals of up to ten seconds.
*diskhb status -v* then shows the exit status and the last line of standard error. The program gets these variables:

*DISKHB_SEND_VOLUME*
	The volume to copy.

*DISKHB_SLOT*
	This node's slot on that volume, counted from 0. The program must copy at least the table block and the log of this
	slot. The variable is not set until diskhbd has found the volume. Do not compute the slot from the node id.

*DISKHB_RING*, *DISKHB_LINK*
	The ring's interface, and its link in corosync.conf.

*DISKHB_CLUSTER*, *DISKHB_NODE*, *DISKHB_NODE_NAME*
	The cluster's name, this node's id, and its name.

*DISKHB_REASON*
	_start_ if diskhbd has just found the volume, _flush_ after new writes, or _request_ after *diskhb copy now*.

*DISKHB_RUN*, *DISKHB_FLUSHES*
	The number of the run, and the number of writes that it covers.

# CONTROL SOCKET

*diskhb* asks the daemon through a Unix socket, which root and the group diskhb may use. Each request and each reply is
one line of JSON. _daemons.md_ lists the requests, but scripts should prefer the option *--json* of diskhb(8).

# SIGNALS

*SIGTERM*, *SIGINT*
	diskhbd tells the other nodes that it stops, and ends within two seconds. If a volume hangs, the process may remain
	as a zombie until the device answers.

*SIGHUP*
	diskhbd reads both files again, and logs the changes that need a restart. If a file is wrong, nothing changes. While
	_/etc/diskhb/maintenance_ exists, diskhbd closes its volumes instead.

# EXIT STATUS

[[ *0*
:< A signal has ended the daemon, or *--check* has found no error.
|  *1*
:  Another error has occurred; see the message.
|  *2*
:  The command line is wrong.
|  *3*
:  diskhb.toml or corosync.conf is wrong, and systemd does not restart the daemon. *--check* also gives this code for a
   node without a slot, or an unsuitable receive volume.
|  *7*
:  The interface or the control socket is in use.
|  *9*
:  A permission is missing. Run the daemon as root, or with CAP_NET_ADMIN.

For a volume that cannot be used, *--check* exits with 4, 5, 6 or 9, as listed in diskhb(8).

# FILES

_/etc/diskhb/diskhb.toml_, _/etc/diskhb/key_, _/etc/corosync/corosync.conf_
	The configuration, and the keys of sealed volumes.

_/run/diskhb/diskhbd.sock_
	The control socket.

_/run/diskhb/diskhbd.network_, _/run/diskhb/diskhbd.subnets_
	What diskhbd has learnt about the network, for the other programs and for its next start.

_/var/lib/diskhb/decisions/_
	The latest decisions with their inputs, for *diskhb report*. It keeps ten files of each kind, which you may delete.

_/var/lib/diskhb/manager_
	Exists once diskhbd has seen Pacemaker or Proxmox VE. A missing *services* then means "close" from the boot on.

_/var/lib/diskhb/sealed-link-N_
	Exists once the ring on link N has had a sealed volume. The daemons then refuse an unsealed one; see *[seal]* in
	diskhb.toml(5).

# SEE ALSO

diskhb(8), diskhb.toml(5), corosync.conf(5), corosync-cfgtool(8)

The pages whose names end in .md are in _/usr/share/doc/diskhb_.
