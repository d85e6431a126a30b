"""Packs and sends uploads, and receives and unpacks results."""
from __future__ import annotations

import hashlib
import http.client
import os
import shutil
import subprocess
import tarfile
import tempfile
import warnings
from pathlib import Path, PurePosixPath
from typing import IO, Any, Iterable, Union

from .errors import WitanError
from .transport import Transport, with_query

PathName = Union[str, "os.PathLike[str]"]
PART_SIZE = 1 << 20
UPLOAD_TIMEOUT_S = 120.0  # the last part waits until two schedulers have synced the content


class HasIgnoreFile(Exception):
    pass


def path_list(paths: PathName | Iterable[PathName]) -> list[str]:
    return [os.fspath(path) for path in ([paths] if isinstance(paths, (str, os.PathLike)) else paths)]


def normalize_entry(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
    if os.path.basename(entry.name) == ".witanignore":
        raise HasIgnoreFile()
    if entry.isdev():
        return None
    entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
    entry.mode &= 0o777
    return entry


class Packer(tarfile.TarFile):
    def addfile(self, tarinfo: tarfile.TarInfo, fileobj: IO[bytes] | None = None) -> None:
        getattr(self, "inodes").clear()  # so that hard links become copies
        super().addfile(tarinfo, fileobj)


def pack(paths: list[str], out: IO[bytes]) -> None:
    """Write a tar archive with the names that `witan run --upload` gives the files."""
    try:
        if paths and os.path.exists(".witanignore"):
            raise HasIgnoreFile()
        with Packer(fileobj=out, mode="w") as archive:
            for path in (os.path.normpath(path) for path in paths):
                is_outside = os.path.isabs(path) or path.split(os.sep)[0] == ".."
                name = os.path.basename(os.path.abspath(path)) if is_outside else path
                archive.add(os.path.realpath(path), name, filter=normalize_entry)
    except HasIgnoreFile:
        if not shutil.which("witan-files"):
            raise WitanError("applying .witanignore needs the program witan-files, which is not on PATH") from None
        out.seek(0)
        out.truncate()
        packer = subprocess.run(["witan-files", "pack", ".", *paths], stdout=out, stderr=subprocess.PIPE)
        if packer.returncode:
            raise WitanError(packer.stderr.decode(errors="replace").strip()) from None


def upload(transport: Transport, content: IO[bytes]) -> str:
    """Store the content, and return its id. After a failure it is sent from the start."""
    size = content.seek(0, os.SEEK_END)

    def send() -> str:
        response: dict[str, Any] = {}
        content.seek(0)
        for offset in range(0, size, PART_SIZE):
            query = {"more": offset + PART_SIZE < size, "session": response.get("session"), "offset": offset or None}
            response = transport.try_call("POST", with_query("/v1/uploads", query), content.read(PART_SIZE),
                                          timeout_s=UPLOAD_TIMEOUT_S)
        return str(response["id"])

    return transport.retry(send)


def download(transport: Transport, path: str, out: IO[bytes]) -> None:
    def receive() -> None:
        out.seek(0)
        out.truncate()
        with transport.open("GET", path) as response:
            while part := response.read(PART_SIZE):
                try:
                    out.write(part)
                    out.flush()
                except OSError as error:
                    raise WitanError(f"cannot store the results in {tempfile.gettempdir()}: {error}") from None
            if response.length:
                raise http.client.IncompleteRead(b"")
        out.seek(0)

    transport.retry(receive)


def content_of(archive: tarfile.TarFile, entry: tarfile.TarInfo) -> IO[bytes]:
    content = archive.extractfile(entry)
    assert content
    return content


def digest(content: IO[bytes]) -> bytes:
    result = hashlib.blake2b()
    with content:
        while part := content.read(PART_SIZE):
            result.update(part)
    return result.digest()


def list_entries(archive: tarfile.TarFile) -> dict[PurePosixPath, tarfile.TarInfo]:
    """The last entry of each name. The job wrote the archive, so nothing in it is trusted."""
    entries: dict[PurePosixPath, tarfile.TarInfo] = {}
    for entry in archive:
        name = PurePosixPath(entry.name)
        if name.is_absolute() or ".." in name.parts or not (entry.isfile() or entry.isdir() or entry.issym()):
            raise WitanError(f"the results contain the unsafe entry {entry.name!r}")
        old = entries.get(name)
        if old and old.isfile() and entry.isfile():
            if digest(content_of(archive, old)) != digest(content_of(archive, entry)):
                warnings.warn(f"several versions of {entry.name!r} were saved; the last is used", stacklevel=3)
        entries[name] = entry
    return entries


def is_unchanged(archive: tarfile.TarFile, entry: tarfile.TarInfo, path: Path) -> bool:
    if path.is_symlink():
        return entry.issym() and os.readlink(path) == entry.linkname
    if entry.isfile() and path.is_file():
        return digest(path.open("rb")) == digest(content_of(archive, entry))
    return entry.isdir() and path.is_dir()


def write_entry(archive: tarfile.TarFile, entry: tarfile.TarInfo, path: Path) -> None:
    """Write under a temporary name and rename, so that an interruption leaves the old or the new version."""
    temporary = path.with_name(f".witan-{os.urandom(8).hex()}")
    try:
        if entry.issym():
            os.symlink(entry.linkname, temporary)
        else:
            with open(os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, entry.mode & 0o777), "wb") as out:
                shutil.copyfileobj(content_of(archive, entry), out)
                out.flush()
                os.fsync(out.fileno())
            os.utime(temporary, (entry.mtime, entry.mtime))
        os.replace(temporary, path)
    finally:
        temporary.unlink(missing_ok=True)


def unpack(archive: tarfile.TarFile, directory: Path, overwrite: bool) -> list[Path]:
    """Check every entry before writing any. Returns the paths of the files and links."""
    entries = list_entries(archive)
    for name, entry in entries.items():
        for parent in list(name.parents)[:-1] + ([name] if entry.isdir() and name.parts else []):
            if (directory / parent).is_symlink() or (parent in entries and not entries[parent].isdir()):
                raise WitanError(f"cannot unpack {entry.name!r}: {str(parent)!r} is not a directory")
        if not name.parts and not entry.isdir():
            raise WitanError("the results contain a file without a name")
        if not overwrite and os.path.lexists(directory / name) and not is_unchanged(archive, entry, directory / name):
            raise FileExistsError(f"{directory / name} differs from the result; pass overwrite=True to replace it")
    for name, entry in entries.items():
        # Checked again, because the file system may ignore case.
        if any((directory / parent).is_symlink() for parent in list(name.parents)[:-1]):
            raise WitanError(f"cannot unpack {entry.name!r} through a symbolic link")
        (directory / (name if entry.isdir() else name.parent)).mkdir(parents=True, exist_ok=True)
        if not entry.isdir():
            write_entry(archive, entry, directory / name)
    return [directory / name for name, entry in entries.items() if not entry.isdir()]
