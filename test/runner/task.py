"""Runs one row, and stores its log and its result. CTest starts this with the path of a stored Task."""
from __future__ import annotations

import contextlib
import fcntl
import json
import os
import re
import shutil
import signal
import subprocess
import time
from dataclasses import asdict, dataclass
from enum import Enum
from pathlib import Path

from .manifest import BUILD_TIER, Row
from .passes import PASSES, inputs_hash, modification_times

SKIPPED_CODE = 77
CLEANUP_S = 30
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
LAB_FILES = Path("build/lab")
TASKS_FOLDER = "check-tasks"  # among the logs; each run empties it
RUNNING_LOCK = "running.lock"  # each task holds it shared


class Outcome(str, Enum):
    PASSED = "passed"
    REMEMBERED = "remembered"
    SKIPPED = "skipped"
    FAILED = "failed"
    NOT_BUILT = "not built"


@dataclass
class Result:
    outcome: Outcome
    reason: str = ""
    wall_s: float = 0
    cpu_s: float | None = None
    unmet_need: str = ""  # if that is why it was skipped


def read_result(logs: Path, name: str) -> Result:
    try:
        fields = json.loads((logs / TASKS_FOLDER / f"{name}.result").read_text())
    except (OSError, ValueError):
        return Result(Outcome.FAILED, "it stored no result; it was killed, or the disk is full")
    return Result(Outcome(fields.pop("outcome")), **fields)


def inner_skips(log: str) -> list[tuple[str, str]]:
    """A test that passes can name parts of it that did not run."""
    return re.findall(r"(?m)^skipped ([^ :]+): (.*)", log)


def unmet(need: str) -> str:
    if need == "root":
        return "" if os.geteuid() == 0 else "needs root"
    if need == "kvm":
        has_kvm = os.access("/dev/kvm", os.W_OK) and re.search(r"\b(vmx|svm)\b", Path("/proc/cpuinfo").read_text())
        return "" if has_kvm else "needs KVM"
    if need.endswith(".pc"):
        library = need.removesuffix(".pc")
        exists = shutil.which("pkg-config") and subprocess.call(["pkg-config", "--exists", library]) == 0
        return "" if exists else f"{library} is not installed"
    return "" if shutil.which(need) else f"{need} is not installed"


def interrupt_once(*_: object) -> None:
    """A second signal must not cut the clean-up short."""
    for number in STOP_SIGNALS:
        signal.signal(number, signal.SIG_IGN)
    raise KeyboardInterrupt


def handle_stop_signals() -> None:
    for number in STOP_SIGNALS:
        if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:  # keep the effect of nohup
            signal.signal(number, interrupt_once)


def prepare_child() -> None:
    os.setpgrp()
    signal.pthread_sigmask(signal.SIG_UNBLOCK, STOP_SIGNALS)


def run_command(command: list[str], log: Path) -> int:
    """An interrupted command gets SIGINT, on which a lab removes its namespaces and cgroups."""
    # An interruption before the `try` would leave the command running.
    signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)
    with log.open("wb") as output:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                   preexec_fn=prepare_child)
    try:
        signal.pthread_sigmask(signal.SIG_UNBLOCK, STOP_SIGNALS)
        return process.wait()
    except KeyboardInterrupt:
        with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
            os.killpg(process.pid, signal.SIGINT)
            process.wait(CLEANUP_S)
        raise
    finally:
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(process.pid, signal.SIGKILL)


def remove_lab_files(row: Row, log: str) -> None:
    """Those of CI's labs would add up to 14 GB. Each "ok" line names a folder that the lab has used."""
    own_name = row.name.rpartition("/")[2]
    for name in set(re.findall(r"(?m)^ok (\w[\w.-]*): ", log)):
        # dashboard-faults reports as `dashboard`, whose own lab may be running.
        shutil.rmtree(LAB_FILES / (own_name if own_name.startswith(f"{name}-") else name), ignore_errors=True)


@dataclass
class Task:
    row: Row
    logs: str
    environment_hash: str  # empty if passes are not remembered
    measures_cpu: bool
    keeps_lab_files: bool

    @property
    def log(self) -> Path:
        return Path(self.logs, f"{self.row.name}.log")

    @property
    def passes(self) -> Path:
        """The folder with a log for each hash of inputs that has passed."""
        return PASSES / f"{self.row.name}.passes"

    def file(self, suffix: str) -> Path:
        return Path(self.logs, TASKS_FOLDER, f"{self.row.name}.{suffix}")

    def store(self) -> Path:
        for path in (self.log, self.file("task")):
            path.parent.mkdir(parents=True, exist_ok=True)
        self.log.unlink(missing_ok=True)
        self.file("task").write_text(json.dumps(asdict(self)))
        return self.file("task")

    def obstacle(self) -> Result | None:
        for need in self.row.needs:
            if reason := unmet(need):
                return Result(Outcome.SKIPPED, reason, unmet_need=need)
        for build in self.row.builds:
            result = read_result(Path(self.logs), build)
            if result.outcome == Outcome.SKIPPED:
                return result
            if result.outcome != Outcome.PASSED:
                return Result(Outcome.NOT_BUILT)
        return None

    def execute(self) -> Result:
        command = ["bash", "-o", "pipefail", "-c", self.row.command]
        if self.measures_cpu:
            # getrusage() misses the nodes that a lab leaves to its PID namespace.
            # perf sets PREFIX and PATH, blocks SIGWINCH, and hides a death by a signal.
            command = ["perf", "stat", "-x,", "-e", "task-clock", "-o", str(self.file("cpu")),
                       "env", "--default-signal=WINCH", "-u", "PREFIX", f"PATH={os.environ['PATH']}",
                       "bash", "-c", '"$@"; exit', "bash", *command]
        if self.row.wall_s is None:
            command = ["chrt", "--idle", "0", *command]
        began = time.monotonic()
        code = run_command(command, self.log)
        wall_s = time.monotonic() - began
        log = self.log.read_text(errors="replace")
        if code == SKIPPED_CODE:
            return Result(Outcome.SKIPPED, log.strip().rpartition("\n")[2], wall_s)
        if code != 0:
            return Result(Outcome.FAILED, f"exit code {code}" if code > 0 else f"signal {-code}", wall_s)
        if self.row.is_lab and not re.search(r"(?m)^ok ", log):
            return Result(Outcome.FAILED, 'it exited with 0, but printed no "ok" line', wall_s)
        if self.row.is_lab and not self.keeps_lab_files:
            remove_lab_files(self.row, log)
        cpu_ms = re.search(r"(?m)^([\d.]+),msec", self.file("cpu").read_text()) if self.measures_cpu else None
        return Result(Outcome.PASSED, "", wall_s, float(cpu_ms[1]) / 1000 if cpu_ms else None)

    def execute_unless_passed(self) -> Result:
        """A pass is stored as its log. It counts only if its inputs did not change while the test ran."""
        times = modification_times(Path(), self.row)
        key = inputs_hash(Path(), self.row, self.environment_hash)
        if (self.passes / key).exists():
            shutil.copyfile(self.passes / key, self.log)
            return Result(Outcome.REMEMBERED)
        result = self.execute()
        is_whole = all(part in self.row.may_skip for part, _ in inner_skips(self.log.read_text(errors="replace")))
        if result.outcome != Outcome.PASSED or not is_whole:
            return result
        is_untouched = times == modification_times(Path(), self.row)
        if is_untouched and key == inputs_hash(Path(), self.row, self.environment_hash):
            self.remember_pass(key)
        else:
            self.warn("this pass is not stored, because an input changed while the test ran")
        return result

    def warn(self, text: str) -> None:
        with self.log.open("a") as log:
            print(f"\nwarning: {text}", file=log)

    def remember_pass(self, key: str) -> None:
        try:
            self.passes.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(self.log, self.passes / f"{key}.new")
            (self.passes / f"{key}.new").rename(self.passes / key)
        except OSError as error:
            self.warn(f"cannot store this pass in {PASSES}: {error.strerror}")

    def run(self) -> Result:
        if obstacle := self.obstacle():
            return obstacle
        remembers = self.environment_hash and self.row.tier != BUILD_TIER
        result = self.execute_unless_passed() if remembers else self.execute()
        if result.outcome == Outcome.FAILED:  # in any tier, because the test may be flaky
            shutil.rmtree(self.passes, ignore_errors=True)
        return result


def main(path: str) -> None:
    handle_stop_signals()
    fields = json.loads(Path(path).read_text())
    task = Task(Row(**fields.pop("row")), **fields)
    with Path(task.logs, RUNNING_LOCK).open() as lock:
        fcntl.flock(lock, fcntl.LOCK_SH)
        try:
            result = task.run()
        except OSError as error:
            result = Result(Outcome.FAILED, str(error))
        task.file("result").write_text(json.dumps(asdict(result)))
    print(f"ended {task.row.name}")
