# SPDX-License-Identifier: BSD-3-Clause
"""Plays one row of tests/faults in one cluster, and prints the result as a line of JSON after RESULT.

    measure.py ROW SECONDS [control | passive | active | Nms | NODE...]

control: without diskhb. passive, active: without diskhb, but with a second network card in this mode of knet.
Nms: each request to the volume takes this much longer, unless the volume is slow anyway.
NODE: in a tuned row, these nodes run the diskhbd of the release.
"""
import json
import sys
import time

from fault_lab import AVOID, DefaultFaultLab, FaultLab, causes, path_changes
from meter import GrantWatch, Meter
from rows import ROWS
from scenario import BACKOFF_S, copy_logs, run
from watch import Watch

RESULT = "result: "
CONTROL = "control"
CARD_MODES = ("passive", "active")
# What `diskhb setup` writes for a token of 5000 ms, by the number of nodes (doc/design/timeouts.md).
SYNC_TIMEOUT_MS = {2: 16000, 3: 28000, 5: 31000}


def lab_options(row, rival=None, older=()):
    """The arguments of scenario.run() for a row. `rival` is CONTROL or one of CARD_MODES."""
    if not row.is_tuned:
        ours = {} if rival else {"volume": row.volume, "slew": row.slew}
        return {"kind": DefaultFaultLab, "nodes": row.nodes, "second_card": rival if rival in CARD_MODES else None,
                "at_start": row.at_start, **ours}
    if rival:
        return {"kind": FaultLab, "nodes": row.nodes, "ring": False, "volume_bytes": 1 << 20}
    # The quorum disk has its own volume: the rows are about faults of the ring.
    disk = {"timings": {"timeout": 5000, "sync_timeout": SYNC_TIMEOUT_MS[row.nodes]}}
    return {"kind": FaultLab, "nodes": row.nodes, "volume": row.volume, "slew": row.slew, "older": older,
            "path_keys": AVOID,
            "quorum": disk if row.has_quorum_disk else None}


def summarize(meter, row, begin, end):
    """The worst that a healthy node has suffered."""
    healthy = [node for node in meter.lab.nodes if node.name not in row.faulty]
    if row.nodes == 2:  # if they part, either may be the one that continues
        healthy = [node for node in healthy if meter.kept_quorum(node, begin)] or healthy
    worst = max(healthy, key=lambda node: meter.standstill_s(node, begin, end))
    missed = {other for node in healthy for other in meter.missed(node, begin)}
    return {
        "standstill_s": round(meter.standstill_s(worst, begin, end), 1),
        "longest_pause_s": round(max(meter.longest_s(node, begin, end) for node in healthy), 2),
        "pauses": [[round(at - begin, 2) for at in pause] for pause in meter.pauses(worst, begin, end)],
        "median_ms": round(max(meter.median_ms(node, (begin + end) / 2, end) for node in healthy), 1),
        "new_memberships": max(meter.new_memberships(node) for node in healthy),
        "thrown_out": sorted(node.name for node in missed),
        "healthy_parted": row.nodes > 2 and not missed.isdisjoint(healthy),
        "stale_quorum_s": meter.stale_quorum_s(begin),
        "lost_quorum": [node.name for node in healthy if not meter.kept_quorum(node, begin)],
    }


def measure(lab, report, row, seconds):
    """Applies the row's fault for this time; returns the result. The fault is not taken back."""
    token_ms = lab.nodes[0].cmap("runtime.config.totem.")["runtime.config.totem.token"]
    meter = Meter(lab, row.message_bytes, Watch if row.is_tuned else GrantWatch, row.rate)
    steps = row.network.schedule(seconds) + (row.ring.schedule(seconds) if row.ring and lab.ring else [])
    begin = time.monotonic() + BACKOFF_S
    report.step(f"at {time.strftime('%T', time.localtime(time.time() + BACKOFF_S))}, for {seconds} s: {row.text}")
    for at_s, step in sorted(steps, key=lambda each: each[0]):
        meter.run_until(begin + at_s)
        step(lab)
    end = begin + seconds
    meter.run_until(end)
    result = summarize(meter, row, begin, end)
    deciding = [node for node in lab.nodes if node.is_up("diskhbd")]
    return {**result, "causes": causes(deciding), "path_changes": path_changes(deciding),
            "token_ms": token_ms, "stall": report.stalls.during(begin, end)}


def main():
    row, seconds, variant = ROWS[sys.argv[1]], int(sys.argv[2]), sys.argv[3:]
    name = "-".join(["faults", row.name, *variant])
    rival = next((word for word in variant if word in (CONTROL, *CARD_MODES)), None)
    delay_ms = next((int(word[:-2]) for word in variant if word.endswith("ms") and row.volume != "slow"), 0)

    def body(lab, report):
        for node in lab.nodes if delay_ms else ():
            lab.volume.set_delay(node, delay_ms)
        if not rival and not row.is_tuned:
            lab.set_up()
        result = measure(lab, report, row, seconds)
        if not lab.ring:
            # The law binds diskhb. Under heavy loss, Corosync by itself loses messages between two memberships of the same nodes.
            result["breaches"] = [text for witness in lab.witnesses for text in witness.breaches()]
            lab.witnesses.clear()
        print(RESULT + json.dumps({**result, "logs": copy_logs(lab, name)}), flush=True)

    run(name, body, **lab_options(row, rival, variant), **({"has_faults": True} if delay_ms else {}))


if __name__ == "__main__":
    main()
