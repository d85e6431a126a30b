"""A concurrent.futures.Executor that runs functions as jobs."""
from __future__ import annotations

import concurrent.futures
import hashlib
import mmap
import os
import shutil
import sys
import tarfile
import tempfile
import threading
import time
import weakref
from collections import deque
from contextlib import suppress
from functools import partial
from itertools import islice
from pathlib import Path
from typing import IO, Any, Callable, Generator, Iterable, Iterator, Sequence, TypeVar

import cloudpickle

from . import calls, classes, files, pieces, runner
from .batch import Batch, JobFuture, Task
from .bundles import Bundle, Bundles, would_be_saved
from .client import Client
from .errors import ApiError
from .job import Job

T = TypeVar("T")
# Each job in progress has a thread and a connection, of which a scheduler accepts 2,048.
DEFAULT_WORKERS_MAX = 256
REFUSED_KEYWORDS = {"array", "each_line", "each_row", "each", "key", "stdin", "directory", "here", "steps",
                    "file", "always", "mp_context", "max_tasks_per_child"}
REFUSED_WITH_REUSE = {"retries", "checkpoint", "preemptible", "nodes", "tasks_per_node", "stdout_file", "overlay"}
CACHE_NAME = f"__pycache__/{{}}.{sys.implementation.cache_tag}.pyc"
# Runs the first of its arguments that exists.
FIND_PYTHON = ('for python; do command -v "$python" >/dev/null && '
               f'exec "$python" -B {runner.DIRECTORY}/runner.py "$0"%s; done; '
               f'echo "found none of $*, and the client runs $0" >&2; exit {runner.EXIT_WRONG_VERSION}')


def runtime_files() -> dict[Path, Path]:
    """The sources, by name, of what every job gets. They include cloudpickle, so that a worker needs only Python."""
    sources = {Path("runner.py"): Path(runner.__file__), Path(f"{runner.CALLS_MODULE}.py"): Path(calls.__file__),
               Path("witan_classes.py"): Path(classes.__file__), Path("witan_pieces.py"): Path(pieces.__file__)}
    for path in sorted(Path(cloudpickle.__file__).parent.glob("*.py")):
        sources[Path("cloudpickle", path.name)] = path
    # Cached byte code shortens the start of each job. Python ignores it unless it matches the source.
    for name, source in list(sources.items()):
        cached = source.parent / CACHE_NAME.format(source.stem)
        if os.access(cached, os.R_OK):
            sources[name.parent / CACHE_NAME.format(name.stem)] = cached
    return sources


def stage_runtime() -> str:
    """Copy it to a directory for the CLI. The path stays the same, because it is a key of the CLI's cache."""
    cache = os.environ.get("XDG_CACHE_HOME", "")
    cache = cache if os.path.isabs(cache) else os.path.expanduser("~/.cache")
    if not os.path.isabs(cache):
        raise FileNotFoundError("the user has no home directory")
    installation = hashlib.sha256(os.fsencode(runner.__file__ + cloudpickle.__file__)).hexdigest()[:16]
    directory = Path(cache, "witan/python", installation, runner.DIRECTORY)
    if any(path.exists() and path.stat().st_uid not in (0, os.geteuid()) for path in directory.parents):
        raise PermissionError(f"another user could replace the code in {directory}")
    directory.parent.mkdir(0o700, parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=directory.parent) as temporary:
        rules = Path(temporary, "rules")
        rules.write_text("!*\n")  # overrides the project's
        for name, source in {**runtime_files(), Path(".witanignore"): rules}.items():
            target = directory / name
            if target.exists() and target.read_bytes() == source.read_bytes():
                if source is rules or target.stat().st_mtime == source.stat().st_mtime:  # byte code names that time
                    continue  # another Executor may be uploading it
            target.parent.mkdir(parents=True, exist_ok=True)
            os.replace(shutil.copy2(source, Path(temporary, "copy")), target)
    return str(directory)


def pack_with_runtime(paths: list[str], out: IO[bytes]) -> None:
    files.pack(paths, out)
    out.seek(0)
    with tarfile.open(fileobj=out, mode="a", dereference=True) as archive:
        for name, source in runtime_files().items():
            archive.add(source, str(runner.DIRECTORY / name), filter=files.normalize_entry)


class Executor(concurrent.futures.Executor):
    """Runs each call, or each batch of a map(), as a job.

    At most `max_workers` jobs are in the cluster at a time: by default twice its slots. Each job first calls
    `initializer(*initargs)`. `python` is the interpreter on the workers. Modules among the `upload` paths can be
    imported. Other keywords are those of Client.submit().

    With `reuse`, a job makes one call after another, and ends after `idle_s` seconds without one. `max_workers` is then
    the cluster's slots by default.
    """

    def __init__(self, max_workers: int | None = None, *, client: Client | None = None, python: str | None = None,
                 initializer: Callable[..., object] | None = None, initargs: Iterable[Any] = (),
                 upload: files.PathName | Iterable[files.PathName] = (), reuse: bool = False, idle_s: float = 10,
                 **attributes: Any) -> None:
        if refused := REFUSED_KEYWORDS & set(attributes):
            raise TypeError(f"an Executor takes no {', '.join(sorted(refused))}")
        if reuse and (refused := REFUSED_WITH_REUSE & set(attributes)):
            raise TypeError(f"an Executor with reuse=True takes no {', '.join(sorted(refused))}")
        if initializer is not None and not callable(initializer):
            raise TypeError("initializer must be a callable")
        self._initializer = None if initializer is None else partial(initializer, *initargs)
        self._client = client or Client()
        self._owns_client = client is None
        if max_workers is None:
            slots = sum(worker["slots_total"] or 0 for worker in self._client.workers())
            max_workers = max(2, min(slots if reuse else 2 * slots, DEFAULT_WORKERS_MAX))
        self._max_workers = max_workers  # Dask reads this name
        self._reset_threads()
        self._is_shut_down = False
        pythons = [python] if python else [sys.executable, "python%d.%d" % sys.version_info[:2], "python3"]
        self._command = ["sh", "-c", FIND_PYTHON % (" reuse" if reuse else ""), runner.VERSION, *pythons]
        self._attributes: dict[str, Any] = {"name": "python", **attributes}
        self._pool = None
        if reuse:
            from .pool import Pool  # it has further dependencies

            repeats_lost = attributes.get("on_lost", "restart") == "restart"
            if repeats_lost:
                self._attributes["on_lost"] = "fail"  # a session belongs to one attempt
            self._pool = Pool(self._client._transport, self._submit_job, max_workers, idle_s, self._initializer,
                              repeats_lost)
        else:
            self._attributes["download"] = [runner.RESULT_FILE, *files.path_list(attributes.get("download", ()))]
        paths = files.path_list(upload)
        self._upload_id = ""
        if paths and shutil.which("witan-files"):
            with suppress(OSError):  # the cache is not usable
                cli_paths = [*paths, stage_runtime()]
                self._upload_id = files.upload_changes(self._client._transport, cli_paths)
        # The files may have changed by the time that the cluster evicts the upload, so a copy is kept.
        with tempfile.TemporaryFile() as content:
            if self._upload_id:
                files.pack_as_cli(cli_paths, content)
            else:
                files.refuse_unfinished_results(self._client._transport, paths)
                pack_with_runtime(paths, content)
            content.flush()
            # Unlike an open file, a mapping does not share its position with forked processes.
            self._archive = mmap.mmap(content.fileno(), 0, access=mmap.ACCESS_READ)
        self._bundles = Bundles(self._client._transport, self._archive)
        self._may_bundle = not any(would_be_saved(files.path_list(attributes.get(name) or ()))
                                   for name in ("download", "download_optional", "checkpoint"))
        executors.add(self)

    def _reset_threads(self) -> None:
        self._threads = concurrent.futures.ThreadPoolExecutor(self._max_workers, "witan")
        # The garbage collector can end a map() in a thread that holds this lock, which cancels futures.
        self._lock = threading.RLock()
        self._archive_lock = threading.Lock()
        self._unfinished: set[JobFuture] = set()

    def _after_fork(self) -> None:
        """The child has none of the threads, and the unfinished jobs remain the parent's."""
        for future in self._unfinished:
            JobFuture.__init__(future)  # drops the parent's callbacks, and a lock that may be held
            future.set_exception(RuntimeError("the call was submitted before a fork; its result goes to the parent"))
        self._reset_threads()
        if self._pool:
            self._pool.reset_threads()

    def _send(self, parts: Sequence[Any]) -> str:
        return files.upload(self._client._transport, pieces.open_parts(parts))

    def _upload(self, unless_newer_than: str = "") -> str:
        with self._archive_lock:
            if self._upload_id == unless_newer_than:
                self._upload_id = self._send([self._archive])
            return self._upload_id

    def _submit_with(self, upload_id: str, stdin: Sequence[bytes], **fields: Any) -> Job:
        if stdin:
            fields["stdin_id"] = self._send(stdin)
        return self._client.submit(self._command, upload_id=upload_id, **fields, **self._attributes)

    def _submit_job(self, stdin: Sequence[bytes] = (), **fields: Any) -> Job:
        upload_id = self._upload()
        try:
            return self._submit_with(upload_id, stdin, **fields)
        except ApiError:
            # The cluster may have evicted the upload since the last job.
            return self._submit_with(self._upload(upload_id), stdin, **fields)

    def _submit_calls(self, payload: pieces.Payload) -> Job:
        bundle = Bundle()
        try:
            if payload.pieces and self._may_bundle:
                with self._archive_lock:
                    bundle = self._bundles.choose(payload)
            if bundle.upload_id:
                return self._submit_with(bundle.upload_id, bundle.encode(payload))
        except ApiError:  # the cluster has evicted the bundle, or has no room for it
            with self._archive_lock:
                self._bundles.forget(bundle)
        return self._submit_job(Bundle().encode(payload))

    def _run(self, task: Task) -> None:
        future = task.future
        try:
            if task.payload and not future.cancelled():
                future.job = self._submit_calls(task.payload)
                if future.cancelled():
                    future.job.cancel()
                else:
                    task.batch.receive(future.job)
            task.finish()
        except BaseException as error:
            task.finish(error)

    def _on_done(self, future: Any) -> None:
        with self._lock:
            self._unfinished.discard(future)
        if future.cancelled():
            future.set_running_or_notify_cancel()  # wakes wait() and as_completed()
            if job := future.job:
                # Not in the caller's thread, which may be an event loop's.
                threading.Thread(target=job.cancel, name="witan-cancel").start()

    def _start(self, function: Callable[..., Any], arguments: list[tuple[Any, ...]], keywords: dict[str, Any],
               is_map: bool) -> JobFuture:
        batch = Batch()
        if self._pool:
            payload = batch.pack(function, arguments, keywords, None, self._pool.definitions)
        else:
            payload = batch.pack(function, arguments, keywords, self._initializer)
        future = JobFuture()
        future.add_done_callback(self._on_done)
        task = Task(future, batch, payload, is_map)
        with self._lock:
            if self._is_shut_down:
                raise RuntimeError("cannot schedule new futures after shutdown")
            if self._pool and payload:
                self._pool.submit(task)
            else:
                future.task = self._threads.submit(self._run, task)
            self._unfinished.add(future)
        return future

    def submit(self, fn: Callable[..., T], /, *args: Any, **kwargs: Any) -> concurrent.futures.Future[T]:
        """The future's `job` is the Job, once there is one. Cancelling the future cancels the job."""
        return self._start(fn, [args], kwargs, False)

    def map(self, fn: Callable[..., T], *iterables: Iterable[Any], timeout: float | None = None,
            chunksize: int | None = None, buffersize: int | None = None) -> Iterator[T]:
        """Each job makes `chunksize` calls. By default, the calls are divided into `max_workers` jobs.

        With `buffersize`, the iterables are read only that many jobs ahead of the results, and `chunksize` is 1 by
        default.
        """
        deadline = None if timeout is None else time.monotonic() + timeout
        if chunksize is not None and chunksize < 1:
            raise ValueError("chunksize must be at least 1")
        if buffersize is not None and not isinstance(buffersize, int):
            raise TypeError("buffersize must be an integer or None")
        if buffersize is not None and buffersize < 1:
            raise ValueError("buffersize must be None or > 0")
        arguments: Iterator[tuple[Any, ...]] = zip(*iterables)
        size = chunksize or 1
        if buffersize is None:
            listed = list(arguments)
            arguments = iter(listed)
            size = chunksize or max(1, -(-len(listed) // self._max_workers))
        chunks = iter(lambda: list(islice(arguments, size)), [])
        unstarted: Iterator[JobFuture] = (self._start(fn, chunk, {}, True) for chunk in chunks)
        futures = deque(islice(unstarted, buffersize))

        def results() -> Generator[T, None, None]:
            try:
                while futures:
                    batch = futures[0].result(None if deadline is None else deadline - time.monotonic())
                    futures.popleft()
                    futures.extend(islice(unstarted, 1))
                    for outcome in batch.outcomes():
                        yield batch.load(outcome)
            finally:
                for future in reversed(futures):  # or a thread that becomes free would start the next
                    future.cancel()

        return results()

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """`cancel_futures` cancels the calls that are not in the cluster yet."""
        self._is_shut_down = True
        with self._lock:
            self._threads.shutdown(wait=False)
        if cancel_futures:
            self._cancel(lambda future: future.job is None if self._pool else future.task.cancel())
        if self._pool:
            self._pool.shutdown(wait)
        self._threads.shutdown(wait)
        if wait:
            self._archive.close()
            if self._owns_client:
                self._client.close()

    def _cancel(self, selects: Callable[[JobFuture], bool]) -> None:
        with self._lock:
            futures = list(filter(selects, self._unfinished.copy()))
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


executors: weakref.WeakSet[Executor] = weakref.WeakSet()


def after_fork() -> None:
    calls.classes_lock.release()
    for executor in executors:
        executor._after_fork()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=calls.classes_lock.acquire, after_in_parent=calls.classes_lock.release,
                        after_in_child=after_fork)
