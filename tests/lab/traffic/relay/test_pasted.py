# SPDX-License-Identifier: BSD-3-Clause
"""The commands of our messages and of the manual that change a healthy host, typed on a node that holds a virtual IP.
Its client must notice none of them. test_firewalls.py and test_hosts.py have those for firewalls and network managers."""
import re
import time
from concurrent.futures import ThreadPoolExecutor

from campus import FLOATING
from relay_lab import RelayLab, output
from scenario import run, settle
from service_lab import wait_status

COMMANDS = (
    "systemctl reload diskhbd",
    "diskhb check --ring-idle && systemctl restart diskhbd",
    "systemctl enable --now diskhb-watch",
    "corosync-cfgtool -R",
    "ip link set dhb0 down; ip link set dhb0 up",
    "tc qdisc replace dev dhb0 root pfifo",
    "echo 'net/ipv4/conf/eth0/rp_filter = 2' >/run/loose.conf; sysctl -p /run/loose.conf",
    "nft 'table inet site { chain in { type filter hook input priority 0; }; }'; nft insert rule inet site in iifname dhb0r accept",
    "chmod 640 /etc/diskhb/key",
    "diskhb measure $(sed -n 's/^volume = \"\\(.*\\)\"/\\1/p' /etc/diskhb/diskhb.toml) --seconds 1",
    "diskhb drill --seconds 3 --settle 2",
)
PINGS = 60


def body(lab, report):
    lab.set_up(lambda _: None, ["--relay"])
    for command in COMMANDS:
        report.step(command)
        settle(lab)
        wait_status(lab.first, "^protected")
        with ThreadPoolExecutor() as pool:
            client = pool.submit(output, lab.campus.far, "ping", "-nq", "-i", "0.1", "-c", str(PINGS), FLOATING[0])
            time.sleep(0.3)
            lab.first.run(["sh", "-ec", command], timeout_s=120)
        answered = int(re.search(r"(\d+) received", client.result())[1])
        report.check_law(answered == PINGS, f"{PINGS - answered} pings are lost")
        report.check_law(all(len(node.members()) == 2 for node in lab.nodes), "a node has left")


run("pasted", body, kind=RelayLab, nodes=2)
