"""Reads a job's output. The API's raw route is several times faster, but only its event stream names a missing part."""
from __future__ import annotations

import base64
import warnings
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, Iterator

from .errors import ApiError, IncompleteOutputError
from .transport import Interrupted, Transport, with_query

# Otherwise a scheduler waits 15 s for a worker that is down. Only the stream does, so that they do not pass twice.
NO_WAIT = {"Prefer": "wait=0"}


def events(transport: Transport, job_path: str, headers: dict[str, str] | None = None,
           **selection: Any) -> Iterator[tuple[str, dict[str, Any]]]:
    return transport.events(with_query(f"{job_path}/output/stream", selection), headers=headers)


def data_of(event: dict[str, Any]) -> bytes:
    return base64.b64decode(event["base64"]) if event["base64"] else str(event["text"]).encode()


def describe_gap(job_id: str, event: dict[str, Any]) -> str:
    amount = f" ({event['bytes']} bytes of {event['stream']})" if event["bytes"] else ""
    return f"some output of job {job_id} is missing: {event['reason']}{amount}"


def collect(job_id: str, source: Iterator[tuple[str, dict[str, Any]]]) -> bytes:
    data, first_gap = bytearray(), ""
    for name, event in source:
        if name == "output":
            data += data_of(event)
        elif name == "gap" and not event.get("trimmed"):
            first_gap = first_gap or describe_gap(job_id, event)
    if first_gap:
        raise IncompleteOutputError(first_gap, bytes(data))
    return bytes(data)


def raw_path(job_path: str, stream: str | None, tail_bytes: int | None) -> str:
    # UPGRADE_FROM(0.6.0): stop sending `whole`, without which its schedulers hide a gap.
    return with_query(f"{job_path}/output", {"stream": stream, "tail_bytes": tail_bytes, "whole": True})


def read_stream(transport: Transport, job_path: str, job_id: str, stream: str | None, tail_bytes: int | None,
                waits_for_worker: bool = True) -> bytes:
    """This waits for a scheduler, and names a missing part."""
    headers = None if waits_for_worker else NO_WAIT
    return collect(job_id, events(transport, job_path, headers, stream=stream, tail_bytes=tail_bytes, follow=False))


def read(transport: Transport, job_path: str, job_id: str, stream: str | None, tail_bytes: int | None) -> bytes:
    with suppress(ApiError, Interrupted):
        return bytes(transport.try_call("GET", raw_path(job_path, stream, tail_bytes), headers=NO_WAIT))
    return read_stream(transport, job_path, job_id, stream, tail_bytes)


@dataclass
class Output:
    streams: dict[str, bytearray] = field(default_factory=lambda: {"stdout": bytearray(), "stderr": bytearray()})
    losses: list[str] = field(default_factory=list)
    attempts: dict[int, int] = field(default_factory=dict)  # by step


def follow_last_attempts(transport: Transport, job_path: str, job_id: str) -> Output:
    """What read() would return after the job's end. But a job waits for this reader, instead of being cut."""
    steps: dict[int, Output] = {}
    attempts: dict[int, int] = {}
    # A stream outlasts the director in silence, whereas the request fails after retry_s.
    for name, event in transport.events(f"{job_path}/output/stream", lambda: transport.get(job_path)):
        if name not in ("attempt", "output", "gap"):
            continue
        step = event["step"]
        if attempts.get(step) != event["attempt"]:
            attempts[step], steps[step] = event["attempt"], Output()
        if name == "output":
            steps[step].streams[event["stream"]] += data_of(event)
        elif name == "gap" and not event.get("trimmed"):
            steps[step].losses.append(describe_gap(job_id, event))
    whole = Output(attempts=attempts)
    for step in sorted(steps):
        whole.losses += steps[step].losses
        for stream, data in steps[step].streams.items():
            whole.streams[stream] += data
    return whole


def follow(transport: Transport, job_path: str, job_id: str) -> Iterator[tuple[str, bytes]]:
    first_gap = ""
    for name, event in events(transport, job_path):
        if name == "output":
            yield event["stream"], data_of(event)
        elif name == "gap":
            warnings.warn(describe_gap(job_id, event), stacklevel=2)
            if not event.get("trimmed"):
                first_gap = first_gap or describe_gap(job_id, event)
    if first_gap:
        raise IncompleteOutputError(first_gap)
