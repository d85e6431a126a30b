"""Packs and sends uploads, and receives and unpacks results."""
from __future__ import annotations

import hashlib
import http.client
import itertools
import json
import logging
import os
import re
import shutil
import stat
import subprocess
import tarfile
import tempfile
from contextlib import closing, contextmanager
from pathlib import Path, PurePosixPath
from typing import IO, Any, Callable, Iterable, Iterator, Protocol, TypeVar, Union

from . import credentials
from .entry_writer import EntryWriter
from .errors import ApiError, UnavailableError, WitanError
from .output import NO_WAIT
from .syncs import sync_directories
from .transport import Interrupted, Transport, with_query

T = TypeVar("T")
PathName = Union[str, "os.PathLike[str]"]
PART_SIZE = 1 << 20
UPLOAD_TIMEOUT_S = 120.0  # the last part waits until two schedulers have synced the content
REPORT_OWNER = "witan"  # of the entries that the API adds; those of jobs have none
REPORT_NAME = "witan-warnings.json"
KEPT_APART_MARK = "SCHILY.xattr.user.witan.kept_apart"
KEPT_APART_RECORD = ".witan-kept-apart"  # as in sched/files/archive/kept_apart.h
# The last suffix in a name, and what precedes it.
KEPT_APART_SUFFIX = re.compile(r"((?:.*/)?[^/]+?)(?:\.element-\d+(?:\.step-\d+)?|\.step-\d+)(?:~\d+)?(?=/|\Z)", re.S)
REPLACED_DIRECTORY = ".replaced"
RESULTS_MARKERS = (".witan-results", ".witan-sweep")  # as in sched/shared/proto/files/results_markers.h
HERE_FOLDER_PREFIX = ".witan-here-"  # as in sched/shared/proto/exec/here.h
RESULTS_INDEXES = (".witan-results", ".witan-sweep/.witan-results")  # as in sched/shared/proto/files/results_markers.h
# The kinds of loss that concern only what the job did not save. After any other, the copy may be incomplete.
# UPGRADE_FROM(0.6.0): delete "incomplete"; its nodes send it for an element's "unmatched".
HARMLESS_LOSSES = ("unmatched", "incomplete", "not_run", "released", "dangling_link", "overwritten", "kept_apart")
WILL_CONFIRM = {"Witan-Will-Confirm": "true"}


class Archive(Protocol):
    """What unpacking needs of a TarFile."""

    def __iter__(self) -> Iterator[tarfile.TarInfo]: ...

    def extractfile(self, member: tarfile.TarInfo, /) -> IO[bytes] | None: ...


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


def is_bookkeeping(path: str, mode: int) -> bool:
    """Whether it is the folder of `--here`, or has a sweep's state or its outdated and partial results."""
    directory, name = os.path.split(path)
    if name.startswith(HERE_FOLDER_PREFIX) and stat.S_ISDIR(mode):
        return True
    if name == ".witanignore" or not (name.startswith(".witan") or name == REPLACED_DIRECTORY):
        return False
    return any(os.path.exists(os.path.join(directory, marker)) for marker in RESULTS_MARKERS)


class Packer(tarfile.TarFile):
    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self.identities: dict[str, tuple[int, int] | None] = {}  # by name; None for a directory
        self.named: set[str] = set()  # the names of the upload's paths
        self.left_out: dict[str, str] = {}  # the paths of credentials, by name
        self.root_path = self.root_name = self.root_source = ""

    def add_named(self, path: str, name: str) -> None:
        self.root_path, self.root_name, self.root_source = path, name, os.path.realpath(path)
        self.named.add(name)
        self.left_out.pop(name, None)
        self.add(self.root_source, name, filter=normalize_entry)

    def leave_out(self, name: str) -> None:
        name = os.path.normpath(name)
        if name not in self.named:
            self.identities.pop(name, None)
            self.left_out[name] = os.path.normpath(os.path.join(self.root_path, os.path.relpath(name, self.root_name)))

    def has_unnamed_credential(self, entry: tarfile.TarInfo, content: IO[bytes]) -> bool:
        if entry.name == self.root_name or entry.size > credentials.SIZE_MAX:
            return False
        is_credential = credentials.content_matches(content.read(entry.size))
        content.seek(0)
        return is_credential

    def gettarinfo(self, name: Any = None, arcname: str | None = None, fileobj: Any = None) -> Any:
        """As for a socket, None makes add() skip the entry."""
        status = os.lstat(name)
        if name != self.root_source and is_bookkeeping(name, status.st_mode):
            return None
        if name != self.root_source and credentials.path_matches(name, status.st_mode):
            self.leave_out(arcname or name)
            return None
        identity = None if stat.S_ISDIR(status.st_mode) else (status.st_dev, status.st_ino)
        if self.identities.setdefault(os.path.normpath(arcname or name), identity) != identity:
            raise WitanError(f"cannot upload {name}: another file is uploaded as {arcname} too; rename one, or upload "
                             "a directory above both")
        return super().gettarinfo(name, arcname, fileobj)

    def addfile(self, tarinfo: tarfile.TarInfo, fileobj: IO[bytes] | None = None) -> None:
        getattr(self, "inodes").clear()  # so that hard links become copies
        if fileobj and self.has_unnamed_credential(tarinfo, fileobj):
            self.leave_out(tarinfo.name)
            return
        super().addfile(tarinfo, fileobj)
        if fileobj and tarinfo.size == 0 and fileobj.read(1):  # as in /proc
            raise WitanError(f"cannot read {tarinfo.name}: its size is not that of its content; use a copy of it")
        status = os.fstat(fileobj.fileno()) if fileobj else None
        if status and (status.st_size, status.st_mtime) != (tarinfo.size, tarinfo.mtime):
            raise WitanError(f"{tarinfo.name} changed while it was read; try again once it is complete")


def pack(paths: list[str], out: IO[bytes]) -> None:
    """Write a tar archive with the names that `witan run --upload` gives the files."""
    try:
        if paths and os.path.exists(".witanignore"):
            raise HasIgnoreFile()
        with Packer(fileobj=out, mode="w") as archive:
            for path in (os.path.normpath(path) for path in paths):
                is_outside = os.path.isabs(path) or path.split(os.sep)[0] == ".."
                name = os.path.basename(os.path.abspath(path)) if is_outside else path
                status = os.lstat(path)
                if archive.identities.get(name) == (status.st_dev, status.st_ino):
                    del archive.identities[name]  # a link may give way to what it leads to
                archive.add_named(path, name)
        if archive.left_out:
            logging.getLogger(__package__).warning(credentials.warning(list(archive.left_out.values())))
        named_keys = [path for path in dict.fromkeys(paths) if credentials.file_matches(path)]
        if named_keys:
            logging.getLogger(__package__).warning(credentials.named_keys_warning(named_keys))
    except HasIgnoreFile:
        if not shutil.which("witan-files"):
            raise WitanError("applying .witanignore needs the program witan-files, which is not on PATH") from None
        out.seek(0)
        out.truncate()
        for line in pack_as_cli(paths, out):
            logging.getLogger(__package__).warning(line)


def pack_as_cli(paths: list[str], out: IO[bytes]) -> list[str]:
    """Returns the warnings, which are all that a packer prints if it succeeds."""
    packer = subprocess.run(["witan-files", "pack-upload", ".", *paths], stdout=out, stderr=subprocess.PIPE)
    if packer.returncode == os.EX_USAGE:  # an earlier one, which would not leave out credentials
        raise WitanError("applying .witanignore needs witan-files 0.7.0 or later on PATH") from None
    if packer.returncode:
        raise WitanError(packer.stderr.decode(errors="replace").strip()) from None
    return packer.stderr.decode(errors="replace").splitlines()


def upload(transport: Transport, content: IO[bytes]) -> str:
    """Store the content, and return its id. After a failure it is sent from the start."""
    size = content.seek(0, os.SEEK_END)

    def send() -> str:
        response: dict[str, Any] = {}
        sent = hashlib.blake2b(digest_size=32)
        content.seek(0)
        for offset in range(0, size, PART_SIZE):
            query = {"more": offset + PART_SIZE < size, "session": response.get("session"), "offset": offset or None}
            part = content.read(PART_SIZE)
            sent.update(part)
            response = transport.try_call("POST", with_query("/v1/uploads", query), part, timeout_s=UPLOAD_TIMEOUT_S)
        if not response["id"].startswith(f"{sent.hexdigest()}-{size}-"):
            raise WitanError(f"the upload was damaged on its way: {response['id']} is not its hash")
        return str(response["id"])

    return transport.retry(send)


def differs_in_cli(path: str) -> bool:
    """Whether the CLI may select other files than pack(), or give them other names."""
    if os.path.exists(".witanignore"):
        return False  # pack() runs witan-files too
    if path.rstrip("/").endswith(("..", "/.")) or os.path.normpath(path) != str(Path(path)):
        return True
    return not os.path.isabs(path) and any(os.path.exists(parent / ".witanignore") for parent in Path(path).parents)


def upload_with_cli(transport: Transport, paths: list[str]) -> subprocess.CompletedProcess[str] | None:
    helper = shutil.which("witan-files")
    program = helper and shutil.which("witan", path=str(Path(helper).resolve().parent))
    if not program:
        return None
    environment = {**os.environ, **transport.cli_variables()}
    try:
        return subprocess.run([program, "job", "upload", "--quiet", "--", *paths], env=environment,
                              stdin=subprocess.DEVNULL, capture_output=True, errors="replace")
    except OSError:  # such as too many paths for a command line
        return None


def is_in_results(path: str) -> bool:
    real = Path(os.path.realpath(path))
    return any(os.path.exists(folder / name) for folder in (real, *real.parents) for name in RESULTS_INDEXES)


def refuse_unfinished_results(transport: Transport, paths: list[str]) -> None:
    """Call before packing. Only the CLI can read the index of a results directory, which it does when it uploads."""
    results = list(filter(is_in_results, paths))
    checked = upload_with_cli(transport, results) if results else None
    if checked and checked.returncode == os.EX_USAGE:
        raise WitanError(checked.stderr.strip())


def upload_changes(transport: Transport, paths: list[str]) -> str:
    """Have the CLI send what has changed. Returns the id, or "" if the caller must send a whole archive."""
    result = None if any(map(differs_in_cli, paths)) else upload_with_cli(transport, paths)
    if not result:
        return ""
    if result.returncode != os.EX_USAGE:  # a fault in the files, which packing them reports again
        for line in result.stderr.splitlines():
            logging.getLogger(__package__).warning(line)
    return result.stdout.strip() if result.returncode == 0 else ""


@contextmanager
def storing(directory: PathName) -> Iterator[None]:
    """The transport would take an OSError for a failure of the connection."""
    try:
        yield
    except OSError as error:
        raise WitanError(f"cannot store the results in {directory}: {error}") from None


def store_response(response: http.client.HTTPResponse, out: IO[bytes], directory: PathName) -> str:
    """Returns the receipt, if there is one. `directory` is that of `out`."""
    while part := response.read(PART_SIZE):
        with storing(directory):
            out.write(part)
            out.flush()
    if response.length:
        raise http.client.IncompleteRead(b"")
    out.seek(0)
    return str(response.headers.get("Witan-Receipt", ""))


def receive(transport: Transport, path: str, out: IO[bytes], headers: dict[str, str]) -> str:
    out.seek(0)
    out.truncate()
    with transport.open("GET", path, headers=headers) as response:
        return store_response(response, out, tempfile.gettempdir())


def download(transport: Transport, path: str, out: IO[bytes], will_confirm: bool) -> str:
    """Store the archive in `out`. Returns the receipt for confirming the results, if this client may do so.

    Unless the caller will confirm what it has stored, the download begins the term of a read.
    """
    headers = WILL_CONFIRM if will_confirm else {}
    return retry_download(transport, path, lambda preference: receive(
        transport, f"{path}?warnings=true&confirm=false", out, {**headers, **preference}))


def retry_download(transport: Transport, path: str, request: Callable[[dict[str, str]], T]) -> T:
    """Wait for a scheduler and for the workers, and then do without the workers that are still down.

    `request` gets further headers. With NO_WAIT, the API reports those workers' files as lost.
    """
    def request_all() -> T:
        try:
            return request({})
        except Interrupted:
            explain_interruption(transport, path)
            raise

    try:
        return transport.retry(request_all)
    except UnavailableError as error:
        try:
            return request(NO_WAIT)
        except Interrupted:
            raise error from None


def explain_interruption(transport: Transport, path: str) -> None:
    """A transfer that breaks off cannot say why. Raises ApiError if the cause is damage."""
    try:
        with transport.open("GET", f"{path}?warnings=true&dry_run=true") as response:
            response.read()
    except ApiError as error:
        if error.code == "conflict":
            raise


@contextmanager
def reading(owner: str) -> Iterator[None]:
    try:
        yield
    except tarfile.TarError as error:
        raise WitanError(f"the results of {owner} are damaged: {error}") from None


def content_of(archive: Archive, entry: tarfile.TarInfo) -> IO[bytes]:
    content = archive.extractfile(entry)
    assert content
    return content


def digest(content: IO[bytes]) -> bytes:
    result = hashlib.blake2b()
    with content:
        while part := content.read(PART_SIZE):
            result.update(part)
    return result.digest()


def clean_name(name: str) -> str:
    """Without `.` and needless slashes. It is empty for the top directory. A Path for each entry would be slow."""
    return "/".join([component for component in name.split("/") if component not in ("", ".")])


def name_and_parents(name: str) -> Iterator[str]:
    while name:
        yield name
        name = name.rpartition("/")[0]


def list_entries(archive: Archive) -> dict[str, tarfile.TarInfo]:
    """The last entry of each clean name. The job wrote the archive, so nothing in it is trusted."""
    entries: dict[str, tarfile.TarInfo] = {}
    for entry in archive:
        is_outside = entry.name.startswith("/") or "/../" in f"/{entry.name}/"
        if is_outside or not (entry.isfile() or entry.isdir() or entry.issym()):
            raise WitanError(f"the results contain the unsafe entry {entry.name!r}")
        if entry.uname != REPORT_OWNER:
            entries[clean_name(entry.name)] = entry
    return entries


def list_losses(archive: tarfile.TarFile) -> list[dict[str, str]]:
    """What the results lack, each with `kind`, `path` and `message`."""
    entries = archive.getmembers()
    if entries and entries[-1].isfile() and (entries[-1].uname, entries[-1].name) == (REPORT_OWNER, REPORT_NAME):
        return list(json.load(content_of(archive, entries[-1])))
    return []


def is_confirmable(losses: list[dict[str, str]]) -> bool:
    return all(loss["kind"] in HARMLESS_LOSSES or loss.get("never_saved") for loss in losses)


def differs_between_elements(archive: Archive, entry: tarfile.TarInfo) -> bool:
    """A large file is kept apart even if it is the same, so the contents are compared."""
    pattern = re.compile(re.escape(entry.name) + r"\.element-\d+(\.step-\d+)?(~\d+)?")
    others = [other for other in archive if KEPT_APART_MARK in other.pax_headers and pattern.fullmatch(other.name)]
    own = digest(content_of(archive, entry)) if others else b""
    return any(not other.isfile() or digest(content_of(archive, other)) != own for other in others)


def is_unchanged(archive: Archive, entry: tarfile.TarInfo, path: Path) -> bool:
    if path.is_symlink():
        return entry.issym() and os.readlink(path) == entry.linkname
    if entry.isfile() and path.is_file():
        return digest(path.open("rb")) == digest(content_of(archive, entry))
    return entry.isdir() and path.is_dir()


def keep_local_versions(archive: Archive, directory: Path) -> list[tuple[Path, Path]]:
    """Rename each file that a different one would replace. Returns the old and new paths."""
    renamed = []
    entries = list_entries(archive)
    for name, entry in entries.items():
        path = directory / name
        if entry.isdir() or not (path.is_symlink() or path.is_file()) or is_unchanged(archive, entry, path):
            continue
        names = (f"{name}.local-{number}" for number in itertools.count(1))
        kept = next(directory / free for free in names if free not in entries and not os.path.lexists(directory / free))
        os.rename(path, kept)
        renamed.append((path, kept))
    return renamed


def list_directories(entries: dict[str, tarfile.TarInfo]) -> dict[str, str]:
    """All that the entries need below the top directory, each with the name of an entry that needs it."""
    innermost = {name if entry.isdir() else name.rpartition("/")[0]: entry.name for name, entry in entries.items()}
    return {needed: user for name, user in innermost.items() for needed in name_and_parents(name)}


def check_entries(archive: Archive, entries: dict[str, tarfile.TarInfo], directory: Path, overwrite: bool) -> None:
    existing = {""}
    for name, user in list_directories(entries).items():
        if (directory / name).is_symlink() or (name in entries and not entries[name].isdir()):
            raise WitanError(f"cannot unpack {user!r}: {name!r} is not a directory")
        if os.path.lexists(directory / name):
            existing.add(name)
    if "" in entries and not entries[""].isdir():
        raise WitanError("the results contain a file without a name")
    for name, entry in entries.items():
        if overwrite or name.rpartition("/")[0] not in existing or not os.path.lexists(f"{directory}/{name}"):
            continue
        if not is_unchanged(archive, entry, directory / name):
            raise FileExistsError(f"{directory / name} differs from the result; pass overwrite=True to replace it")


def unpack(archive: Archive, directory: Path, overwrite: bool) -> list[Path]:
    """Check every entry before writing any. Returns the paths of the files and links."""
    entries = list_entries(archive)
    check_entries(archive, entries, directory, overwrite)
    paths = [directory / name for name, entry in entries.items() if not entry.isdir()]
    if entries:
        with closing(EntryWriter(directory, len(paths))) as writer:
            for name, entry in entries.items():
                writer.add(name, entry, content_of(archive, entry) if entry.isfile() else None)
            writer.flush()
        sync_directories(directory, list_directories(entries))
    return paths


def move_to_replaced(directory: Path, name: PurePosixPath) -> bool:
    """Returns False if there is no such file. The cluster may no longer have that version, so it is not deleted."""
    path = directory / name
    if name.is_absolute() or ".." in name.parts or not os.path.lexists(path):
        return False
    replaced = name.with_name(REPLACED_DIRECTORY)
    if any((directory / parent).is_symlink() for parent in [replaced, *list(name.parents)[:-1]]):
        raise WitanError(f"cannot move the outdated {path} through a symbolic link")
    (directory / replaced).mkdir(exist_ok=True)
    candidates = (directory / replaced / f"{name.name}.{number}" for number in itertools.count(1))
    os.rename(path, next(free for free in candidates if not os.path.lexists(free)))
    return True


def replace_kept_apart(archive: Archive, directory: Path, is_partial: bool) -> list[str]:
    """Set aside what earlier downloads kept apart from the archive's files, and return those names.

    Only the directory's record says which files those are, because a name alone could also be the user's.
    A partial download moves nothing, because they may be the rest of its results.
    """
    entries = list_entries(archive)
    own = {match[0] for name, entry in entries.items()
           if KEPT_APART_MARK in entry.pax_headers and (match := KEPT_APART_SUFFIX.match(name))}
    record = directory / KEPT_APART_RECORD
    earlier = os.fsdecode(record.read_bytes()).split("\0") if record.is_file() else []
    moved = []
    for name in earlier:
        match = KEPT_APART_SUFFIX.fullmatch(name)
        if not match or name in own or clean_name(name) in entries:
            continue
        if is_partial or clean_name(match[1]) not in entries:
            own.add(name)
        elif move_to_replaced(directory, PurePosixPath(name)):
            moved.append(name)
    if own or earlier:
        record.unlink(missing_ok=True)
    if own:
        with record.open("xb") as out:
            out.writelines(os.fsencode(name) + b"\0" for name in sorted(own))
    return moved
