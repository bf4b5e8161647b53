# SPDX-License-Identifier: BSD-3-Clause
"""What stands behind a virtual IP: made-up members, or the real Apache or PostgreSQL under their usual agents."""
import glob
import os

from hosts import write
from resources import MONITOR_S, primitive, promotable, virtual_ip
from situation import STOP_TIMEOUT_S, other_of_two
from wiring import FIRST_SERVICE, NEAR

APACHE_PID = "/run/apache.pid"
APACHE = f"""ServerName node
User www-data
Group www-data
PidFile {APACHE_PID}
ErrorLog /var/log/apache.log
DocumentRoot /run/www
<Location /server-status>
SetHandler server-status
</Location>
<Location /large>
SetOutputFilter RATE_LIMIT
SetEnv rate-limit 400
</Location>"""
APACHE_MODULES = ("mpm_event", "authz_core", "env", "ratelimit", "status")
DATA = "/run/pg/data"
AS_POSTGRES = "env --chdir / setpriv --reuid postgres --regid postgres --clear-groups"
# The primary disowns a replica that it has missed for wal_sender_timeout. With 5 s it does so before Corosync would give a node up.
CREATE = """
{run}/initdb --no-sync --auth trust --wal-segsize 1 --pgdata {data}
printf '%s\\n' "listen_addresses = '*'" 'port = {port}' 'wal_keep_size = 32MB' 'shared_buffers = 16MB' 'wal_sender_timeout = 5s' >>{data}/postgresql.conf
echo 'create table rows (name text);' | {run}/postgres --single -D {data} postgres
"""
# crm_attribute of Pacemaker 2.1.5 fails with the option -p, by which the agents set their scores.
SET_SCORES = "sed -i 's/crm_attribute -p /crm_attribute -N {} -l reboot -n master-postgres /' /usr/lib/ocf/lib/heartbeat/ocf-shellfuncs"


class Members:
    client = "ask"  # the command of `endpoint`

    def __init__(self, lab, service, address, port):
        self.lab, self.service, self.address, self.port = lab, service, address, port

    def install(self):
        """Before Pacemaker starts."""

    def configuration(self):
        """Returns the resources, of which the group with the address has the service's name, and the constraints."""
        names = self._names()
        needs = self.lab.wiring.address("clients", NEAR) if self.service.needs_network else ""
        return self._group(*(primitive(name, "lab:member", stop_s + STOP_TIMEOUT_S, start_s=self.service.start_s, stop_s=stop_s,
                                       port=self.port if name == names[-1] else "", needs=needs) for name, stop_s in zip(names, self.service.stops_s))), ""

    def holders(self, nodes):
        """For each part, the names of the nodes that have it. The last part answers the clients."""
        return [_having(nodes, f"/run/resource-agents/{name}") for name in self._names()]

    def lacks(self, _state):
        """What the service needs for its next failover, and lacks by crm_mon."""
        return []

    def lost_rows(self, _confirmed):
        return 0

    def _names(self):
        return [f"{self.service.name}-{number}" for number, _ in enumerate(self.service.stops_s)]

    def _group(self, *members):
        address = virtual_ip(f"{self.service.name}-ip", self.address, self.lab.wiring) * (self.lab.situation.server != "bare")
        return f'<group id="{self.service.name}">{address}{"".join(members)}</group>'


class Apache(Members):
    """Its graceful stop waits for each download."""
    client = "get"

    def install(self):
        self.lab.pacemaker.environment["no_proxy"] = "127.0.0.1"
        for node in self.lab.nodes:
            node.run(["sh", "-ec", "mkdir /run/www; echo small >/run/www/small; truncate -s 1G /run/www/large"])
            write(node, "/etc/lab-apache.conf", *(f"LoadModule {name}_module /usr/lib/apache2/modules/mod_{name}.so" for name in APACHE_MODULES),
                  f"Listen {self.port}", APACHE)

    def configuration(self):
        return self._group(primitive("apache", "heartbeat:apache", 60, configfile="/etc/lab-apache.conf", httpd="/usr/sbin/apache2", envfiles="/dev/null",
                                     client="curl", statusurl=f"http://127.0.0.1:{self.port}/server-status")), ""

    def holders(self, nodes):
        return [_having(nodes, APACHE_PID)]


class Postgres(Members):
    """n1 is the primary, and n2 replicates from it over the network `replication`."""
    client = "insert"

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.programs = max(glob.glob("/usr/lib/postgresql/*/bin"))
        self.run = f"{AS_POSTGRES} {self.programs}"

    def install(self):
        first, second = self.lab.nodes
        for node in self.lab.nodes:
            node.run(["sh", "-ec", f"install -d -o postgres /run/pg /run/postgresql; install -o postgres /dev/null /var/log/postgres.log; {SET_SCORES.format(node.name)}"])
        first.run(["sh", "-ec", CREATE.format(run=self.run, data=DATA, port=self.port)], timeout_s=120)
        second.run(["cp", "-a", first.holder.path(DATA), DATA])
        for node in self.lab.nodes:
            # A node must not replicate from itself.
            own = (self.lab.wiring.address("replication", host) for host in (node.name[1:], FIRST_SERVICE))
            write(node, f"{DATA}/pg_hba.conf", "local all all trust", *(f"host replication all {each}/32 reject" for each in own),
                  "host all all all trust", "host replication all all trust")

    def configuration(self):
        clone, constraints = promotable("postgres-clone", self._primitive(), self.service.name)
        return clone + self._group(*self._other_addresses()), constraints

    def holders(self, nodes):
        return [_having(nodes, f"{DATA}/postmaster.pid") - _having(nodes, f"{DATA}/standby.signal")]

    def lacks(self, state):
        scores = {node.get("name"): each.get("value") for node in state.iterfind("node_attributes/node") for each in node.iterfind("attribute[@name='master-postgres']")}
        return [f"{name} cannot be promoted" for name in sorted(self.lab.running) if not scores.get(name, "").isdigit() or int(scores[name]) < 100]

    def lost_rows(self, confirmed):
        """Without a primary, the clients are without service, and that is the finding."""
        for name in self.holders(list(map(self.lab.node, self.lab.running)))[0]:
            done = self.lab.node(name).run([f"{self.programs}/psql", "-XAt", "-U", "postgres", "-p", self.port, "-c", "select name from rows"], check=False)
            if done.returncode == 0:
                return len(confirmed.difference(done.stdout.split()))
        return 0

    def _primitive(self):
        raise NotImplementedError

    def _other_addresses(self):
        return []


class Pgsql(Postgres):
    """Replicates synchronously, from a second virtual IP."""

    def configuration(self):
        self.lab.nodes[0].run(["crm_attribute", "--node", "n2", "--name", "postgres-data-status", "--update", "DISCONNECT"])
        return super().configuration()

    def _primitive(self):
        return primitive("postgres", "heartbeat:pgsql", 60, monitor_s=2, is_promotable=True, pgctl=f"{self.programs}/pg_ctl", psql=f"{self.programs}/psql",
                         pgdata=DATA, pgport=self.port, logfile="/var/log/postgres.log", tmpdir="/run/pg/tmp", rep_mode="sync", node_list="n1 n2",
                         master_ip=self._source(), restore_command="false", xlog_check_count=1)

    def _other_addresses(self):
        return [virtual_ip("replication-ip", self._source(), self.lab.wiring)]

    def _source(self):
        return self.lab.wiring.address("replication", FIRST_SERVICE)


class Paf(Postgres):
    """Replicates asynchronously, from the other node's fixed address."""

    def install(self):
        super().install()
        for node in self.lab.nodes:
            source = self.lab.wiring.address("replication", other_of_two(node.name)[1:])
            with open(node.holder.path(f"{DATA}/postgresql.conf"), "a", encoding="ascii") as file:
                file.write(f"primary_conninfo = 'host={source} port={self.port} application_name={node.name}'\n")
        # The agent takes the node for the primary that has not last run as a replica.
        control = f"{self.run}/pg_ctl -D {DATA} -l /var/log/postgres.log -w"
        self.lab.nodes[1].run(["sh", "-ec", f"install -o postgres /dev/null {DATA}/standby.signal; {control} start; {control} stop"], timeout_s=120)

    def _primitive(self):
        return primitive("postgres", "heartbeat:pgsqlms", 60, monitor_s=MONITOR_S, is_promotable=True, bindir=self.programs, pgdata=DATA,
                         pghost="/run/postgresql", pgport=self.port)


def _having(nodes, path):
    return {node.name for node in nodes if os.path.exists(node.holder.path(path))}


SERVERS = {"member": Members, "apache": Apache, "pgsql": Pgsql, "pgsqlms": Paf}
