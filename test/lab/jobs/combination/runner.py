"""Takes batches of jobs from submission to their verdict."""
import contextlib
import json
import re
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

from . import endings, model, observation, routes
from .case import Case
from .dimensions import describe
from .rules import INERT, REFUSED, reasons
from .site import until

AT_ONCE = 10  # in a batch without a disruption
# The seconds that a command gets to set its traps before a timer may signal it, in each try.
ALLOWANCES = (6, 20, 60)


def submit(case):
    """Returns whether the job was accepted, as predicted."""
    refusals = reasons(REFUSED, case.job)
    case.set_limits({})
    case.submit_prerequisites()
    case.set_limits(model.owner_limits(case.job, case.times))
    try:
        case.id = routes.submit(case)
    except routes.Refused as error:
        case.require(any(re.search(reason, str(error)) for reason in refusals), f"unexpected refusal: {error}")
        return False
    return case.require(not refusals, f"accepted, but the model refuses it for {refusals}")


def wait_until_held(case):
    """Afterwards, only the attempts that wait for the lab are running."""
    job = case.job
    case.wait("its command was ready", lambda: case.has_markers("ready"))
    if job["beside"]:
        case.wait("its first step ended",
                  lambda: any(row["step"] == 1 and row["ended_at"] for row in case.attempts(case.held_index)))
    if model.runs_one_element(job):
        case.expect("attempts of the element that must wait", case.attempts(2), [])
    elif model.is_array(job):
        case.wait("its second element ended", lambda: case.has_ended(2))


def follow(case, meeting):
    job = case.job
    usage_before = case.usage()
    if not submit(case):
        return
    if case.prerequisites or job["limits"] == "paused":
        observation.check_waiting(case)
    if job["limits"] == "paused":
        case.set_limits({})
    case.release_prerequisites()

    if not reasons(INERT, job) and job["ending"] != "timeout":
        wait_until_held(case)
        started = observation.check_running(case)
        if job["exclusive"]:
            observation.check_exclusive(case)
        if job["ending"] in endings.DISRUPTIONS:
            meeting.attend()
        if started and job["ending"] in ("agent", "director"):
            case.expect("start time after the restart", observation.check_running(case), started)
        endings.finish(case)
    case.wait("its end", case.has_ended)
    with case.site.reachable[job["account"]]:
        observation.check_ended(case, usage_before)
    observation.check_nothing_left(case)


def was_overtaken(case):
    """Whether the machine was so slow that a timer hit a command that was not waiting for it."""
    if not case.times.is_timed:
        return False
    margin = case.times.first_signal - 1
    for index in case.indexes:
        rows = [row for row in case.attempts(index) if row["started_at"]]
        for row in rows:
            rank = row["step"] - observation.step_number(case.job, "main", 0)
            marker = case.markers / f"ready.{rank if rank in case.pipes else 0}"
            firsts = [other for other in rows if other["step"] == row["step"]]
            if index == case.held_index and rank >= 0 and row is firsts[0] and marker.exists():
                start = min(other["started_at"] for other in rows if other["attempt"] == row["attempt"])
                busy = marker.stat().st_mtime - observation.seconds(start)
            else:
                busy = (row["duration_ms"] or 0) / 1000
            if busy >= margin:
                return True
    return False


def abandon(case):
    """Leave nothing running that could disturb the next jobs."""
    case.release_prerequisites()
    if case.id and not case.has_ended():
        case.api.request("POST", f"{case.path()}/cancel")
        until("the cancelled job's end", case.has_ended)
    for job in case.prerequisites.values():
        until("a prerequisite's end", lambda: case.api.get(f"/v1/jobs/{job}/wait")["ended"])


def save_evidence(case):
    evidence = {index: {"record": case.record(index), "attempts": case.attempts(index),
                        "why": case.api.request("GET", f"{case.path(index)}/why").data} for index in {0, *case.indexes}}
    (case.folder / "evidence.json").write_text(json.dumps(evidence, indent=1))


class Runner:
    """`origin` names the seed in reports. Jobs are (label, job) tuples. `on_end` gets each case that has ended."""

    def __init__(self, site, origin, on_end=lambda case: None):
        self.site, self.origin, self.on_end = site, origin, on_end
        self.passed, self.failed = [], []
        self.with_directories = []
        self.repeats = 0
        self.lock = threading.Lock()

    def run_job(self, label, job, meeting, allowance):
        """Returns False if the run proves nothing, and must be repeated."""
        with self.site.owner(job["account"]) as owner:
            case = Case(self.site, job, owner, allowance)
            began = time.monotonic()
            try:
                follow(case, meeting)
            except AssertionError as error:
                case.problems.append(str(error))
            except Exception:
                case.problems.append(traceback.format_exc(-3))
            if case.problems and case.id:
                save_evidence(case)
            abandon(case)
            self.on_end(case)
            is_void = case.problems and case.id and allowance != ALLOWANCES[-1] and was_overtaken(case)
            case.close()
        with self.lock:
            with open(self.site.lab.base / "jobs.txt", "a") as log:
                print(label, case.id, f"{time.monotonic() - began:.0f} s", describe(job), case.problems, file=log)
            if is_void:
                self.repeats += 1
            elif case.problems:
                self.report(label, case)
            else:
                self.passed.append(job)
                if case.id and model.keeps_directory(job, case.times):
                    self.with_directories.append((label, case))
        return not is_void

    def check_kept_directories(self):
        """This comes last, because it can take minutes after each job's end."""
        for label, case in self.with_directories:
            observation.check_kept_directory(case)
            if case.problems:
                self.passed.remove(case.job)
                self.report(label, case)

    def report(self, label, case):
        self.failed.append(label)
        lab = self.site.lab
        values = json.dumps({name: value for name, value in case.job.items() if value}, separators=(",", ":"))
        print(f"FAILED job {label} of {self.origin}, id {case.id}, files in {lab.base}{case.folder}", *case.problems,
              f"rerun: JOB='{values}' test/lab/jobs/combinations {lab.binary}", sep="\n    ", flush=True)

    def run_to_verdict(self, label, job, meeting):
        try:
            for allowance in ALLOWANCES:
                if self.run_job(label, job, meeting, allowance):
                    break
        finally:
            meeting.ready.set()

    def disrupt_pools(self, disrupt, pools):
        with contextlib.ExitStack() as locks:
            for pool in pools:
                locks.enter_context(self.site.reachable[pool])
            disrupt(self.site, [worker for pool in pools for worker in self.site.pools[pool]])

    def run_batch(self, batch):
        """All jobs have the same disruptive ending, or none has one. No other batch may use their pools."""
        disrupt = endings.DISRUPTIONS.get(batch[0][1]["ending"])
        meetings = [endings.Meeting() for _ in batch]
        with ThreadPoolExecutor(len(batch) if disrupt else AT_ONCE) as threads:
            runs = [threads.submit(self.run_to_verdict, *item, meeting) for item, meeting in zip(batch, meetings)]
            try:
                if disrupt:
                    for meeting in meetings:
                        meeting.ready.wait()
                    self.disrupt_pools(disrupt, sorted({job["account"] for _, job in batch}))
            finally:
                for meeting in meetings:
                    meeting.disrupted.set()
        for run in runs:
            run.result()


def in_parallel(*functions):
    with ThreadPoolExecutor(len(functions)) as threads:
        for future in [threads.submit(function) for function in functions]:
            future.result()
