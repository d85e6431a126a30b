"""Lets the jobs of an Executor without reuse share large functions, by adding their pieces to the upload.

A worker gets each upload once, but a job has only one, so such a *bundle* repeats the executor's files. It is made
once sending the pieces with each job has cost as much as that repetition. So no program sends more than twice what it
would without bundles, however its global variables change.
"""
from __future__ import annotations

import hashlib
import posixpath
import tarfile
from dataclasses import dataclass, field
from fnmatch import fnmatch
from typing import Iterable, Sized

from . import files, pieces, runner
from .transport import Transport

FUNCTIONS_MAX = 64


@dataclass(frozen=True)
class Bundle:
    upload_id: str = ""  # empty if there is no bundle
    sizes: pieces.Sizes = field(default_factory=dict)
    path: str = ""  # of the pieces, in the upload

    def encode(self, payload: pieces.Payload) -> list[bytes]:
        """The input of a job with this upload."""
        return [f"{self.path}\n".encode(), *payload.encode(self.sizes)]


def would_be_saved(patterns: Iterable[str]) -> bool:
    """Whether these paths of a job's results or checkpoint may include the pieces."""
    first_names = (posixpath.normpath(pattern).partition("/")[0] for pattern in patterns)
    return any(name == "." or fnmatch(runner.DIRECTORY, name) for name in first_names)


class Bundles:
    """The latest one of each function. The caller holds a lock."""

    def __init__(self, transport: Transport, archive: Sized) -> None:
        self._transport, self._archive = transport, archive
        # With the bytes of the pieces that jobs have needed besides it. The most recent is last.
        self._by_function: dict[object, tuple[Bundle, int]] = {}

    def _upload(self, payload: pieces.Payload) -> Bundle:
        content = payload.encode_pieces()
        # The name depends on the pieces, because an executor within a job may upload that job's own.
        entry = tarfile.TarInfo(f"{runner.DIRECTORY}/pieces-{hashlib.sha256(content[0]).hexdigest()}")
        entry.size = sum(map(len, content))
        parts = [entry.tobuf(), *content, bytes(-entry.size % tarfile.BLOCKSIZE), self._archive]
        return Bundle(files.upload(self._transport, pieces.open_parts(parts)), payload.sizes(), entry.name)

    def choose(self, payload: pieces.Payload) -> Bundle:
        sizes = payload.sizes()
        bundle, extra_size = self._by_function.pop(payload.function, (Bundle(), 0))
        if bundle.sizes.keys().isdisjoint(sizes):
            bundle = Bundle()
        missing_size = pieces.size_without(sizes, bundle.sizes)
        extra_size += missing_size
        repeated_size = len(self._archive) + sum(sizes.values()) - missing_size
        if missing_size and extra_size >= repeated_size:
            bundle, extra_size = self._upload(payload), 0
        self._by_function[payload.function] = bundle, extra_size
        if len(self._by_function) > FUNCTIONS_MAX:
            del self._by_function[next(iter(self._by_function))]
        return bundle

    def forget(self, bundle: Bundle) -> None:
        self._by_function = {function: known for function, known in self._by_function.items()
                             if known[0] is not bundle}
