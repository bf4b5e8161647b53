ocf_diskhb_quorum(7)

# NAME

ocf_diskhb_quorum - state of a diskhb quorum disk as node attributes

# SYNOPSIS

*pcs resource create* diskhb-quorum *ocf:diskhb:quorum* [_PARAMETER_=_VALUE_...] *clone*

*crm configure primitive* diskhb-quorum *ocf:diskhb:quorum* [*params* _PARAMETER_=_VALUE_...] *op monitor*
interval=10s timeout=20s++
*crm configure clone* diskhb-quorum-clone diskhb-quorum

# DESCRIPTION

This agent shows Pacemaker the state of the quorum disk. *diskhb setup --quorum*=_MODE_ creates it as a clone on all nodes. It
only reports, so its start and stop do not affect diskhb-quorumd(8).

A lost volume, or a daemon that does not answer, shows in the attributes, and not as a failed action.
ocf_diskhb_ring(7) has the exit codes, and says when the attributes are written.

If the cluster has a _node-health-strategy_, set the meta attribute *allow-unhealthy-nodes=true* on the clone, so that
an unhealthy node keeps its attributes.

# PARAMETERS

*prefix* (diskhb-quorum)
	The start of the attributes' names, as in ocf_diskhb_ring(7).

*dampen* (5s)
	How long a changed attribute waits for further changes, 0 to 3600s.

*socket* (/run/diskhb/diskhb-quorumd.sock)
	The control socket of diskhb-quorumd.

# ATTRIBUTES

*diskhb-quorum-state*
	_starting_, _running_, _stopped_, _maintenance_, or _unreachable_ if the daemon does not answer.

*diskhb-quorum-vote*
	The disk's vote for this node: _yes_, _no_ or _undecided_.

*diskhb-quorum-ready*
	1 if this node's writes reach a majority of the volumes in time. Maintenance does not set it to 0.

*diskhb-quorum-holder*
	The id of the node that renews the vote for its partition, or 0 if none does.

*diskhb-quorum-volumes*
	The number of quorum volumes that work on this node.

*diskhb-quorum-nodes*
	The number of nodes whose daemon is seen, including this one.

# SEE ALSO

diskhb-quorumd(8), ocf_diskhb_ring(7), diskhb-alert(8), pcs(8), crm(8)
