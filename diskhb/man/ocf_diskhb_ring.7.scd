ocf_diskhb_ring(7)

# NAME

ocf_diskhb_ring - state of a diskhb ring as node attributes

# SYNOPSIS

*pcs resource create* diskhb-ring *ocf:diskhb:ring* [_PARAMETER_=_VALUE_...] *clone*

*crm configure primitive* diskhb-ring *ocf:diskhb:ring* [*params* _PARAMETER_=_VALUE_...] *op monitor*
interval=5s timeout=20s++
*crm configure clone* diskhb-ring-clone diskhb-ring

# DESCRIPTION

Monitors a Corosync link that runs over a shared volume (diskhbd(8)), and the network. While it runs,
diskhb-standby(8) sets node attributes that show whether this node reaches the others over the network and over the
volume. Location rules can use them to place resources, and an alert can report a broken spare link
before it is needed. Run it as a clone on all nodes.

The standby that *diskhb setup --standby* chooses needs this resource in the configuration, even a stopped one.
Start, stop and recovery do not affect diskhbd or the ring. While the cluster runs
on the ring alone, has no spare link, or a node reads later than *read_deadline_ms* of diskhb.toml(5) allows, the
monitor returns 190 (degraded): Pacemaker shows this, and restarts nothing. After the fault, diskhb-standby(8) clears that result
when Pacemaker is idle.

No action of the agent writes an attribute, and a stop always succeeds. A new attribute or result would interrupt Pacemaker, so both
wait until it is idle; only lost storage and red health do not. A monitor that you run by hand tells the present state. A node keeps its attributes in a standby, and loses them
after any other stop. During *diskhb drill*, the paths that it cuts count as working, so no attribute changes.

# PARAMETERS

Paths must be absolute. A change of _prefix_ restarts the agent. The other parameters take effect without a restart.

*interface* (all rings)
	The network interface of the ring to monitor, as in diskhb.toml(5): at most 15 letters, digits, dots, hyphens and
	underscores. Default: all rings of the node; one working ring is enough.

*prefix* (diskhb)
	The prefix of the node attributes' names: a letter, then letters, digits, hyphens and underscores; at most 32.

*dampen* (5s)
	How long a changed attribute waits for further changes before Pacemaker acts on it: 0 to 3600s.

*health* (false)
	Whether to also set _#health-PREFIX_: red if the node is isolated and has no quorum, otherwise yellow while the
	resource is degraded, otherwise green. The cluster property _node-health-strategy_ determines the consequences.
	Set the meta attribute *allow-unhealthy-nodes=true* on the clone. Without it, Pacemaker stops the agent on a node
	that its health bans; the attribute is then deleted, and all resources start and stop there in a loop.
	A change to false deletes the attribute.

*follow* (false)
	Does not turn the standby or the fencing off; the key *services* in diskhb.toml(5) does. *diskhb setup* sets this
	parameter, and reads it only when it adds that key: if you have set it to false, the key becomes "stay".

*socket* (/run/diskhb/diskhbd.sock)
	The control socket of diskhbd.

*config* (/etc/diskhb/diskhb.toml)
	The configuration that names the rings, if diskhbd does not answer.

# ATTRIBUTES

*diskhb-verdict*
	_ok_, _network-lost_, _storage-lost_, _isolated_, _maintenance_ or _unknown_; *diskhb verdict* prints the same with its reason.
	Maintenance does not set diskhb-storage or diskhb-spare to 0, and does not degrade the resource.

*diskhb-storage*
	1 if a ring works here: this node reads and writes the volume.

*diskhb-network*
	1 if this node has the network.

*diskhb-cut-off*
	1 if this node has lost its network, and another is better off; see _services.md_ of the documentation. Unset counts as 0.
	It has no _dampen_. The value 1 is set even while the agent is stopped, and at once if a rule names it.

*diskhb-on-ring*
	1 if this node reaches at least one node over the ring only.

*diskhb-spare*
	1 if all nodes on the network are also reached over the ring, so that it would carry the cluster.

*diskhb-peers*
	Number of nodes that are heard over the volume.

*diskhb-late*
	Number of these nodes that read this node's writes later than *read_deadline_ms* allows; 0 without that key.

*diskhb-latency-us*
	Latency of one write and one read of the volume, rounded up to 1, 2 or 5 times a power of ten. It changes only
	by two such steps or more, so it may be off by a factor of 2.5. 0 if it is not known.

# EXAMPLES

Keep a service away from a node that has lost its storage, while a better node is available:

	pcs constraint location database rule score=100000 diskhb-storage eq 1

pcs 0.12 prints a harmless deprecation warning for this form, which pcs 0.11 requires.

Publish the health of each node:

```
pcs resource meta diskhb-ring-clone allow-unhealthy-nodes=true
pcs resource update diskhb-ring health=true
```

or

```
crm resource meta diskhb-ring-clone set allow-unhealthy-nodes true
crm resource param diskhb-ring set health true
```

# SEE ALSO

ocf_diskhb_quorum(7), ocf_diskhb_copy(7), diskhb-standby(8), diskhb-alert(8), diskhb(8), diskhbd(8), attrd_updater(8), pcs(8), crm(8);
_/usr/share/doc/diskhb/pacemaker.md_ for the rules of the verdict and all exit codes
