"""The CPU seconds that the parts of a cluster use during a measurement. Other work on the machine barely changes them.

    client     the commands that the benchmark has run and waited for, with their helpers
    scheduler  the scheduler's agent
    worker     the worker's agent
    job        the other processes in the worker's network namespace: the keeper, the jobs, or a peer's daemon
"""
import os
import resource
import statistics
from pathlib import Path
from typing import Any, Iterable

Seconds = dict[str, float]


def process_seconds(pid: int | str) -> float:
    """Includes the children that the process has waited for."""
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def neighbour_seconds(pid: int) -> float:
    """Of the other processes in the network namespace of `pid`."""
    namespace = os.readlink(f"/proc/{pid}/ns/net")
    total = 0.0
    for process in Path("/proc").glob("[0-9]*"):
        try:
            if process.name != str(pid) and os.readlink(process / "ns/net") == namespace:
                total += process_seconds(process.name)
        except (FileNotFoundError, ProcessLookupError):  # it has ended
            pass
    return total


class Meter:
    """Counts from its creation."""

    def __init__(self, scheduler: Any, worker: Any) -> None:
        self.scheduler_pid, self.worker_pid = scheduler.process.pid, worker.process.pid
        self.start = self.totals()

    def totals(self) -> Seconds:
        children = resource.getrusage(resource.RUSAGE_CHILDREN)
        return {"client": children.ru_utime + children.ru_stime, "scheduler": process_seconds(self.scheduler_pid),
                "worker": process_seconds(self.worker_pid), "job": neighbour_seconds(self.worker_pid)}

    def used(self) -> Seconds:
        return {part: total - self.start[part] for part, total in self.totals().items()}

    def used_by_peer(self) -> Seconds:
        """Without the agents, which are idle while another tool is measured."""
        used = self.used()
        return {"client": used["client"], "job": used["job"]}


def print_figures(name: str, ours: Iterable[Seconds], peer_name: str, peer: Iterable[Seconds]) -> None:
    """Prints means, because the kernel reports in ticks, which are longer than a small job."""
    rounds = list(ours)
    parts = {part: statistics.mean(used[part] for used in rounds) for part in rounds[0]}
    total, peer_total = sum(parts.values()), statistics.mean(sum(used.values()) for used in peer)
    for part, seconds in parts.items():
        print(f"figure {name}_cpu_{part} {seconds:.4f} s")
    print(f"figure {name}_cpu {total:.4f} s")
    print(f"figure {name}_cpu_{peer_name} {peer_total:.4f} s")
    print(f"figure {name}_cpu_ratio {total / peer_total:.2f} x", flush=True)
