"""The directory in which fetch() keeps the archives of a running array, so that the cluster need not.

    .witan-fetch-ID/INDEX.ATTEMPT.RECEIPT.HASH.tar

An element is confirmed only once its file is synced, and the hash reveals one that a crash has damaged before that.
The stage may hold the only copies, so it stays until all of them are delivered, and a later fetch() continues it.
"""
from __future__ import annotations

import fcntl
import http.client
import os
import re
import shutil
import stat
import tempfile
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from . import files
from .errors import WitanError
from .results_reader import ResultsReader
from .syncs import Syncs, sync_directories

PREFIX = ".witan-fetch-"
FILE_NAME = re.compile(r"(\d+)\.(\d+)\.(\d*)\.([0-9a-f]+)\.tar")


@dataclass(frozen=True)
class Staged:
    path: Path
    attempt: int
    receipt: str  # empty unless the element may be confirmed
    digest: str

    def is_intact(self) -> bool:
        try:
            return short_digest(self.path) == self.digest
        except OSError:
            return False


def short_digest(path: Path) -> str:
    return files.digest(path.open("rb"))[:16].hex()


def has_stages(directory: Path) -> bool:
    return any(directory.glob(f"{PREFIX}*"))


def check_directory(path: Path) -> None:
    """Earlier results could have a link of this name, and in a directory like /tmp, another user could have made it."""
    found = path.lstat()
    is_foreign = path.parent.stat().st_mode & stat.S_ISVTX and found.st_uid != os.geteuid()
    if is_foreign or not stat.S_ISDIR(found.st_mode):
        raise WitanError(f"{path} is not a directory of this user; rename it, or fetch into another directory")


def is_better(staged: Staged, other: Staged) -> bool:
    """An attempt is staged again if its archive is damaged or may be incomplete, and both files stay."""
    if staged.attempt != other.attempt:
        return staged.attempt > other.attempt
    return (staged.is_intact(), bool(staged.receipt)) > (other.is_intact(), bool(other.receipt))


class Stage:
    def __init__(self, directory: Path, array_id: str) -> None:
        self.path = directory / f"{PREFIX}{array_id}"
        self.elements: dict[int, Staged] = {}  # by index
        self._lock_fd: int | None = None
        self._syncs = Syncs()
        if os.path.lexists(self.path):
            with files.storing(self.path):
                self._open()

    def close(self) -> None:
        self._syncs.close()
        if self._lock_fd is not None:
            os.close(self._lock_fd)
            self._lock_fd = None

    def _open(self) -> None:
        """Two calls would each confirm what the other has yet to take, and one would remove the other's stage."""
        check_directory(self.path)
        self._lock_fd = os.open(self.path, os.O_RDONLY | os.O_DIRECTORY)
        try:
            fcntl.flock(self._lock_fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            self.close()
            raise WitanError(f"another fetch() is copying the same job's results into {self.path.parent}") from None
        except OSError:
            pass  # some file systems have no locks
        for path in self.path.glob("*"):
            if match := FILE_NAME.fullmatch(path.name):
                index, staged = int(match[1]), Staged(path, int(match[2]), match[3], match[4])
                if index not in self.elements or is_better(staged, self.elements[index]):
                    self.elements[index] = staged
        for staged in self.elements.values():  # the call that wrote it may have been killed before its sync
            with suppress(FileNotFoundError, PermissionError), staged.path.open("rb") as content:
                self._syncs.add(content.fileno())

    def store(self, index: int, attempt: int, response: http.client.HTTPResponse) -> bool:
        """Keep an element's download. Returns whether that has an archive. It is durable after sync()."""
        with files.storing(self.path):
            if self._lock_fd is None:
                self.path.parent.mkdir(parents=True, exist_ok=True)
                self.path.mkdir(0o700, exist_ok=True)
                self._open()
            fd, temporary = tempfile.mkstemp(dir=self.path)
        out = open(fd, "wb")
        try:
            receipt = files.store_response(response, out, self.path)
            with files.storing(self.path):
                self._syncs.add(fd)
                with files.reading(f"element {index}"), ResultsReader(temporary) as archive:
                    has_archive = any(entry.name != files.REPORT_NAME for entry in archive)
                    if not receipt.isdecimal() or not files.is_confirmable(files.list_losses(archive)):
                        receipt = ""
                digest = short_digest(Path(temporary))
                staged = Staged(self.path / f"{index}.{attempt}.{receipt}.{digest}.tar", attempt, receipt, digest)
                os.replace(temporary, staged.path)
        finally:
            with suppress(OSError):  # after a failed write, it tries again
                out.close()
            with suppress(FileNotFoundError):
                os.unlink(temporary)
        self.elements[index] = staged
        return has_archive

    def sync(self) -> None:
        with files.storing(self.path):
            self._syncs.flush()
            sync_directories(self.path)
        self._syncs.close()
        self._syncs = Syncs()

    def remove(self) -> None:
        if self._lock_fd is not None:  # otherwise a stage there is that of another call
            shutil.rmtree(self.path, ignore_errors=True)
