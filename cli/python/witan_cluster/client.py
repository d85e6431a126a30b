"""Submits jobs, and reads the cluster's state."""
from __future__ import annotations

import io
import json
import re
import tempfile
import uuid
import warnings
from typing import Any, Iterable, Iterator, Mapping, Sequence

from . import files, job_sets, tables
from .errors import ApiError, IncompleteOutputError, JobError, WitanError
from .https import HttpsTransport
from .job import Job, Result, describe_failure
from .local import LocalTransport
from .login import find_login
from .transport import PAGE_MAX, with_query


def parse_size(size: int | str) -> int:
    if isinstance(size, int):
        return size
    match = re.fullmatch(r"(\d+(?:\.\d+)?) ?(?:([KMGT])I?)?B?", size.strip().upper())
    if not match:
        raise ValueError(f"invalid size {size!r}: write a number of bytes, or a size such as 512M or 2GiB")
    return round(float(match[1]) * (1 << 10 * " KMGT".index(match[2] or " ")))


def job_id(value: object) -> str:
    if not isinstance(value, Job):
        raise TypeError(f"a job attribute cannot be a {type(value).__name__}")
    return value.id


def refuse_here(attributes: Mapping[str, Any]) -> None:
    """Its proof of the directory and its choice of variables are made by the CLI's process, and the API has neither."""
    if "here" in attributes:
        raise TypeError("only the CLI has --here. On shared files, pass directory=os.getcwd() and the variables that "
                        "you need in env, or run `witan submit --here` and pass the id that it prints to client.job()")


def has_always(attributes: Mapping[str, Any]) -> bool:
    """A job file's value may come from a parameter, so all but a plain `no` counts."""
    in_file = re.findall(r"(?m)^[ \t]*always[ \t]*[=:](.*)", attributes.get("file") or "")
    return bool(attributes.get("always")) or any(
        value.strip().lower() not in ("no", "n", "false", "off", "0") for value in in_file)


class Client:
    """A connection to a cluster, which threads may share.

    Without arguments it goes where the `witan` command would: to what the WITAN_ variables name, or else to the saved
    login, or else to this machine's node. The address "local" selects that node. A request that finds no scheduler or
    no director is repeated for `retry_s` seconds.
    """

    def __init__(self, address: str | Sequence[str] | None = None, *, token: str | None = None,
                 ca_file: str | None = None, ca_fingerprint: str | None = None, retry_s: float = 60) -> None:
        login = find_login(address, token, ca_file, ca_fingerprint)
        self._transport = HttpsTransport(login, retry_s) if login else LocalTransport(retry_s)

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Close the idle connections."""
        self._transport.close()

    def submit(self, command: str | Sequence[str] | None = None, *,
               upload: files.PathName | Iterable[files.PathName] = (), download: str | Iterable[str] = (),
               download_optional: str | Iterable[str] = (),
               stdin: bytes | str = b"", cpu: float | None = None, memory: int | str | None = None,
               gpus: int | None = None, timeout: float | None = None, key: str | None = None,
               each_row: tables.Table | None = None, each: Mapping[str, Iterable[Any]] | None = None,
               **fields: Any) -> Job:
        """Queue a job. A string is run by `sh -c`. `timeout` is in seconds, and `key` is an idempotency key.

        The job fails if it writes no file for a path in `download`. Those in `download_optional` may be missing or old.

        `each_row` is the path of a table, or dictionaries, and `each` has lists to combine. Either makes an array, and
        a column replaces {name} in the arguments.

        Other keywords are fields of the API's job request, such as `name`, `env`, `retries`, `array` and `after_ok`.
        A Job may stand for its id.
        """
        refuse_here(fields)
        if command is not None:
            fields["command"] = ["sh", "-c", command] if isinstance(command, str) else files.path_list(command)
        if each_row is not None:
            fields["each_row"] = tables.rows_field(each_row)
        if each is not None:
            fields["each"] = tables.lists_field(each)
        if cpu:
            fields["limits"] = {**fields.get("limits", {}), "cpu_percent": round(cpu * 100)}
        if memory:
            fields["limits"] = {**fields.get("limits", {}), "memory_bytes": parse_size(memory)}
        if gpus:
            fields["resources"] = {**fields.get("resources", {}), "gpu": gpus}
        if timeout:
            fields["timeout_ms"] = max(1, round(timeout * 1000))
        if patterns := files.path_list(download):
            fields["download"] = patterns
        if patterns := files.path_list(download_optional):
            fields["download_optional"] = patterns
        if paths := files.path_list(upload):
            # A repeated key needs the same upload id, but the CLI's depends on its cache.
            fields["upload_id"] = "" if key else files.upload_changes(self._transport, paths)
        if paths and not fields["upload_id"]:
            files.refuse_unfinished_results(self._transport, paths)
            with tempfile.TemporaryFile() as archive:
                files.pack(paths, archive)
                fields["upload_id"] = files.upload(self._transport, archive)
        if stdin:
            content = io.BytesIO(stdin.encode() if isinstance(stdin, str) else stdin)
            fields["stdin_id"] = files.upload(self._transport, content)
        path = with_query("/v1/jobs", {"session": fields.pop("session", None)})
        body = json.loads(json.dumps(fields, default=job_id))
        try:
            response = self.request("POST", path, body, key=key or str(uuid.uuid4()))
        except ApiError as error:
            has_table = body.keys() & {"each_line", "each_row", "each"}
            if error.code == "too_large" and has_table and len(json.dumps(body)) > 2 << 20:
                # UPGRADE_FROM(0.6.0): its schedulers advise an upload, which cannot hold a table. Delete this handler.
                if self.request("GET", "/v1/status")["version"].startswith("0.6."):
                    raise ApiError("this cluster takes a table of at most 2 MiB from Python; upgrade the cluster, or "
                                   "submit the table in smaller parts", error.status, error.code) from None
            raise
        for warning in response["warnings"]:
            warnings.warn(warning, stacklevel=2)
        return self.job(response["id"])

    def run(self, command: str | Sequence[str] | None = None, *, check: bool | str = False,
            **attributes: Any) -> Result:
        """Submit a job, wait for it and return its output. Ctrl-C cancels it.

        With `check=True`, a failure raises JobError. A string is the job's health check, as in submit().
        Output with a missing part raises IncompleteOutputError.
        """
        if isinstance(check, str):
            attributes["check"], check = check, False
        if attributes.keys() & {"array", "each_line", "each_row", "each"}:
            raise ValueError("run() takes one job; use submit() for an array")
        if has_always(attributes):  # Ctrl-C could cancel a job that ran before
            raise ValueError("a job with `always` never ends; use submit()")
        job = self.submit(command, **attributes)
        try:
            status, printed = job._wait_with_output()
        except KeyboardInterrupt:
            job.cancel()
            raise
        stdout, stderr = bytes(printed.streams["stdout"]), bytes(printed.streams["stderr"])
        if check and not status["succeeded"]:
            raise JobError(f"{describe_failure(status)}\n{stderr[-2000:].decode(errors='replace')}".strip(), status)
        reason = status.get("failure") or status["reason"]
        result = Result(job, status["succeeded"], status["exit_code"], reason, stdout, stderr)
        if printed.losses:
            raise IncompleteOutputError("; ".join(dict.fromkeys(printed.losses)), result)
        return result

    def job(self, job_id: str) -> Job:
        """An existing job, by its id, a unique prefix, its number as in "n123", or ID.INDEX for an array element."""
        return Job(self._transport, job_id)

    def jobs(self, **filters: Any) -> Iterator[dict[str, Any]]:
        """The jobs that match filters such as `state`, `name` and `array`.

        After the last element of an `array`, raises WitanError if others have left the history.
        """
        for page in self._transport.pages("/v1/jobs", **{"limit": PAGE_MAX, **filters}):
            yield from page["items"]
            if missing := page.get("missing"):
                raise WitanError(f"this listing is incomplete: {missing} of the elements of array {filters['array']} "
                                 "have left the history; its status() counts all elements by outcome")

    def _list_jobs(self, jobs: Iterable[Job | str]) -> list[Job]:
        if isinstance(jobs, str):
            raise TypeError("this takes a list of jobs or ids; for one id, use client.job(id)")
        return [self.job(job if isinstance(job, str) else job_id(job)) for job in jobs]

    def status(self, jobs: Iterable[Job | str]) -> list[dict[str, Any]]:
        """Job.status() for each of these jobs or ids, without a round trip for each."""
        return job_sets.get_all(self._transport, [job._path for job in self._list_jobs(jobs)])

    def wait(self, jobs: Iterable[Job | str], timeout: float | None = None, *,
             check: bool = False) -> list[dict[str, Any]]:
        """Job.wait() likewise. `timeout` is for all of them, and an error is raised only after the whole wait."""
        listed = self._list_jobs(jobs)
        statuses = job_sets.wait(self._transport, listed, timeout)
        for job, status in zip(listed, statuses):
            job._check_outcome(status, check)
        return statuses

    def cancel(self, jobs: Iterable[Job | str]) -> None:
        """Job.cancel() likewise. If some are refused, it cancels the others and then raises ApiError."""
        job_sets.cancel(self._transport, self._list_jobs(jobs))

    def members(self, **filters: Any) -> list[dict[str, Any]]:
        """The nodes that match the filters `view`, `constraints`, `state` and `role`."""
        return list(self._transport.items("/v1/members", **filters))

    def workers(self) -> list[dict[str, Any]]:
        return list(self._transport.items("/v1/workers"))

    def events(self, *, follow: bool = False) -> Iterator[dict[str, Any]]:
        """Recent cluster events, and with `follow`, new ones without end.

        Each scheduler has its own history. After a move to another, the events of the last second may repeat.
        """
        if not follow:
            yield from self._transport.get("/v1/events")["items"]
            return
        last_time = skip_before = ""
        for name, event in self._transport.events("/v1/events/stream"):
            if name == "reset":
                skip_before = last_time
            elif event["time"] >= skip_before:
                last_time, skip_before = event["time"], ""
                yield event

    def request(self, method: str, path: str, body: Any = None, *, key: str | None = None) -> Any:
        """Call any route of the API. A change is sent again only if it has an idempotency `key`."""
        headers = {"Idempotency-Key": key} if key else {}
        return self._transport.call(method, path, body, headers, repeatable=method == "GET" or bool(key))
