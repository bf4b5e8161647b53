#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Pacemaker on three nodes with a diskhb ring, by pcs: the same as pacemaker-three-nodes.crm for crmsh, which
# explains the reasons. Adapt the addresses, and run it once, on one node. Add your fencing devices: the cluster
# needs fencing.
set -eu

pcs property set no-quorum-policy=stop node-health-strategy=progressive
pcs resource defaults update resource-stickiness=100

# Publishes the state of network and ring of each node as node attributes.
pcs resource create diskhb-ring ocf:diskhb:ring dampen=5s health=true \
    op monitor interval=5s timeout=20s clone
pcs resource meta diskhb-ring-clone allow-unhealthy-nodes=true

# A service that needs the network, and one that needs the storage. pcs 0.12 prints a harmless deprecation
# warning for a rule in several arguments; pcs 0.11 requires that form.
pcs resource create web-ip ocf:heartbeat:IPaddr2 ip=192.0.2.101 cidr_netmask=24
pcs resource create database-ip ocf:heartbeat:IPaddr2 ip=192.0.2.102 cidr_netmask=24
pcs constraint location database-ip rule score=100000 diskhb-storage eq 1

# Reports changes of the node attributes.
pcs alert create id=diskhb path=/usr/sbin/diskhb-alert
# Pacemaker reports attributes only to an alert that selects them. pcs has no command for that.
cibadmin --modify --scope alerts --xml-text '<alert id="diskhb"><select><select_attributes/></select></alert>'
pcs alert recipient add diskhb value=/var/log/pacemaker/diskhb-alerts.log
