"""The calls that one job of an Executor makes: pickles them, and turns the ended job into values and exceptions."""
from __future__ import annotations

import concurrent.futures
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, Callable, Iterator, Sequence

from . import calls, forwarding, runner
from .errors import IncompleteOutputError, ProcessError, PythonVersionError, RemoteTraceback, WitanError
from .job import Job, describe_failure
from .pieces import Payload

STDERR_TAIL_BYTES = 2000


def read_stderr_tail(job: Job) -> str:
    try:
        tail = job.logs("stderr", tail_bytes=STDERR_TAIL_BYTES)
    except IncompleteOutputError as error:
        tail = error.partial
    except WitanError:
        return ""
    return tail.decode(errors="replace").strip()


def check_version(job: Job, status: dict[str, Any], printed: str = "") -> None:
    if status["exit_code"] != runner.EXIT_WRONG_VERSION:
        return
    stderr = printed.strip() or read_stderr_tail(job)
    # A function can exit with the same code.
    if f"the client runs {runner.VERSION}" in stderr:
        raise PythonVersionError(f"worker {status['worker']} has no matching Python: {stderr}; "
                                 "select one with Executor(python=...) or Executor(image=...)", status)


def process_error(job: Job, status: dict[str, Any], printed: str) -> ProcessError:
    summary = f"job {job.id} exited without the call's result" if status["succeeded"] else describe_failure(status)
    return ProcessError(f"{summary}\n{printed}{read_stderr_tail(job)}".strip(), status)


def choose_outcome(by_rank: Sequence[calls.Outcome]) -> calls.Outcome:
    """Every task of a job makes the call. Its outcome is the first exception, or else the last task's value."""
    return next(((pickled, traceback) for pickled, traceback in by_rank if traceback), by_rank[-1])


class Batch:
    """Only its first exception can be seen, because that ends a map(). The calls after it run nevertheless."""

    def __init__(self) -> None:
        self._definitions = calls.Definitions()
        self.sent_count = 0
        self._usable_count = 0  # the calls before the first that could not be pickled, or did not end
        self._failure: BaseException | None = None  # raised after the usable calls
        self._outcomes: list[calls.Outcome] = []
        self.task_outcomes: list[tuple[calls.Outcome, ...]] = []  # of each call, by rank
        self._origin = ""

    def pack(self, function: Callable[..., Any], arguments: Sequence[tuple[Any, ...]], keywords: dict[str, Any],
             initializer: Callable[[], object] | None, known: Sequence[Any] = ()) -> Payload | None:
        """Return the job's input, unless no call can be pickled."""
        try:
            writer = calls.CallWriter(function, keywords, initializer, known)
        except (Exception, SystemExit) as error:
            self._failure = error
            return None
        for call in arguments:
            try:
                writer.add(call)
            except (Exception, SystemExit) as error:
                if self._failure is None:
                    self._failure = error
            if self._failure is None:
                self._usable_count += 1
        self._definitions, self.sent_count = writer.definitions, len(writer.calls)
        return writer.payload() if writer.calls else None

    def receive(self, job: Job) -> None:
        """Wait for the job. If its process died, the calls before that keep their outcomes."""
        status = job.wait()
        check_version(job, status)
        try:
            contents = job._take(runner.RESULT_FILE, status["step_count"])
            self.task_outcomes = list(zip(*map(calls.read_outcomes, contents)))  # the calls that every task ended
        except FileNotFoundError:
            pass
        except WitanError:
            if status["succeeded"]:
                raise
        forwarding.print_output(job, status)
        self.accept(job, status, [choose_outcome(call) for call in self.task_outcomes])

    def has_several_tasks(self) -> bool:
        return bool(self.task_outcomes) and len(self.task_outcomes[0]) > 1

    def accept(self, job: Job, status: dict[str, Any], outcomes: list[calls.Outcome], printed: str = "") -> None:
        """`printed` is the end of the standard error that is not in the job's log."""
        self._origin = f"in job {job.id} on {status['worker']}"
        if self.has_several_tasks():
            self._origin = f"in a task of job {job.id}"
        self._outcomes, count = outcomes, len(outcomes)
        # A crash after the last call harms no call. A failure with a reason, such as a timeout, is always reported.
        if status["succeeded"] is False and status["reason"]:
            count = min(count, self.sent_count - 1)
        if count < self._usable_count:
            self._usable_count, self._failure = count, process_error(job, status, printed)

    def _load_exception(self, pickled: bytes, text: bytes) -> BaseException:
        remote = RemoteTraceback(f"{self._origin}:\n{text.decode(errors='replace')}")
        # Not every exception can be loaded again.
        with suppress(Exception, SystemExit):
            error = self._definitions.loads(pickled)
            if isinstance(error, BaseException):
                BaseException.__setattr__(error, "__cause__", remote)  # its own class may be frozen
                return error
        return remote

    def outcomes(self) -> Iterator[calls.Outcome]:
        """The argument of load() for each call. Raises at the first call that has none."""
        yield from self._outcomes[:self._usable_count]
        if self._failure is not None:
            raise self._failure

    def load(self, outcome: calls.Outcome) -> Any:
        """Return a call's value, or raise its exception."""
        pickled, text = outcome
        if text:
            raise self._load_exception(pickled, text)
        return self._definitions.loads(pickled)


class JobFuture(concurrent.futures.Future):  # type: ignore[type-arg]
    """It stays pending until its job has ended, because the base class cannot cancel a running future."""
    job: Job | None = None  # set once it is submitted
    task: concurrent.futures.Future[None]  # of the thread that submits the job and waits for it
    batch: Batch | None = None  # kept only if the job has several tasks

    def task_results(self, timeout: float | None = None) -> list[Any]:
        """Like result(), but returns the value of each task of a job with `nodes` or `tasks_per_node`, by rank."""
        last = self.result(timeout)
        return list(map(self.batch.load, self.batch.task_outcomes[0])) if self.batch else [last]

    def running(self) -> bool:
        return self.job is not None and not self.done()


@dataclass
class Task:
    """A batch on its way to its future."""
    future: JobFuture
    batch: Batch
    payload: Payload | None
    is_map: bool
    losses: int = 0
    shortages: int = 0

    def finish(self, failure: BaseException | None = None) -> None:
        result: Any = self.batch
        try:
            if failure is None and not self.is_map and not self.future.cancelled():
                result = self.batch.load(list(self.batch.outcomes())[0])
                if self.batch.has_several_tasks():
                    self.future.batch = self.batch
        except BaseException as error:
            # A traceback through this frame would keep the job's input and the Executor in memory.
            failure = error.with_traceback(None) if isinstance(error.__cause__, RemoteTraceback) else error
        with suppress(concurrent.futures.InvalidStateError):  # it was cancelled
            if failure is None:
                self.future.set_result(result)
            else:
                self.future.set_exception(failure)
