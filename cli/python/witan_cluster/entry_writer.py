"""Writes the entries of results into a directory.

A file gets its name only once its content is synced, so an interruption leaves the old or the new version. The files
of a batch share that sync. Each is written from inside its parent directory, which is entered without following
links. So no link can redirect it, even if it appears meanwhile, or if the file system ignores case.
"""
from __future__ import annotations

import errno
import os
import stat
import tarfile
from contextlib import suppress
from pathlib import Path
from typing import IO

from .errors import WitanError
from .syncs import Syncs

# What a killed program leaves under temporary names, and the room that is needed beside the files being replaced.
BATCH_FILES_MAX, BATCH_BYTES_MAX = 4096, 32 << 20
COPY_SIZE = 1 << 20
DIRECTORY_FLAGS = getattr(os, "O_PATH", os.O_RDONLY) | os.O_DIRECTORY


def open_subdirectory(parent_fd: int, name: str) -> int | None:
    """Creates it if necessary. Returns None for a symbolic link."""
    try:
        mode = os.lstat(name, dir_fd=parent_fd).st_mode
        if stat.S_ISLNK(mode):
            return None
        if not stat.S_ISDIR(mode):
            raise FileExistsError(errno.EEXIST, "a file is in place of a directory")
    except FileNotFoundError:
        with suppress(FileExistsError):
            os.mkdir(name, dir_fd=parent_fd)
    return os.open(name, DIRECTORY_FLAGS | os.O_NOFOLLOW, dir_fd=parent_fd)


def copy_content(content: IO[bytes], fd: int) -> None:
    while part := content.read(COPY_SIZE):
        while part:
            part = part[os.write(fd, part):]


class EntryWriter:
    """Names are relative, and have no `.` or `..`. The caller syncs the directories."""

    def __init__(self, directory: Path, file_count: int) -> None:
        directory.mkdir(parents=True, exist_ok=True)
        self._directory = directory
        self._syncs = Syncs(file_count)
        self._entered: list[str] = []  # the path of the directory that is open last
        self._fds = [os.open(directory, DIRECTORY_FLAGS)]  # `directory`, then each of those
        self._prefix = f".witan-{os.urandom(8).hex()}-"
        self._batch: list[tuple[str, str]] = []  # the name and the temporary base name of each file
        self._batch_bytes = 0

    def _enter(self, name: str) -> int:
        """Returns a descriptor of that directory, which is valid until the next call."""
        components = name.split("/") if name else []
        while self._entered != components[:len(self._entered)]:
            self._entered.pop()
            os.close(self._fds.pop())
        for component in components[len(self._entered):]:
            fd = open_subdirectory(self._fds[-1], component)
            if fd is None:
                raise WitanError(f"cannot unpack into {name!r} through a symbolic link")
            self._entered.append(component)
            self._fds.append(fd)
        return self._fds[-1]

    def _with_path(self, error: OSError, name: str) -> OSError:
        """The failed call knew only the last component."""
        return OSError(error.errno, error.strerror, str(self._directory / name)) if error.errno else error

    def _write(self, name: str, entry: tarfile.TarInfo, content: IO[bytes] | None) -> None:
        parent_fd = self._enter(name.rpartition("/")[0])
        temporary = f"{self._prefix}{len(self._batch)}"
        self._batch.append((name, temporary))
        self._batch_bytes += entry.size
        if not content:
            os.symlink(entry.linkname, temporary, dir_fd=parent_fd)
            return
        fd = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, entry.mode & 0o777, dir_fd=parent_fd)
        try:
            copy_content(content, fd)
            os.utime(fd, (entry.mtime, entry.mtime))
            self._syncs.add(fd)
        finally:
            os.close(fd)

    def add(self, name: str, entry: tarfile.TarInfo, content: IO[bytes] | None) -> None:
        """`content` is None for a directory or symbolic link."""
        try:
            if entry.isdir():
                self._enter(name)
            else:
                self._write(name, entry, content)
        except OSError as error:
            raise self._with_path(error, name) from None
        if len(self._batch) >= BATCH_FILES_MAX or self._batch_bytes >= BATCH_BYTES_MAX:
            self.flush()

    def flush(self) -> None:
        """Give the batch's files their names."""
        self._syncs.flush()
        for name, temporary in self._batch:
            parent, _, base = name.rpartition("/")
            try:
                parent_fd = self._enter(parent)
                os.replace(temporary, base, src_dir_fd=parent_fd, dst_dir_fd=parent_fd)
            except OSError as error:
                raise self._with_path(error, name) from None
        self._batch.clear()
        self._batch_bytes = 0

    def close(self) -> None:
        """Removes the files that have no name yet."""
        for name, temporary in self._batch:
            with suppress(OSError, WitanError):
                os.unlink(temporary, dir_fd=self._enter(name.rpartition("/")[0]))
        self._syncs.close()
        while self._fds:
            os.close(self._fds.pop())
