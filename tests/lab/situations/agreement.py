# SPDX-License-Identifier: BSD-3-Clause
"""Whether the simulator tells what a real cluster has done."""

OUTAGE_S = 4


def _moves(phase):
    return "; ".join(f"{service} is on {', '.join(places)}" for service, places in sorted(phase.places.items()))


def disagreements(real, simulated):
    """Of the faults of two runs: in who is fenced, in what moves, and in the outage of each client."""
    found = [f"{text}: {here or 'nobody'} in the cluster, {there or 'nobody'} in the simulator" for text, here, there in (
        ("fenced", ", ".join(real.fenced), ", ".join(simulated.fenced)),
        ("places", _moves(real), _moves(simulated)),
        ("clients", ", ".join(sorted(real.outages)), ", ".join(sorted(simulated.outages))),
        ("without service at the end", ", ".join(sorted(real.down)), ", ".join(sorted(simulated.down)))) if here != there]
    for client in sorted(real.outages.keys() & simulated.outages.keys() - {*real.down, *simulated.down}):
        if round(abs((here_s := real.unserved_s(client)) - (there_s := simulated.unserved_s(client))), 1) > OUTAGE_S:
            found.append(f"{client} waits {here_s:.1f} s in the cluster, {there_s:.1f} s in the simulator")
    return found
