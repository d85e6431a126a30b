"""Prints what an Executor's functions have printed on the caller's streams, as a process pool would."""
from __future__ import annotations

import sys
from contextlib import suppress
from encodings.utf_8 import IncrementalDecoder
from typing import Any

from . import output
from .errors import WitanError
from .job import Job


def print_text(stream: str, text: str) -> None:
    out = getattr(sys, stream)
    if text and out is not None:
        encoding = getattr(out, "encoding", None) or "utf-8"
        with suppress(OSError, ValueError):  # a closed stream must not cost a call its result
            print(text.encode(encoding, "backslashreplace").decode(encoding), end="", file=out, flush=True)


class Printer:
    """Prints the output of one job, whose pieces may end within a character."""

    def __init__(self) -> None:
        self._decoders = {name: IncrementalDecoder("backslashreplace") for name in ("stdout", "stderr")}

    def write(self, stream: str, data: bytes) -> str:
        """Returns the text that it has printed."""
        text = self._decoders[stream].decode(data)
        print_text(stream, text)
        return text


def print_output(job: Job, status: dict[str, Any]) -> None:
    """Print the output of an ended job. A missing part is named, and does not cost the calls their results."""
    if not status["worker"]:
        return
    printer = Printer()
    try:
        for name, event in output.events(job._transport, job._path, follow=False):
            if name == "output":
                printer.write(event["stream"], output.data_of(event))
            elif name == "gap":
                print_text("stderr", f"witan: {output.describe_gap(job.id, event)}\n")
    except WitanError as error:
        print_text("stderr", f"witan: cannot read the output of job {job.id}: {error}\n")
