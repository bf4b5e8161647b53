ocf_diskhb_copy(7)

# NAME

ocf_diskhb_copy - runs the replication of a two-site diskhb ring

# SYNOPSIS

*pcs resource create* diskhb-copy *ocf:diskhb:copy* [_PARAMETER_=_VALUE_...] *meta* requires=nothing *clone*

*crm configure primitive* diskhb-copy *ocf:diskhb:copy* [*params* _PARAMETER_=_VALUE_...] *meta*
requires=nothing *op monitor* interval=10s timeout=20s++
*crm configure clone* diskhb-copy-clone diskhb-copy

# DESCRIPTION

Runs and monitors diskhb-copyd(8), which replicates this node's writes to the other site, on the nodes of
a two-site ring with *copy* = "builtin". Each node replicates its own writes, so run the resource as a
clone on all of these nodes, or place it on those that need it.

If diskhb-copyd has ended or does not answer, Pacemaker restarts it. While a device is lost, the target is refused, or
the lag exceeds *behind_max*, the monitor returns 190 (degraded): Pacemaker shows this, and restarts
nothing. Replication resumes by itself, and diskhb-standby(8) then clears that result.

A start does nothing if this resource already runs diskhb-copyd. If the systemd unit runs it, the start fails
with a message: use only one of the two (*systemctl disable --now diskhb-copyd*). It also fails if no ring has
*copy* = "builtin" here (2), or if the user does not exist (5). It waits 5 s for a device that hangs, and then succeeds; the
resource is degraded until the device answers.

A standby of diskhb's stops the resource, but diskhb-copyd and the attributes go on; nothing restarts it during that time.
Any other stop ends diskhb-copyd, and with it this node's ring to the other site. If the device of the other site does not answer, the
ended process may remain in the kernel until it does. The stop succeeds nevertheless, because a failed stop
would have the node fenced, and the next start fails until the device has answered; if only writes are left, it waits instead
(_waiting_for_target_).

Without *requires=nothing* a cluster that has lost its quorum may be unable to start the replication that it needs to
regain it. The unit diskhb-copyd.service does not have this dependency; it is the better choice unless Pacemaker must
place or monitor the replication.

If the cluster has a _node-health-strategy_, set the meta attribute *allow-unhealthy-nodes=true* on the clone. Otherwise
Pacemaker stops the replication on an unhealthy node, and with it the ring to the other site.

# PARAMETERS

Paths must be absolute. _behind_max_ and _dampen_ take effect without a restart. A change of another parameter restarts diskhb-copyd.

*config* (/etc/diskhb/diskhb.toml)
	The configuration, see diskhb.toml(5).

*socket* (/run/diskhb/diskhb-copyd.sock)
	The control socket of diskhb-copyd: *copy_socket* of the configuration.

*user* (diskhb)
	The user that diskhb-copyd runs as, without capabilities; preferably the user of diskhbd, which sends it
	requests. It must be able to read the send volume and to write to the target.

*behind_max* (10)
	Maximum replication lag in seconds before the resource is degraded: 1 to 3600; 0: any lag.

*prefix* (diskhb-copy)
	The prefix of the node attributes' names: a letter, then letters, digits, hyphens and underscores; at most 32.

*dampen* (5s)
	How long a changed attribute waits for further changes before Pacemaker acts on it: 0 to 3600s.

# ATTRIBUTES

diskhb-standby(8) sets them while the resource is started.

*diskhb-copy-state*
	_copying_, _proving_, _waiting_for_target_, _waiting_for_source_, _stopped_ or _refused_, see diskhb-copyd(8);
	with several rings the worst state. After *diskhb maintenance on* it is _maintenance_, which does not set
	diskhb-copy-ready to 0, and does not degrade the resource.

*diskhb-copy-ready*
	1 if all writes of this node are replicated in time.

*diskhb-copy-behind-ms*
	The age of the oldest block that is not copied yet, rounded up to 1, 2 or 5 times a power of ten.

# FILES

_/var/log/diskhb-copyd.log_
	Messages of diskhb-copyd on a node without a journal.

# SEE ALSO

diskhb-copyd(8), diskhb(8), ocf_diskhb_ring(7), diskhb-alert(8), diskhb.toml(5), pcs(8), crm(8);
_/usr/share/doc/diskhb/pacemaker.md_ for all exit codes
