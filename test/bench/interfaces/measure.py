"""Runs one case, checks that it has succeeded, and returns its costs."""
import asyncio
import os
import re
import shlex
import signal
import subprocess
import sys
import time
from pathlib import Path

import relay
from case import Case, Cost, Kind
from counters import Counters, MemoryRise
from node_objects import NodeObjects

TIMEOUT_S = 120
SETTLE_MAX_S = 5
EARLIER_WORK_MAX_S = 120
BYTECODE = Path("/run/bytecode")
PYTHON_CLIENT = Path(__file__).with_name("python_client.py")


class CaseFailure(Exception):
    pass


def command_line(case: Case, objects: NodeObjects) -> list[str]:
    if case.kind is Kind.COMMAND:
        return shlex.split(objects.fill(case.line))
    if case.kind is Kind.PYTHON:
        return [sys.executable, str(PYTHON_CLIENT), objects.fill(case.line.partition(": ")[2])]
    method, path, *body = objects.fill(case.line).split(maxsplit=2)
    words = ["curl", "--disable", "--silent", "--show-error", "--no-buffer", "--fail-with-body",
             "--cacert", str(objects.bed.ca_file), "--request", method,
             "--header", f"Authorization: Bearer {objects.fill(case.token)}", f"https://localhost:{relay.PORT}{path}"]
    for text in body:
        media = "octet-stream" if text.startswith("@") else "json"
        words += ["--header", f"Content-Type: application/{media}", "--data-binary", text]
    return words


def environment(case: Case, objects: NodeObjects) -> dict[str, str]:
    bed = objects.bed
    variables = {"PATH": f"{bed.lab.binary.parent}:{bed.lab.binary.parent}/slurm:/usr/bin:/bin", "LANG": "C.UTF-8",
                 "HOME": str(objects.home), "USER": "root", "PYTHONPATH": str(bed.python_package),
                 "PYTHONPYCACHEPREFIX": str(BYTECODE)}
    if case.node:
        variables["WITAN_CONFIG"] = str(getattr(objects, case.node).config)
        return variables if case.is_direct else {**variables, "WITAN_SOCKET": relay.SOCKET}
    variables |= {"WITAN_ADDRESS": f"localhost:{relay.PORT}", "WITAN_CA_FILE": str(bed.ca_file)}
    return {**variables, "WITAN_TOKEN": objects.fill(case.token)} if case.token else variables


def size_of_files(directory: Path) -> int:
    return sum(path.stat().st_size for path in directory.rglob("*") if path.is_file())


async def wait_for_earlier_work(link: relay.Relay, everything: Counters) -> None:
    """A scheduler that has just joined copies all stored files, which takes longer than a request."""
    deadline = time.monotonic() + EARLIER_WORK_MAX_S
    while time.monotonic() < deadline:
        syncs = everything.syncs()
        await link.wait_until_idle(SETTLE_MAX_S)
        if everything.syncs() == syncs:
            return


class Run:
    """A case whose objects exist. Its standard streams are files in its home directory."""

    def __init__(self, case: Case, objects: NodeObjects) -> None:
        self.case, self.objects = case, objects
        objects.fill(case.given)
        self.node = getattr(objects, case.node) if case.node else objects.bed.scheduler
        self.words = command_line(case, objects)
        self.environment = environment(case, objects)
        self.wanted = re.compile(objects.fill(case.shows), re.M)
        self.stdin, self.stdout, self.stderr, self.peak = (
            objects.home / name for name in ("stdin", "stdout", "stderr", "peak"))
        self.stdin.write_text(objects.fill(case.stdin))
        if case.kind is Kind.PYTHON and not BYTECODE.exists():
            subprocess.run([sys.executable, "-c", "import witan_cluster"], env=self.environment, check=True)

    def output(self) -> str:
        return self.stdout.read_text(errors="replace") + self.stderr.read_text(errors="replace")

    def start(self) -> subprocess.Popen[bytes]:
        """A child of Python would inherit its peak memory, so GNU time is put between."""
        with self.stdin.open() as stdin, self.stdout.open("w") as stdout, self.stderr.open("w") as stderr:
            return subprocess.Popen(["time", "--quiet", "--format=%M", f"--output={self.peak}", *self.words],
                                    stdin=stdin, stdout=stdout, stderr=stderr, cwd=self.objects.directory,
                                    env=self.environment, start_new_session=True)

    async def finish(self, process: subprocess.Popen[bytes]) -> None:
        deadline = time.monotonic() + TIMEOUT_S
        was_interrupted = False
        while process.poll() is None:
            if time.monotonic() > deadline:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
                raise CaseFailure(f"it has not ended in {TIMEOUT_S} s: {self.output()[-600:]}")
            if self.case.is_endless and not was_interrupted and self.wanted.search(self.output()):
                os.killpg(process.pid, signal.SIGINT)
                was_interrupted = True
            await asyncio.sleep(0.01)
        if process.returncode != self.case.code and not was_interrupted:
            raise CaseFailure(f"it exited with {process.returncode}: {self.output()[-600:]}")
        if not self.wanted.search(self.output()):
            raise CaseFailure(f"its output lacks {self.wanted.pattern[:100]!r}: {self.output()[-600:]}")
        if not (self.objects.directory / self.objects.fill(self.case.leaves)).exists():
            raise CaseFailure(f"it did not write {self.case.leaves}: {self.output()[-600:]}")

    def check_jobs(self) -> None:
        """Call it after the measurement. A command that selects no jobs succeeds too."""
        if not self.case.leaves_state:
            return
        rows = self.objects.bed.scheduler.rows("jobs", "--all", "--limit=0", f"--name={self.objects.name}")
        if (states := {row["state"] for row in rows}) != {self.case.leaves_state}:
            raise CaseFailure(f"its jobs are {sorted(states)}, and not all {self.case.leaves_state}")

    async def measure(self, everything: Counters) -> Cost:
        link = relay.Relay(everything)
        earlier_bytes = size_of_files(self.objects.directory)
        async with link.serving(self.objects.bed.scheduler.ip, self.node.settings["socket"]):
            await wait_for_earlier_work(link, everything)
            memory, client = MemoryRise(), Counters()
            try:
                cpu_ms, syncs = everything.busy_ms(), everything.syncs()
                await self.finish(self.start())
                await link.wait_until_idle(SETTLE_MAX_S)  # the nodes may have work left
                written_bytes = max(0, size_of_files(self.objects.directory) - earlier_bytes)
                return Cost(round_trips=link.round_trips, syncs=everything.syncs() - syncs,
                            client_cpu_ms=client.cpu_ms(),
                            nodes_cpu_ms=max(0, everything.busy_ms() - cpu_ms - client.cpu_ms()),
                            client_peak_mib=int(self.peak.read_text()) / 1024, nodes_rise_mib=memory.mib(),
                            answer_bytes=self.stdout.stat().st_size + written_bytes,
                            has_sized_arguments=self.objects.has_sized_member)
            finally:
                client.close()
