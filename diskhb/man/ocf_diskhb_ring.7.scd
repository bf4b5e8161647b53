ocf_diskhb_ring(7)

# NAME

ocf_diskhb_ring - state of a diskhb ring as node attributes

# SYNOPSIS

*pcs resource create* diskhb-ring *ocf:diskhb:ring* [_PARAMETER_=_VALUE_...] *clone*

*crm configure primitive* diskhb-ring *ocf:diskhb:ring* [*params* _PARAMETER_=_VALUE_...] *op monitor*
interval=5s timeout=20s++
*crm configure clone* diskhb-ring-clone diskhb-ring

# DESCRIPTION

This agent shows Pacemaker whether a node reaches the others over the network, and over the _ring_, Corosync's link
through a shared volume. *diskhb setup* creates it as a clone on all nodes. It only reports, so its start and stop do
not affect the ring.

A fault of the network or of the ring shows in the attributes, and not as a failed action. Pacemaker's recurring monitor
checks only that the resource is started and diskhb is installed. A start and a probe also ask diskhb.

The set-up gives the start and the monitor *on-fail=restart*, so that no _on-fail_ in _op_defaults_ fences or empties a node
for an agent that only reports. Do the same if you create the resource yourself.

# PARAMETERS

Paths must be absolute. A change of _prefix_ restarts the agent. Make that change only while diskhb-attributes(8) runs, or
the old attributes stay.

*interface* (all rings)
	The network interface of the ring to monitor. By default, one working ring is enough.

*prefix* (diskhb)
	The start of the attributes' names. It begins with a letter, and has up to 32 letters, digits, hyphens and
	underscores.

*dampen* (5s)
	How long a changed attribute waits for further changes, 0 to 3600s.

*health* (false)
	Whether to set _#health-PREFIX_, on which _node-health-strategy_ acts. It is red on an isolated node without quorum,
	yellow while the cluster runs on the ring alone, has no spare link, or has a node that reads late, and otherwise green.
	First set the meta attribute *allow-unhealthy-nodes=true* on the clone, or all resources start and stop in a loop on an
	unhealthy node. Pacemaker stops all resources on a red node, whatever _no-quorum-policy_ says. Do not use the
	strategy _only-green_, because a lost volume makes all nodes yellow.

*follow* (false)
	Has no effect. The key *services* of diskhb.toml(5) decides whether services leave a node without network.

*socket* (/run/diskhb/diskhbd.sock)
	The control socket of diskhbd.

*config* (/etc/diskhb/diskhb.toml)
	The configuration that names the rings, if diskhbd does not answer.

# ATTRIBUTES

diskhb-attributes(8) writes these while the resource is started. A change would interrupt Pacemaker, so most changes wait
until Pacemaker is idle, and no node awaits its fencing.
A node that has just started has no attributes yet, and a drill changes none.

If the values cannot be read for 30 s, as when diskhbd is down and diskhb.toml has an error, that unit deletes all but
_diskhb-cut-off_ until they can. Its journal has the reason.

*diskhb-verdict*
	The state of this node in one word: _ok_, _network-lost_, _storage-lost_, _isolated_ if it has lost both,
	_maintenance_, or _unknown_ if diskhbd hangs. The network counts as lost if the node reaches more than half of the
	others only over the volume. _/usr/share/doc/diskhb/reporting.md_ has the exact rules.

*diskhb-storage*
	1 if this node reads and writes the volume. Maintenance does not set it to 0.

*diskhb-network*
	1 if this node has the network.

*diskhb-cut-off*
	1 if this node has lost its network, and another node is better off. Unset counts as 0. It has no _dampen_, and the
	value 1 is set even while the agent is stopped.

*diskhb-on-ring*
	1 if this node reaches some node only over the ring.

*diskhb-spare*
	1 if the ring would carry the cluster. Maintenance does not set it to 0.

*diskhb-peers*
	The number of nodes that are heard over the volume.

*diskhb-late*
	The number of nodes that read later than *read_deadline_ms* of diskhb.toml(5) allows.

*diskhb-latency-us*
	The rough latency of one write and one read of the volume, or 0 if it is not known.

# EXIT STATUS

[[ *0*
:< The resource is started.
|  *1*
:  Corosync does not answer, or a started resource fails a probe.
|  *2*
:  This node has no such ring, or its configuration cannot be read.
|  *4*
:  The agent may not use the control socket.
|  *5*
:  The package diskhb is missing.
|  *6*
:  A parameter is out of its range.
|  *7*
:  The resource is not started.

# EXAMPLES

Prefer the nodes that have their storage:

```
pcs constraint location database rule score=100000 diskhb-storage eq 1
```

Publish the health of each node:

```
pcs resource meta diskhb-ring-clone allow-unhealthy-nodes=true
pcs resource update diskhb-ring health=true
```

# SEE ALSO

diskhb(8), diskhb-attributes(8), diskhb-alert(8), ocf_diskhb_quorum(7), ocf_diskhb_copy(7), pcs(8), crm(8)
