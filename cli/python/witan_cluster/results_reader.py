"""Reads a tar archive of results.

tarfile needs longer for the headers of a small file than the CLI needs to store that file. So the usual ones of
sched/shared/proto/files/tar_header.c are decoded here, with the same result. All others, and all errors, are left to
tarfile.
"""
from __future__ import annotations

import io
import re
import tarfile
from typing import IO, Any

BLOCK = tarfile.BLOCKSIZE
# Of a file, a directory or pax attributes, without an owner: name, mode, size, time, checksum and type.
HEADER = re.compile(rb"([^\0].{99})([0-7]{7})\0(?:0{7}\0){2}([0-7]{11})\0([0-7]{11})\0([0-7]{6})\0 ([05x])\0{100}"
                    rb"ustar\x0000\0{247}", re.S)
USED_SIZE = 265  # the rest of such a header is zero
RECORD = re.compile(rb"[1-9]\d* (mtime=\d{1,18}\.\d{9}|hdrcharset=BINARY|path=[^\0]+|"
                    rb"SCHILY\.xattr\.user\.witan\.\w+=[\w-]+)")
SMALL_FILE_MAX = 64 << 10


def match_header(blocks: bytes, start: int) -> tuple[bytes, ...] | None:
    match = HEADER.match(blocks, start)
    if not match:
        return None
    # The checksum counts its own field as spaces.
    checksum = sum(blocks[start:start + USED_SIZE]) - sum(match[5]) + 7 * ord(" ")
    return match.groups() if checksum == int(match[5], 8) else None


class ResultsReader(tarfile.TarFile):
    """Also corrects two ways in which tarfile loses entries without an error.

    It takes a missing or damaged header for the archive's end. It also confuses the two sizes in the header of a sparse
    file with 8 GiB of data.
    """
    firstmember: tarfile.TarInfo | None
    members: list[tarfile.TarInfo]

    def _decode(self, text: bytes) -> str:
        return text.decode(self.encoding or "utf-8", self.errors)

    def _parse_usual_attributes(self, blocks: bytes, size: int) -> dict[str, str] | None:
        records = blocks[BLOCK:BLOCK + size]
        is_padded = size < BLOCK and blocks[BLOCK + size:BLOCK + size + 1] == b"\0"
        if not is_padded or not records.endswith(b"\n"):
            return None
        attributes = {}
        for record in records[:-1].split(b"\n"):
            match = RECORD.fullmatch(record)
            if not match or not record.startswith(b"%d " % (len(record) + 1)):
                return None
            key, _, value = self._decode(match[1]).partition("=")
            attributes[key] = value
        return attributes if records.isascii() or "hdrcharset" in attributes else None

    def _parse_usual_entry(self, blocks: bytes) -> tarfile.TarInfo | None:
        attributes: dict[str, str] | None = {}
        start, header = 0, match_header(blocks, 0)
        if header and header[5] == tarfile.XHDTYPE:
            attributes = self._parse_usual_attributes(blocks, int(header[2], 8))
            start, header = 2 * BLOCK, match_header(blocks, 2 * BLOCK)
        if not header or attributes is None:
            return None
        name, mode, size, mtime, checksum, kind = header
        entry = tarfile.TarInfo(self._decode(name.partition(b"\0")[0]))
        entry.mode, entry.size, entry.chksum, entry.type = int(mode, 8), int(size, 8), int(checksum, 8), kind
        if kind == tarfile.XHDTYPE or (kind == tarfile.DIRTYPE and entry.size):
            return None
        if kind == tarfile.DIRTYPE or "path" in attributes:
            entry.name = attributes.get("path", entry.name).rstrip("/")
        seconds: Any = float(attributes["mtime"]) if "mtime" in attributes else int(mtime, 8)
        entry.mtime = seconds
        entry.pax_headers = attributes
        entry.offset, entry.offset_data = self.offset, self.offset + start + BLOCK
        return entry

    def _read_usual_entry(self) -> tarfile.TarInfo | None:
        assert self.fileobj
        if self.firstmember or self.pax_headers:
            return None
        self.fileobj.seek(self.offset)
        entry = self._parse_usual_entry(self.fileobj.read(3 * BLOCK))
        if not entry:
            self.fileobj.seek(self.offset)
            return None
        self.offset = entry.offset_data + entry.size + -entry.size % BLOCK
        self.members.append(entry)
        return entry

    def next(self) -> tarfile.TarInfo | None:
        entry = self._read_usual_entry() or super().next()
        if entry is None:
            self._check_end()
        elif entry.size < 0 or self.offset < entry.offset_data:  # tarfile would read the same entries for ever
            raise tarfile.ReadError(f"the entry at byte {entry.offset} has a negative size")
        elif entry.sparse and {"size", "GNU.sparse.realsize"} <= entry.pax_headers.keys():
            stored_size = sum(max(length, 0) for _, length in getattr(entry, "sparse"))
            entry.size = int(entry.pax_headers["GNU.sparse.realsize"])
            self.offset = entry.offset_data + stored_size + -stored_size % BLOCK
        return entry

    def _check_end(self) -> None:
        assert self.fileobj
        self.fileobj.seek(self.offset)
        if self.fileobj.read(BLOCK) != bytes(BLOCK):
            raise tarfile.ReadError(f"the archive is cut or damaged at byte {self.offset}")

    def extractfile(self, member: Any) -> IO[bytes] | None:
        is_plain = isinstance(member, tarfile.TarInfo) and member.isfile() and member.sparse is None
        if not is_plain or not 0 <= member.size <= SMALL_FILE_MAX:
            return super().extractfile(member)
        assert self.fileobj
        self.fileobj.seek(member.offset_data)
        content = self.fileobj.read(member.size)
        if len(content) < member.size:
            raise tarfile.ReadError("unexpected end of data")
        return io.BytesIO(content)
