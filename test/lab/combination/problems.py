"""Checks that the list of problems has no false entries."""
import contextlib
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Iterator

import cluster

from .site import PATIENCE_S

# What a node that is away for some seconds, or an election, can cause.
OF_FAULTS = frozenset({"scheduler-down", "voter-down", "no-standby", "no-redundancy", "no-director", "no-quorum",
                       "loss-unconfirmed", "held", "relayed", "udp-blocked", "unknown", "worker-down",
                       "worker-disconnected", "jobs-at-risk"})


def listed(site: Any) -> list[dict]:
    """Many generated jobs are meant to fail, and three of one owner in a row rightly pause a worker."""
    return [problem for node in site.schedulers for problem in node.status()["problems"]
            if problem["kind"] != "worker-paused"]


def wait_for_none(site: Any) -> None:
    def is_empty() -> bool:
        if found := listed(site):
            raise cluster.CommandError(found)
        return True
    cluster.wait_for("an empty list of problems", is_empty, PATIENCE_S)


@contextlib.contextmanager
def only(site: Any, kinds: frozenset[str]) -> Iterator[None]:
    """Read every scheduler's list each second while the block runs."""
    stopping = threading.Event()

    def collect() -> dict:
        unexpected = {}
        while not stopping.wait(1):
            with contextlib.suppress(*([cluster.CommandError] if kinds else [])):  # a fault has stopped a scheduler
                unexpected.update({(problem["kind"], problem["subject"]): problem["detail"]
                                   for problem in listed(site) if problem["kind"] not in kinds})
        return unexpected

    with ThreadPoolExecutor(1) as thread:
        found = thread.submit(collect)
        try:
            yield
        finally:
            stopping.set()
    assert not found.result(), f"problems without a cause: {found.result()}"
