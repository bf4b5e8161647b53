# SPDX-License-Identifier: BSD-3-Clause
"""Chance decides the race to fence behind a flapping port, so the simulator plays many. Needs no cluster."""
import collections
import math
import random
import unittest

from simulator import Simulator
from situation import parse

RACES = 400


def _line(seed):
    dice = random.Random(f"flapping-{seed}")
    return parse(f"flapping fault=flap winner=first node={dice.choice(('active', 'passive'))} stonith={dice.choice(('on', 'aside'))} "
                 f"down={dice.uniform(0.3, 5):.1f} up={dice.uniform(0.3, 5):.1f} chance={seed}")


class Flapping(unittest.TestCase):
    def test_the_faulty_node_wins_no_more_often_than_in_the_control(self):
        wins = collections.Counter()
        with Simulator() as simulator:
            for line in map(_line, range(RACES)):
                runs = simulator.ours(line), simulator.control(line.without_diskhb())
                wins[tuple(each.fault.loser() == line.right_winner for each in runs)] += 1
        only_ours, only_control, both = wins[True, False], wins[False, True], wins[True, True]
        print(f"of {RACES} lines, the faulty node wins {only_ours + both} with diskhb, and {only_control + both} in the control")
        self.assertGreater(only_control + both, 0)
        # The sign test: equal chances differ by more than two standard deviations only once in 40 times.
        self.assertLessEqual(only_ours - only_control, 2 * math.sqrt(only_ours + only_control))


unittest.main(argv=["test_flapping.py"])
