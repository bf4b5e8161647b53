# SPDX-License-Identifier: BSD-3-Clause
"""A flooded Corosync turns down any request. Whichever it is, the nodelist is read whole or not at all, and no connection
stays open. With a part of the list, diskhbd would choose its paths for a smaller cluster than the real one."""
import json

import config
from lab import Lab
from scenario import run

VOTES = 3


class UnevenLab(Lab):
    """n2 has several votes, so that a default cannot pass for a value that was read."""

    def write_configs(self):
        super().write_configs()
        conf = config.corosync_conf([node.id for node in self.nodes], self.ring, self.timers, self.encrypted)
        for node in self.nodes:
            node.write_config(conf.replace("name: n2\n", f"name: n2\n        quorum_votes: {VOTES}\n"), "")


def refused_requests(lab, report):
    whole = [[node.id, node.name, VOTES if node.name == "n2" else 1] for node in lab.nodes]
    *refused, last = map(json.loads, lab.nodes[0].run([lab.binary("tests/lab/cmap_probe")]).stdout.splitlines())
    report.measured("requests turned down", len(refused))
    report.check(sorted(last.get("nodes", [])) == whole, f"with no request turned down: {last}")
    for number, outcome in enumerate(refused, 1):
        report.check("failed" in outcome or sorted(outcome["nodes"]) == whole, f"a part of the list at request {number}: {outcome}")
        report.check(outcome["left_open"] == 0, f"descriptors stay open at request {number}: {outcome}")
    failed = {outcome["failed"] for outcome in refused if "failed" in outcome}
    report.check(failed == {"connect", "nodes"}, f"only {failed} has failed, so this test shows too little")


run("refused_requests", refused_requests, kind=UnevenLab, ring=False)
