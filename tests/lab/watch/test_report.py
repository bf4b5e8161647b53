# SPDX-License-Identifier: BSD-3-Clause
"""Tests diskhb report on two nodes with sshd and journald: it is complete and free of secrets, crm
report and pcs cluster report contain it, and it ends in time whatever hangs."""
import json
import os
import signal
import tarfile
import time

import config
from sandbox import wait_until
from scenario import run

SECRET = "tiger-4711"
# Both nodes use one key, as host and as user. Nothing is written to the files of the machine.
PREPARE = """
for folder in /etc/ssh /var/lib/pacemaker; do mount -t tmpfs -o mode=755 none $folder; done
unshare --cgroup mount -t cgroup2 none /sys/fs/cgroup
mkdir -p /run/sshd /run/home /run/log/journal /var/log/crmsh /var/lib/pacemaker/cib /var/lib/pacemaker/pengine
printf '%s\\n' 'HostKey {key}' 'AuthorizedKeysFile {key}.pub' 'StrictModes no' 'AcceptEnv DISKHB_LAB' >/etc/ssh/sshd_config
printf '%s\\n' 'IdentityFile {key}' 'StrictHostKeyChecking no' 'UserKnownHostsFile /dev/null' 'SendEnv DISKHB_LAB' \\
    'LogLevel ERROR' >/etc/ssh/ssh_config
replace() {{ cat >/run/$1; touch /etc/$1; mount --bind /run/$1 /etc/$1; }}
printf '{hosts}' | replace hosts
echo 'root:*:19000::::::' | replace shadow
printf '%032d\\n' {id} | replace machine-id
echo '<node id="1" uname="n1"/>' >/var/lib/pacemaker/cib/cib.xml
sed -i 's/^totem {{/&\\n    # was {secret}\\n    key: {secret}/' /etc/corosync/corosync.conf
corosync-cmapctl -s quorum.device.heuristics.exec_web str '/bin/true {secret}'
printf '%s\\n' '# {secret}' '[quorum.heuristics]' 'mode = "sync"' 'commands.web = "/bin/true -u {secret}"' >>/etc/diskhb/diskhb.toml
"""
CIB = f"""<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config>
<cluster_property_set id="a"><nvpair id="b" name="stonith-enabled" value="false"/><nvpair id="c" name="cluster-password" value="{SECRET}"/>
</cluster_property_set></crm_config><nodes/><resources><primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/></resources>
<constraints><rsc_location id="d" rsc="web"><rule id="e" score="1"><expression id="f" attribute="pin" operation="eq" value="{SECRET}"/>
</rule></rsc_location></constraints></configuration><status/></cib>"""

# A stand-in, since the journal of these nodes knows no units.
JOURNALCTL = f"""#!/bin/sh
case "$*" in *--unit=pacemaker*) sed 's/^/2027-01-10T06:38:15.383282+00:00 n1 /' <<'END'
pacemaker-controld[4]:  notice: Result of start operation for feed on n1: Error occurred (no login with {SECRET})
anything(api)[9]: ERROR: api: su - api -c "nohup /opt/api --token={SECRET} &" could not be started
pacemaker-fenced[5]:  warning: fence_apc_snmp[6] stderr: [ DEBUG: /usr/bin/snmpget -A '{SECRET}' ]
END
esac"""


def prepare(lab):
    key = os.path.join(lab.dir, "key")
    lab.nodes[0].run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key])
    os.chmod(key, 0o600)
    hosts = "".join(f"{config.network_address(node.id)} {node.name}\\n" for node in lab.nodes)
    for node in lab.nodes:
        node.run(["sh", "-ec", PREPARE.format(key=key, hosts=hosts, id=node.id, secret=SECRET)])
        # Without these capabilities, journald cannot change the kernel's audit settings.
        node.start_process("journald", ["setpriv", "--bounding-set", "-audit_control,-audit_read",
                                        "--inh-caps", "-all", "/lib/systemd/systemd-journald"])
        wait_until(lambda: node.run(["systemd-cat", "true"], check=False).returncode == 0, 20, "journald")
    lab.nodes[1].start_process("sshd", ["/usr/sbin/sshd", "-D", "-e"])
    wait_until(lambda: "listening" in lab.nodes[1].log_tail("/var/log/sshd.log"), 20, "sshd")


def files_in(node, archive):
    """{path below the top folder: text}"""
    with tarfile.open(node.holder.path(archive)) as bundle:
        return {each.name.split("/", 1)[1]: bundle.extractfile(each).read().decode(errors="replace")
                for each in bundle if each.isfile()}


def collect(lab, report, is_complete, timeout_s, *variables):
    node = lab.nodes[0]
    began = time.monotonic()
    done = node.run(["env", *variables, lab.binary("bin/diskhb"), "report", "--json", "-o", "/run/report.tar.gz", "--timeout", timeout_s],
                    check=False, timeout_s=timeout_s + 20)
    report.measured("took [s]", f"{time.monotonic() - began:.1f}")
    files = files_in(node, "/run/report.tar.gz")
    report.check((done.returncode, json.loads(done.stdout)["complete"]) == (0 if is_complete else 1, is_complete),
                 f"exit code {done.returncode}: {files['summary.txt']}")
    leaks = [name for name, text in files.items() if SECRET in text]
    report.check(not leaks, f"the secret is in {leaks}")
    report.check(os.stat(node.holder.path("/run/report.tar.gz")).st_mode & 0o777 == 0o600, "others may read the archive")
    return files


def holds(report, files, name, text):
    report.check(text in files.get(name, ""), f"{name} lacks '{text}': {files.get(name, sorted(files))[:1500]}")


def healthy(lab, report):
    report.step("a healthy cluster")
    lab.nodes[0].run(["ping", "-c", "1", "-p", SECRET.encode().hex(), config.ring_address(2)])
    files = collect(lab, report, True, 30)
    for node in lab.nodes:
        for name, text in (("versions.txt", "Corosync Cluster Engine"), ("status.txt", "ring dhb0"),
                           ("status.json", f'"node": {node.id},\n  "name"'), ("quorum-status.txt", "vote"),
                           ("check.txt", "drill"), ("volume-1-dump.txt", "incarnation"), ("corosync.log", "[KNET"),
                           ("corosync.conf", "key: (removed)"), ("diskhb.toml", "/bin/true (removed)")):
            holds(report, files, f"{node.name}/{name}", text)
        wait_until(lambda: "==== diskhb.toml" in node.run(["journalctl", "-t", "diskhb-report"]).stdout, 10, "the journal")
        report.check("====" not in node.run(["journalctl", "-p", "info"]).stdout, "the copy floods the journal")
        holds(report, files, "summary.txt", f"{node.name} says: " + files[f"{node.name}/status.txt"].splitlines()[0])


def with_cib(lab, report):
    report.step("a CIB with secrets, and an archive that replaces a public file")
    node = lab.nodes[0]
    node.run(["sh", "-ec", 'echo "$0" >/run/cib.xml; chmod 644 /run/report.tar.gz', CIB])
    files = collect(lab, report, True, 30, "CIB_file=/run/cib.xml")
    for text in ('name="stonith-enabled" value="false"', 'name="cluster-password" value="(removed)"', 'attribute="pin"'):
        holds(report, files, "n1/cib.xml", text)


def with_agents(lab, report):
    report.step("agents have logged their secrets")
    node = lab.nodes[0]
    node.run(["sh", "-ec", 'mkdir /run/agents; echo "$0" >/run/agents/journalctl; chmod +x /run/agents/journalctl', JOURNALCTL])
    path = node.run(["printenv", "PATH"]).stdout.strip()
    files = collect(lab, report, True, 30, f"PATH=/run/agents:{path}")
    for text in ("operation for feed on n1: Error occurred (removed)", "not known to be harmless: 2 --"):
        holds(report, files, "n1/pacemaker.log", text)


def without_names(lab, report):
    report.step("the name of n2 does not resolve")
    node = lab.nodes[0]
    node.run(["sh", "-c", "cp /run/hosts /run/all-hosts; grep -v n2 /run/all-hosts >/run/hosts; "
                          "echo 'hosts: files' >/run/nsswitch; mount --bind /run/nsswitch /etc/nsswitch.conf"])
    holds(report, collect(lab, report, True, 30), "n2/status.txt", "ring dhb0")
    node.run(["sh", "-c", "cat /run/all-hosts >/run/hosts; umount /etc/nsswitch.conf"])


def other_tools(lab, report):
    node = lab.nodes[0]
    since, until = (time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(time.time() + s)) for s in (-600, 120))
    for tool, words in (("crm", ["report", "-S", "-Q", "-n", "n1", "-f", since, "-t", until]),
                        ("pcs", ["cluster", "report", "--from", since, "--to", until])):
        report.step(f"the report of {tool}")
        node.run(["env", "-C", "/run/home", "HOME=/run/home", tool, *words, f"/run/by-{tool}"], timeout_s=180)
        # crmsh 5 compresses with gzip, the others with bzip2.
        files = files_in(node, node.run(["sh", "-c", f"ls /run/by-{tool}.tar.*"]).stdout.strip())
        for text in ("==== versions.txt", "ring dhb0", "==== volume-1-dump.txt", "/bin/true (removed)"):
            holds(report, files, "n1/journal.log", text)
        report.check(SECRET not in files.get("n1/journal.log", ""), "the secret is in the journal")


def broken(lab, report):
    first, second = lab.nodes
    report.step("the volume and all daemons of n2 hang")
    lab.volume_fault("hang", [second])
    second.freeze()
    files = collect(lab, report, False, 4)
    for name in ("volume-1-dump.txt", "status.txt", "quorum-status.txt", "corosync-cmap.txt"):
        holds(report, files, "summary.txt", f"not collected: n2/{name}: no answer within 4 s")
    holds(report, files, "n2/corosync.log", "[KNET")
    holds(report, files, "n1/volume-1-dump.txt", "incarnation")
    lab.volume_fault("heal", [second])

    report.step("n2 does not answer at all, and n1 has no daemons and invalid settings")
    second.send_signal("sshd", signal.SIGSTOP)
    first.kill()
    first.run(["sh", "-c", f"echo 'x = \"{SECRET}' >>/etc/diskhb/diskhb.toml"])
    files = collect(lab, report, False, 10)
    for text in ("not collected: n2: ", "n1/status.txt: exit code 8", "is not valid TOML"):
        holds(report, files, "summary.txt", text)
    holds(report, files, "n1/corosync.conf", "cluster_name")


def reports(lab, report):
    prepare(lab)
    healthy(lab, report)
    with_cib(lab, report)
    with_agents(lab, report)
    without_names(lab, report)
    other_tools(lab, report)
    broken(lab, report)


if __name__ == "__main__":
    run("report", reports, nodes=2, volume="nbd", quorum={"mode": "last-man-standing", "kind": "ring"})
