# SPDX-License-Identifier: BSD-3-Clause
"""What the checks ask the cluster, and how they judge the answers."""

import contextlib
import json
import pathlib

from lab import together, within
from pace import pace

TOML = """[[ring]]
interface = "dhb0"
link = 1
volume = "%(volume)s"
[quorum]
volumes = ["%(volume)s"]
mode = "last-man-standing"
"""
# Emulated iSCSI is so slow that polling at the default rates takes most of the processor of each guest.
# The TTL must then exceed a beat and three polls, or a healthy ring drops packets.
SLOW_POLLING = "poll_idle_ms = 100\npoll_hot_us = 25000\nbeat_interval_ms = 250\nttl_ms = 1000\n"
VOLUME = "/dev/disk/by-partlabel/diskhb-ring"
DAEMONS = ("diskhbd", "diskhb-quorumd")
STORAGE = (1, 2)  # the networks between nodes and array
EXAMPLES = "/usr/share/doc/diskhb/examples"
# An administrator's choice for all LUNs of a host, with which a lost iSCSI path stalls them for 2 s. Our examples do not make it.
QUICK_PATHS = """for setting in 'conn[0].timeo.noop_out_interval 1' 'conn[0].timeo.noop_out_timeout 1' 'session.timeo.replacement_timeout 0'; do
    iscsiadm -m node -o update -n "node.${setting% *}" -v "${setting#* }"
done
mkdir -p /etc/multipath/conf.d
printf '%s\\n' 'defaults {' 'find_multipaths yes' '}' 'overrides {' 'fast_io_fail_tmo 0' '}' >/etc/multipath/conf.d/quick.conf"""
# The witness reports whether its state file exists.
DUMMY = "primitive dummy ocf:pacemaker:Dummy params state=/run/dummy op monitor interval=10s timeout=60s op start timeout=60s"
# A report of the witness holds until its next one, which comes within a second, or the node has stopped.
REPORT_HOLDS = 2.0


class Failed(Exception):
    """The check saw what must not be."""


def expect(seconds, what, condition):
    """Waits for an event and returns how long it took. The limit ends the check; it does not judge the time."""
    took = within(seconds, condition)
    if took is None:
        raise Failed(f"not within {seconds} s: {what}")
    return took


def answer(node, command):
    """The answer to a command with --json; {} if there is none."""
    code, output = node.call(f"{command} 2>/dev/null", timeout=60)
    try:
        return json.loads(output) if code in (0, 1) else {}
    except ValueError:
        return {}


def ring_runs(node):
    rings = answer(node, "diskhb status --json").get("rings", [])
    return bool(rings) and rings[0]["state"] == "running" and all(
        peer["state"] == "alive" and peer.get("acknowledges_us") for peer in rings[0]["peers"])


def ring_losses(node):
    """How often Corosync has lost its link over the ring."""
    return int(node.run(f"corosync-cmapctl -m stats -g stats.knet.node{3 - node.number}.link1.down_count").split()[-1])


def links(node):
    """Whether each link to the other node is connected, by link number."""
    found = node.call("corosync-cmapctl -m stats | grep -E 'link[01].connected'")[1]
    return {int(line.split(".link")[1][0]): line.strip().endswith("= 1")
            for line in found.splitlines() if f"node{3 - node.number}." in line}


def votes(node):
    """Whether the quorum device votes for this node, and the node is quorate."""
    seen = answer(node, "diskhb quorum status --json")
    return seen.get("vote", {}).get("state") == "yes" and seen["corosync"]["quorate"]


def last(node):
    """The latest report of the witness on this node."""
    return node.witness[-1][1]


def members(lab, wanted=(1, 2)):
    return all(last(node)["members"] == list(wanted) for node in lab.nodes)


def alone(node):
    """Whether the node is the only member, and quorate."""
    return last(node)["members"] == [node.number] and last(node)["quorate"]


def whole(lab, seconds=300):
    """Waits until both nodes are members with both links, the ring and the vote; returns how long that took."""
    began = pace.now()
    expect(seconds, "both nodes are members", lambda: members(lab))

    def wait_for(node):
        expect(seconds, f"the ring runs on {node.name}", lambda: ring_runs(node))
        expect(seconds, f"{node.name} has links 0 and 1", lambda: links(node) == {0: True, 1: True})
        expect(seconds, f"the device votes for {node.name}", lambda: votes(node))
    together(*(lambda node=node: wait_for(node) for node in lab.nodes))
    return pace.now() - began


def reports(node, since):
    """The reports of the witness from then on, and the one before them: (time, report)."""
    seen = [(at, said) for at, said in node.witness if at >= since]
    before = [(since, said) for at, said in node.witness if at < since][-1:]
    return before + seen


def steady(lab, since, nodes=None):
    """Fails if a node has seen another membership, or lost quorum."""
    for node in nodes or lab.nodes:
        states = {(said["quorate"], said["ring"], tuple(said["members"])) for _, said in reports(node, since)}
        if len(states) != 1 or not next(iter(states))[0]:
            raise Failed(f"{node.name} saw changes (quorate, ring, members): {sorted(states, key=str)}")


def shared_time(lab, since, is_wrong):
    """For how many seconds the latest reports of both nodes were wrong together."""
    spans = [[(at, min(until, at + REPORT_HOLDS), said) for (at, said), until in
              zip(seen, [at for at, _ in seen[1:]] + [pace.now()])]
             for seen in (reports(node, since) for node in lab.nodes)]
    return sum(max(0.0, min(end, other_end) - max(begin, other_begin))
               for begin, end, one in spans[0] for other_begin, other_end, other in spans[1] if is_wrong(one, other))


def both_quorate(lab, since):
    """For how many seconds two partitions were quorate."""
    return shared_time(lab, since, lambda one, other: one["quorate"] and other["quorate"] and
                       not set(one["members"]) & set(other["members"]))


def use_volume(lab, volume, prepare="true"):
    """Moves ring and quorum device to this volume. First all daemons stop, and one node runs the command `prepare`."""
    lab.on_nodes(f"systemctl stop {' '.join(DAEMONS)}")
    lab.n1.run(prepare)
    lab.write("/etc/diskhb/diskhb.toml", TOML.replace("[quorum]", SLOW_POLLING + "[quorum]") % {"volume": volume})
    lab.on_nodes(f"systemctl start {' '.join(DAEMONS)}")


def reduce_load(lab):
    """Gives the cluster that readme() has made a smaller node table and SLOW_POLLING."""
    use_volume(lab, VOLUME, f"diskhb format {VOLUME} --cluster tide --slots 2 --force")
    whole(lab)


def online(lab):
    expect(300, "Pacemaker has both nodes", lambda: lab.n1.call("sleep 2; crm_mon -1 | grep -E 'Online: .*n1 n2'")[0] == 0)


def start_pacemaker(lab, *configuration):
    """Starts Pacemaker, also at each boot, without fencing; `configuration` has further commands of `crm configure`."""
    lab.on_nodes("systemctl enable --no-reload --now pacemaker")
    online(lab)
    commands = "\n".join(("property stonith-enabled=false", *configuration))
    lab.n1.run(f"crm configure <<'END'\n{commands}\ncommit\nEND", timeout=300)


def expect_rest(lab):
    """Fails unless the DC of each node that runs Pacemaker comes to rest."""
    script = (pathlib.Path(__file__).parents[1] / "support/dc-rests").read_text("utf-8")
    together(*(lambda node=node: node.is_on() and not node.held and node.run(script, timeout=200) for node in lab.nodes))


def on_both(lab, since):
    """For how many seconds the resource DUMMY ran on both nodes."""
    return shared_time(lab, since, lambda one, other: one["dummy"] and other["dummy"])


def expect_takeover(node, since):
    """Waits until the node is quorate alone; fails if that took longer than its status states. Returns both times as text."""
    expect(200, f"{node.name} is quorate alone", lambda: alone(node))
    took = next(at for at, said in reports(node, since) if said["members"] == [node.number] and said["quorate"]) - since
    bound = answer(node, "diskhb quorum status --json")["timings"]["recovery_max_ms"] / 1000
    figure = f"{node.name} quorate after {took:.1f} s, stated {bound:.1f} s"
    if took > bound:
        raise Failed(figure)
    return figure


def boot_of(node):
    """Changes when the node restarts; empty while it does."""
    try:
        code, boot = node.call("cat /proc/sys/kernel/random/boot_id", timeout=5)
    except RuntimeError:  # the command started before the restart, so the new agent does not know it
        return ""
    return boot if code == 0 else ""


def expect_restart(node, boot):
    """Waits until the node, which had that boot_of() before, has restarted and takes commands."""
    expect(400, f"{node.name} has restarted", lambda: boot_of(node) not in ("", boot))


def setup_errors(node):
    return [line for line in node.call("diskhb setup --check")[1].splitlines() if line.startswith("error")]


def journal(node, options):
    """The messages that journalctl selects. It sometimes skips the active file as "truncated", and is then run again."""
    for _ in range(5):
        text = node.run(f"journalctl --quiet --no-pager -o cat {options}")
        if "is truncated, ignoring file" not in text:
            return text.splitlines()
    raise Failed(f"the journal of {node.name} cannot be read: {text}")


def first_warning(node, unit, since):
    """The first warning or error that a unit has logged since then (`since`: of now())."""
    return "".join(journal(node, f"-p warning -u {unit} --since={since}")[:1])


def now(node):
    """The time on a node, for journalctl --since. Waits for a second, so that earlier log lines are excluded."""
    return node.run("sleep 1; date +@%s").strip()


class Stream:
    """Numbered CPG messages between the nodes, checked by each receiver (tests/lab/programs/cpg_stream.cpp)."""

    RATE = 20
    # By default, Corosync passes the token round 30 times after each message (seqno_unchanged_const). It does so at real-time
    # priority, which delays commands on an emulated processor.
    FEW_ROUNDS = 3

    @classmethod
    def use_few_rounds(cls, lab):
        lab.on_nodes(f"corosync-cmapctl -s totem.seqno_unchanged_const u32 {cls.FEW_ROUNDS}")

    def __init__(self, lab):
        self.nodes = lab.nodes
        for node in self.nodes:
            node.run("rm -f /run/stream; systemd-run --quiet --collect --unit stream -p StandardOutput=file:/run/stream "
                     f"/usr/local/bin/cpg_stream --members 2 --size 512 --rate {self.RATE} --drain-seconds 60")
        for node in self.nodes:
            expect(60, f"{node.name} sends messages", lambda node=node: node.call("grep -q streaming /run/stream")[0] == 0)

    def end(self):
        """Stops it; fails if a message was lost, doubled, reordered or damaged, or a node left the group."""
        for node in self.nodes:
            node.run("systemctl kill stream")
        ends = {}
        for node in self.nodes:
            expect(150, f"the stream ends on {node.name}", lambda node=node: node.call("systemctl -q is-active stream")[0] != 0)
            ends[str(node.number)] = json.loads(node.run("tail -n 1 /run/stream"))
        wrong = {}
        for receiver, end in ends.items():
            for sender, other in ends.items():
                got = end["senders"].get(sender, {})
                faults = {"lost": other["sent"] - got.get("received", 0),
                          **{key: got.get(key, 0) for key in ("duplicated", "reordered", "corrupt")}}
                if any(faults.values()):
                    wrong[f"{sender} to {receiver}"] = faults
            if end["membership_changes"] or not end["complete"]:
                wrong[f"group at {receiver}"] = {key: end[key] for key in ("membership_changes", "complete")}
        if wrong:
            raise Failed(f"the CPG stream was disturbed: {wrong}")
        sent = sum(end["sent"] for end in ends.values())
        return f"{sent} messages, none lost, longest gap {max(end['longest_gap_ms'] for end in ends.values()) / 1000:.1f} s"


@contextlib.contextmanager
def without(lab, node, *cards):
    """Cuts the node from these networks for a while."""
    for card in cards:
        lab.switch(node, card, False)
    try:
        yield
    finally:
        for card in cards if node.is_on() else ():  # start() connects a node that is off
            lab.switch(node, card, True)
