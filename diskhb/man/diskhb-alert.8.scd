diskhb-alert(8)

# NAME

diskhb-alert - Pacemaker alert agent for diskhb

# SYNOPSIS

*pcs alert create* id=diskhb-alert path=/usr/sbin/diskhb-alert++
*cibadmin --modify --scope* alerts *--xml-text* '<alert id="diskhb-alert"><select><select_attributes/></select></alert>'++
*pcs alert recipient add* diskhb-alert value=_RECIPIENT_

*crm configure alert* diskhb-alert /usr/sbin/diskhb-alert *select attributes* '{' '}' *to* _RECIPIENT_

# DESCRIPTION

*diskhb-alert* turns the node attributes of diskhb's resource agents into alarms. It reports each alarm and its end in
one sentence, to the journal and to an optional recipient.

Pacemaker calls the agent for attributes only if the alert selects them. pcs has no option for that, so it needs the
command cibadmin above.

The _RECIPIENT_ is an absolute path. If it is a program, the agent calls it with the event, the node and the sentence as
arguments. Otherwise the agent appends a line to that file, to which the user hacluster must be able to write.

# OPTIONS

If you have changed the *prefix* of the agent ring, quorum or copy, set the matching instance attribute of the alert:
*diskhb_prefix* (default: diskhb), *diskhb_quorum_prefix* (diskhb-quorum) or *diskhb_copy_prefix* (diskhb-copy).

# EVENTS

The second event of each pair is the end of the first.

*network-lost*, *network-back*
	The node reaches other nodes over the volume, but not over the network.

*on-ring*, *off-ring*
	The node reaches some nodes only over the ring.

*spare-lost*, *spare-back*
	The ring would not carry the cluster if the network failed now.

*deadline-breached*, *deadline-kept*
	Other nodes read this node's writes later than *read_deadline_ms* allows.

*isolated*
	The node reaches no other node.

*quorum-degraded*, *quorum-well*
	The quorum disk does not work on the node.

*copy-lost*, *copy-back*
	The node's writes are not copied to the other site in time.

# SEE ALSO

ocf_diskhb_ring(7), ocf_diskhb_quorum(7), ocf_diskhb_copy(7), pcs(8), crm(8)

_/usr/share/doc/diskhb/messages.md_ lists the MESSAGE_ID of each event.
