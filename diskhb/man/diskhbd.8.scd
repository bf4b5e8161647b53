diskhbd(8)

# NAME

diskhbd - carries a Corosync link over a shared volume

# SYNOPSIS

*diskhbd* [*--config* _FILE_] [*--check*]

*diskhbd* *--help* | *--version*

# DESCRIPTION

*diskhbd* gives an unmodified Corosync another knet link that does not use the network: a *ring*
that runs over logs on a shared block volume. For each ring it creates a network interface
(a TUN, *dhb0*) with the ring address of this node, takes the packets that Corosync sends to the
ring addresses of the other nodes, writes them to its own log on the volume, and passes the packets of
the other nodes to Corosync. While the network link is up, only knet's pings use
the ring. If the network fails, knet moves the cluster's traffic to the ring, and later back.

It runs on every node and starts before Corosync. Nodes, node ids and ring addresses come from
corosync.conf(5), all other settings from diskhb.toml(5). Format the volume once with
*diskhb format*, see diskhb(8).

A failure of the ring alone does not affect a cluster whose network works. _limits.md_ of the documentation lists the limits.

- Packets are dropped rather than delivered late, and a sender never waits: the interface is always drained,
  full queues drop packets, and sender and receiver drop packets that are older than *ttl_ms*.
- A volume that is missing, fails or hangs stops only its ring. diskhbd starts
  without the volume, and the ring starts automatically when the volume is available.
- On a sealed volume, forged blocks are counted (_rejected_forged_) and ignored, and replays deliver nothing. A daemon that starts
  waits for *peer_timeout_ms*, also after a clean stop.
- A packet is accepted only from the ring address of the node that wrote it, and only for this node's
  ring address. diskhbd forwards other packets only for a *[[route]]*, *peers* or the relay, see "ROUTES", "PEERS" and "RELAY".

# OPTIONS

*--config* _FILE_
	Configuration file, see diskhb.toml(5). Default: _/etc/diskhb/diskhb.toml_.

*--check*
	Checks the configuration, corosync.conf and the superblocks of the volumes, prints what the daemon would
	do, and exits. The exit codes are those of diskhb(8): 3 for a wrong configuration, a node
	id without a slot, or a receive volume that is the send volume, a copy of it, or of another geometry;
	4 for a volume that cannot be read, or a read-only send volume; 5 for a device that is not a diskhb volume or has
	another format version, a forged superblock, or no seal although one is required; 6 for a volume of another cluster; 9 for a
	missing or wrong key, and as root also for a volume that the account diskhb,
	under which the service runs, may not open. A missing volume is not an error, unless its path ends with a blank or has
	an invisible character (3). Last, Corosync tests its file (*corosync -t*): a refusal, as for a missing authkey, is exit
	code 3. Without root or without Corosync, a warning says that the file was not tested.

*--help*, *--version*
	Print a summary of the options, or the version.

# INTERFACE

The interface is persistent: it remains, with its address and routes, when diskhbd ends, so a restart of diskhbd does
not affect Corosync's sockets. While diskhbd does not run, packets to the interface are dropped.
_ip link delete dhb0_ removes it. Its owner is root, so that no other user can attach to it.

diskhbd sets the following, and checks and repairs it every two seconds:

- the ring address, as a /32 or /128, and a route to each node's ring address;
- for each of these routes a fallback route of type *unreachable* with metric 4000000000. If the interface is down,
  packets for the ring would otherwise leave by the default route; with this route the kernel rejects them
  (EHOSTUNREACH), which knet handles;
- the queue discipline *pfifo*. With *noqueue*, a full interface would report ENOBUFS. knet's threads would then
  retry without end and block all links, including the network link;
- mtu and queue length.

The routes have the protocol number 216. One diskhbd in each network namespace owns all routes with this number: at
start it removes those that are not in its configuration. If an administrator sets the interface down, it
stays down until it is set up again. Other software must not change the interface:
configure it as unmanaged in NetworkManager or systemd-networkd, and let the firewall pass UDP on
the link's port (5405 + link number) between the ring addresses. That does not keep systemd-networkd from removing
rules and unreachable routes, which have no interface: see _peers.md_ of the documentation.

A network driver that hangs can block all changes of interfaces and routes. After 0.5 s, the log and *diskhb status -v*
report that the kernel does not answer netlink. The ring continues, and traffic of routes and *peers* keeps its path.
Do not restart diskhbd then: it cannot start until the kernel answers.

diskhbd refuses an existing interface of that name that is not a TUN, or that another process uses.

# NODES

diskhbd follows the node list by itself. It checks corosync.conf every two seconds, and reloads as soon as the running
Corosync has the nodes of that file. Until then, the log and *diskhb status* show which nodes were added, removed or changed
(*node_list* with *--json*). A reload that fails, as for want of a slot, is tried again.

For a host name in the node list, diskhbd uses the address that the running Corosync has, whatever the name service says.
While Corosync does not run, it follows the addresses in corosync.conf, and looks up the names every ten seconds.

If corosync.conf is gone and Corosync does not run for about ten seconds, as on a node that pcs has removed, diskhbd stops.

_operating.md_ of the documentation has the steps to add and remove a node.

The rings continue to work during a reload: interfaces stay up, incarnations do not change, no packet is dropped. A
reload changes only the nodes, *peer_addresses* and *[paths]*; *[paths]* only with _systemctl reload diskhbd_. Interfaces, links, volumes, times, *peers*, *peer_port*, *relay* and *[[route]]*
(including the users that a forwarding node serves) need _systemctl restart diskhbd_. Corosync can keep running: it resends
the packets that are lost on the ring meanwhile.

# COROSYNC'S SETTINGS

The choice of paths depends on Corosync's timers, votes and quorum device. diskhbd asks the running Corosync for them, and follows each
reload or restart within about three seconds. It logs _following Corosync_ with the new values. A wait that has begun goes on, and ends by the new
timeout. The values in corosync.conf count only until Corosync answers, so an edit that was not loaded changes nothing.

The defaults of the ring's own times, such as *ttl_ms*, follow at the next start of diskhbd. A change of Corosync's encryption needs a restart, and the log says so.

# PATHS

diskhbd decides for each other node which path Corosync should use; _faulty-network.md_ of the documentation has the rules. Each
change is one message in the journal, with its cause, and shows in *diskhb status*.

The ring *stands back* from a node without a network if it joins only some of the live nodes, if it keeps stalling, or
if that node must leave for its services. diskhbd then drops knet's packets and ICMP to and from that node on the ring, and the cluster
splits as it would without diskhb.

The ring *closes* in a split that may harm a client; _services.md_ has the rule. It then passes no traffic between the partitions. If
a link loses most of its packets, the faulty node also drops knet's packets that arrive on it, by the nftables table _inet diskhb_avoid_.
Those rules expire within a second if diskhbd hangs or ends.

With *avoid_faulty_network* in diskhb.toml(5), the nodes acknowledge knet's packets to each other on UDP port 5404, and
diskhbd duplicates those that get no receipt to the ring. It sees them through the nftables table _inet diskhb_tap_, which it
makes with nft(8), and through a log group of netfilter from 54040 on. The table never drops or holds a packet of Corosync.
It remains when diskhbd ends, and then has no effect. If knet's packets have no route, rule and table 217002 lead them
through that table into the ring's interface, which drops them.

# ROUTES

The kernel settings of a *[[route]]* of diskhb.toml(5) have the protocol number 217 (_ip route show
table all proto 217_, _ip -details rule_). diskhbd removes all of them when it stops and before it
starts, so after a crash they remain only until the next start.

- On a node that uses a route, while the gateway answers: routes for the prefixes by the gateway, with the metric 3999999999.
  While it does not: routes by *dhb0r* in table 217003, and by the gateway in table 217004, whose rules come after the main table.
  The nftables table _inet diskhb_peers_ marks packets whose NIC or gateway is dead, and rule 26 leads them to table 217010 + link,
  and so to *dhb0r*. Corosync addresses without a route of their own
  get one each, by the path that they use without the *[[route]]*, and never use these routes.
- On a node that carries the route, while it does: table 217 with a route to the user's address by *dhb0r*, a
  rule (21700) that sends forwarded packets for that address to this table, and a rule before it (21600) that keeps
  the node's own packets in the main table.

*dhb0r* (the name of the ring's interface and an r) exists on nodes that use or carry a route or have *peers*, and disappears when
diskhbd ends, even after a crash. Packets of a route pass only from the user's own address to its
prefixes, or from these back to an address that this node carries. The receiver checks packets from the ring
in the same way, by its own configuration. A route never carries these packets: packets between two of Corosync's addresses,
so that the network link cannot appear to work by way of the ring; packets of loopback, link-local and
multicast addresses; packets that a forwarding node would have to forward to its own forwarding node. All of them are counted.

Routed packets have the lowest priority on the ring; _relay.md_ of the documentation has the limits.

Gateways are checked by ICMP echo, which needs CAP_NET_RAW, or the group of diskhbd in
_net.ipv4.ping_group_range_. Without *probe*, an answer by ARP or neighbour discovery counts too. Users and forwarding nodes report to each other over the ring, each second and at
each change, which routes are carried and which nodes are ready. A report is valid for 3.5 seconds.

# RELAY

With *relay*, diskhbd has the TAP interface *dhb0n*, whose BPF program hands each packet to the NIC that has failed. It needs no
address and no firewall rule, and disappears with diskhbd. Outgoing packets take rule 26 and *dhb0r*, as for a route.
On the neighbour, _inet diskhb_peers_ keeps the kernel from forwarding
the packets that diskhbd takes. All of this expires as for *peers*.

# PEERS

With *peers* = true in diskhb.toml(5), diskhbd probes each address of the other nodes every 100 ms, on UDP port 5404.
While an address does not answer reliably, or Corosync keeps reaching its node
only over a ring, table 217001 has routes to it and to that node's virtual IPs by *dhb0r*, with the smaller of the MTUs of network and
ring. While this table has a route, there are rules with the priorities 21 to 25. They lead this host's own TCP, UDP and
ICMP packets to the table, except those to the UDP ports of knet and of the probes.

The route is set only if the other node answers over the ring. Unless Corosync and the probes both report the network as down, that probe and
its reply must also pass the firewall: each node injects them into its *dhb0r*, from UDP port 65535 to the port of the probes.

Routes and rules have the protocol number 217. After a crash, the routes are gone at once; the rules have no effect, and
the next start removes them. diskhbd restores within a second what another program removes.

Meanwhile diskhbd renews an element of the nftables table _inet diskhb_peers_. If it freezes, the element expires after
0.9 s, and packets bypass table 217001 by the mark 0xd9000000/0xff000000.

*dhb0r* has the address 127.0.0.217 and a loose _rp_filter_, so that the kernel accepts packets from a node that has
switched first. Sender and receiver both check the addresses and ports of each packet. The packets have the priority and the
limits of routed packets.

If the writes of DRBD or a cluster file system wait for the ring, freeing memory can wait for diskhbd. With CAP_SYS_RESOURCE,
diskhbd prevents this (PR_SET_IO_FLUSHER in prctl(2)). The unit does not grant it: add it to _CapabilityBoundingSet=_ and
_AmbientCapabilities=_ with _systemctl edit diskhbd_.

*--check* warns of other rules with a priority from 1 to 25, of strict reverse-path filters, and of firewall tables that pass
a TCP or UDP packet on the network's interface but drop it on *dhb0r*. It judges interfaces, addresses, protocols, destination ports and
connection states. It can misjudge rules with other conditions, such as marks, MAC addresses, ipsets or concatenations.

# SIGNALS

*SIGTERM*, *SIGINT*
	Writes a farewell block to the volume and ends, within two seconds. If a volume hangs, interface and
	control socket are released by then; the process itself may remain as a zombie until the device answers the
	kernel, which no signal can change.

*SIGHUP*
	Reads diskhb.toml and corosync.conf again and applies changes of the nodes and of *log_level*, without losing a packet: see
	"NODES". Logs other changes that need a restart. If a file is wrong, nothing is changed.
	_systemctl reload diskhbd_ sends this signal.
	While _/etc/diskhb/maintenance_ exists, the daemon releases its volumes instead, and waits: see *maintenance* in diskhb(8).

# CONTROL SOCKET

A unix stream socket, by default _/run/diskhb/diskhbd.sock_, for root and the group diskhb
(mode 0660). Each request is a JSON object on one line, and so is each reply; a connection can carry several requests. A
request has at most 4096 bytes. There are at most 32 connections; each is closed after it was idle for a minute.
A further one replaces the one that has been idle longest; it is refused only if all wait for a reply.

*{"verb":"status"}*
	All rings, their nodes and counters; *diskhb status --json* prints this reply. Latencies are in
	microseconds (_\_us_), times in milliseconds (_\_ms_). _error_ describes why a volume fails, _io\_errno_ is the error
	number of the device, as in errno(3), or 0.

*{"verb":"ping","ring":"dhb0","node":2,"timeout_ms":1000}*
	The round trip to the diskhbd of a node over the volume: *{"ok":true,"rtt_us":412.5}*. *ring* is
	optional if there is only one; *timeout_ms* is 1 to 10000.

*{"verb":"copy","ring":"dhb0","wait":true,"timeout_ms":10000}*
	The request of *diskhb copy now*. *ring*, *wait* and *timeout_ms* (1 to 600000) are optional;
	*"node":3* sends the request to another node. Reply: *{"ok":true,"copied":true,"took_ms":12.5}*. *copied* is false
	without *wait*.

*{"verb":"services","manager":1}*
	The request of diskhb-standby(8). *manager* is optional, and tells the state of this node: 0 if its services do not follow the network,
	1 if some may have to leave, 2 if none, and 5 if some must leave and STONITH is disabled. Reply:
	*{"ok":true,"cut_off":false,"nodes_on_ring":1,"node":2,"deadline_s":10,"lost_after_s":10,"roles":{"1":3,"2":1}}*. A node's role is 1 if no partition is better than its own,
	2 if one is, 3 if it must give up its services, and 4 until its network is steady again. A node that is not heard on the volume for
	*lost_after_s*, but is still a member, has a network. The last four members are missing if services stay.
	*episodes* is optional, and lists standbys and fencings. One that is in force ends unless it is told again within 15 s.

*{"verb":"episodes","after":"GENERATION"}*
	The latest 256 faults and actions that this diskhbd has seen on any node, from which *diskhb history* is made:
	*{"ok":true,"generation":"...","now_ms":1772372091000,"episodes":[...]}*. Each has an *id*, a *kind*, a *reason*, its *node*, *others* and
	*network*, *began_ms*, and *ended_ms* unless it is in force. Times are Unix times. *after* is optional: the reply then waits until
	the generation is another. At most 16 clients can wait.

*{"verb":"version"}*
	*{"ok":true,"version":"..."}*

The reply to a failed request is *{"ok":false,"error":"...","exit_code":N}*, with an exit code as below.

# COPY COMMAND

With *copy* = "command" diskhbd runs the program of *copy_command* after writes to the log, at most once
every *copy_interval_ms* and one at a time. One further run covers all writes that happen during a run. The program
runs in parallel to the ring and never delays it. It runs without a shell, with the working directory, user and
environment of diskhbd, the additional variables below, and /dev/null as stdin and stdout. Unlike diskhbd, it has no
real-time priority and no protection from the OOM killer. Keep the program on a local file system: starting a program from
a file system that hangs blocks diskhbd's main loop, and so its watchdog.

*DISKHB_RING*, *DISKHB_LINK*
	The ring's interface, and its link in corosync.conf.

*DISKHB_SEND_VOLUME*
	The volume to replicate: at least this node's table block and log.

*DISKHB_CLUSTER*, *DISKHB_NODE*, *DISKHB_NODE_NAME*
	The cluster's name, this node's id and its name.

*DISKHB_SLOT*
	This node's slot on the send volume, counted from 0. Not set while diskhbd has not found the volume. Do not compute
	the slot from the node id.

*DISKHB_REASON*
	*start* (diskhbd has found the volume), *flush* (new writes) or *request* (*diskhb copy now*, here or
	on another node).

*DISKHB_RUN*, *DISKHB_FLUSHES*
	The number of the run, and the number of writes that it covers.

A run succeeds if the program exits with 0. After *copy_timeout_ms* it is killed (SIGKILL) with all child processes in
its process group. A failed run is retried after twice the interval, then four
times, up to ten seconds. Its exit status and its last line on stderr are in *diskhb status -v* and in the log, which
repeats them only if they change.

# REQUESTS OF OTHER NODES

*diskhb copy now --from* sends a request to the diskhbd of another node, over the ring and by UDP, between
the *ring0_addr* of both nodes, port *request_port*. A request is a JSON object of at most 1024 bytes. diskhbd
accepts requests only from nodes in corosync.conf, executes at most one per second for each node and ring, and answers
when the result is known. A request can only start a replication. Requests above this rate are not answered, and
the sender repeats them. Answers to repeated requests are limited to four per second for each node and sixteen for all
nodes. UDP requests, whose source address can be forged, do not reduce the limits of requests over the ring. On the ring,
requests and answers have a lower priority than all of Corosync's packets.

# SYSTEMD

The unit has Type=notify. It is ready when the interfaces are up, so that Corosync can start; *systemctl status* shows the
state of the rings. If this node is not found in corosync.conf because its name or address is not available yet, or if
a ring address is a name that does not resolve yet, diskhbd waits, as for a volume: it reports
ready, *systemctl status* and *diskhb status -v* show what it waits for, and it retries every second. After an error
in a file it ends with exit code 3, and stays down until it is started manually. The main loop triggers the watchdog,
also while a volume or a network driver hangs.
Corosync's unit wants this unit, but does not require it. Messages go to the journal, one for each change of a ring or a
node; losses are summarized over at least ten seconds.

All memory is allocated at start and locked (LimitMEMLOCK=infinity), and the process is protected from the
OOM killer (OOMScoreAdjust=-1000).

# EXIT STATUS

[[ *Code*
:< *Meaning*
|  0
:  ended by a signal, or --check found no error
|  1
:  another error, see the message
|  2
:  wrong command line
|  3
:  diskhb.toml or corosync.conf is wrong; the message names file and line
|  7
:  the interface or the control socket is in use
|  9
:  not permitted: run as root, or with CAP_NET_ADMIN

An unusable volume does not end diskhbd: see *diskhb status* and the log.

# FILES

_/etc/diskhb/diskhb.toml_
	The configuration, diskhb.toml(5).

_/etc/diskhb/key_
	The keys of sealed volumes, diskhb.toml(5).

_/etc/corosync/corosync.conf_
	Nodes, addresses, timers. diskhb.toml(5) states the limits of both files.

_/run/diskhb/diskhbd.sock_
	The control socket.

_/run/diskhb/diskhbd.network_
	Whether this node is cut off, and to whom its ring is closed; for the resource agent, diskhb-quorumd and the next diskhbd. Each of them looks
	in the folder of its own socket. diskhbd renews the file every 10 s, and it counts for a minute.

_/run/diskhb/diskhbd.subnets_
	The subnets that *peers* has found, for the next diskhbd.

_/var/lib/diskhb/decisions/_
	The latest decisions to close the ring, to start the relay and to give up services, each with the inputs of its last minute.
	*diskhb report* includes them. There are at most 30 files, which you may delete.

_/run/diskhb-standby/memory_
	While it exists, 20 s without a request count as a failure of diskhb-standby(8), and not as its stop.

# SEE ALSO

diskhb.toml(5), diskhb(8), diskhb-copyd(8), diskhb-standby(8), corosync.conf(5), corosync-cfgtool(8), ip-link(8), tc-pfifo(8)
