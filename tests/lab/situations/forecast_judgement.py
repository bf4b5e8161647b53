# SPDX-License-Identifier: BSD-3-Clause
"""Compares the table "What happens if" with what has then happened."""


def rows_for(situation):
    """The names under which the table may have the fault of a line."""
    if situation.then != "nothing" or situation.before != "nothing" or situation.sensor != "sound" or situation.on == "uplink":
        return ()
    is_of_all = situation.on == "all" or situation.nics == "trunk" or len(situation.all_networks) == 1
    if situation.fault == "switch" and is_of_all:
        return ("the switches reboot",)
    if situation.fault == "peer" and situation.nodes == 2 and situation.links == (situation.on,):
        return ("Corosync's network blocks IP",)
    if situation.fault != "cable" or situation.node != "active":
        return ()
    if situation.nics == "trunk":
        return ("this node loses trunk",)
    return [f"this node loses {kind}{number}" for kind in ("eth", "br") for number, name in enumerate(situation.all_networks) if name == situation.on]


def misforecast(situation, ours, control):
    """A reason that begins with "if" promises nothing, and a rule of the owner may move a service by itself."""
    for row in filter(ours.forecast.__contains__, rows_for(situation)):
        moves_nothing, reason = ours.forecast[row]
        said = f"the table says of '{row}': {'nothing moves' if moves_nothing else 'as without diskhb'}, {reason}"
        if moves_nothing and not reason.startswith("if ") and (ours.fenced or ours.moved() and situation.rule == "none"):
            yield f"{said}; but {'a node is fenced' if ours.fenced else 'a service moves'}"
        if not moves_nothing and ours.has_carried and (control.fenced or control.moved()) and not (ours.fenced or ours.moved()):
            yield f"{said}; but the ring keeps the cluster as it is"
