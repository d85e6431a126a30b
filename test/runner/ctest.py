"""Has CTest start the tasks in their order, each as soon as its builds have ended and there is room for it.

Tests with real timeouts share a budget of CPU. Everything else runs under SCHED_IDLE, on the time that they leave.
"""
from __future__ import annotations

import contextlib
import json
import math
import os
import re
import signal
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from .manifest import Row
from .task import Task

# A test's load comes in bursts, so it reserves more than its mean, up to the next whole processor.
BURST_FACTOR = 1.25
# Even a test that only waits must wake up on time. This allows eight for each processor.
PERCENT_MIN = 12
# `test` is also a package of Python's own, so -m would not find this one.
TASK_PROGRAM = "import sys; sys.path.insert(0, 'test'); from runner.task import main; main(sys.argv[1])"
# So that a run which is killed leaves nothing running.
ENDS_WITH_PARENT = ["setpriv", "--pdeathsig", "TERM"]


@dataclass
class Budget:
    cpus: float
    labs: int = 100000  # how many may run at once

    def capacity(self) -> dict[str, int]:
        # One serial task fits beside a parallel one, which seldom keeps every processor busy.
        return {"timed": math.ceil(100 * self.cpus), "idle": math.ceil(self.cpus) + 1, "labs": self.labs}

    def demand(self, row: Row) -> dict[str, int]:
        if row.wall_s is None:
            return {"idle": math.ceil(self.cpus) if row.parallel else 1}
        load = row.cpu_s / max(row.wall_s, 1)
        percent = max(round(100 * min(load * BURST_FACTOR, math.ceil(load))), PERCENT_MIN)
        return {"timed": min(percent, self.capacity()["timed"]), **({"labs": 1} if row.is_lab else {})}


def cmake_call(function: str, *arguments: object) -> str:
    return f"{function}({' '.join(f'[==[{argument}]==]' for argument in arguments)})\n"


def write_project(directory: Path, tasks: list[Task], budget: Budget) -> None:
    text = ""
    for position, task in enumerate(tasks):
        row = task.row
        resources = ",".join(f"{pool}:{slots}" for pool, slots in budget.demand(row).items())
        text += cmake_call("add_test", row.name, *ENDS_WITH_PARENT, sys.executable, "-B", "-S", "-c", TASK_PROGRAM,
                           task.store())
        text += cmake_call("set_tests_properties", row.name, "PROPERTIES", "WORKING_DIRECTORY", Path.cwd(),
                           "COST", len(tasks) - position, "RESOURCE_GROUPS", resources,
                           "DEPENDS", ";".join(row.builds), "RESOURCE_LOCK", ";".join(row.locks))
    (directory / "CTestTestfile.cmake").write_text(text)
    pools = {pool: [{"id": "0", "slots": slots}] for pool, slots in budget.capacity().items()}
    (directory / "resources.json").write_text(json.dumps({"version": {"major": 1, "minor": 0}, "local": [pools]}))


def run_tasks(directory: Path, tasks: list[Task], budget: Budget, on_end: Callable[[str], None]) -> None:
    """When this is interrupted, the tasks have been told to stop, but may still be cleaning up."""
    write_project(directory, tasks, budget)
    # With --parallel 1, CTest would ignore COST.
    command = [*ENDS_WITH_PARENT, "ctest", "--verbose", "--parallel", str(len(tasks) + 1), "--resource-spec-file",
               str((directory / "resources.json").resolve())]
    with subprocess.Popen(command, cwd=directory, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True,
                          errors="replace", preexec_fn=os.setpgrp) as ctest:
        assert ctest.stdout
        try:
            for line in ctest.stdout:
                if ended := re.fullmatch(r"\d+: ended (\S+)\n", line):
                    on_end(ended[1])
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(ctest.pid, signal.SIGTERM)
