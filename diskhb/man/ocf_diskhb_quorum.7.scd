ocf_diskhb_quorum(7)

# NAME

ocf_diskhb_quorum - state of a diskhb quorum device as node attributes

# SYNOPSIS

*pcs resource create* diskhb-quorum *ocf:diskhb:quorum* [_PARAMETER_=_VALUE_...] *clone*

*crm configure primitive* diskhb-quorum *ocf:diskhb:quorum* [*params* _PARAMETER_=_VALUE_...] *op monitor*
interval=10s timeout=20s++
*crm configure clone* diskhb-quorum-clone diskhb-quorum

# DESCRIPTION

Monitors the quorum device on shared volumes (diskhb-quorumd(8)). While it runs, diskhb-standby(8) sets node
attributes that show whether the device votes for this node, whether its blocks reach the volumes, and which node holds
the grant. Run it as a clone on all nodes.

It only monitors: start, stop and recovery do not affect diskhb-quorumd. While a volume is lost or the
daemon does not answer, the monitor returns 190 (degraded): Pacemaker shows this, and restarts nothing. After the
fault, diskhb-standby(8) clears that result.

If the cluster has a _node-health-strategy_, set the meta attribute *allow-unhealthy-nodes=true* on the clone, so that
an unhealthy node keeps its attributes.

# PARAMETERS

Paths must be absolute. A change of _prefix_ restarts the agent. The other parameters take effect without a restart.

*prefix* (diskhb-quorum)
	The prefix of the node attributes' names: a letter, then letters, digits, hyphens and underscores; at most 32.

*dampen* (5s)
	How long a changed attribute waits for further changes before Pacemaker acts on it: 0 to 3600s.

*socket* (/run/diskhb/diskhb-quorumd.sock)
	The control socket of diskhb-quorumd.

# ATTRIBUTES

*diskhb-quorum-state*
	_starting_, _running_, _stopped_, _maintenance_, or _unreachable_ if the daemon does not answer. Maintenance does not
	set diskhb-quorum-ready to 0, and does not degrade the resource.

*diskhb-quorum-vote*
	_yes_, _no_ or _undecided_: the vote of the device for this node.

*diskhb-quorum-ready*
	1 if the blocks of this node reach a majority of the volumes in time.

*diskhb-quorum-holder*
	Id of the node that holds the grant; 0 if no node does.

*diskhb-quorum-volumes*
	Number of quorum volumes that work on this node.

*diskhb-quorum-nodes*
	Number of nodes whose quorum daemon is seen, including this one.

# SEE ALSO

ocf_diskhb_ring(7), diskhb-alert(8), diskhb(8), attrd_updater(8), pcs(8), crm(8);
_/usr/share/doc/diskhb/pacemaker.md_ for all exit codes
