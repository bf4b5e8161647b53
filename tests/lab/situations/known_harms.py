# SPDX-License-Identifier: BSD-3-Clause
"""Reads known_failures.toml of this folder, whose head explains it: the breaches that the product is known to commit."""
import pathlib
import re
import tomllib
from dataclasses import dataclass

from judgement import Harm
from situation import Situation, parse, value_of

PATH = pathlib.Path(__file__).with_name("known_failures.toml")
MEMBERS = {"name": str, "cause": str, "example": str, "when": list, "harms": dict}
TESTS = {"=": lambda value, among: value in among, "!=": lambda value, among: value not in among,
         "<": lambda value, among: value < min(among), ">": lambda value, among: value > max(among)}


@dataclass(frozen=True)
class Entry:
    name: str
    cause: str
    example: Situation
    when: tuple  # of patterns. Each has (member, sign, values)
    harms: dict  # by Harm: its largest size

    def covers(self, situation, finding):
        if finding.size > self.harms.get(finding.harm, -1):
            return False
        return any(all(TESTS[sign](words[key], values) for key, sign, values in pattern) for words in _readings(situation) for pattern in self.when)


def _readings(situation):
    """A pattern does not say which of two faults is the first."""
    yield (words := vars(situation))
    if situation.then != "nothing":
        pairs = (("fault", "then"), ("on", "then_on"), ("node", "then_node"), ("seconds", "lasts"))
        yield {**words, **{one: words[other] for pair in pairs for one, other in (pair, pair[::-1])}}


def _condition(word):
    key, sign, values = re.fullmatch(r"([\w-]*)(!=|[=<>]?)(.*)", word).groups()
    members, values = zip(*(value_of(f"{key}={each}") for each in values.split(",")))
    if sign not in TESTS or sign in "<>" and isinstance(values[0], str):
        raise ValueError(f"'{word}': write KEY=A,B or KEY!=A,B, or < or > before a number")
    return members[0], sign, frozenset(values)


def _entry(table):
    if {key: type(value) for key, value in table.items()} != MEMBERS or not all(table.values()):
        raise ValueError("it needs exactly the texts name, cause and example, the list when, and the table harms")
    if not all("fault=" in each for each in table["when"]):
        raise ValueError("each pattern of `when` must name its faults")
    harms = {Harm(name): float(most) for name, most in table["harms"].items()}
    return Entry(table["name"], " ".join(table["cause"].split()), parse(f"{table['name']} {table['example']}"),
                 tuple(tuple(map(_condition, each.split())) for each in table["when"]), harms)


def entries(text=None):
    """Raises ValueError, which names the wrong entry."""
    found = []
    for number, table in enumerate(tomllib.loads(PATH.read_text("utf-8") if text is None else text).get("failure", []), 1):
        try:
            found.append(_entry(table))
        except ValueError as error:
            raise ValueError(f"{PATH}: entry {number}: {error}") from None
    return found


def name_of(listed, situation, finding):
    """That of the first entry which covers a finding, or None."""
    return next((each.name for each in listed if each.covers(situation, finding)), None)
