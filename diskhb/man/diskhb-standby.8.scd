diskhb-standby(8)

# NAME

diskhb-standby - write diskhb's node attributes, and move services off a node without network

# SYNOPSIS

*systemctl status diskhb-standby*

*/usr/libexec/diskhb/diskhb-standby* [*--help*] [*--version*]

# DESCRIPTION

The unit diskhb-standby.service does diskhb's work in Pacemaker. It starts and stops with Pacemaker, so you need not
enable it. Despite its name, it puts a node into standby only if you have chosen that.

The unit writes the node attributes of diskhb's resource agents. It also reports every fencing, whoever has asked for
it, to the journal and to *diskhb history*.

While the cluster has a resource ocf_diskhb_ring(7), the unit also cleans up after an outage:

- A failed start bans a resource from its node. So the unit runs *crm_resource --cleanup* for each start that has failed
  during the outage. Without STONITH, it cleans up failed stops too. Older failures stay.
- It clears the degraded results of diskhb's agents.
- It deletes a virtual IP that Pacemaker has given up, but that IPaddr2 has left on an interface that is down.

# THE STANDBY

After *diskhb setup --standby*, the unit puts a node that has lost its network into a transient standby. The standby
ends when the network is steady again. If a service runs nowhere, it ends as soon as the network is back.

If the node still has resources after *stop_deadline_s* of diskhb.toml(5), the unit on another node has it fenced. It
does so only if a node that is not worse off can take over, and nothing is in maintenance. A standby that you have set
yourself has no deadline.

The fencing obeys _stonith-enabled_, _stonith-action_, _stonith-timeout_ and _stonith-max-attempts_, also under their
newer _fencing-_ names. It skips all fencing delays, because the other node does not fence back. In Pacemaker's history,
the name of the client contains ".diskhb.".

During the fencing, the unit sets the cluster property _transition-delay_ to 400ms, so that Pacemaker does not fence the
node twice. If you have set that property, your value counts.

To turn the standby off, run *diskhb setup --no-standby --apply*, and the ring closes instead. To end a standby and
cancel its deadline during an outage, set *services* = "stay" on all nodes, and reload diskhbd. A stop of the resource
diskhb-ring does not turn the standby off, and a stop of the unit leaves it to the other nodes.

# SIGNALS

*SIGHUP*
	The unit reads *log_level* of diskhb.toml(5) again. At the level "debug", it logs why each node is in standby or is
	fenced, or why not.

# EXIT STATUS

The program exits with 0 if an upgrade has replaced it, 1 after an error, 2 for a wrong command line, and 9 if it does
not run as root. systemd starts it again.

# FILES

_/run/diskhb-standby/memory_, _/run/diskhb-standby/episodes_
	The deadlines and the recent standbys and fencings, which outlast a restart of the unit.

_/run/diskhb-standby/RESOURCE.result_
	The reason why that resource is degraded, for its monitor.

_/run/resource-agents/diskhb-AGENT-RESOURCE.state_
	Exists while that resource is started.

# SEE ALSO

diskhbd(8), diskhb.toml(5), ocf_diskhb_ring(7), stonith_admin(8), crm_resource(8)

_/usr/share/doc/diskhb/pacemaker.md_ explains the standby, and _daemons.md_ how the unit works inside.
