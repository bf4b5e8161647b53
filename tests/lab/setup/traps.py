# SPDX-License-Identifier: BSD-3-Clause
"""Stops diskhb setup before a chosen command."""
import subprocess

from plain_lab import PATH
from sandbox import wait_until

TRAPS = """
mount -t tmpfs tmpfs /usr/local/sbin
for name in corosync cp systemctl corosync-cfgtool; do
    cat >/usr/local/sbin/$name <<END
#!/bin/sh
while [ -s /run/trap ] && echo "$name \\$*" | grep -qF -f /run/trap; do : >/run/trapped; sleep 0.1; done
exec $(PATH=/usr/sbin:/usr/bin command -v $name) "\\$@"
END
    chmod 755 /usr/local/sbin/$name
done
"""


def run_until(node, words, trap, nodes):
    """Returns the running command when these nodes stand before one that contains `trap`. Only the first of them reloads."""
    for each in nodes:
        each.run(["sh", "-c", 'rm -f /run/trapped; echo "$0" >/run/trap', trap])
    running = node.popen(["env", PATH, "diskhb", *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    wait_trapped(trap, nodes)
    return running


def wait_trapped(trap, nodes):
    waiting = nodes[:1] if "cfgtool" in trap else nodes
    wait_until(lambda: all(node.run(["test", "-e", "/run/trapped"], check=False).returncode == 0 for node in waiting), 120, trap, 0.3)


def kill_setup(lab):
    for node in lab.nodes:
        lab.kill(node, "diskhb setup|/usr/local/sbin/(cp|systemctl|corosync-cfgtool|corosync -t)")
