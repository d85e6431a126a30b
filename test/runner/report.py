"""Prints each result as it arrives, and the totals."""
from __future__ import annotations

import re
import shutil
from pathlib import Path

from .manifest import BUILD_TIER, MANIFEST, Row
from .task import Outcome, Result, Task, inner_skips, read_result

LINES_SHOWN = 30
LINE_LENGTH_MAX = 500
LOW_DISK_BYTES = 1 << 30  # one lab can need nearly as much


class Report:
    def __init__(self, tasks: list[Task], is_ci: bool, shows_logs: bool) -> None:
        self.pending = {task.row.name: task for task in tasks}
        self.is_ci = is_ci
        self.shows_logs = shows_logs
        self.needed_builds = {build for task in tasks for build in task.row.builds}
        self.results: dict[str, Result] = {}
        self.passed = 0
        self.skipped = 0
        self.failed: list[str] = []
        self.least_free_bytes = LOW_DISK_BYTES  # at the end of a failed test

    def add_skip(self, name: str, reason: str, is_allowed_in_ci: bool) -> None:
        if self.is_ci and not is_allowed_in_ci:
            self.failed.append(name)
            print(f"FAILED   {name} was skipped, and {MANIFEST} does not allow that in CI: {reason}")
        else:
            self.skipped += 1
            print(f"skipped  {name}: {reason}")

    def add_pass(self, row: Row, result: Result, log: str) -> None:
        if row.name not in self.needed_builds:
            self.passed += 1
        detail = "passed earlier" if result.outcome == Outcome.REMEMBERED else f"{result.wall_s:.0f} s"
        print(f"ok       {row.name} ({detail})")
        if not self.shows_logs:
            print("".join(re.findall(r"(?m)^(?:figure|warning:) .*\n", log)), end="")
        for part, reason in inner_skips(log):
            self.add_skip(f"{row.name}/{part}", reason, part in row.may_skip)

    def add(self, name: str) -> None:
        task = self.pending.pop(name)
        result = self.results[name] = read_result(Path(task.logs), name)
        log = task.log.read_text(errors="replace") if task.log.exists() else ""
        shows_log = self.shows_logs and task.row.tier != BUILD_TIER
        if shows_log and log:
            print(log.rstrip("\n"))
        if result.outcome in (Outcome.PASSED, Outcome.REMEMBERED):
            self.add_pass(task.row, result, log)
        elif result.outcome == Outcome.SKIPPED and name not in self.needed_builds:
            self.add_skip(name, result.reason, "all" in task.row.may_skip or result.unmet_need in task.row.may_skip)
        elif result.outcome == Outcome.FAILED:
            self.failed.append(name)
            self.least_free_bytes = min(self.least_free_bytes, shutil.disk_usage(".").free)
            print(f"FAILED   {name} ({result.wall_s:.0f} s): {result.reason}; see {task.log}")
            for line in [] if shows_log else log.splitlines()[-LINES_SHOWN:]:
                print(f"         | {line[:LINE_LENGTH_MAX]}")

    def count(self, outcome: Outcome) -> int:
        return sum(result.outcome == outcome for result in self.results.values())

    def print_failures(self) -> None:
        if self.failed:
            print(f"failed: {' '.join(self.failed)}")
        if self.failed and self.least_free_bytes < LOW_DISK_BYTES:
            print(f"a test failed with only {self.least_free_bytes >> 20} MiB free on the disk; make room, and repeat")

    def print_interruption(self) -> None:
        self.print_failures()
        running = [name for name, task in self.pending.items() if task.log.exists()]
        stopping = f"; stopping {' '.join(running)}" if running else ""
        print(f"interrupted; tests and builds left: {len(self.pending)}{stopping}")

    def finish(self) -> bool:
        """Whether the run has passed."""
        for name in list(self.pending):
            self.add(name)
        self.print_failures()
        not_built = self.count(Outcome.NOT_BUILT)
        if not_built:
            print(f"not run, because their build failed: {not_built}")
        if remembered := self.count(Outcome.REMEMBERED):
            print(f"passed earlier with the same inputs: {remembered}; to run them again, remove build/passes")
        if self.passed == 0 and not self.failed:
            print("no test has run, which counts as a failure")
        print(f"{self.passed} passed, {len(self.failed) + not_built} failed, {self.skipped} skipped")
        return self.passed > 0 and not self.failed and not not_built
