"""A submitted job: its state, output and result files."""
from __future__ import annotations

import logging
import os
import tarfile
import tempfile
import time
import warnings
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Iterable, Iterator
from urllib.parse import quote

from . import files, output
from .array_files import ArrayFiles
from .array_output import STREAMS, ArrayOutput
from .errors import ApiError, IncompleteOutputError, JobError, WitanError
from .merge import MergedArchive
from .results_reader import ResultsReader
from .rounds import Rounds
from .stage import Stage, has_stages
from .transport import Transport, with_query

POLL_S = 10.0
FOLLOW_AFTER_S = 5.0  # a worker waits 30 s for a job's first reader
# After these, a download lacks something that was asked for.
# UPGRADE_FROM(0.6.0): delete "incomplete"; its nodes send it for an element's "unmatched".
FAILING_LOSSES = ("lost", "missing", "unmatched", "incomplete", "not_run", "released")
EARLIER_MARK = "SCHILY.xattr.user.witan.earlier"
EARLIER_NAMED_MAX = 5
FAILURES_NAMED_MAX = 5
Download = tuple[files.Archive, list[dict[str, str]], str]  # with what it lacks, and its receipt


def describe_failure(status: dict[str, Any]) -> str:
    cause = status.get("failure") or status["reason"] or (f"signal {status['signal']}" if status["signal"] else None)
    cause = cause or (f"exit code {status['exit_code']}" if status["exit_code"] else status["state"])
    return f"job {status['id']} did not succeed: {cause}"


def is_settled(status: dict[str, Any]) -> bool:
    """Whether a wait is over."""
    return bool(status["ended"] and not status["replicating"])


def deadline_after(timeout: float | None) -> float:
    return time.monotonic() + (float("inf") if timeout is None else timeout)


def printable(loss: dict[str, str]) -> str:
    return "".join(character if character.isprintable() else "?" for character in loss["message"])


def raise_for(losses: list[dict[str, str]], kinds: tuple[str, ...]) -> None:
    """The code is "not_found" only if waiting for a worker would bring no more files."""
    failing = sorted((loss for loss in losses if loss["kind"] in kinds), key=lambda loss: not loss.get("temporary"))
    messages = [printable(loss) for loss in failing]
    if len(messages) > FAILURES_NAMED_MAX:
        messages[FAILURES_NAMED_MAX:] = ["and more"]
    if messages and failing[0].get("temporary"):
        raise ApiError("; ".join(messages), 503, "unavailable")
    if messages:
        raise ApiError("; ".join(messages), 404, "not_found")


def raise_if_replaced(losses: list[dict[str, str]], name: str | None = None) -> None:
    # UPGRADE_FROM(0.6.0): its nodes send differing files under one name.
    for loss in losses:
        if loss["kind"] == "replaced" and (name is None or Path(loss["path"]) == Path(name)):
            raise WitanError(f"the results have several versions of {loss['path']!r}, which this scheduler cannot keep "
                             "apart; upgrade it, or use `witan job fetch`")


class Job:
    """Get one from Client.submit() or Client.job(). The job continues when this object or the program is gone."""

    def __init__(self, transport: Transport, job_id: str) -> None:
        self.id = job_id
        self._transport = transport
        self._path = f"/v1/jobs/{quote(job_id, safe='')}"
        self._position: dict[str, int] = {}  # of the calls that take an array's files and output
        self._read_streams: dict[str, str] = {}  # the array's receipt, for each stream that logs() has read whole

    def __str__(self) -> str:
        return self.id

    def __repr__(self) -> str:
        return f"<Job {self.id}>"

    def status(self) -> dict[str, Any]:
        """All that is known about the job, such as `state`, `succeeded`, `exit_code` and `worker`."""
        return dict(self._transport.get(self._path))

    def _poll_path(self, timeout_s: float) -> str:
        return with_query(f"{self._path}/wait", {"timeout_ms": round(timeout_s * 1000)})

    def _poll(self, timeout_s: float) -> dict[str, Any]:
        return dict(self._transport.get(self._poll_path(timeout_s)))

    def _await(self, deadline: float) -> dict[str, Any]:
        """Returns the status once it is settled, or at the deadline."""
        while True:
            status = self._poll(max(0.0, min(POLL_S, deadline - time.monotonic())))
            if is_settled(status) or time.monotonic() >= deadline:
                return status

    def _check_outcome(self, status: dict[str, Any], check: bool) -> None:
        """Raises or warns as wait() does for its last status."""
        replicating = status["replicating"]
        if not status["ended"]:
            raise TimeoutError(f"job {self.id} is still {status['state']}")
        if check and not status["succeeded"]:
            raise JobError(describe_failure(status), status)
        if check and status.get("replication_failed"):
            raise JobError(f"job {self.id}: its results are not replicated; status() says why", status)
        if check and replicating:
            raise TimeoutError(f"job {self.id} has succeeded, but its results are still being replicated")
        # A job that failed may have saved nothing to copy.
        if replicating or (status["succeeded"] and status.get("replication_failed")):
            warnings.warn(f"job {self.id}: its results are not replicated; status() says why", stacklevel=3)

    def wait(self, timeout: float | None = None, *, check: bool = False) -> dict[str, Any]:
        """Return the job's state once it has ended. Raises TimeoutError, and with `check`, JobError.

        Within `timeout`, it also waits until the copy for `replicate` is made. With `check`, a missing copy
        raises too; otherwise it is a warning.
        """
        status = self._await(deadline_after(timeout))
        self._check_outcome(status, check)
        return status

    def _has_last_attempts(self, status: dict[str, Any], followed: output.Output) -> bool:
        """A job that starts over replaces steps that have been read."""
        if status["attempt"] == 1 or status["step_count"] == 1:
            return True
        steps = enumerate(self._transport.items(f"{self._path}/steps"), 1)
        return followed.attempts == {number: step["attempt"] for number, step in steps if step["attempt"]}

    def _wait_with_output(self) -> tuple[dict[str, Any], output.Output]:
        """A short job's output is read after its end, which is faster."""
        status = self._poll(FOLLOW_AFTER_S)
        if not status["ended"]:
            followed = output.follow_last_attempts(self._transport, self._path, self.id)
            status = self.wait()
            if status["worker"] and self._has_last_attempts(status, followed):
                return status, followed
        elif status["replicating"] or status.get("replication_failed"):
            status = self.wait()
        stored = output.Output()
        for stream, data in stored.streams.items() if status["worker"] else ():
            try:
                data += self.logs(stream)
            except IncompleteOutputError as error:
                data += error.partial
                stored.losses.append(str(error))
        return status, stored

    def cancel(self) -> None:
        """Cancel the job, unless it has ended."""
        try:
            self._transport.call("POST", f"{self._path}/cancel")
        except ApiError as error:
            if error.code != "conflict" or not self._poll(0)["ended"]:
                raise

    def _status_of_array(self, refusal: ApiError) -> dict[str, Any]:
        """For a request that is refused for an array. Raises the refusal if the job is none."""
        if refusal.code != "conflict" or not (status := self.status())["array"]:
            raise refusal
        return status

    def _array_logs(self, status: dict[str, Any], stream: str | None, tail_bytes: int | None) -> bytes:
        rounds = Rounds(self._transport, status, "output", {})
        if status["succeeded"] is not None and tail_bytes is None:
            rounds.begin()
        data = ArrayOutput(rounds).read_so_far(stream, tail_bytes)
        self._read_streams.update(dict.fromkeys([stream] if stream in STREAMS else STREAMS, rounds.receipt))
        if all(self._read_streams.get(name) == rounds.receipt for name in STREAMS):
            rounds.confirm_output()
        return data

    def logs(self, stream: str | None = None, *, tail_bytes: int | None = None) -> bytes:
        """What the job has written so far to "stdout", to "stderr", or by default to both.

        An array's is that of its elements, in index order. Raises IncompleteOutputError if a part is missing.
        """
        try:
            return output.read(self._transport, self._path, self.id, stream, tail_bytes)
        except ApiError as error:
            status = self._status_of_array(error)
        return self._array_logs(status, stream, tail_bytes)

    def _outputs(self, status: dict[str, Any]) -> Iterator[tuple[int, Result]]:
        with Rounds(self._transport, status, "output", self._position) as rounds:
            for element, stdout, stderr in ArrayOutput(rounds).read_as_ended():
                job = Job(self._transport, f"{rounds.id}.{element.index}")
                succeeded = bool(element.succeeded)
                yield element.index, Result(job, succeeded, element.exit_code, element.reason, stdout, stderr)

    def outputs(self) -> Iterator[tuple[int, Result]]:
        """Yield the index and Result of each element of an array as it ends, and again if it is retried meanwhile.

        A missing part causes a warning at once, and IncompleteOutputError after the rest.
        """
        status = self.status()
        if not status["array"]:
            raise ValueError(f"job {self.id} is not an array; use logs() or follow()")
        return self._outputs(status)

    def follow(self) -> Iterator[tuple[str, bytes]]:
        """Yield ("stdout" or "stderr", data) until the job ends.

        For an array, each element's output comes when that has ended. A missing part causes a warning at once, and
        IncompleteOutputError after the rest.
        """
        try:
            yield from output.follow(self._transport, self._path, self.id)
            return
        except ApiError as error:
            status = self._status_of_array(error)
        for _, result in self._outputs(status):
            yield from ((name, data) for name, data in zip(STREAMS, (result.stdout, result.stderr)) if data)

    @contextmanager
    def _results(self, will_confirm: bool = True) -> Iterator[tuple[tarfile.TarFile, list[dict[str, str]], str]]:
        with tempfile.SpooledTemporaryFile(files.PART_SIZE) as content:
            receipt = files.download(self._transport, f"{self._path}/files", content, will_confirm)
            with files.reading(f"job {self.id}"), ResultsReader(fileobj=content) as archive:
                yield archive, files.list_losses(archive), receipt

    @contextmanager
    def _gather(self, status: dict[str, Any], directory: Path) -> Iterator[Download]:
        """Take an array's files as its elements end."""
        stage = Stage(directory, status["id"])
        try:
            with Rounds(self._transport, status, "files", self._position) as rounds:
                array = ArrayFiles(rounds, stage)
                array.take_until_end()
            if stage.elements:
                with closing(MergedArchive()) as archive:
                    yield archive, array.merge(archive), rounds.receipt
            else:
                with self._results() as download:
                    yield download
        except BaseException:
            if stage.elements:
                logging.getLogger(__package__).warning(
                    "job %s: %s may have the only copy of some results; fetch() into the same directory uses it",
                    self.id, stage.path)
            raise
        else:
            stage.remove()
        finally:
            stage.close()

    @contextmanager
    def _download(self, directory: Path) -> Iterator[Download]:
        """An ended job takes one request, unless an earlier call has staged a part of it."""
        with ExitStack() as stack:
            download: Download
            if has_stages(directory) and (status := self.status())["array"] and status["download"]:
                download = stack.enter_context(self._gather(status, directory))
            else:
                try:
                    download = stack.enter_context(self._results())
                except ApiError as error:
                    status = self._status_of_array(error)
                    if not status["download"]:
                        raise
                    download = stack.enter_context(self._gather(status, directory))
            yield download

    def _warn(self, loss: dict[str, str], stacklevel: int = 3) -> None:
        warnings.warn(f"job {self.id}: {printable(loss)}", stacklevel=stacklevel)

    def _log_earlier(self, entries: Iterable[tarfile.TarInfo]) -> None:
        """A log message, because nothing is missing, and a program may turn warnings into errors."""
        names = [entry.name for entry in entries if EARLIER_MARK in entry.pax_headers]
        if names:
            logging.getLogger(__package__).warning(
                "job %s: %d file(s) are from an earlier attempt, such as %s; to get only the last attempt's files, "
                "have the job write them elsewhere, and move them into the download paths at its end",
                self.id, len(names), ", ".join(map(repr, names[:EARLIER_NAMED_MAX])))

    def _confirm(self, receipt: str, losses: list[dict[str, str]]) -> None:
        """The caller has the results, so a failure only warns."""
        if not receipt:
            return
        if not files.is_confirmable(losses):
            warnings.warn(f"job {self.id}: this copy may lack some files, so the results are not confirmed, and the "
                          "cluster keeps them. Fetch an array's elements singly; once you have what you need, "
                          "delete_results() deletes the rest", stacklevel=3)
            return
        try:
            self._transport.call("POST", with_query(f"{self._path}/files/confirm", {"receipt": receipt}))
        except WitanError as error:
            warnings.warn(f"job {self.id}: the cluster keeps the results, as if they were not fetched: {error}",
                          stacklevel=3)

    def fetch(self, to: files.PathName = ".", *, overwrite: bool = False) -> list[Path]:
        """Copy the results of an ended job into a directory, and return their paths.

        It waits for an array, and takes the files as the elements end, so they need not fit in the cluster at once.
        If a file is missing, or its worker stays down for `retry_s`, this copies the others, and then raises ApiError.
        Its code is "unavailable" if a worker is down, so that a later call may get more, and otherwise "not_found".
        After a complete copy, the cluster need not keep them. If the job has not succeeded, or some elements were
        fetched earlier, a file that `overwrite` replaces is kept as NAME.local-1.
        """
        with self._download(Path(to)) as (archive, losses, receipt):
            raise_if_replaced(losses)
            is_partial = any(loss["kind"] == "released" or loss.get("is_refused") for loss in losses)
            if overwrite and (is_partial or not self._poll(0)["succeeded"]):
                cause = "some elements were fetched earlier" if is_partial else "it did not succeed"
                files.check_entries(archive, files.list_entries(archive), Path(to), overwrite)
                for path, kept in files.keep_local_versions(archive, Path(to)):
                    self._warn({"message": f"{cause}, so the local version of {path} is now {kept}"})
            paths = files.unpack(archive, Path(to), overwrite)
            if moved := files.replace_kept_apart(archive, Path(to), is_partial):
                self._warn({"message": f"moved {len(moved)} version(s) that an earlier download kept apart, such as "
                                       f"{moved[0]}, to {files.REPLACED_DIRECTORY}"})
            self._log_earlier(files.list_entries(archive).values())
            for loss in losses:
                is_resolved = loss["kind"] == "dangling_link" and os.path.exists(Path(to, loss["path"]))
                if loss["kind"] not in FAILING_LOSSES and not is_resolved:
                    self._warn(loss)
            if not any(loss["kind"] == "lost" for loss in losses):
                self._confirm(receipt, losses)
            raise_for(losses, FAILING_LOSSES)
        return paths

    def _find_file(self, archive: tarfile.TarFile, losses: list[dict[str, str]], name: str) -> tarfile.TarInfo:
        raise_for(losses, ("lost",))  # that element may have had the last version
        for loss in losses:
            if not loss["path"] or (loss["kind"] != "unmatched" and Path(loss["path"]) == Path(name)):
                self._warn(loss, stacklevel=4)
        entry = None if name.startswith("/") else files.list_entries(archive).get(files.clean_name(name))
        if not entry or not entry.isfile():
            raise FileNotFoundError(f"job {self.id} saved no file {name!r}")
        self._log_earlier([entry])
        return entry

    def read(self, name: str) -> bytes:
        """The content of one result file. The cluster keeps the results for seven more days.

        It is the last step's or task's, and a warning names the others. Raises WitanError if elements' versions differ.
        """
        with self._results(will_confirm=False) as (archive, losses, _):
            raise_if_replaced(losses, name)
            raise_for(losses, ("missing",))  # what is left may be from an earlier step or attempt
            entry = self._find_file(archive, losses, name)
            # A loss without a path stands for unfinished files, or for those that are only counted.
            raise_for([loss for loss in losses if not loss["path"] or Path(loss["path"]) == Path(name)], ("unmatched",))
            if files.differs_between_elements(archive, entry):
                raise WitanError(f"the elements of job {self.id} wrote different versions of {name!r}; fetch() gets "
                                 f"them all, and client.job('{self.id}.INDEX').read() gets one")
            return files.content_of(archive, entry).read()

    def _take(self, name: str, task_count: int) -> list[bytes]:
        """Each task's version of a file, by rank. Confirms the results if they have no other file."""
        with self._results() as (archive, losses, receipt):
            # Each attempt of a call writes its outcome, and only the last counts.
            # UPGRADE_FROM(0.6.0): its nodes also report the tasks' outcomes as "replaced".
            losses = [loss for loss in losses
                      if loss["path"] != name or loss["kind"] not in ("overwritten", "replaced")]
            last = self._find_file(archive, losses, name)
            versions = [entry for entry in archive if entry.name == last.name and entry.isfile()]
            if len(versions) < task_count:
                raise FileNotFoundError(f"a task of job {self.id} saved no file {name!r}")
            contents = [files.content_of(archive, entry).read() for entry in versions[-task_count:]]
            is_all = len(files.list_entries(archive)) == 1
        if is_all:
            self._confirm(receipt, losses)
        return contents

    def delete_results(self) -> None:
        """Delete the result files of an ended job, which frees their disk space."""
        self._transport.call("DELETE", f"{self._path}/files")


@dataclass(frozen=True)
class Result:
    """The outcome of a job or element. `exit_code` is None if the command did not run; `reason` says how it failed."""
    job: Job
    succeeded: bool
    exit_code: int | None
    reason: str | None
    stdout: bytes
    stderr: bytes
