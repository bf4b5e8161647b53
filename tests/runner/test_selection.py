#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests .ci/select against the mutants, and against the tests of the build in DISKHB_BUILD."""
import itertools
import os
import pathlib
import re
import subprocess
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = os.environ.get("DISKHB_BUILD", ROOT / "build/release")
PART_OF = {"sim_tests": "engine", "diskhb_sim": "engine", "quorum_sim": "lease"}


def parts_for(*files):
    return set(subprocess.check_output([ROOT / ".ci/select"], input="\n".join(files) + "\n", text=True).split())


def tests_with(label):
    return set(re.findall(r"Test +#\d+: (\S+)", subprocess.check_output(["ctest", "--test-dir", BUILD, "-N", "-L", f"^({label})$"], text=True)))


class Selection(unittest.TestCase):
    def test_each_mutant_selects_the_simulator_that_finds_it(self):
        seen = set()
        for path in (ROOT / "tests/mutants/cases").iterdir():
            text = path.read_text()
            if part := PART_OF.get(re.search(r"^finder: (\S+)", text, re.M)[1]):
                self.assertIn(part, parts_for(*re.findall(r"^file: (\S+)", text, re.M)), path.name)
                seen.add(part)
        self.assertEqual(seen, set(PART_OF.values()))
        self.assertIn("quorum_sim.seeds", tests_with("slow_lease"))
        self.assertTrue(any(name.startswith("sim.sim.seeds/simulation_part") for name in tests_with("slow_engine")))

    def test_some_file_selects_each_slow_test(self):
        parts = set().union(*map(parts_for, ("new/file", "plugin/ring/x", "plugin/quorum/x", "plugin/setup/x")))
        self.assertEqual(tests_with("|".join(f"slow_{part}" for part in parts)), tests_with("slow"))

    def test_even_a_page_selects_the_dangerous_code(self):
        self.assertEqual(parts_for("diskhb/doc/admin/outages.md"), {"law"})
        self.assertLessEqual({"situations.hanging", "lab.pacemaker.services.2_crash", "lab.setup.guests",
                              "lab.traffic.relay.guards.firewall"}, tests_with("slow_law"))

    def test_a_newer_base_selects_no_more_than_a_page(self):
        self.assertEqual(parts_for(".ci/passed"), {"law"})

    def test_a_change_selects_all_that_its_files_select(self):
        files = ("resource-agents/ring", "plugin/diskhbd/daemon.cpp", "plugin/quorum/lease/lease.cpp", "plugin/quorum/commands/quorum_verb.cpp",
                 "plugin/pacemaker/policy/attribute_policy.cpp", "diskhb/engine/node.cpp", "README.md", "new/file")
        for pair in itertools.combinations(files, 2):
            self.assertEqual(parts_for(*pair), set.union(*map(parts_for, pair)), pair)
        self.assertLessEqual(parts_for(*files), parts_for("new/file"))


if __name__ == "__main__":
    unittest.main()
