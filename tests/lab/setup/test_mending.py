# SPDX-License-Identifier: BSD-3-Clause
"""What changes in a cluster after its set-up, what the status says then, and what diskhb setup --apply mends.

    test_mending.py guards|status|mends|slots|alone
"""
import re
import sys
import time

import config
from living import AUTHKEY, KEY, LUN, TOML, LivingLab, put, quorum_losses, shell, typed, wait_for_status, with_second_network, without_node
from plain_lab import CONF, PATH, diskhb
from sandbox import wait_until
from scenario import run

SET_UP = ("setup", "--volume", LUN, "--seconds", "0", "--apply")
MEND = ("setup", "--apply")
PROTECTED = "protected: cluster lab"


def guards(lab, report):
    first, second, third = lab.nodes
    plain = first.log_text(CONF)
    report.step("a stray setting, or another key, is refused before the first write")
    for key, text in (("quorum.expected_votes", plain.replace("quorum {", "quorum {\nexpected_votes: 1")),
                      ("uidgid.uid", plain + "uidgid {\nuid: nobody\n}\n")):
        put(first, CONF, text)
        typed(second, *SET_UP, code=3, says=f"on n1 in {key}")
    for node in (first, second):
        typed(node, *SET_UP, "--local", says="is ready")
    typed(third, *SET_UP, "--local", code=3, says="on n1 .* in uidgid.uid")
    put(first, CONF, plain)
    shell(third, f"openssl rand -hex 32 >{KEY}")
    typed(first, *SET_UP, code=9, says="n3 has another key")
    typed(first, "info", LUN, code=5)
    report.check(all(node.log_text(CONF) == plain and not node.log_text(TOML) for node in lab.nodes), "a refused set-up has written")
    third.run(["rm", KEY])

    report.step("each node edits its own file, also by a relative --config")
    put(third, CONF, "# Mine.\n" + plain)
    shell(first, f"cd /etc/diskhb; {PATH} diskhb {' '.join(SET_UP)} --config diskhb.toml")
    report.check([node.log_text(CONF).count("# Mine.") for node in lab.nodes] == [0, 0, 1], "a text was copied")

    report.step("ssh leads to another node, or to no diskhb")
    put(first, "/etc/hosts", f"{config.network_address(2)} n2 n3\n")
    typed(first, "maintenance", "on", "--all", says="in maintenance: n1, n2, n3")
    typed(first, "maintenance", "off", "--all")
    third.end_process("sshd")
    shell(third, "echo 'ForceCommand echo Please log in as another user' >>/etc/ssh/sshd_config")
    lab.start_sshd(third)
    put(first, "/etc/hosts", f"{config.network_address(3)} n3\n")
    typed(first, "maintenance", "on", "--all", code=1, says="except on n3 .*Please log in.*run diskhb maintenance on there")
    typed(first, "maintenance", "off", "--all")

    report.step("a new volume does not get the key of a former set-up")
    former = first.log_text(KEY)
    for node in (third, first):
        typed(node, "setup", "--remove", "--all", "--apply")
    for node in lab.nodes:
        put(node, AUTHKEY, "another key " * 20)
    typed(third, *SET_UP, says=PROTECTED)
    report.check(first.log_text(KEY) == former, "the old volume needs the old key")
    typed(third, "setup", "--remove", "--all", "--apply")
    shell(first, f"dd if=/dev/zero of={LUN} bs=1M count=64 conv=notrunc,fsync")
    typed(third, *SET_UP, says=PROTECTED)
    report.check(first.log_text(KEY) not in ("", former), "the revoked key is in use")


def status(lab, report):
    first, second, _ = lab.nodes
    lab.set_up("--quorum=last-man-standing")
    report.check(len(typed(first, "check").splitlines()) == 1, "the check of a new cluster has more than a line")
    typed(first, "check", "--verbose", says="note +no drill")
    wait_until(lambda: 'diskhb_protection{state="protected"} 1' in diskhb(first, "metrics").stdout, 60, "the metric", 1)
    good = second.log_text(TOML)
    shell(second, "fallocate -l 64M /run/other; chmod 666 /run/other; diskhb format /run/other --cluster lab --seal")
    report.step("another volume in one file")
    put(second, TOML, good.replace(f'["{LUN}"]', '["/run/other"]'))
    for node in (first, second):
        typed(node, "status", says=f"^degraded: .*{LUN}.*/run/other")
        typed(node, "check", "--nagios", code=2)
    shell(second, "kill -HUP $(cat /run/diskhb-quorumd.pid)")
    wait_until(lambda: "names other volumes" in second.log_text("/var/log/diskhb-quorumd.log"), 20, "the reload to see it")
    report.step("the same mistake on all nodes is one line")
    for node in lab.nodes:
        put(node, TOML, good.replace("peers", "peer"))
    report.check(typed(first, "check", code=1, says="n1, n2, n3: ").count("'peer'") == 1, "the finding is repeated")
    for node in lab.nodes:
        put(node, TOML, good)
    report.step("values that would not fit the running nodes")
    put(second, TOML, good.replace("peers = true", "peers = true\npeer_port = 5999"))
    typed(first, "status", says="^degraded: .*n2 .*peer_port = 5999")
    put(second, TOML, good)
    conf = first.log_text(CONF)
    for old, new in (("sha256", "sha512"), ("linknumber: 1", "linknumber: 1\nmcastport: 5600"), ("config_version: 2", "config_version: 1"), ("", "")):
        for node in lab.nodes:
            put(node, CONF, conf.replace(old, new))
        typed(first, "status", says="^degraded: .*but Corosync runs with" if old else PROTECTED)
    report.step("source NAT")
    shell(second, "nft 'add table ip nat; add chain ip nat out { type nat hook postrouting priority 100; };"
                  "add rule ip nat out tcp dport 7789 snat to 198.51.100.7'")
    typed(first, "status", says="^degraded: n2: peers: source NAT .* 198.51.100.7")
    shell(second, "nft delete table ip nat")
    report.step("pcs without the shim")
    second.run(["touch", "/usr/sbin/pcs"])
    typed(first, "status", says="^degraded: n2: .*diskhb-qdevice-shim")
    typed(second, "verdict", "--attributes", says="health=green degraded=0")
    second.run(["rm", "/usr/sbin/pcs"])
    report.step("no network")
    lab.cut("n1")
    wait_for_status(first, "^degraded: n1 has no carrier on eth0")
    for words in (["check", "--local"], ["setup", "--check"]):
        typed(first, *words, code=1)
    typed(first, "metrics", says='protection{state="protected"} 0')


def sent_on(node, link):
    return sum(value for key, value in node.cmap("stats.knet.node2.", "stats").items() if key.endswith(f"link{link}.tx_data_packets"))


def mends(lab, report):
    first, second, third = lab.nodes
    lab.set_up("--quorum=last-man-standing", "--no-peers")
    before = quorum_losses(first)
    typed(first, *MEND, says="Nothing was changed")
    report.step("a node is installed anew, after a change of the authkey")
    for node in lab.nodes:
        put(node, AUTHKEY, "another key " * 20)
    lab.edit_conf(lambda text: text.replace("model: disk", "model: disk\nvotes: 2"))  # as 0.2.0 wrote it
    typed(first, *MEND, says="Nothing was changed")
    lab.power_off(third)
    shell(third, f"rm -rf /etc/diskhb/* /var/lib/diskhb/* {CONF}.* /etc/systemd/system/corosync.service.wants")
    lab.boot(third)
    wait_for_status(first, "^not protected: n3")
    typed(first, *MEND, says=PROTECTED)
    report.check(all(third.log_text(path) == first.log_text(path) for path in (TOML, KEY)), "the node has other files")

    report.step("no node has the key, and the authkey no longer gives it")
    for node in lab.nodes:
        node.run(["mv", KEY, "/run/key"])
    report.check(typed(first, "status", says="^degraded").count("the key file is missing") == 1, "the status repeats itself")
    typed(first, *MEND, code=4, says="If no node has the key, restart nothing")
    for node in lab.nodes:
        node.run(["mv", "/run/key", KEY])

    report.step("a network is added")
    lab.add_second_network()
    lab.edit_conf(with_second_network)
    typed(second, *MEND, says=PROTECTED)
    time.sleep(10)  # knet is slow to give up a link that has just come up
    lab.cut("n1")
    wait_until(lambda: not lab.is_connected(first, 0), 30, "link 0 to go down")
    sent = sent_on(first, 2)
    wait_until(lambda: sent_on(first, 2) > sent + 3, 30, "Corosync to use link 2")
    lab.heal()
    wait_for_status(first)

    report.step("a node is deleted, and the votes stay")
    lab.power_off(third)
    lab.edit_conf(lambda text: without_node(text, "n3"), [first, second])
    wait_for_status(first, "^degraded: .*votes = 1, not 2.*setup --apply")
    typed(first, *MEND, says=PROTECTED)
    report.check_law(quorum_losses(first) == before, "the mending has cost quorum")
    lab.reboot_in_turn(report, [first, second])

    report.step("the device is removed, as by pcs")
    lab.edit_conf(lambda text: re.sub(r"device \{.*?\}", "two_node: 1", text, flags=re.S), [first, second])
    report.check(len(typed(first, "check", code=1, says="left over; run diskhb setup --apply").splitlines()) == 2, "there are further findings")
    typed(first, *MEND, says=PROTECTED)

    report.step("it never formats")
    shell(first, f"fallocate -l 64M /run/blank; sed -i s,{LUN},/run/blank, {TOML}")
    typed(first, *MEND, code=5, says="only --volume formats")


def slots(lab, report):
    """A new node needs the slot of one that has left."""
    first, second, third = lab.nodes
    typed(first, "format", LUN, "--cluster", "lab", "--slots", "3", "--seal")
    lab.set_up("--quorum=last-man-standing")
    conf, before = first.log_text(CONF), quorum_losses(first)
    lab.power_off(third)
    shell(third, "rm -rf /etc/diskhb/* /var/lib/diskhb/* /etc/systemd/system/corosync.service.wants")
    lab.edit_conf(lambda text: without_node(text, "n3"), [first, second])
    wait_for_status(first)
    lab.edit_conf(lambda _: conf.replace("nodeid: 3", "nodeid: 70"))
    lab.boot(third)
    wait_until(lambda: len(first.members()) == 3, 60, "the new node")
    typed(third, *MEND)
    wait_for_status(first)
    report.check_law(quorum_losses(first) == before, "the new node has cost quorum")


def without_ring(text):
    return re.sub(r".*ring1_addr.*\n|interface \{\s*linknumber: 1[^}]*\}", "", text)


def alone(lab, report):
    """The files lose ring and [quorum] by mistake. Then the ring goes on purpose, and the disk stays alone."""
    first = lab.nodes[0]
    lab.set_up("--quorum=tie-breaker")
    good = first.log_text(TOML)
    put(first, TOML, good.replace("tie-breaker", "last-man-standing"))
    typed(first, *MEND, code=3, says="differs .* in the mode")
    lab.edit_conf(without_ring)
    for node in lab.nodes:
        put(node, TOML, good.partition("\n[quorum]")[0])
    typed(first, *MEND, says=PROTECTED)
    report.check(first.log_text(TOML) == good, "the quorum disk has other settings")
    lab.edit_conf(without_ring)
    for node in lab.nodes:
        shell(node, f"systemctl disable --now diskhbd diskhb-watch; sed -i -n '/^.quorum/,$p' {TOML}")
    typed(first, *MEND, says="protected: .* and no ring")
    typed(first, "check", "--nagios", says="OK")
    typed(first, "status", "--json", says='"state": "protected"')
    report.check("ring1_addr" not in first.log_text(CONF), "the cluster has got a ring")
    lab.nodes[1].run(["systemctl", "stop", "diskhb-quorumd"])
    wait_for_status(first, "^degraded: n2 has no vote")


def body(lab, report):
    lab.install()
    {part.__name__: part for part in (guards, status, mends, slots, alone)}[sys.argv[1]](lab, report)


run(f"mending_{sys.argv[1]}", body, kind=LivingLab, nodes=2 if sys.argv[1] == "alone" else 3)
