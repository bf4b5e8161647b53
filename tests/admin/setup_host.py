# SPDX-License-Identifier: BSD-3-Clause
"""What the tests setup and setup_files share: the host node1, in namespaces with a private /etc and
/run. systemctl, pcs, crm and corosync-cfgtool only record their arguments, and ssh reaches no node.
"""
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
DISKHB = Path(os.environ.get("DISKHB_BUILD", HERE / "../../build/release")).resolve() / "bin/diskhb"
SHAPES = HERE / "corosync_confs"
CONF = Path("/etc/corosync/corosync.conf")
BEFORE, WITH = Path(f"{CONF}.before-diskhb"), Path(f"{CONF}.with-diskhb")
TOML = Path("/etc/diskhb/diskhb.toml")
CALLS, CIB, VOLUME = Path("/run/calls"), Path("/run/cib.xml"), "/run/volume"
FAILING = Path("/run/failing")  # a recorded command fails if it is a line of this file
SETUP = [DISKHB, "setup", "--seconds", "0"]
PLAN = [*SETUP, "--volume", VOLUME]
# This network gets no duplicates, so the set-up has to raise the token.
SHORT_TOKEN = "version: 2\n    token: 1000\n    interface {\n        linknumber: 0\n        knet_transport: sctp\n    }"
APPLY = [*PLAN, "--crm", "--no-agents", "--apply"]
REMOVE = [DISKHB, "setup", "--crm", "--remove"]
HOST = f"""
for folder in /run /var/log /var/lib/corosync /dev/shm; do mount -t tmpfs tmpfs $folder; done
mkdir /run/bin /var/log/cluster /var/log/crmsh
for folder in /etc /usr/lib/ocf; do
    mkdir -p /run/upper$folder /run/work$folder
    mount -t overlay -o lowerdir=$folder,upperdir=/run/upper$folder,workdir=/run/work$folder overlay $folder
done
mount -t tmpfs -o size=128k,mode=755 tmpfs /etc/corosync
corosync-keygen
rm -rf /etc/systemd/system/corosync.service.requires /etc/pve /usr/lib/ocf/resource.d/diskhb
getent passwd diskhb || useradd --system diskhb
hostname node1
ip link set lo up
ip link add eth0 type veth peer name eth1
ip link set eth0 up
ip link set eth1 up
ip address add 192.0.2.1/24 dev eth0
for address in 198.51.100.1/24 203.0.113.1/24 2001:db8::1/64; do ip address add $address dev lo; done
for n in 1 2 3 4; do echo 192.0.2.$n node$n node$n.example.org; done >/etc/hosts
for name in systemctl crm pcs corosync-cfgtool; do
    cat >/run/bin/$name <<END
#!/bin/sh
case \\$1 in is-*) exit 1 ;; esac
[ "\\$1 \\$2" != "cluster corosync" ] || exec cat /run/theirs
echo "$name \\$*" >>{CALLS}
! grep -qsxF "$name \\$*" {FAILING}
END
done
printf '#!/bin/sh\\nexit 255\\n' >/run/bin/ssh
chmod 755 /run/bin/*
"""


def read(path):
    """The text of a file, with its own line endings."""
    return path.read_bytes().decode()


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(text.encode())


def shape(name):
    return read(SHAPES / f"{name}.conf")


def make_volume(path, cluster="tide"):
    """Returns the path of a new volume; without a cluster, it is not formatted."""
    with open(path, "wb") as file:
        os.posix_fallocate(file.fileno(), 0, 32 << 20)
    shutil.chown(path, "diskhb")
    if cluster:
        subprocess.run([DISKHB, "format", path, "--cluster", cluster, "--slots", "8"], check=True,
                       stdout=subprocess.DEVNULL)
    return path


def let_pacemaker_answer():
    """With a CIB in a file, Pacemaker's tools work as if it were running."""
    CIB.write_bytes(subprocess.run(["cibadmin", "--empty"], capture_output=True, check=True).stdout)


class HostTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.begin(shape("host_names"))

    def begin(self, text):
        """A host without diskhb, with this corosync.conf."""
        shutil.rmtree(TOML.parent, ignore_errors=True)
        for path in [*CONF.parent.glob("*corosync.conf*"), CALLS, CIB, FAILING]:
            path.unlink(missing_ok=True)
        write(CONF, text)
        self.old = text

    def add_file(self, path, text):
        """Writes a file for this test only."""
        write(Path(path), text)
        self.addCleanup(Path(path).unlink, missing_ok=True)

    def run_tool(self, words, code=0, **options):
        done = subprocess.run(words, capture_output=True, timeout=120, check=False, umask=0o077, **options)
        output, errors = done.stdout.decode(), done.stderr.decode()
        if code is not None:
            self.assertEqual(done.returncode, code, output + errors)
        return output, errors

    def call(self, words, code=0, **options):
        return "".join(self.run_tool(words, code, **options))

    def refused(self, words, says, code=3):
        """The command says why in one line, and changes nothing."""
        before = read(CONF), TOML.exists() and read(TOML)
        errors = self.run_tool(words, code)[1]
        self.assertIn(says, errors)
        self.assertEqual(errors.count("\n"), 1, errors)
        self.assertEqual((read(CONF), TOML.exists() and read(TOML)), before)
        self.assertFalse(CALLS.exists())

    def plan(self, *options, volume=VOLUME):
        return json.loads(self.run_tool([*SETUP, "--volume", volume, "--json", *options])[0])

    def install(self, *options, volume=VOLUME, conf=CONF):
        """Writes the files of the plan, with the record that --apply leaves; returns the plan."""
        plan = self.plan(*options, volume=volume)
        if plan.get("config"):
            write(TOML, plan["config"])
        if not BEFORE.exists():
            write(BEFORE, read(conf))
        write(WITH, plan["corosync_conf"])
        write(conf, plan["corosync_conf"])
        return plan

    def problems(self, *words):
        """The errors and the advice of a check, except those about the volume and stopped daemons."""
        found = json.loads(self.run_tool([DISKHB, *words, "--json"], None)[0])["findings"]
        return [f"{each['severity']} {each['text']}" for each in found if each["severity"] != "note"
                and not re.search("/run/(volume|demo)|diskhbd is not responding|^Corosync: ", each["text"])]

    def errors(self):
        return [line for line in self.problems("setup", "--check") if not line.startswith("advice")]

    def removal(self, *options):
        """The plan of --remove. Without a running cluster, it is never safe."""
        plan = json.loads(self.run_tool([*REMOVE, "--json", *options], 10)[0])
        self.assertIn("it is not known", plan["error"])
        return plan

    def after_removal(self, *options):
        return self.removal(*options)["corosync_conf"]


def main():
    if os.geteuid() != 0:
        sys.exit(77)
    if not os.environ.pop("DISKHB_TEST_NAMESPACES", ""):
        # With its own process ids, no process outlives the test.
        os.execvpe("unshare", ["unshare", "--mount", "--net", "--uts", "--propagation", "private", "--pid",
                               "--kill-child", "--mount-proc", sys.executable, *sys.argv],
                   {**os.environ, "DISKHB_TEST_NAMESPACES": "1"})
    signal.signal(signal.SIGTERM, lambda *_: os._exit(143))  # process 1 has no default action
    os.umask(0o022)
    subprocess.run(["sh", "-ec", HOST], check=True, stdout=subprocess.DEVNULL)
    make_volume(VOLUME)
    os.environ.update(PATH="/run/bin:" + os.environ["PATH"], CIB_file=str(CIB))
    unittest.main()
