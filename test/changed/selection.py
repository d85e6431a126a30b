"""Picks the rows of test/manifest and the unit tests for a change."""
from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from posixpath import dirname

from runner.ctest import Budget
from runner.manifest import matches

from repository import Change
from source_tree import PRODUCT, SourceTree, is_c

# The labs get this much time, so that a whole run takes under five minutes on two cores.
LAB_SECONDS = 90
TWO_CORES = Budget(cpus=2)


@dataclass
class Selection:
    """Each dictionary gives the reason for its keys."""
    parts: dict[str, str]
    unit_tests: dict[str, str]
    labs: dict[str, str]
    left_labs: dict[str, str]  # related to the change, but not picked; the closest comes first


class Votes:
    """Ranks tests. Each clue has one vote, which it divides among the tests that it points to."""

    def __init__(self, candidates: Iterable[str]) -> None:
        self.candidates = set(candidates)
        self.shares: dict[str, list[tuple[float, str]]] = defaultdict(list)

    def divide(self, tests: Iterable[str], reason: str) -> None:
        chosen = self.candidates.intersection(tests)
        for test in chosen:
            self.shares[test].append((1 / len(chosen), reason))

    def ranking(self) -> list[str]:
        totals = {test: sum(share for share, _ in shares) for test, shares in self.shares.items()}
        return sorted(totals, key=lambda test: (-totals[test], test))

    def reason(self, test: str) -> str:
        return max(self.shares[test])[1]


def first_match(change: Change, patterns: list[str]) -> str | None:
    """A design note beside the code does not count for its folder."""
    paths = (path for path in change.paths if "*" in patterns or not is_design_note(path))
    return min((path for path in paths if any(matches(path, pattern) for pattern in patterns)), default=None)


def is_design_note(path: str) -> bool:
    return path.endswith(".md") and path.startswith((*PRODUCT, "test/"))


def pick_unit_tests(tree: SourceTree, change: Change) -> dict[str, str]:
    picked = dict.fromkeys(sorted(change.paths & tree.unit_tests), "changed")

    def pick(tests: set[str], reason: str) -> None:
        for test in sorted(tests & tree.unit_tests):
            picked.setdefault(test, reason)

    paths = sorted(change.paths - tree.unit_tests)
    for path in paths:
        is_module = is_c(path) and path.startswith(PRODUCT)
        is_test_data = path.startswith("test/unit/") and not is_c(path)
        if is_module or is_test_data:
            pick(tree.unit_tests_beside(path), f"for {dirname(path)}/")
    for path in paths:
        if path.endswith(".h"):
            pick(tree.includers(path), f"including {path}")
        elif path.endswith(".c"):
            pick(tree.includers(path.removesuffix(".c") + ".h", within="test/"), f"using {path}")
        else:
            pick(tree.containing(f'"{path}"', tree.unit_tests), f"reading {path}")
    for phrase in sorted(change.lost_phrases):
        pick(tree.containing(phrase, tree.unit_tests), "quoting a changed message")
    return picked


def vote_for_labs(tree: SourceTree, change: Change) -> Votes:
    votes = Votes(tree.ci_labs)
    for phrase in sorted(change.lost_phrases):
        votes.divide(tree.labs_containing(phrase), "quotes a changed message")
    for path in sorted(change.paths):
        if path.startswith("test/"):
            votes.divide(tree.labs_using(path), f"uses {path}")
        elif path.startswith((*PRODUCT, "conf/")) and not path.endswith(".md"):
            votes.divide(tree.labs_containing(path), f"uses {path}")
    for pattern in sorted({pattern for row in tree.labs.values() for pattern in row.covers}):
        if first_match(change, [pattern]):
            votes.divide((lab for lab, row in tree.labs.items() if pattern in row.covers), f"covers {pattern}")
    return votes


def duration(tree: SourceTree, labs: Iterable[str]) -> int:
    """The seconds that test/check needs for them, if it can keep its budget filled."""
    rows = [tree.labs[lab] for lab in labs]
    work = sum(row.seconds * TWO_CORES.demand(row).get("timed", 0) for row in rows)
    return round(max([work / TWO_CORES.capacity()["timed"], *(row.seconds for row in rows)]))


def required_labs(tree: SourceTree, change: Change) -> dict[str, str]:
    """Whatever they cost: changed labs, those that the manifest requires, and a user of each changed library."""
    picked = {}
    for lab, row in tree.labs.items():
        if row.lab_program in change.paths & tree.files:
            picked[lab] = "changed"
        elif path := first_match(change, row.required_for):
            picked[lab] = f"required for {path}"
    for path in sorted(change.paths):
        users = tree.labs_using(path)
        if users and not users & picked.keys():
            picked[min(sorted(users), key=lambda lab: tree.labs[lab].seconds)] = f"uses {path}"
    return picked


def pick_labs(tree: SourceTree, change: Change) -> tuple[dict[str, str], dict[str, str]]:
    """The required labs, then those with the most votes that fit in the time. Also returns the others."""
    picked = required_labs(tree, change)
    left = {}
    seconds = max(LAB_SECONDS, duration(tree, picked))
    votes = vote_for_labs(tree, change)
    for lab in votes.ranking():
        if lab in picked:
            continue
        if tree.needs_unbuilt_release(tree.labs[lab]):
            left[lab] = "would first build the previous release"
        elif duration(tree, [*picked, lab]) > seconds:
            left[lab] = f"would exceed {seconds} s"
        else:
            picked[lab] = votes.reason(lab)
    return picked, left


def pick_parts(tree: SourceTree, change: Change) -> dict[str, str]:
    picked = {}
    for name, row in tree.manifest.rows.items():
        patterns = row.required_for + (row.covers if row.is_within("ci") else [])
        if not row.is_lab and (path := first_match(change, patterns)):
            picked[name] = "always" if "*" in patterns else f"for {path}"
    pages = [path for path in tree.files if path.startswith("conf/guide/") and path.endswith(".md")]
    if any(tree.containing(phrase, pages) for phrase in change.lost_phrases):
        picked.setdefault("manual", "quotes a changed message")
    return picked


def select(tree: SourceTree, change: Change) -> Selection:
    labs, left_labs = pick_labs(tree, change)
    return Selection(pick_parts(tree, change), pick_unit_tests(tree, change), labs, left_labs)
