diskhb-alert(8)

# NAME

diskhb-alert - Pacemaker alert agent for rings and quorum devices of diskhb

# SYNOPSIS

*pcs alert create* id=diskhb-alert path=/usr/sbin/diskhb-alert++
*cibadmin --modify --scope* alerts *--xml-text* '<alert id="diskhb-alert"><select><select_attributes/></select></alert>'++
*pcs alert recipient add* diskhb-alert value=_RECIPIENT_

*crm configure alert* diskhb-alert /usr/sbin/diskhb-alert *select attributes* '{' '}' *to* _RECIPIENT_

# DESCRIPTION

Pacemaker calls an alert agent for changes of node attributes only if the alert selects them, as above. Without a
selection it calls the agent only for other events. pcs has no option for a selection. *diskhb-alert* handles changes of
the node attributes that ocf_diskhb_ring(7), ocf_diskhb_quorum(7) and ocf_diskhb_copy(7) have. It reports each alarm and its end in
one sentence to the journal of the node on which Pacemaker calls it, with a stable MESSAGE_ID, and to the recipient.

A good value with no alarm before it, as at the start of a node, is not reported, and neither is an alarm that Pacemaker repeats. The agent remembers alarms in private node
attributes whose names begin with _diskhb-alarm-_. These stay out of the CIB, and end when the whole cluster stops.

# RECIPIENTS

A program (an absolute path of an executable file)
	Is called with three arguments: the event, the node, the sentence.

Any other absolute path
	A file, to which a line is appended. Pacemaker runs alert agents as the user hacluster, which needs write
	access.

Without a recipient, events go only to the journal.

# OPTIONS

Set as instance attributes of the alert (_pcs alert create ... options_):

*diskhb_prefix* (diskhb)
	The *prefix* of the ring agent.

*diskhb_quorum_prefix* (diskhb-quorum)
	The *prefix* of the quorum agent.

*diskhb_copy_prefix* (diskhb-copy)
	The *prefix* of the copy agent.

# EVENTS

*network-lost*, *network-back*
	The node reaches other nodes over the volume but not over the network; it reaches them over the network again.

*on-ring*, *off-ring*
	The node reaches some nodes over the ring only; this is no longer so.

*spare-lost*, *spare-back*
	The ring would not carry the cluster if the network failed now; it would again.

*deadline-breached*, *deadline-kept*
	Other nodes read this node's writes later than *read_deadline_ms* allows; all read them in time again.

*isolated*
	A node reaches no other node.

*quorum-degraded*, *quorum-well*
	The quorum device does not work on a node; it works again.

*copy-lost*, *copy-back*
	A node's writes are not replicated to the other site in time; they are again.

# SEE ALSO

ocf_diskhb_ring(7), ocf_diskhb_quorum(7), pcs(8), crm(8), journalctl(1);
_/usr/share/doc/diskhb/messages.md_ for the table of MESSAGE_IDs
