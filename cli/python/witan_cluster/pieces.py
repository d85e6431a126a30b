"""Divides pickles into pieces that are stored and sent once. This module runs in the client and on the worker.

A function is pickled for each submit() and unpickled for each batch, so a change of its global variables on either
side has the same effect as if nothing were shared. Only equal bytes are: each large write of a pickler is a *piece*,
which is named by its hash. A pickler writes a large string or array by itself, and other data in frames of 64 KiB.

A request is a header, the pieces that the worker lacks, and a body that names pieces.
"""
from __future__ import annotations

import bisect
import hashlib
import io
import itertools
import pickle
from dataclasses import dataclass
from typing import IO, Any, Collection, Container, Sequence, Union, cast
from weakref import WeakValueDictionary

PIECE_MIN = 16 << 10
SLICE_SIZE = 256 << 10  # of an array, so that a small change leaves most pieces as they are
JOINED_MAX = 64 << 10
# What an interpreter keeps besides the pieces of the latest function that has any.
EARLIER_FUNCTIONS_MAX, EARLIER_BYTES_MAX = 8, 64 << 20

Sizes = dict[str, int]  # of pieces, by name
Received = Sequence[Union[bytes, str]]  # a pickle on the worker: bytes, and the names of pieces


class Concatenation(io.RawIOBase):
    """Reads several buffers as one file, without a copy of them."""

    def __init__(self, parts: Sequence[Any]) -> None:
        self._parts = parts
        self._starts = [0, *itertools.accumulate(map(len, parts))]
        self._position = 0

    def readable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def seek(self, offset: int, whence: int = io.SEEK_SET, /) -> int:
        origins = {io.SEEK_SET: 0, io.SEEK_CUR: self._position, io.SEEK_END: self._starts[-1]}
        self._position = origins[whence] + offset
        return self._position

    def readinto(self, out: Any, /) -> int:
        index = bisect.bisect_right(self._starts, self._position) - 1
        if index == len(self._parts):
            return 0
        start = self._position - self._starts[index]
        size = min(len(out), len(self._parts[index]) - start)
        with memoryview(self._parts[index]) as part:
            out[:size] = part[start:start + size]
        self._position += size
        return size


def open_parts(parts: Sequence[Any]) -> IO[bytes]:
    if sum(map(len, parts)) <= JOINED_MAX:
        return io.BytesIO(b"".join(parts))
    return cast(IO[bytes], io.BufferedReader(Concatenation(parts)))


# --- the client ---


class Piece:
    """It is pickled as its name."""

    def __init__(self, data: bytes) -> None:
        self.data = data
        self.name = hashlib.sha256(data).hexdigest()

    def __reduce__(self) -> tuple[Any, ...]:
        return str, (self.name,)


pieces_in_use: WeakValueDictionary[bytes, Piece] = WeakValueDictionary()


class Sink:
    """The file of a pickler. Equal pieces of all sinks are one object."""

    def __init__(self) -> None:
        self.parts: list[bytes | Piece] = []

    def _add(self, data: bytes) -> None:
        if len(data) < PIECE_MIN:
            self.parts.append(data)
        else:
            self.parts.append(pieces_in_use.get(data) or pieces_in_use.setdefault(data, Piece(data)))

    def write(self, data: Any) -> None:
        if type(data) is bytes:
            self._add(data)
            return
        # The program may change this memory as soon as submit() returns.
        with data.raw() if hasattr(data, "raw") else memoryview(data) as view:
            for start in range(0, len(view), SLICE_SIZE):
                self._add(bytes(view[start:start + SLICE_SIZE]))


@dataclass(frozen=True)
class Payload:
    """A batch of calls."""
    function: object  # equal for the batches that are likely to have the same pieces; None if there are no others
    pieces: dict[str, Piece]
    body: bytes

    def sizes(self) -> Sizes:
        return {name: len(piece.data) for name, piece in self.pieces.items()}

    def encode_pieces(self, held: Container[str] = (), dropped: Collection[str] = ()) -> list[bytes]:
        """For a worker that has the `held` pieces, and is to delete the `dropped` ones."""
        missing = [piece for name, piece in self.pieces.items() if name not in held]
        header = dropped, [(piece.name, len(piece.data)) for piece in missing]
        return [pickle.dumps(header), *(piece.data for piece in missing)]

    def encode(self, held: Container[str] = (), dropped: Collection[str] = ()) -> list[bytes]:
        return [*self.encode_pieces(held, dropped), self.body]


def size_without(sizes: Sizes, others: Container[str]) -> int:
    return sum(size for name, size in sizes.items() if name not in others)


class Holdings:
    """The client's record of the pieces that one reused interpreter has: the latest ones of each recent function."""

    def __init__(self) -> None:
        self._by_function: dict[object, Sizes] = {}  # the most recent first
        self._held: set[str] = set()

    def _make_latest(self, payload: Payload) -> None:
        earlier, self._by_function = self._by_function, {payload.function: payload.sizes()}
        kept, room = set(payload.pieces), EARLIER_BYTES_MAX
        for function, sizes in itertools.islice(earlier.items(), EARLIER_FUNCTIONS_MAX):
            if (size := size_without(sizes, kept)) <= room:
                self._by_function[function] = sizes
                kept.update(sizes)
                room -= size

    def encode(self, payload: Payload) -> list[bytes]:
        """The interpreter must get every result, in order."""
        self._by_function.pop(payload.function, None)
        if payload.pieces and payload.function is not None:
            self._make_latest(payload)
        held, self._held = self._held, set(payload.pieces).union(*self._by_function.values())
        return payload.encode(held, list(held - self._held))


# --- the worker ---

held_pieces: dict[str, bytes] = {}


def receive(source: IO[bytes]) -> None:
    """Read the result of encode_pieces()."""
    dropped, sizes = pickle.load(source)
    for name in dropped:
        del held_pieces[name]
    for name, size in sizes:
        held_pieces[name] = source.read(size)


def open_received(parts: Received) -> IO[bytes]:
    return open_parts([held_pieces[part] if isinstance(part, str) else part for part in parts])
