"""Which workers may be paused for which owner, by the attempts of the jobs that have ended."""
import collections
import re
import threading
from typing import Any

FAILURES_MIN = 3
QUICK_MS = 60_000
DETAIL = re.compile(r"jobs of (\S+)(?: and (\d+) more)? fail quickly here; .*")


def failed_on(rows: list[dict], has_nodes: bool) -> list[str]:
    """A worker for each quick failure of one job. That of a task may count for all of the attempt's workers."""
    workers = []
    for row in rows:
        if row["cause"] in ("exit_code", "signal") and row["duration_ms"] < QUICK_MS:
            tasks = [other for other in rows if other["attempt"] == row["attempt"]] if has_nodes else [row]
            workers += {task["worker"] for task in tasks}
    return workers


def succeeded_on(rows: list[dict], has_nodes: bool) -> set[str]:
    """For a job that has succeeded. Only its last step counts."""
    last = max(rows, key=lambda row: (row["step"], row["attempt"]))
    return {row["worker"] for row in rows if row is last or (has_nodes and row["attempt"] == last["attempt"])}


class Streaks:
    """Counts each owner's quick failures in a row on each worker.

    An owner has one case at a time. The director may hear of that case's jobs in any order, so these are upper bounds.
    """

    def __init__(self) -> None:
        self.counts: collections.Counter[tuple[str, str]] = collections.Counter()
        self.reached: set[tuple[str, str]] = set()  # enough for a pause, at some time since forget_ended()
        self.lock = threading.Lock()

    def add_case(self, case: Any) -> None:
        paths = {f"/v1/jobs/{job}": False for job in case.prerequisites.values()}
        paths.update({case.path(index): bool(case.job["nodes"]) for index in case.indexes if case.id})
        failed_jobs, succeeded = collections.defaultdict(list), set()
        for path, has_nodes in paths.items():
            rows = case.api.request("GET", f"{path}/attempts").data.get("items", [])
            for worker in failed_on(rows, has_nodes):
                failed_jobs[worker].append(path)
            if rows and case.api.request("GET", path).data.get("succeeded"):
                succeeded |= succeeded_on(rows, has_nodes)
        with self.lock:
            for worker in {*failed_jobs, *succeeded}:
                key, jobs = (case.owner.name, worker), failed_jobs[worker]
                failures = 1 if len(set(jobs)) == 1 else len(jobs)  # a job that fails twice in a row counts once
                self.counts[key] += failures
                if self.counts[key] >= FAILURES_MIN:
                    self.reached.add(key)
                if worker in succeeded:
                    self.counts[key] = failures

    def forget_ended(self) -> None:
        """From now on, a streak that a success has ended explains nothing."""
        with self.lock:
            self.reached = {key for key, count in self.counts.items() if count >= FAILURES_MIN}

    def explain(self, problem: dict) -> bool:
        found = DETAIL.fullmatch(problem["detail"]) if problem["kind"] == "worker-paused" else None
        with self.lock:
            owners = {owner for owner, worker in self.reached if worker == problem["subject"]}
        return found is not None and found[1] in owners and int(found[2] or 0) < len(owners)
