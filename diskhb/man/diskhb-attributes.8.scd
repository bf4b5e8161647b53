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
it, to the journal and to *diskhb history*. And it tells diskhbd(8) whether Pacemaker needs quorum, and which resources
fail without a carrier.

The cleanup and the drop-in need a resource ocf_diskhb_ring(7) in the cluster, and a diskhbd that answers.

# THE CLEANUP

While the ring carries a node that lacks its network, resources can fail there, and stay banned. The unit cleans up such
failures when the network is back, and *diskhb history* names each cleanup.

- A failure counts from 2 s before the ring began to carry this node until 10 s after the network returned. None counts
  once the ring has closed. Older fail counts stay.
- Failed monitors and probes count too, but failed stops only without STONITH.
- The unit leaves an operation alone that has an _on-fail_ other than _restart_, be it its own or from _op_defaults_.
- It first asks crm_simulate(8). If the cleanup would stop, demote or move a resource, the failure stays, and is judged
  again when the CIB changes.

While such a failure bans a resource, *diskhb status* is _degraded_, and names the command that ends the ban.

The unit also deletes a virtual IP that Pacemaker has given up, but that IPaddr2 has left on an interface that is down.

# AGENTS THAT WATCH THE CARRIER

An agent with the parameter _check_link_status_, such as IPaddr2 from resource-agents 4.17 on, fails without a carrier. The
unit learns that from the agent's metadata and the resource's parameters, and changes neither. While the cluster has such a
resource, a lost carrier closes the ring, and the relay keeps no service.

*check_link_status=false* ends that. Its price is that a lost carrier moves no service while Corosync has another network link.

# THE DROP-IN FOR NETWORKMANAGER

NetworkManager removes all addresses of a NIC 6 s after it has lost its carrier, so services would fail while the switch
reboots. The unit sets _ignore-carrier=yes_ for a NIC while all of this holds:

- The NIC carries all of Corosync's network links. Otherwise only the loss of the virtual IP moves its service.
- No other NIC could take its routes over.
- It has no address from DHCP, and your own files have no _ignore-carrier=no_ for it.
- No agent watches the carrier.
- STONITH is on. Or the cluster has more than two nodes, _no-quorum-policy_ is neither _ignore_ nor _freeze_, and no
  service has _requires=nothing_. Otherwise only the loss of the virtual IP ends the service of a node that is cut off.

The drop-in follows a change within seconds. It goes when the unit stops or dies, or when diskhbd has not answered for 10 s.
Each change reloads the whole configuration of NetworkManager, so an edit that you have prepared takes effect then.

A NIC that has no carrier never gains the setting, since its addresses may be gone. So a restart of the unit while the
switch is down closes the ring. Nor does such a NIC lose the setting for a change of the last condition.

If the other nodes go on without this one, or the unit withdraws the drop-in, it deletes the virtual IPs of a NIC that
still has no carrier, as NetworkManager would have. It cannot do that if it has stopped or restarted meanwhile.

# PRIVILEGES

The unit runs as root, because Pacemaker lets only root and its own account change the CIB and the node attributes. That
account would be no safer: whoever may write the CIB can have Pacemaker run any program as root.

It has two capabilities. CAP_DAC_OVERRIDE opens the sockets and the shared memory of Pacemaker and diskhbd, which belong
to their accounts. CAP_NET_ADMIN deletes the virtual IP. The unit opens no IP socket and no volume.

To do without it, run *systemctl mask --now diskhb-attributes*. The node then has no attributes, no cleanup and no drop-in,
and its history lacks the fencings and the stopped resources. The ring also closes in some splits in which no partition
has quorum. And once Pacemaker has run for a minute without the unit, diskhbd assumes that an agent watches the carrier.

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
	Exists unless *no-quorum-policy* is *ignore*, or a service has *requires=nothing*. Only then does a lack of quorum keep
	the ring open.

_/run/diskhb-attributes/carrier-watchers_
	The resources that fail without a carrier.

_/run/diskhb-attributes/kept-addresses_
	The NICs for which NetworkManager has loaded the drop-in.

_/run/diskhb-attributes/bans_
	The bans that the cleanup has left.

_/run/diskhb-attributes/simulation/_
	The input of crm_simulate while it runs. Only root may read it, since it has the whole CIB.

_/run/NetworkManager/conf.d/99-diskhb.conf_
	The drop-in.

_/run/resource-agents/diskhb-AGENT-RESOURCE.state_
	Exists while that resource is started.

# SEE ALSO

diskhbd(8), diskhb.toml(5), ocf_diskhb_ring(7), stonith_admin(8), crm_resource(8), NetworkManager.conf(5)

_/usr/share/doc/diskhb/daemons.md_ explains how the unit works inside.
