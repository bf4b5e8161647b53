# SPDX-License-Identifier: BSD-3-Clause
"""Runs Pacemaker on the nodes of a lab, and queries it. diskhb's agents are where its packages
install them. The machine does not change: /usr/sbin and /usr/lib/ocf are overlays in each node.
With DISKHB_NEWEST_AGENTS=1, IPaddr2 is that of Debian testing.
"""
import os
import re
import subprocess
import xml.etree.ElementTree as xml
from concurrent.futures import ThreadPoolExecutor

import systemd
from lab import SOURCE
from sandbox import LabError, wait_until

LOG = "/var/log/pacemaker/pacemaker.log"
DC_RESTS = os.path.join(SOURCE, "tests/support/dc-rests")
FENCED = "fenced"
ALERTS = "alerts"
# Fencing is enabled, but by default the fence device only records which nodes it was asked to fence.
ONLY_RECORD = 'echo "$action $node" >>RECORD'
FENCE_AGENT = """#!/bin/sh
while read -r line; do
    case $line in
        action=*) action=${line#action=} ;;
        nodename=* | port=* | plug=*) node=${line#*=} ;;
    esac
done
case $action in
    metadata) cat <<XML
<?xml version="1.0"?>
<resource-agent name="fence_lab" shortdesc="writes down what it is asked">
<parameters><parameter name="plug"><content type="string"/></parameter></parameters>
<actions><action name="on"/><action name="off"/><action name="reboot"/><action name="monitor"/>
<action name="metadata"/><action name="list"/><action name="status"/></actions>
</resource-agent>
XML
    ;;
    off | reboot) FENCING ;;
esac
exit 0
"""
SETUP = """
overlay() {{
    mkdir -p /run/layers/$1/upper /run/layers/$1/work
    mount -t overlay -o lowerdir=$2,upperdir=/run/layers/$1/upper,workdir=/run/layers/$1/work overlay $2
}}
overlay sbin /usr/sbin
overlay ocf /usr/lib/ocf
mkdir -p /var/lib/pacemaker
mount -t tmpfs tmpfs /var/lib/pacemaker
mkdir -p /var/lib/pacemaker/cib /var/lib/pacemaker/pengine /var/lib/pacemaker/blackbox
mkdir -p /var/lib/pacemaker/cores /var/log/pacemaker /run/crm /run/resource-agents /var/log/crmsh
cat >/var/lib/pacemaker/cib/cib.xml <<'XML'
{cib}
XML
chmod 600 /var/lib/pacemaker/cib/cib.xml
chown -R hacluster:haclient /var/lib/pacemaker /var/log/pacemaker /run/crm
chmod 750 /var/lib/pacemaker /run/crm
ln -s {diskhb} /usr/sbin/diskhb
ln -s {copyd} /usr/sbin/diskhb-copyd
install -D -m 755 -t /usr/lib/ocf/resource.d/diskhb {agents}/ring {agents}/quorum {agents}/copy
install -D -m 644 {agents}/diskhb-agent.sh /usr/lib/ocf/lib/diskhb/diskhb-agent.sh
install -m 755 {agents}/diskhb-alert /usr/sbin/diskhb-alert
"""
# The agent gets the shell functions of its own release, and all other agents keep the host's.
NEWEST_IPADDR2 = """
cp -R "$1/lib/heartbeat" /usr/lib/ocf/lib/newest
cp "$1/resource.d/heartbeat/IPaddr2" /usr/lib/ocf/lib/newest/
cp /usr/lib/ocf/lib/heartbeat/ocf-directories /usr/lib/ocf/lib/newest/
install /dev/stdin /usr/lib/ocf/resource.d/heartbeat/IPaddr2 <<'END'
#!/bin/sh
export OCF_FUNCTIONS_DIR=/usr/lib/ocf/lib/newest
exec $OCF_FUNCTIONS_DIR/IPaddr2 "$@"
END
"""
# dc-deadtime is how long a node waits for other nodes before it elects a DC. All nodes start at the
# same time, so this can be shorter than the default, 20 s.
CIB = """<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
<configuration><crm_config><cluster_property_set id="cib-bootstrap-options">
<nvpair id="cib-bootstrap-options-dc-deadtime" name="dc-deadtime" value="5s"/>
</cluster_property_set></crm_config><nodes/><resources/><constraints/></configuration><status/></cib>"""
ENVIRONMENT = {"PCMK_logfile": LOG, "PCMK_logfacility": "none", "PCMK_debug": "no"}


def newest_agents() -> str | None:
    """The folder of tests/support/newest-agents, if the environment asks for them."""
    if os.environ.get("DISKHB_NEWEST_AGENTS") != "1":
        return None
    done = subprocess.run([os.path.join(SOURCE, "tests/support/newest-agents")], text=True, capture_output=True, check=False)
    if done.returncode != 0:
        raise LabError(f"DISKHB_NEWEST_AGENTS is set, but they cannot be had: {done.stderr.strip()}")
    return done.stdout.strip()


class Pacemaker:
    """Pacemaker on all nodes of a running lab."""

    def __init__(self, lab):
        self.lab = lab
        self.environment = dict(ENVIRONMENT)  # of the daemons
        self.record = os.path.join(lab.dir, "shared", FENCED)
        self.alert_file = os.path.join(lab.dir, "shared", ALERTS)
        self.newest_agents = newest_agents()
        lab.last_checks.append(self.unrest)

    def start(self, fencing=ONLY_RECORD):
        """Starts Pacemaker and returns when all nodes are online. `fencing` is what the fence agent does."""
        self.install(fencing)
        for node in self.lab.nodes:
            self.start_on(node)
        wait_until(self.all_online, 90, "Pacemaker with all nodes online", 0.5)

    def install(self, fencing=ONLY_RECORD):
        # Alerts run as the user hacluster, who must be able to write to this file.
        self.lab.hub_run(["install", "-m", "666", "/dev/null", self.alert_file])
        for node in self.lab.nodes:
            node.run(["sh", "-ec", SETUP.format(diskhb=self.lab.binary("bin/diskhb"),
                                                copyd=self.lab.binary("bin/diskhb-copyd"),
                                                cib=CIB, agents=os.path.join(SOURCE, "resource-agents"))])
            if self.newest_agents:
                node.run(["sh", "-ec", NEWEST_IPADDR2, "sh", self.newest_agents])
            agent = FENCE_AGENT.replace("FENCING", fencing).replace("RECORD", self.record)
            with open(node.holder.path("/usr/sbin/fence_lab"), "w", encoding="utf-8") as file:
                file.write(agent)
                os.fchmod(file.fileno(), 0o755)
            if self.lab.ring:
                systemd.install_attributes(node)

    def start_on(self, node):
        words = [f"{key}={value}" for key, value in self.environment.items()]
        node.start_process("pacemakerd", ["env", *words, "pacemakerd", "-f"])
        systemd.start_attributes(node)

    def any_node(self):
        """A node for queries."""
        return self.lab.nodes[0]

    def state(self, node=None):
        """The XML output of crm_mon; None if the query fails."""
        done = (node or self.any_node()).run(["crm_mon", "--output-as=xml"], check=False)
        try:
            return xml.fromstring(done.stdout) if done.returncode == 0 else None
        except xml.ParseError:
            return None

    def all_online(self):
        """Whether there is a DC and every node is online."""
        state = self.state()
        if state is None or state.find("summary/current_dc[@present='true']") is None:
            return False
        online = [each for each in state.findall("nodes/node") if each.get("online") == "true"
                  and each.get("pending") == "false"]
        return len(online) == len(self.lab.nodes)

    def is_idle(self, state):
        """Whether the DC that a result of state() names has finished its actions."""
        dc = None if state is None else state.find("summary/current_dc[@present='true']")
        return dc is not None and "S_IDLE" in self.any_node().run(["crmadmin", "--status", dc.get("name"), "--timeout", "3000"], check=False).stdout

    def wait_idle(self):
        """Waits for the end of the current transition. An action takes effect before Pacemaker has its result."""
        wait_until(lambda: self.is_idle(self.state()), 60, "Pacemaker to finish its actions", 0.3)

    def unrest(self):
        """Waits until the DC of each node has come to rest. Returns why it has not."""
        with ThreadPoolExecutor(len(self.lab.nodes)) as pool:
            done = pool.map(lambda node: node.run([DC_RESTS], check=False, timeout_s=150), self.lab.nodes)
        return [" ".join((each.stdout + each.stderr).split()) for each in done if each.returncode != 0]

    def configure(self, *lines):
        """Applies configuration lines with crmsh in one step."""
        node = self.any_node()
        with open(node.holder.path("/run/crm.commands"), "w", encoding="utf-8") as file:
            file.write("configure\n" + "\n".join(lines) + "\ncommit\n")
        return node.run(["crm", "-f", "/run/crm.commands"], timeout_s=120)

    def attributes(self, name):
        """{node: value} of a node attribute according to attrd."""
        done = self.any_node().run(["attrd_updater", "-Q", "-A", "-n", name], check=False)
        return dict(re.findall(r'host="([^"]+)" value="([^"]*)"', done.stdout))

    def written_attributes(self, name, state=None):
        """{node: value} of a node attribute according to the CIB, on which Pacemaker acts. `state`:
        a result of state() to use instead of a new one."""
        state = self.state() if state is None else state
        if state is None:
            return {}
        return {node.get("name"): each.get("value")
                for node in state.findall("node_attributes/node")
                for each in node.findall("attribute") if each.get("name") == name}

    def where(self, resource):
        """The nodes on which a resource runs."""
        state = self.state()
        found = state.findall(f"resources//resource[@id='{resource}']") if state is not None else []
        return [node.get("name") for each in found for node in each.findall("node")
                if each.get("role") in ("Started", "Promoted")]

    def failures(self):
        """The failed actions that crm_mon lists: {(operation, node): (code, reason)}."""
        state = self.state()
        return {(each.get("op_key"), each.get("node")): (int(each.get("exitcode")),
                                                         each.get("exitreason"))
                for each in (state.findall("failures/failure") if state is not None else [])}

    def starts(self, resource):
        """Number of starts of a resource on all nodes, according to their logs."""
        return sum(len(re.findall(rf"Result of start operation for {resource}\b", node.log_text(LOG)))
                   for node in self.lab.nodes)

    def fenced(self):
        """The requests that the fence device has received."""
        return self._lines(self.record)

    def alerts(self):
        """The reports of diskhb-alert: (event, node), oldest first."""
        return [tuple(re.match(r".* ([a-z-]+) (n\d): ", line).groups())
                for line in self._lines(self.alert_file)]

    def _lines(self, path):
        try:
            with open(self.lab.hub.path(path), encoding="utf-8") as file:
                return file.read().split("\n")[:-1]
        except OSError:
            return []
