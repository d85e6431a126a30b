"""The calls that one job of an Executor makes: pickles them, and turns the ended job into values and exceptions."""
from __future__ import annotations

from contextlib import suppress
from typing import Any, Callable, Iterator, Sequence

from . import calls, runner
from .errors import IncompleteOutputError, ProcessError, PythonVersionError, RemoteTraceback, WitanError
from .job import Job, describe_failure

STDERR_TAIL_BYTES = 2000


def read_stderr_tail(job: Job) -> str:
    try:
        tail = job.logs("stderr", tail_bytes=STDERR_TAIL_BYTES)
    except IncompleteOutputError as error:
        tail = error.partial
    except WitanError:
        return ""
    return tail.decode(errors="replace").strip()


def check_version(job: Job, status: dict[str, Any]) -> None:
    if status["exit_code"] != runner.EXIT_WRONG_VERSION:
        return
    stderr = read_stderr_tail(job)
    # A function can exit with the same code.
    if f"the client runs {runner.VERSION}" in stderr:
        raise PythonVersionError(f"worker {status['worker']} has no matching Python: {stderr}; "
                                 "select one with Executor(python=...) or Executor(image=...)", status)


def process_error(job: Job, status: dict[str, Any]) -> ProcessError:
    summary = f"job {job.id} exited without the call's result" if status["succeeded"] else describe_failure(status)
    return ProcessError(f"{summary}\n{read_stderr_tail(job)}".strip(), status)


class Batch:
    """Only its first exception can be seen, because that ends a map(). The calls after it run nevertheless."""

    def __init__(self) -> None:
        self._definitions = calls.Definitions()
        self._sent_count = 0
        self._usable_count = 0  # the calls before the first that could not be pickled, or did not end
        self._failure: BaseException | None = None  # raised after the usable calls
        self._outcomes: list[calls.Outcome] = []
        self._origin = ""

    def pack(self, function: Callable[..., Any], arguments: Sequence[tuple[Any, ...]], keywords: dict[str, Any],
             initializer: Callable[[], object] | None) -> bytes:
        """Return the job's input, which is empty if no call can be pickled."""
        try:
            writer = calls.CallWriter(function, keywords, initializer)
        except (Exception, SystemExit) as error:
            self._failure = error
            return b""
        for call in arguments:
            try:
                writer.add(call)
            except (Exception, SystemExit) as error:
                if self._failure is None:
                    self._failure = error
            if self._failure is None:
                self._usable_count += 1
        self._definitions, self._sent_count = writer.definitions, len(writer.calls)
        return writer.payload() if writer.calls else b""

    def receive(self, job: Job) -> None:
        """Wait for the job. If its process died, the calls before that keep their outcomes."""
        status = job.wait()
        check_version(job, status)
        self._origin = f"in job {job.id} on {status['worker']}"
        try:
            self._outcomes = calls.read_outcomes(job.read(runner.RESULT_FILE))
        except FileNotFoundError:
            pass
        except WitanError:
            if status["succeeded"]:
                raise
        count = len(self._outcomes)
        # A crash after the last call harms no call. A failure with a reason, such as a timeout, is always reported.
        if not status["succeeded"] and status["reason"]:
            count = min(count, self._sent_count - 1)
        if count < self._usable_count:
            self._usable_count, self._failure = count, process_error(job, status)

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
