diskhb-standby(8)

# NAME

diskhb-standby - write diskhb's node attributes, and move services off a node without network

# SYNOPSIS

*systemctl status diskhb-standby*

*/usr/libexec/diskhb/diskhb-standby* [*--help*] [*--version*]

# DESCRIPTION

The unit diskhb-standby.service starts and stops with Pacemaker, and need not be enabled. It follows the CIB, and writes the node
attributes of diskhb's resource agents while Pacemaker is idle. While the cluster has a resource ocf_diskhb_ring(7), it also

- deletes a managed virtual IP that has neither a carrier nor a route, once Pacemaker has given it up: IPaddr2 without _nic_ would leave it on an interface that is down;
- cleans up what has failed during an outage, and clears the degraded results of diskhb's agents.

After *diskhb setup --standby*, it asks diskhbd(8) which nodes are cut off, and

- puts such a node into a transient standby with the value _Y_, and ends that when the network is steady again, or as soon as it is back if a managed service that should run runs nowhere;
- asks for the STONITH of that node if it is not empty after *stop_deadline_s*;
- ends a diskhb-copyd that has outlasted this standby, if Pacemaker has not started its resource 30 s later.

_services.md_ of the documentation has the rule.

On every node, the unit reports each standby of diskhb and each fencing, whoever has asked for it: to the journal with a MESSAGE_ID, and to diskhbd(8), from
which *diskhb history*, the hook and the metrics have it. It reads the history of Pacemaker's fencer at its start, and whenever the fencer announces a change.
A fenced node learns of its fencing from the others if its Pacemaker starts within an hour, and logs that without an id.

# NODE ATTRIBUTES

The unit asks diskhb(8) for the values of each started agent at the interval of its monitor, and at least every 2 s during a fault, or if a rule or *health* places resources by one. It takes the
agent's parameters from the CIB. Of the sets of parameters that have a rule, it uses only those whose rule compares _#uname_ by _eq_ or _ne_.

Pacemaker counts as idle when the CIB has not changed for 2 s, the DC says so, and messages pass between the nodes. If the CIB keeps changing for a minute,
the last two suffice. A value by which resources are placed is dampened by attrd instead of the unit, so that those of all nodes arrive together,
and no resource moves to the node that is the first to write. _pacemaker.md_ of the documentation lists the values that do not wait.

Do not change a _prefix_ while the unit is stopped: the attributes with the former one would stay until Pacemaker restarts.

A change that lasts for _dampen_, or for 5 s if that is shorter, goes to the journal with its MESSAGE_ID, whatever Pacemaker is doing.

# TURNING THE STANDBY OFF

Set *services* = "stay" in diskhb.toml(5) on all nodes, and reload diskhbd. That ends a standby and cancels its deadline, and services then stay on a node without network.

A stop of the resource diskhb-ring only ends its reports. A stop of the unit leaves the attributes as they are, and the standby to the other nodes;
a restart or a crash keeps the standby and its deadline.

# FENCING

At the deadline, the unit asks only if a node that is not worse off can take over, nothing is in maintenance, and a managed resource is still there.

A standby that you have set has no deadline, and neither has the stop of a resource that you have moved or banned. The unit only tells diskhbd that nobody will fence the node, as without STONITH.

The request obeys the cluster properties _stonith-enabled_, _stonith-action_, _stonith-timeout_ and _stonith-max-attempts_, or
their _fencing-_ names since Pacemaker 3.0.2. Each node counts its own attempts. The request skips _pcmk\_delay\_base_,
_pcmk\_delay\_max_ and _priority-fencing-delay_, because the other node does not fence back. Pacemaker's history shows it with _.diskhb._ in the name of the client.

Pacemaker can learn of the fencing 0.2 s after it has lost the node, and would fence the node again meanwhile. So the unit first adds
_transition-delay_=400ms to the cluster properties, in a set of its own with the id _diskhb-fencing_. It removes that set when the
failover has ended and Pacemaker is idle. If you have set that property yourself, your value counts.

# FAILED STARTS AND STOPS

A start that fails bans its resource from the node. While the ring replaces the network, Pacemaker tries starts that it would not
try without the ring. So when the network returns between this node and another, or that node dies, the unit runs *crm_resource --cleanup* for each start
that has failed here since the outage began. That includes starts that begin within 10 s of the return, however long they run: addresses may come back later than the carrier.

A resource that runs nowhere is freed at once, first on the node that had it, and every 2 s during those 10 s. Where that suffices, only its fail count goes then, which needs no probe. One that runs elsewhere may move back, so it is cleaned up only
once, at the end. Without STONITH, failed stops are cleaned up too. Failures from before the outage stay, and so do the fail counts of other operations.

# SIGNALS

SIGHUP, which *systemctl reload diskhb-standby* sends, makes the unit read *log_level* of diskhb.toml(5) again. At the level _debug_, it logs for each node
why that must become empty, is in standby, has a deadline and is fenced, or why not, whenever one of these reasons changes.

# EXIT STATUS

0 if an upgrade has replaced the program, 1 after an error, 2 for a wrong command line, and 9 if it does not run as root.
systemd starts it again.

# FILES

_/run/diskhb-standby/memory_
	The deadlines and the last outage, for the next process. While the file exists, diskhbd expects to hear from the unit.

_/run/diskhb-standby/episodes_
	The standbys and fencings of the last day, so that the next process reports none twice.

_/run/diskhb-standby/RESOURCE.result_
	What the monitor of that resource reports to Pacemaker: the reason why it is degraded, or an empty line. Without the file, the monitor asks diskhb(8).

_/run/resource-agents/diskhb-AGENT-RESOURCE.state_
	An empty file of the agent, which exists while the resource is started.

# SEE ALSO

diskhbd(8), diskhb.toml(5), ocf_diskhb_ring(7), stonith_admin(8), crm_resource(8)
