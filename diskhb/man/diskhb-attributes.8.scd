diskhb-attributes(8)

# NAME

diskhb-attributes - write diskhb's node attributes, and clean up after an outage

# SYNOPSIS

*systemctl status diskhb-attributes*

*/usr/libexec/diskhb/diskhb-attributes* [*--help*] [*--version*]

# DESCRIPTION

The unit diskhb-attributes.service does diskhb's work in Pacemaker. It starts and stops with Pacemaker, so you need not
enable it.

The unit writes the node attributes of diskhb's resource agents. It also reports every fencing, whoever has asked for
it, to the journal and to *diskhb history*. And it tells diskhbd(8) whether Pacemaker needs quorum.

While the cluster has a resource ocf_diskhb_ring(7), the unit also cleans up after an outage:

- A failed start bans a resource from its node. So the unit runs *crm_resource --cleanup* for each start that has failed
  during the outage. Without STONITH, it cleans up failed stops too. Older failures stay.
- It deletes a virtual IP that Pacemaker has given up, but that IPaddr2 has left on an interface that is down.

# PRIVILEGES

The unit runs as root, because Pacemaker lets only root and its own account change the CIB and the node attributes. That
account would be no safer: whoever may write the CIB can have Pacemaker run any program as root.

It has two capabilities. CAP_DAC_OVERRIDE opens the sockets and the shared memory of Pacemaker and diskhbd, which belong
to their accounts. CAP_NET_ADMIN deletes the virtual IP. The unit opens no IP socket and no volume.

To do without it, run *systemctl mask --now diskhb-attributes*. The node then has no attributes and no cleanup, and
its history lacks the fencings and the stopped resources. The ring also closes in some splits in which no partition
has quorum, where it would have stayed open.

# SIGNALS

*SIGHUP*
	The unit reads *log_level* of diskhb.toml(5) again.

# EXIT STATUS

The program exits with 0 if an upgrade has replaced it, 1 after an error, 2 for a wrong command line, and 9 if it does
not run as root. systemd starts it again.

# FILES

_/run/diskhb-attributes/memory_, _/run/diskhb-attributes/episodes_
	The last outage and the recent fencings, which outlast a restart of the unit.

_/run/diskhb-attributes/needs-quorum_
	Exists unless *no-quorum-policy* is *ignore*. Only then does a lack of quorum keep the ring open.

_/run/resource-agents/diskhb-AGENT-RESOURCE.state_
	Exists while that resource is started.

# SEE ALSO

diskhbd(8), diskhb.toml(5), ocf_diskhb_ring(7), stonith_admin(8), crm_resource(8)

_/usr/share/doc/diskhb/daemons.md_ explains how the unit works inside.
