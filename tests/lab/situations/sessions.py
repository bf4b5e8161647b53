# SPDX-License-Identifier: BSD-3-Clause
"""Long connections of real programs to the virtual IP: a PostgreSQL session, a download from nginx, and ssh.

The servers run on the first node, beside Pacemaker. So a session breaks when the address leaves, as it would with its server.
"""
import glob
import os
import subprocess
import threading
import time

from hosts import write
from plain_lab import SSHD
from sandbox import spawn, wait_until
from stream import gaps

POSTGRES_PORT, NGINX_PORT = 8005, 8006
POSTGRES = """
install -d -o postgres /run/pg; cd /run/pg
as="setpriv --reuid postgres --regid postgres --clear-groups {bin}"
$as/initdb --no-sync --auth trust --pgdata data >/dev/null
echo 'host all all all trust' >data/pg_hba.conf
exec $as/postgres -D data -k /run/pg -h '*' -p {port} -c shared_buffers=1MB -c fsync=off
"""
NGINX = f"""daemon off; master_process off; pid /run/nginx.pid; error_log stderr; events {{}}
http {{ access_log off; output_buffers 1 64k; limit_rate 2m; client_body_temp_path /run/nginx; proxy_temp_path /run/nginx;
    fastcgi_temp_path /run/nginx; uwsgi_temp_path /run/nginx; scgi_temp_path /run/nginx;
    server {{ listen {NGINX_PORT}; listen [::]:{NGINX_PORT}; root /run/www; }} }}"""
# A session that is silent for this long at the end has broken, though its client may not know that yet.
SILENT_S = 3


def _url(address, port):
    host = f"[{address}]" if ":" in address else address
    return f"http://{host}:{port}/large"


class Sessions:
    def __init__(self, lab):
        self.lab, self._clients, self._times = lab, {}, {}

    def download(self):
        """From the cluster's own Apache."""
        server = self.lab.servers[0]
        self._open("Apache", "far", ["curl", "-sN", "--noproxy", "*", _url(server.address, server.port)])
        self._await_all()

    def start(self):
        node, address = self.lab.nodes[0], self.lab.endpoints[0][1]
        key = os.path.join(self.lab.dir, "ssh-key")
        self.lab.hub_run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key])
        node.run(["sh", "-ec", SSHD.format(key=key) + "mkdir /run/www; truncate -s 20G /run/www/large"])
        write(node, "/run/nginx.conf", NGINX)
        node.start_process("sshd", ["/usr/sbin/sshd", "-D", "-e"])
        node.start_process("nginx", ["nginx", "-e", "stderr", "-c", "/run/nginx.conf"])
        node.start_process("postgres", ["sh", "-ec", POSTGRES.format(bin=max(glob.glob("/usr/lib/postgresql/*/bin")), port=POSTGRES_PORT)])
        wait_until(lambda: "ready to accept" in node.log_text("/var/log/postgres.log"), 90, "PostgreSQL", 0.5)
        self._open("PostgreSQL", "near", ["psql", "-XAt", "-v", "ON_ERROR_STOP=1", "-h", address, "-p", str(POSTGRES_PORT), "-U", "postgres"],
                   b"create temporary table t (x int);\n", b"insert into t values (1);\n")
        self._open("nginx", "far", ["curl", "-sN", "--noproxy", "*", _url(address, NGINX_PORT)])
        self._open("ssh", "far", ["ssh", "-qF", "none", "-i", key, "-oStrictHostKeyChecking=no", "-oUserKnownHostsFile=/dev/null", address, "cat"],
                   b"", b"there and back\n")
        self._await_all()

    def end(self, since):
        """Returns the longest pause of each session, or None if it has broken."""
        now = time.monotonic()
        found = {name: round(max(end - begin for begin, end in gaps(list(self._times[name]), since, now)), 2)
                 if client.poll() is None and now - self._times[name][-1] < SILENT_S else None for name, client in self._clients.items()}
        for client in self._clients.values():
            client.kill()
            client.wait()
        return found

    def _await_all(self):
        wait_until(lambda: all(len(times) > 5 for times in self._times.values()), 30, "all sessions")

    def _open(self, name, place, argv, first=b"", request=b""):
        outsiders = self.lab.wiring.outsiders
        client = self._clients[name] = spawn(outsiders.get(place, outsiders["near"]).enter() + argv, self.lab.dir, bufsize=0,
                                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self._times[name] = []
        threading.Thread(target=self._talk, args=(client, self._times[name], first, request), daemon=True).start()

    @staticmethod
    def _talk(client, times, first, request):
        try:
            client.stdin.write(first + request)
            while client.stdout.read(1 << 20):
                times.append(time.monotonic())
                time.sleep(0.05 if request else 0.01)
                client.stdin.write(request)
        except BrokenPipeError:
            pass  # end() sees that the client has gone
