"""Makes downloaded files durable, by the rule of core/os/pending_syncs.h.

A few are synced one by one, because syncing their file system would wait for all that other programs have written.
For many, that one call costs far less, except on FUSE, which does not pass it on.
"""
from __future__ import annotations

import errno
import functools
import os
import sys
from contextlib import closing
from pathlib import Path
from typing import Any, Collection

SINGLE_SYNCS_MAX = 64
FUSE_SUPER_MAGIC = 0x65735546


@functools.lru_cache(maxsize=1)
def find_syncfs() -> Any:
    """None where it does not exist. The module `os` lacks it."""
    if sys.platform != "linux":
        return None
    try:
        import ctypes  # some builds of Python lack it

        return ctypes.CDLL(None, use_errno=True).syncfs
    except (ImportError, OSError, AttributeError):
        return None


def sync_file_system(fd: int) -> None:
    import ctypes

    if find_syncfs()(fd) != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def is_fuse(fd: int) -> bool:
    import ctypes

    status = (ctypes.c_long * 32)()  # larger than struct statfs, whose first member is the type
    return ctypes.CDLL(None).fstatfs(fd, status) == 0 and status[0] == FUSE_SUPER_MAGIC


class Syncs:
    def __init__(self, expected_count: int = 0) -> None:
        self._singles_left = SINGLE_SYNCS_MAX if expected_count <= SINGLE_SYNCS_MAX else 0
        # A file on each device. It stays open, because syncfs() reports the errors since its opening.
        self._fds: dict[int, int] = {}

    def add(self, fd: int) -> None:
        """The file or directory is durable after flush(). The caller may close it before that."""
        if self._singles_left > 0 or not find_syncfs():
            self._singles_left -= 1
            os.fsync(fd)
        elif (device := os.fstat(fd).st_dev) not in self._fds:
            if is_fuse(fd):
                os.fsync(fd)
            else:
                self._fds[device] = os.dup(fd)

    def flush(self) -> None:
        for fd in self._fds.values():
            sync_file_system(fd)

    def close(self) -> None:
        while self._fds:
            os.close(self._fds.popitem()[1])


def sync_each_directory(paths: Collection[str | Path]) -> None:
    with closing(Syncs(len(paths))) as syncs:
        for path in paths:
            try:
                fd = os.open(path, os.O_RDONLY)
            except PermissionError:  # this user did not create it
                continue
            try:
                syncs.add(fd)
            except OSError as error:
                if error.errno not in (errno.EINVAL, errno.EROFS):  # it has nothing to sync
                    raise
            finally:
                os.close(fd)
        syncs.flush()


def sync_directories(directory: Path, subdirectories: Collection[str] = ()) -> None:
    """Make the names in them durable, and the path of `directory`, which may be new."""
    root = directory.resolve()
    sync_each_directory([os.path.join(root, name) for name in subdirectories])
    sync_each_directory([root, *root.parents])
