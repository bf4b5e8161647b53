ocf_diskhb_copy(7)

# NAME

ocf_diskhb_copy - runs the copying of a diskhb ring between two sites

# SYNOPSIS

*pcs resource create* diskhb-copy *ocf:diskhb:copy* [_PARAMETER_=_VALUE_...] *meta* requires=nothing *clone*

*crm configure primitive* diskhb-copy *ocf:diskhb:copy* [*params* _PARAMETER_=_VALUE_...] *meta*
requires=nothing *op monitor* interval=10s timeout=20s++
*crm configure clone* diskhb-copy-clone diskhb-copy

# DESCRIPTION

This agent runs diskhb-copyd(8) in place of its systemd unit. The unit is the better choice, unless Pacemaker must place
or monitor the copying. To use the agent, run *systemctl disable --now diskhb-copyd*, and create a clone on all nodes of
the ring.

Set the meta attribute *requires=nothing*, since a cluster without quorum may need the copies to regain it. If the
cluster has a _node-health-strategy_, also set *allow-unhealthy-nodes=true*.

Pacemaker restarts a daemon that has ended or does not answer. While a device is lost or refused, or the lag exceeds
*behind_max*, _diskhb-copy-ready_ is 0, and Pacemaker restarts nothing.

A stop of the resource ends this node's ring to the other site.

ocf_diskhb_ring(7) has the exit codes. A start also fails with 2 if no ring has *copy* = "builtin", and with 5 if the
user does not exist.

# PARAMETERS

A change of any parameter but _behind_max_ and _dampen_ restarts diskhb-copyd.

*config* (/etc/diskhb/diskhb.toml)
	The configuration.

*socket* (/run/diskhb/diskhb-copyd.sock)
	The control socket, which is *copy_socket* in the configuration.

*user* (diskhb)
	The user that the daemon runs as. It must be able to read the send volume, and to write to the target.

*behind_max* (10)
	The lag in seconds above which _diskhb-copy-ready_ is 0, 1 to 3600. The value 0 allows any lag.

*prefix* (diskhb-copy)
	The start of the attributes' names, as in ocf_diskhb_ring(7).

*dampen* (5s)
	How long a changed attribute waits for further changes, 0 to 3600s.

# ATTRIBUTES

*diskhb-copy-state*
	A state of diskhb-copyd(8), or _stopped_, or _maintenance_. With several rings, it is the worst state.

*diskhb-copy-ready*
	1 if all writes of this node are copied in time. Maintenance does not set it to 0.

*diskhb-copy-behind-ms*
	The rough age of the oldest block that is not copied yet.

# FILES

_/var/log/diskhb-copyd.log_
	The daemon's messages, on a node without a journal.

# SEE ALSO

diskhb-copyd(8), diskhb.toml(5), ocf_diskhb_ring(7), diskhb-alert(8), pcs(8), crm(8)
