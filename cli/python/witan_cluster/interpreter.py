"""A job whose interpreter makes one batch of calls after another. runner.py has the other end, and the format."""
from __future__ import annotations

import math
import os
import time
from contextlib import suppress
from typing import Any, Callable

from . import runner, session
from .batch import STDERR_TAIL_BYTES
from .calls import Outcome, read_outcomes
from .forwarding import Printer
from .job import Job
from .pieces import Holdings, Payload
from .transport import Interrupted

POLL_MIN_S, POLL_MAX_S = 0.005, 0.5


class Interpreter:
    def __init__(self, connection: session.Session, job: Job) -> None:
        self.job = job
        self.status: dict[str, Any] = {}  # as it was when the job started
        self.stderr_tail = ""
        self.answered_at = 0.0
        self.has_task = False  # if so, only the director can tell when it is safe to run that again
        self._session = connection
        self._marker = b"\xff" + os.urandom(runner.MARKER_SIZE - 1)  # UTF-8 has no such first byte
        self._session.unsent.append(self._marker)
        self._holdings = Holdings()
        self._unparsed = bytearray()
        self._outcome = bytearray()
        self._outcomes: list[Outcome] = []
        self._printer = Printer()
        self._end_at = 0.0  # when to stop waiting for output

    def is_running(self) -> bool:
        return time.monotonic() < self._end_at

    def start(self, first_call: Payload, is_wanted: Callable[[], bool]) -> bool:
        """Wait until it is ready or has ended. Returns False if it became unwanted before that."""
        delay_s = POLL_MIN_S
        while not self.status and (status := self.job.status())["succeeded"] is None:
            if not is_wanted():
                return False
            time.sleep(delay_s)
            delay_s = min(1.5 * delay_s, POLL_MAX_S)
            if status["state"] in ("executing", "stopping"):
                with suppress(Interrupted, session.Absent):
                    self._session.connect(self.job.id, status["worker_id"])
                    self.status, self._end_at = status, math.inf
        return bool(self.request(first_call, 1, is_wanted)) or not self.is_running()

    def _print(self, stream: str, data: bytes) -> None:
        text = self._printer.write(stream, data)
        if stream == "stderr":
            self.stderr_tail = (self.stderr_tail + text)[-STDERR_TAIL_BYTES:]

    def _parse_stdout(self) -> None:
        data = self._unparsed
        while (start := data.find(self._marker)) >= 0:
            self._print("stdout", data[:start])
            del data[:start]
            end = runner.FRAME_HEADER_SIZE + int.from_bytes(data[runner.MARKER_SIZE:runner.FRAME_HEADER_SIZE], "big")
            if len(data) < end:
                return
            self._outcome += data[runner.FRAME_HEADER_SIZE:end]
            del data[:end]
            if end < runner.FRAME_SIZE:
                self._outcomes += read_outcomes(bytes(self._outcome))
                self._outcome.clear()
        held = max(size for size in range(runner.MARKER_SIZE) if data.endswith(self._marker[:size]))
        self._print("stdout", data[:len(data) - held])
        del data[:len(data) - held]

    def _should_abandon(self, status: dict[str, Any]) -> bool:
        is_requeued = status["state"] in ("pending", "queued") or status["attempt"] != self.status["attempt"]
        return is_requeued or (status["unreachable"] and not self.has_task)

    def _exchange(self) -> None:
        try:
            for kind, channel, data in self._session.exchange():
                if kind == session.DATA and channel == session.STDIO:
                    self._unparsed += data
                    self._parse_stdout()
                elif kind in (session.DATA, session.EXIT):
                    self._print("stderr", data)
                if kind == session.EXIT:
                    self._end_at = 0
                elif kind == session.STOP:
                    self._end_at = min(self._end_at, time.monotonic() + runner.EXIT_GRACE_S)
        except session.Absent:
            self._end_at = 0
        except Interrupted:
            status = self.job._poll(POLL_MAX_S)
            if status["ended"] or self._should_abandon(status):
                self._end_at = 0

    def request(self, payload: Payload, count: int = 1, is_wanted: Callable[[], bool] = lambda: True) -> list[Outcome]:
        """Return `count` outcomes, or fewer if the interpreter has ended."""
        self._session.unsent += runner.CALLS, *self._holdings.encode(payload)
        return self._await_outcomes(count, is_wanted)

    def _await_outcomes(self, count: int, is_wanted: Callable[[], bool]) -> list[Outcome]:
        written_at = time.monotonic()
        while len(self._outcomes) < count and self.is_running():
            # If a child keeps a dead interpreter's output open, only a failed write reveals the death.
            if not self._session.unsent and time.monotonic() > written_at + POLL_MAX_S:
                if not is_wanted():
                    break
                self._session.unsent.append(runner.FILLER)
                written_at = time.monotonic()
            self._exchange()
        self.answered_at = time.monotonic()
        outcomes, self._outcomes = self._outcomes, []
        return outcomes

    def close(self) -> bool:
        """End the job. Returns whether the cluster has lost or requeued it."""
        self._session.unsent.append(runner.EXIT)
        self._await_outcomes(1, lambda: True)
        while self.status:
            with suppress(Interrupted, session.Absent):
                self._session.close()
            status = self.job._poll(POLL_MAX_S)
            if status["ended"]:
                break
            if self._should_abandon(status):
                self.job.cancel()
                return True
        return bool(self.job.status()["end_cause"] == "worker_error")

    def met_shortage(self) -> bool:
        """Whether its worker has stopped the job for a shortage that the job did not cause alone."""
        attempts = self.job._transport.get(f"{self.job._path}/attempts")["items"]
        return any(attempt["cause"] == "shortage" for attempt in attempts)
