#!/usr/bin/python3 -B
# SPDX-License-Identifier: BSD-3-Clause
"""The checks of the production hosts refuse made-up outcomes that are worse than their control. Needs no guest."""
import unittest
from dataclasses import replace

from production_checks import Outcome, breaches

CONTROL = Outcome(9, 9, 0, 0, 4, ["n1"], 1, [], 30)


class Breaches(unittest.TestCase):
    def test_an_outcome_within_the_bound_passes(self):
        self.assertEqual(breaches(CONTROL, CONTROL), [])
        self.assertEqual(breaches(CONTROL, replace(CONTROL, unserved=13, guest_unserved=13)), [])

    def test_each_worse_outcome_is_refused(self):
        for text, worse in (("web@near waits", {"unserved": 13.1}), ("guest@near waits", {"guest_unserved": 13.1}),
                            ("the address runs twice", {"address_on_both": 3.4}), ("the group runs twice", {"on_both": 3.4}),
                            ("fenced: n1, n2", {"fenced": ["n1", "n2"]}), ("web moves", {"starts": 2}), ("Pacemaker on n2", {"by_hand": ["n2"]}),
                            ("not whole", {"whole_after": None}), ("web@near waits", {"unserved": 25, "fenced": [], "starts": 0, "left_after": None})):
            self.assertRegex("; ".join(breaches(CONTROL, replace(CONTROL, **worse))), text)


unittest.main()
