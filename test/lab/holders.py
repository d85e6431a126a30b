"""A program for jobs with `always`, which shows where it has started, and whether two have ever run at once.

The kernel decides the second: each attempt takes a file lock that only its end releases."""
import os
from pathlib import Path
from typing import NamedTuple

from cluster import Lab, Node, wait_for


class Start(NamedTuple):
    fence: int
    node: str
    pid: int
    keeper: int


class Service:
    def __init__(self, lab: Lab, name: str, has_fence: bool = True) -> None:
        self.lab, self.name, self.has_fence = lab, name, has_fence
        self.journal = Path(f"/run/{name}.starts")
        self.journal.touch()

    def command(self, then: str = "exec sleep 1d") -> list[str]:
        return ["sh", "-c", f"exec 9>>{self.journal}; flock -n 9 || echo overlap >&9; "
                f"echo ${{WITAN_FENCE:-0}} $WITAN_NODE_NAME $$ $PPID >&9; {then}"]

    def submit(self, client: Node, *options: object, then: str = "exec sleep 1d") -> str:
        return client.submit("--always", "--name", self.name, *options, "--", *self.command(then))

    def starts(self) -> list[Start]:
        lines = self.journal.read_text().splitlines()
        assert "overlap" not in lines, f"two attempts of {self.name} ran at once: {lines}"
        starts = [Start(int(fence), node, int(pid), int(parent)) for fence, node, pid, parent in map(str.split, lines)]
        fences = [start.fence for start in starts if self.has_fence]
        assert fences == sorted(set(fences)), f"the fence of {self.name} has not risen: {fences}"
        return starts

    def await_start(self, number: int, timeout: float = 60) -> Start:
        """Counts from 1, and fails if there have been more."""
        wait_for(f"start {number} of {self.name}", lambda: len(self.starts()) >= number, timeout)
        starts = self.starts()
        assert len(starts) == number, starts
        return starts[-1]

    def holder(self) -> Node:
        return next(node for node in self.lab.nodes if node.name == self.starts()[-1].node)

    def is_running(self) -> bool:
        return os.path.exists(f"/proc/{self.starts()[-1].pid}")

    def is_undisturbed(self, count: int) -> bool:
        return len(self.starts()) == count and self.is_running()
