"""A concurrent.futures.Executor that runs functions as jobs."""
from __future__ import annotations

import concurrent.futures
import pickle
import sys
import tarfile
import tempfile
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import Any, Callable, Generator, Iterable, Iterator, Optional, TypeVar

import cloudpickle

from . import files, runner
from .client import Client
from .errors import ApiError, JobError, PythonVersionError, RemoteTraceback, WitanError
from .job import Job, describe_failure

T = TypeVar("T")
# The values of a batch's calls, up to the first that raised, and that exception.
Outcome = tuple[list[Any], Optional[BaseException]]
# Each job in progress has a thread and a connection, of which a scheduler accepts 2,048.
DEFAULT_WORKERS_MAX = 256
STDERR_TAIL_BYTES = 2000
# Runs the first of its arguments that exists.
FIND_PYTHON = ('for python; do command -v "$python" >/dev/null && '
               f'exec "$python" -B {runner.DIRECTORY}/runner.py "$0"; done; '
               f'echo "found none of $*, and the client runs $0" >&2; exit {runner.EXIT_WRONG_VERSION}')


class JobFuture(concurrent.futures.Future):  # type: ignore[type-arg]
    """It stays pending until its job has ended, because the base class cannot cancel a running future."""
    job: Job | None = None  # set once it is submitted

    def running(self) -> bool:
        return self.job is not None and not self.done()


def load_outcome(job: Job) -> Outcome:
    status = job.wait()
    if not status["succeeded"]:
        stderr = ""
        with suppress(WitanError):
            stderr = job.logs("stderr", tail_bytes=STDERR_TAIL_BYTES).decode(errors="replace").strip()
        if status["exit_code"] == runner.EXIT_WRONG_VERSION:
            raise PythonVersionError(f"worker {status['worker']} has no matching Python: {stderr}; "
                                     "select one with Executor(python=...) or Executor(image=...)", status)
        raise JobError(f"{describe_failure(status)}\n{stderr}".strip(), status)
    values, pickled_failure, text = pickle.loads(job.read(runner.RESULT_FILE))
    failure: BaseException | None = None
    if text:
        failure = remote = RemoteTraceback(f"in job {job.id} on {status['worker']}:\n{text}")
        # Not every exception can be pickled and loaded again.
        with suppress(Exception):
            failure = pickle.loads(pickled_failure)
            failure.__cause__ = remote  # type: ignore[union-attr]
    return pickle.loads(values), failure


class Executor(concurrent.futures.Executor):
    """Runs each call, or each batch of a map(), as a job.

    At most `max_workers` jobs are in the cluster at a time: by default twice its slots. `python` is the interpreter on
    the workers. Modules among the `upload` paths can be imported. Other keywords are those of Client.submit().
    """

    def __init__(self, max_workers: int | None = None, *, client: Client | None = None, python: str | None = None,
                 upload: files.PathName | Iterable[files.PathName] = (), **attributes: Any) -> None:
        if reserved := {"array", "each_line", "key", "stdin", "directory", "steps", "file"} & set(attributes):
            raise TypeError(f"an Executor takes no {', '.join(sorted(reserved))}")
        self._client = client or Client()
        self._owns_client = client is None
        if max_workers is None:
            slots = sum(worker["slots_total"] or 0 for worker in self._client.workers())
            max_workers = max(2, min(2 * slots, DEFAULT_WORKERS_MAX))
        self._max_workers = max_workers  # Dask reads this name
        self._threads = concurrent.futures.ThreadPoolExecutor(max_workers, "witan")
        pythons = [python] if python else [sys.executable, "python%d.%d" % sys.version_info[:2], "python3"]
        self._command = ["sh", "-c", FIND_PYTHON, runner.VERSION, *pythons]
        self._attributes: dict[str, Any] = {"name": "python", **attributes}
        self._attributes["download"] = [runner.RESULT_FILE, *files.path_list(attributes.get("download", ()))]
        self._lock = threading.Lock()
        self._unfinished: set[JobFuture] = set()
        self._archive = tempfile.TemporaryFile()
        self._archive_lock = threading.Lock()
        self._upload_id = ""
        self._pack(files.path_list(upload))

    def _pack(self, paths: list[str]) -> None:
        """cloudpickle travels with the jobs, so that a worker needs only Python."""
        files.pack(paths, self._archive)
        self._archive.seek(0)
        with tarfile.open(fileobj=self._archive, mode="a") as archive:
            archive.dereference = True
            archive.add(runner.__file__, f"{runner.DIRECTORY}/runner.py", filter=files.normalize_entry)
            for path in sorted(Path(cloudpickle.__file__).parent.glob("*.py")):
                archive.add(path, f"{runner.DIRECTORY}/cloudpickle/{path.name}", filter=files.normalize_entry)

    def _upload(self, unless_newer_than: str = "") -> str:
        with self._archive_lock:
            if self._upload_id == unless_newer_than:
                self._upload_id = files.upload(self._client._transport, self._archive)
            return self._upload_id

    def _submit_job(self, payload: bytes) -> Job:
        upload_id = self._upload()
        try:
            return self._client.submit(self._command, upload_id=upload_id, stdin=payload, **self._attributes)
        except ApiError:
            # The cluster may have evicted the upload since the last job.
            return self._client.submit(self._command, upload_id=self._upload(upload_id), stdin=payload,
                                       **self._attributes)

    def _run(self, future: JobFuture, payload: bytes, is_batch: bool) -> None:
        result: Any = None
        failure: BaseException | None = None
        try:
            if not future.cancelled():
                future.job = self._submit_job(payload)
                if future.cancelled():
                    future.job.cancel()
                else:
                    result = load_outcome(future.job)
                    if not is_batch:
                        values, failure = result
                        result = values[0] if failure is None else None
        except Exception as error:
            failure = error
        with suppress(concurrent.futures.InvalidStateError):  # it was cancelled
            if failure is None:
                future.set_result(result)
            else:
                future.set_exception(failure)

    def _on_done(self, future: Any) -> None:
        with self._lock:
            self._unfinished.discard(future)
        if future.cancelled():
            future.set_running_or_notify_cancel()  # wakes wait() and as_completed()
            if future.job:
                # Not in the caller's thread, which may be an event loop's.
                threading.Thread(target=future.job.cancel, name="witan-cancel").start()

    def _start(self, function: Callable[..., Any], calls: list[Any], keywords: dict[str, Any],
               is_batch: bool) -> JobFuture:
        payload = cloudpickle.dumps((function, calls, keywords))
        future = JobFuture()
        future.add_done_callback(self._on_done)
        with self._lock:
            self._threads.submit(self._run, future, payload, is_batch)
            self._unfinished.add(future)
        return future

    def submit(self, fn: Callable[..., T], /, *args: Any, **kwargs: Any) -> concurrent.futures.Future[T]:
        """The future's `job` is the Job, once there is one. Cancelling the future cancels the job."""
        return self._start(fn, [args], kwargs, False)

    def map(self, fn: Callable[..., T], *iterables: Iterable[Any], timeout: float | None = None,
            chunksize: int | None = None) -> Iterator[T]:
        """Each job makes `chunksize` calls. By default, the calls are divided into `max_workers` jobs."""
        deadline = None if timeout is None else time.monotonic() + timeout
        calls = list(zip(*iterables))
        if chunksize is not None and chunksize < 1:
            raise ValueError("chunksize must be at least 1")
        size = chunksize or max(1, -(-len(calls) // self._max_workers))
        futures = [self._start(fn, calls[i:i + size], {}, True) for i in range(0, len(calls), size)]

        def results() -> Generator[T, None, None]:
            futures.reverse()
            try:
                while futures:
                    values, failure = futures[-1].result(None if deadline is None else deadline - time.monotonic())
                    futures.pop()
                    yield from values
                    if failure is not None:
                        raise failure
            finally:
                for future in futures:
                    future.cancel()

        return results()

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """`cancel_futures` cancels the calls that are not in the cluster yet."""
        if cancel_futures:
            self._cancel(lambda future: not future.running())
        self._threads.shutdown(wait)
        if wait:
            self._archive.close()
            if self._owns_client:
                self._client.close()

    def _cancel(self, selects: Callable[[JobFuture], bool]) -> None:
        with self._lock:
            futures = list(filter(selects, self._unfinished))
        for future in futures:
            future.cancel()

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        """Wait for all jobs. Ctrl-C, in the block or during the wait, cancels them."""
        try:
            if kind is not KeyboardInterrupt:
                self.shutdown()
        finally:
            self._cancel(lambda future: True)
            self.shutdown()
