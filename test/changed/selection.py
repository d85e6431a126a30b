"""Picks the parts of test/check, the unit tests and the labs for a change."""
from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from posixpath import basename, dirname

from repository import Change
from source_tree import PRODUCT, SourceTree, is_c

# The labs get this much time, so that a whole run takes under five minutes on two cores.
LAB_SECONDS = 90
LABS_AT_ONCE = 3
SCENARIO_PARTS_MAX = 1  # each can take a minute with the debug build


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

    def divide(self, weights: Mapping[str, float], reason: str) -> None:
        tests = sorted(self.candidates.intersection(weights))
        total = sum(weights[test] for test in tests)
        for test in tests:
            self.shares[test].append((weights[test] / total, reason))

    def divide_evenly(self, tests: Iterable[str], reason: str) -> None:
        self.divide(dict.fromkeys(tests, 1), reason)

    def ranking(self) -> list[str]:
        totals = {test: sum(share for share, _ in shares) for test, shares in self.shares.items()}
        return sorted(totals, key=lambda test: (-totals[test], test))

    def reason(self, test: str) -> str:
        return max(self.shares[test])[1]


def is_code(path: str) -> bool:
    """Whether the file's history says anything about tests. Documents and the Makefile change with everything."""
    return path.startswith((*PRODUCT, "conf/")) and not path.endswith(".md")


def companions(commits: Iterable[set[str]]) -> dict[str, float]:
    """How much each file was part of these commits. A commit of many files says little about each."""
    weights: dict[str, float] = defaultdict(float)
    for commit in commits:
        for path in commit:
            weights[path] += 1 / len(commit)
    return weights


def vote_by_history(votes: Votes, paths: list[str], history: list[set[str]]) -> None:
    for path in paths:
        votes.divide(companions(commit for commit in history if path in commit), f"often changes with {path}")
    for folder in sorted({dirname(path) for path in paths}):
        commits = (commit for commit in history if any(path.rpartition("/")[0] == folder for path in commit))
        votes.divide(companions(commits), f"often changes with {folder}/")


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


def vote_for_labs(tree: SourceTree, change: Change, history: list[set[str]]) -> Votes:
    votes = Votes(tree.ci_labs - change.paths)
    code = sorted(filter(is_code, change.paths))
    for phrase in sorted(change.lost_phrases):
        votes.divide_evenly(tree.containing(phrase, tree.labs), "quotes a changed message")
    for path in sorted(change.paths - tree.labs):
        if is_code(path) or path.startswith("test/"):
            votes.divide_evenly(tree.labs_using(path), f"uses {path}")
    for folder in sorted({dirname(path) for path in code}):
        votes.divide_evenly(tree.feature_labs(f"{folder}/"), f"tests the feature of {folder}/")
    vote_by_history(votes, code + sorted(path for path in change.paths if path.startswith("test/dashboard/")), history)
    return votes


def duration(tree: SourceTree, labs: Iterable[str]) -> int:
    """The seconds that test/lab/all needs, if the longest labs come first."""
    lanes = [0] * LABS_AT_ONCE
    for seconds in sorted(map(tree.lab_seconds, labs), reverse=True):
        lanes[lanes.index(min(lanes))] += seconds
    return max(lanes)


def pick_labs(tree: SourceTree, change: Change, history: list[set[str]]) -> tuple[dict[str, str], dict[str, str]]:
    """Every changed lab, then those with the most votes that fit in the time. Also returns the others."""
    picked = dict.fromkeys(sorted(change.paths & tree.labs), "changed")
    left = {}
    seconds = max(LAB_SECONDS, duration(tree, picked))
    votes = vote_for_labs(tree, change, history)
    for lab in votes.ranking():
        if tree.needs_unbuilt_release(lab):
            left[lab] = "would first build an earlier release"
        elif duration(tree, [*picked, lab]) > seconds:
            left[lab] = f"would exceed {seconds} s"
        else:
            picked[lab] = votes.reason(lab)
    return picked, left


def pick_scenario_parts(tree: SourceTree, change: Change, history: list[set[str]]) -> dict[str, str]:
    """CI's part sim-NAME runs the scenario in test/sim/NAME.c."""
    parts = {f"test/sim/{part.removeprefix('sim-').replace('-', '_')}.c": part for part in tree.ci_parts}
    votes = Votes(parts.keys() & tree.files)
    paths = sorted(filter(is_c, change.paths))
    picked = {parts[path]: "changed" for path in paths if path in votes.candidates}
    vote_by_history(votes, [path for path in paths if not path.startswith("test/unit/")], history)
    for path in votes.ranking()[:SCENARIO_PARTS_MAX]:
        picked.setdefault(parts[path], votes.reason(path))
    return picked


def pick_parts(tree: SourceTree, change: Change, history: list[set[str]]) -> dict[str, str]:
    picked = dict.fromkeys(["gcc", "links", "runners", "lab-index", "mutation-patterns", "sizes", "lint"], "always")

    def pick(parts: str, paths: Iterable[str]) -> None:
        cause = min(paths, default=None)
        if cause:
            for part in parts.split():
                picked.setdefault(part, f"for {cause}")

    def under(*prefixes: str) -> list[str]:
        return [path for path in change.paths if path.startswith(prefixes)]

    def linked_into(program: str) -> list[str]:
        folders = tree.linked_folders(program)
        return [path for path in c_files if dirname(path) in folders]

    c_files = list(filter(is_c, change.paths))
    product = [path for path in c_files if path.startswith(PRODUCT)]
    pick("format", c_files)
    pick("layers", product + under("test/tidy/layers", "test/tidy/test_layers"))
    pick("clang-tidy", [path for path in product if path.endswith(".c")])
    pick("scenarios sim", linked_into("test/sim") + under("test/sim/scenarios/"))
    if "sim" in picked:
        picked |= pick_scenario_parts(tree, change, history)
    pick("schedules lives", linked_into("test/proof"))
    pick("sim-schedule", under("test/sim/schedule/", "sched/director/placement/"))
    pick("swim-build", linked_into("test/swim"))
    pick("dashboard-lint", under("net/http/assets/", "test/dashboard/"))
    pick("demo", under("test/demo"))
    pages = [path for path in tree.files if path.startswith("conf/guide/") and path.endswith(".md")]
    limits = [path for path in product if basename(path) == "limits.h"]
    pick("manual", under("README.md", "conf/guide/", "conf/witan.conf", "test/manual/") + limits)
    if any(tree.containing(phrase, pages) for phrase in change.lost_phrases):
        picked.setdefault("manual", "quotes a changed message")
    return picked


def select(tree: SourceTree, change: Change, history: list[set[str]]) -> Selection:
    labs, left_labs = pick_labs(tree, change, history)
    return Selection(pick_parts(tree, change, history), pick_unit_tests(tree, change), labs, left_labs)
