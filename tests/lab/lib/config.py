# SPDX-License-Identifier: BSD-3-Clause
"""The configuration files of a lab's nodes."""
import os

# Timers of knet and totem in ms. Each can be set by its name: Lab(timers={"token": 3000}). A link
# is down if no pong has arrived for its ping_timeout, which a thread checks every 200 ms
# (libknet/threads_heartbeat.c). The disk link's timeout is longer than the network's, so that a
# shared volume may stall for a second. The MTU is not set: knet detects that packets on the ring
# may be larger when the network is gone. Other keys of totem can be added, for example knet_mtu.
TIMERS = {
    "token": 5000,
    "token_retransmits_before_loss_const": 10,
    "join": 150,
    "link0_ping_interval": 400,
    "link0_ping_timeout": 1200,
    "link1_ping_interval": 1000,
    "link1_ping_timeout": 4000,
}
KNET_TICK_MS = 200
CLUSTER = "lab"
# The ids of n1, n2, ... if they are not 1, 2, ...: see `tests/lab/run --ids`.
IDS = [int(word) for word in os.environ.get("DISKHB_LAB_IDS", "").split(",") if word]
# Corosync accepts higher ids only without knet, and so without a ring.
IS_KNET = max(IDS, default=0) <= 65535
RING_IS_IPV6 = "DISKHB_LAB_IPV6" in os.environ  # see `tests/lab/run --ipv6`
IS_SEALED = "DISKHB_LAB_SEALED" in os.environ  # the default of Lab(sealed=...)
SEAL_REQUIRED = "[seal]\nrequired = true\n"


def id_of(number):
    """The node id of n1, n2, ..."""
    return IDS[number - 1] if IDS else number


def number_of(node_id):
    """The number in a node's name and addresses."""
    return IDS.index(node_id) + 1 if node_id in IDS else node_id


def network_address(node_id):
    """A node's address on the network link."""
    return f"10.77.0.{number_of(node_id)}"


def second_address(node_id):
    """A node's address on a second network."""
    return f"10.77.2.{number_of(node_id)}"


def ring_address(node_id):
    """A node's address on the disk link."""
    return f"{'fd77:1::' if RING_IS_IPV6 else '10.77.1.'}{number_of(node_id)}"


def corosync_conf(node_ids, ring, timers, encrypted=IS_KNET, device=(), realtime=False):
    """corosync.conf for all nodes, with or without the disk link and a quorum device.

    `device`: lines that configure a quorum device, in the quorum section. Corosync does not accept
    two_node together with a quorum device. `realtime`: whether Corosync uses SCHED_RR, as it does on
    a real node; such a lab needs the machine for itself.
    """
    links = [0, 1] if ring else [0] if IS_KNET else []
    lines = [
        "totem {",
        "    version: 2",
        f"    cluster_name: {CLUSTER}",
        f"    transport: {'knet' if IS_KNET else 'udpu'}",
        "    link_mode: passive",
        f"    crypto_cipher: {'aes256' if encrypted else 'none'}",
        f"    crypto_hash: {'sha256' if encrypted else 'none'}",
    ]
    lines += [f"    {key}: {value}" for key, value in timers.items()
              if not key.startswith("link") and value]
    for link in links:
        lines += [
            "    interface {",
            f"        linknumber: {link}",
            f"        knet_link_priority: {10 if link == 0 else 1}",
            f"        knet_ping_interval: {timers[f'link{link}_ping_interval']}",
            f"        knet_ping_timeout: {timers[f'link{link}_ping_timeout']}",
            "        knet_pong_count: 2",
            "    }",
        ]
    lines += ["}", *_nodelist(node_ids, ring_address if ring else None), "quorum {", "    provider: corosync_votequorum"]
    if device:
        lines += device
    elif len(node_ids) == 2:
        lines += ["    two_node: 1", "    wait_for_all: 1"]
    return "\n".join([*lines, "}", *_lab_sections(realtime)]) + "\n"


def default_conf(node_ids, networks=1, link_mode=None, two_node=True, token_ms=0, realtime=False):
    """corosync.conf as `pcs cluster setup` writes it: encrypted, with Corosync's own timers, and with
    two_node for two nodes."""
    lines = ["totem {", "    version: 2", f"    cluster_name: {CLUSTER}", "    transport: knet",
             "    crypto_cipher: aes256", "    crypto_hash: sha256"]
    if link_mode:
        lines += [f"    link_mode: {link_mode}"]
    if token_ms:
        lines += [f"    token: {token_ms}"]
    lines += ["}", *_nodelist(node_ids, second_address if networks == 2 else None), "quorum {", "    provider: corosync_votequorum"]
    if len(node_ids) == 2 and two_node:
        lines += ["    two_node: 1"]
    return "\n".join([*lines, "}", *_lab_sections(realtime)]) + "\n"


def default_token_ms(nodes):
    """The token timeout that Corosync derives from such a file (totemconfig.c)."""
    return 3000 + 650 * max(0, nodes - 2)


def _nodelist(node_ids, address_on_link_1):
    lines = ["nodelist {"]
    for node_id in node_ids:
        lines += ["    node {", f"        name: n{number_of(node_id)}", f"        nodeid: {node_id}",
                  f"        ring0_addr: {network_address(node_id)}"]
        if address_on_link_1:
            lines += [f"        ring1_addr: {address_on_link_1(node_id)}"]
        lines += ["    }"]
    return [*lines, "}"]


def _lab_sections(realtime):
    """What nodes need that share one machine. Namespaces do not have their own cgroups."""
    return [
        "system {",
        f"    sched_rr: {'yes' if realtime else 'no'}",
        "    move_to_root_cgroup: no",
        "    allow_knet_handle_fallback: yes",
        "}",
        "logging {",
        "    to_stderr: no",
        "    to_syslog: no",
        "    to_logfile: yes",
        "    logfile: /var/log/corosync/corosync.log",
        "    timestamp: hires",
        "}",
    ]


# For `ring_options`, in a test of a cluster that stays on the ring although it has services.
STAY = '[paths]\nservices = "stay"\n'


def diskhb_toml(volume, extra="", quorum=""):
    """diskhb.toml of one node, with a ring on `volume` if that is not None.

    `extra` is appended to the [[ring]] table, and `quorum` to the file.
    """
    ring = ("\n"
            "[[ring]]\n"
            'interface = "dhb0"\n'
            "link = 1\n"
            f'volume = "{volume}"\n'
            f"{extra}")
    return ("[corosync]\n"
            'conf = "/etc/corosync/corosync.conf"\n'
            + (ring if volume is not None else "")
            + quorum)
