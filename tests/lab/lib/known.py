# SPDX-License-Identifier: BSD-3-Clause
"""Reads tests/lab/known_failures.toml: what the product is known to get wrong. As a program, it prints the list."""
import pathlib
import tomllib
from dataclasses import dataclass

PATH = pathlib.Path(__file__).resolve().parents[1] / "known_failures.toml"
MARK = "KNOWN FAILURE: "
# Damage, lost messages and two grants are not among these, so no entry can cover them.
LISTABLE = ("lost quorum", "no quorum", "stale quorum", "standstill", "slow delivery", "new membership", "thrown out")


@dataclass(frozen=True)
class Failure:
    rule: str
    act: str
    cause: str

    def __str__(self):
        return f"{self.rule}; {self.act}: {self.cause}"


def _is_text(value):
    return isinstance(value, str) and value.strip() != ""


def _are_texts(values):
    return isinstance(values, list) and values != [] and all(map(_is_text, values))


def entries(path=PATH):
    """The entries of the file. Raises ValueError, which names the first wrong one."""
    try:
        tables = tomllib.loads(path.read_text(encoding="utf-8-sig"))
    except (OSError, ValueError) as error:
        raise ValueError(f"{path}: {error}") from None
    listed = tables.pop("failure", [])
    if tables or not isinstance(listed, list) or not all(isinstance(each, dict) for each in listed):
        raise ValueError(f"{path}: begin each entry with [[failure]], and write nothing outside the entries")
    for number, entry in enumerate(listed, 1):
        if set(entry) != {"rules", "acts", "cause"} or not (
                _are_texts(entry["rules"]) and _are_texts(entry["acts"]) and _is_text(entry["cause"])):
            raise ValueError(f"{path}: entry {number} needs exactly the lists 'rules' and 'acts', and the text 'cause'")
        for rule in entry["rules"]:
            if rule not in LISTABLE:
                raise ValueError(f"{path}: entry {number} lists '{rule}'; only these may be listed: {', '.join(LISTABLE)}")
    return listed


def failures(path=PATH, acts=None):
    """A Failure for each rule and each act of each entry. `acts`, if given, are all that exist."""
    listed = [Failure(rule, act, entry["cause"]) for entry in entries(path) for rule in entry["rules"] for act in entry["acts"]]
    for each in listed:
        if acts is not None and each.act not in acts:
            raise ValueError(f"{path}: there is no act '{each.act}'; the head of the file says which there are")
    return listed


def find(listed, rule, acts):
    """The text of the listed failure of this rule by one of these acts, or None."""
    return next((str(each) for each in listed if each.rule == rule and each.act in acts), None)


if __name__ == "__main__":
    for each in entries():
        print(f"{MARK}{', '.join(each['rules'])}; {', '.join(each['acts'])}\n    {each['cause']}")
