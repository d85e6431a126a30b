"""Joins the archives of elements, steps and tasks so that no file replaces another.

The result is that of the API's own merge (sched/shared/proto/results/result_merger.h), which needs all archives to be
in the cluster at once. The first archive that has written a name keeps it. A later archive's file is left out if it
is the same, and otherwise gets a suffix that names its origin. That archive's links to the file follow it.
"""
from __future__ import annotations

import enum
import itertools
import json
import posixpath
import tarfile
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Iterator

from . import files
from .files import name_and_parents
from .results_reader import ResultsReader

ORIGIN_NAME = "witan-archive.json"
COMPARED_SIZE_MAX = 256 << 10  # as in the API, so that names do not depend on who has merged
KEPT_APART_NAMED_MAX = 5


class Use(enum.Enum):
    UNCHANGED = enum.auto()  # a file as it was uploaded
    DIRECTORY = enum.auto()
    RESULT = enum.auto()
    KEPT_APART = enum.auto()  # the name has got its suffix here


@dataclass
class Name:
    use: Use
    archive: int  # the number of the one that has taken it
    entry: tarfile.TarInfo | None = None


def stored_size(entry: tarfile.TarInfo) -> int:
    return sum(length for _, length in getattr(entry, "sparse")) if entry.sparse else entry.size


class MergedArchive:
    """The entries stay in their files, of which one is open at a time."""

    def __init__(self) -> None:
        self.archive_count = 0
        self._entries: list[tarfile.TarInfo] = []
        self._paths: dict[tarfile.TarInfo, Path] = {}
        self._open: tuple[Path, tarfile.TarFile] | None = None
        self._names: dict[str, Name] = {}
        self._suffix = ""  # of the current archive
        self._kept_apart: list[dict[str, str]] = []
        self._kept_apart_count = 0

    def close(self) -> None:
        if self._open:
            self._open[1].close()
            self._open = None

    def __iter__(self) -> Iterator[tarfile.TarInfo]:
        return iter(self._entries)

    def _reader(self, path: Path) -> tarfile.TarFile:
        if not self._open or self._open[0] != path:
            self.close()
            self._open = path, ResultsReader(path)
        return self._open[1]

    def extractfile(self, member: tarfile.TarInfo, /) -> IO[bytes] | None:
        return self._reader(self._paths[member]).extractfile(member)

    def losses(self) -> list[dict[str, str]]:
        more = self._kept_apart_count - len(self._kept_apart)
        rest = {"kind": "kept_apart", "path": "", "message": f"{more} more file(s) are kept apart in that way"}
        return self._kept_apart + ([rest] if more else [])

    def add_element(self, index: int, path: Path) -> list[dict[str, str]]:
        """Add an element's download with `unmerged=true`, in index order. Returns what that lacks."""
        reader = self._reader(path)
        losses = files.list_losses(reader)
        archives: list[tuple[dict[str, int], list[tarfile.TarInfo]]] = []
        for entry in reader.getmembers():
            if (entry.uname, entry.name) == (files.REPORT_OWNER, ORIGIN_NAME):
                archives.append((json.load(files.content_of(reader, entry)), []))
            elif entry.uname != files.REPORT_OWNER:
                self._paths[entry] = path
                archives[-1][1].append(entry)
        for origin, entries in archives:
            self._suffix = f".element-{index}" + (f".step-{origin['step']}" if origin["step"] else "")
            self._add_archive(entries, origin["changed_bytes"])
        if not archives and not losses:
            return [{"kind": "not_run", "path": "", "message": "it did not run"}]
        return losses

    def _add_archive(self, entries: list[tarfile.TarInfo], changed_bytes: int) -> None:
        self.archive_count += 1
        changed = [entry for entry in entries if entry.offset - entries[0].offset < changed_bytes]
        is_first = self.archive_count == 1
        # Links wait until their targets have names.
        for entry in sorted(changed, key=lambda entry: entry.issym() and not is_first):
            if entry.issym() and not is_first:
                self._redirect_link(entry)
            self._add_entry(entry, Use.RESULT)
        # Only from the first archive, so that an old copy never replaces a result.
        for entry in entries[len(changed):] if is_first else ():
            self._add_entry(entry, Use.UNCHANGED)

    def _find_taken(self, entry: tarfile.TarInfo) -> str:
        """The entry's name, or a directory in it, that another archive has taken. It is empty if there is none."""
        for name in name_and_parents(entry.name):
            if known := self._names.get(name):
                is_directory = entry.isdir() or name != entry.name
                is_free = (known.use == Use.UNCHANGED or known.archive == self.archive_count
                           or (known.use == Use.DIRECTORY and is_directory))
                return "" if is_free and known.use != Use.KEPT_APART else name
        return ""

    def _with_suffix(self, name: str) -> str:
        """A job may have written a name that has such a suffix."""
        own = Name(Use.KEPT_APART, self.archive_count)
        candidates = (name + self._suffix + (f"~{repeat}" if repeat else "") for repeat in itertools.count())
        return next(candidate for candidate in candidates if self._names.get(candidate, own) == own)

    def _redirect_link(self, link: tarfile.TarInfo) -> None:
        target = posixpath.normpath(posixpath.join(posixpath.dirname(link.name), link.linkname))
        renamed = self._with_suffix(target)
        if posixpath.basename(target) == posixpath.basename(link.linkname) and renamed in self._names:
            link.linkname += renamed[len(target):]

    def _equals_first(self, entry: tarfile.TarInfo) -> bool:
        known = self._names.get(entry.name)
        first = known.entry if known and known.use == Use.RESULT else None
        if not first or entry.isdir() or (first.issym(), first.size) != (entry.issym(), entry.size):
            return False
        if entry.issym():
            return first.linkname == entry.linkname
        return (stored_size(entry) <= COMPARED_SIZE_MAX
                and files.digest(files.content_of(self, first)) == files.digest(files.content_of(self, entry)))

    def _keep_apart(self, entry: tarfile.TarInfo, taken: str) -> None:
        name, renamed = entry.name, self._with_suffix(taken)
        self._names[renamed] = Name(Use.KEPT_APART, self.archive_count)
        entry.name = renamed + name[len(taken):]
        entry.pax_headers = {**entry.pax_headers, files.KEPT_APART_MARK: "1"}
        if entry.isdir():
            return
        self._kept_apart_count += 1
        if self._kept_apart_count <= KEPT_APART_NAMED_MAX:
            writers = "elements or steps" if ".step-" in self._suffix else "elements"
            message = f"several {writers} wrote {name}; another version is kept as {entry.name}"
            self._kept_apart.append({"kind": "kept_apart", "path": name, "message": message})

    def _add_entry(self, entry: tarfile.TarInfo, use: Use) -> None:
        if taken := self._find_taken(entry):
            if self._equals_first(entry):
                return
            self._keep_apart(entry, taken)
        else:
            for name in name_and_parents(entry.name if entry.isdir() else entry.name.rpartition("/")[0]):
                if name not in self._names or self._names[name].use == Use.UNCHANGED:
                    self._names[name] = Name(Use.DIRECTORY, self.archive_count)
            if not entry.isdir():
                self._names[entry.name] = Name(use, self.archive_count, entry)
        self._entries.append(entry)
