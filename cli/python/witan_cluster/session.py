"""The client's end of a session (net/session/README.md), with one request at a time."""
from __future__ import annotations

import hashlib
import struct
import uuid
from collections import deque
from typing import Any, Iterator

from .errors import ApiError
from .transport import Interrupted, Transport

try:
    import msgpack
    from cryptography.hazmat.primitives.poly1305 import Poly1305
    from nacl.bindings import crypto_box_beforenm, crypto_box_keypair
except ImportError as error:
    raise ImportError(f"{error}: reuse=True needs `pip install cryptography msgpack PyNaCl`") from None

# From core/proto/rpc_methods.h and core/proto/rpc.h.
RPC_SESSION_IO = 201
EXIT_ERROR, RETRYABLE_CODES = 1, (69, 75, 124)
# From net/session/record.h and net/session/channels.c.
RECORD_HEADER = struct.Struct("<BIII")
DATA, CREDIT, STOP, START, EXIT, CLOSE_IS_TAGGED = 1, 2, 4, 6, 10, 11
STDIO, STDERR = 0, 1
FIRST_CREDIT = 64 << 10
DATA_MAX = 255 << 10  # leaves room in a segment for other records
TIMEOUT_MIN_S, TIMEOUT_MAX_S = 5, 600


class Absent(Exception):
    """The session has not started on the worker, or has ended there."""


class Session:
    """Connects to the standard streams of the job that was submitted with its `id`."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._timeout_ms = round(1000 * min(max(transport.retry_s, TIMEOUT_MIN_S), TIMEOUT_MAX_S))
        self._public_key, self._secret_key = crypto_box_keypair()
        self.id = uuid.UUID(bytes=hashlib.blake2b(self._public_key, digest_size=16).digest(), version=4)
        self.unsent: deque[bytes | memoryview] = deque()  # for the command's input; none is empty
        self._credit = FIRST_CREDIT
        self._segment = b""  # must not change once it has been tagged, because each key is for one message
        self._is_repeat = False
        self._generation, self._sent_count, self._received_count = 1, 0, 0

    def _derive_key(self, context: bytes, number: int, size: int) -> bytes:
        """As libsodium's crypto_kdf_derive_from_key()."""
        salt = struct.pack("<Q", number)
        return hashlib.blake2b(key=self._shared_key, salt=salt, person=context, digest_size=size).digest()

    def _request(self, generation: int = 0, data: bytes = b"", tag: bytes = b"", close: bool = False) -> Any:
        segment = [self._received_count, self._sent_count, data, tag]
        request = [self._job, self._public_key, generation, self._timeout_ms, close, segment]
        envelope = msgpack.packb([RPC_SESSION_IO, self._worker, 0, 0, msgpack.packb(request)])
        code, body, message, *_ = msgpack.unpackb(self._transport.try_call("POST", "/v1/rpc", envelope))
        if code in RETRYABLE_CODES:
            raise self._transport.fail_over(self._transport.address, ApiError(message), True)
        if code:
            raise Absent() if code == EXIT_ERROR else ApiError(message)
        return msgpack.unpackb(body)

    def _add_record(self, kind: int, channel: int = STDIO, value: int = 0, data: bytes = b"") -> None:
        self._segment += RECORD_HEADER.pack(kind, channel, value, len(data)) + data

    def connect(self, job_id: str, worker_id: str) -> None:
        self._job, self._worker = uuid.UUID(job_id).bytes, uuid.UUID(worker_id).bytes
        _, _, _, helper_key, *_ = self._request()
        self._shared_key = crypto_box_beforenm(helper_key, self._secret_key)
        self._add_record(CLOSE_IS_TAGGED)
        self._add_record(START)
        for channel in STDIO, STDERR:
            self._add_record(CREDIT, channel, 4 * DATA_MAX)

    def _take_unsent(self, size_max: int) -> bytes:
        taken, room = [], size_max
        while self.unsent and room > 0:
            first = memoryview(self.unsent.popleft())
            taken.append(first[:room])
            if len(first) > room:
                self.unsent.appendleft(first[room:])
            room -= len(first)
        return b"".join(taken)

    def exchange(self) -> Iterator[tuple[int, int, bytes]]:
        """Send some input, wait up to 5 s for records, and yield their type, channel and data."""
        if not self._is_repeat and (data := self._take_unsent(min(self._credit, DATA_MAX))):
            self._add_record(DATA, data=data)
            self._credit -= len(data)
        # Generation 0 is answered at once. Any answer means that the segment has arrived.
        generation = 0 if self.unsent and self._credit else self._generation
        key = self._derive_key(b"sessions", self._sent_count, 32)
        tag = Poly1305.generate_tag(key, self._segment) if self._segment else b""
        try:
            _, sequence, records, *_ = self._request(generation, self._segment, tag)
        except Interrupted:
            self._generation += 1
            self._is_repeat = True
            raise
        self._sent_count += bool(self._segment)
        self._segment, self._is_repeat = b"", False
        if sequence > self._received_count:
            self._generation += 1  # a proxy has repeated a request, and dropped its first response
        elif records and sequence == self._received_count:
            self._received_count += 1
            yield from self._read_records(records)

    def _read_records(self, records: bytes) -> Iterator[tuple[int, int, bytes]]:
        end, consumed = 0, [0, 0]
        while end < len(records):
            kind, channel, value, size = RECORD_HEADER.unpack_from(records, end)
            end += RECORD_HEADER.size + size
            if kind == CREDIT:
                self._credit += value
            elif kind == DATA:
                consumed[channel] += size
            yield kind, channel, records[end - size:end]
        for channel, size in enumerate(consumed):
            self._add_record(CREDIT, channel, size)

    def close(self) -> None:
        """End the job. If its command still runs, it is hung up."""
        self._request(tag=self._derive_key(b"closing.", 0, 16), close=True)
