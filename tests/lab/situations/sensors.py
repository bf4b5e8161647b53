# SPDX-License-Identifier: BSD-3-Clause
"""What misleads diskhbd about its network, by the key `sensor`. None of it concerns a control."""
import contextlib
import pathlib

from blows import probes

HOST_FAULTS = "tests/lab/libhost_faults.so"
HUNG = "/run/diskhb-lab-hung"  # a boot removes it
PINGS_PER_S = {"mute-router": 0, "limited-router": 5}


class Sensor:
    def __init__(self, lab, node):
        self.lab, self.node, self.kind = lab, node, lab.situation.sensor
        self._for_good = contextlib.ExitStack()

    def before_set_up(self):
        if self.kind in PINGS_PER_S:
            self.lab.wiring.limit_pings(PINGS_PER_S[self.kind])

    def after_set_up(self):
        if self.kind == "no-probes":
            self._for_good.enter_context(probes(self.lab, self.node, self.lab.situation.layout.links[0], "sensor"))
        if self.kind in ("stale", "blind"):
            self.lab.restart_diskhbd(self.node, LD_PRELOAD=self.lab.binary(HOST_FAULTS), FAULT_RTNL_FILE=HUNG)
        if self.kind == "blind":
            self._hung().touch()

    @contextlib.contextmanager
    def during_fault(self):
        """A stale sensor has last read the host just before the fault."""
        if self.kind == "stale":
            self._hung().touch()
        yield
        self._hung().unlink(missing_ok=True)

    def _hung(self):
        """While it exists, each request of diskhbd about links, addresses and routes hangs."""
        return pathlib.Path(self.node.holder.path(HUNG))
